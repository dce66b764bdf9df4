/** Decodes text from outside. Anything that is not text is refused, because a damaged text would be taken as if it were meant. */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { fail, ok, type Result } from './result.ts';

export type Decoder = InstanceType<typeof TextDecoder>;

export interface Decoding {
  /** If true, bytes that are not valid text throw a TypeError. Otherwise they become U+FFFD. */
  readonly isStrict: boolean;
  /** The encoding of a text without a byte order mark. The default is UTF-8. */
  readonly encoding?: string | undefined;
}

/** Returns the decoder of a text that begins with these bytes. A byte order mark names the encoding, as in the files of PowerShell. */
export function decoderFor(beginning: Uint8Array, { isStrict, encoding }: Decoding): Decoder {
  return new TextDecoder(getBOMEncoding(beginning) ?? encoding, { fatal: isStrict });
}

/** Decodes a whole text. The message of a failure names what was got. */
export function decodeText(bytes: Uint8Array): Result<string> {
  const decoder = decoderFor(bytes, { isStrict: true });
  try {
    return ok(decoder.decode(bytes));
  } catch {
    return fail(decoder.encoding === 'utf-8' ? 'bytes that are not UTF-8' : 'a damaged text in UTF-16');
  }
}

/** Like `decodeText`, for the file of another program, which may have a comment in another encoding. Replaces bytes that are not text. */
export function decodeLeniently(bytes: Uint8Array): string {
  return decoderFor(bytes, { isStrict: false }).decode(bytes);
}
