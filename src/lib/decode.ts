/** Decodes text from outside. Anything that is not text is refused, because a damaged text would be taken as if it were meant. */
import { fail, ok, type Result } from './result.ts';

/** Returns the encoding that a byte order mark at the beginning names, and `unmarked` without one. */
export function encodingOf(bytes: Uint8Array, unmarked = 'utf-8'): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be';
  return bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? 'utf-8' : unmarked;
}

/** Reads UTF-8, with or without a mark, or UTF-16 with its mark, as PowerShell writes it. The message of a failure names what was got. */
export function decodeText(bytes: Uint8Array): Result<string> {
  const encoding = encodingOf(bytes);
  try {
    return ok(new TextDecoder(encoding, { fatal: true }).decode(bytes));
  } catch {
    return fail(encoding === 'utf-8' ? 'bytes that are not UTF-8' : 'a damaged text in UTF-16');
  }
}

/** Like `decodeText`, for the file of another program, which may have a comment in another encoding. Replaces bytes that are not text. */
export function decodeLeniently(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}
