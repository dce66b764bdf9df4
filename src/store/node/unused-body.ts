/**
 * Turns a body that its operation does not use into text, so that a condition in it is not dropped. Such a body is never refused for its
 * size or its encoding, because releases accepted any.
 */
import { encodingOf } from '../../lib/decode.ts';
import { ConditionSearch } from '../api/misplaced-conditions.ts';

const UTF16_MARK_BYTES = 2;

/** Returns a function that decodes the chunks of one body, and replaces bytes that are not text. */
function chunkDecoder(): (chunk: Buffer, isLast: boolean) => string {
  let decoder: InstanceType<typeof TextDecoder> | null = null;
  let beginning: Buffer = Buffer.alloc(0);
  return (chunk, isLast) => {
    if (decoder !== null) return decoder.decode(chunk, { stream: !isLast });
    beginning = beginning.length === 0 ? chunk : Buffer.concat([beginning, chunk]);
    if (beginning.length < UTF16_MARK_BYTES && !isLast) return '';
    decoder = new TextDecoder(encodingOf(beginning));
    return decoder.decode(beginning, { stream: !isLast });
  };
}

export function decodeUnused(bytes: Buffer, coding: string | undefined, maxBytes: number): string {
  const decode = chunkDecoder();
  return decode(coding === undefined ? bytes : tryDecompress(bytes, coding, maxBytes), true);
}

/** The body is taken as it is unless it can be decompressed to at most `maxBytes`. */
function tryDecompress(bytes: Buffer, coding: string, maxBytes: number): Buffer {
  // Most nodes never need this module.
  const { brotliDecompressSync, unzipSync, zstdDecompressSync } = process.getBuiltinModule('node:zlib');
  const decompressors = new Map([
    ['br', brotliDecompressSync],
    ['zstd', zstdDecompressSync],
  ]);
  const decompress = decompressors.get(coding.toLowerCase()) ?? unzipSync;
  try {
    return decompress(bytes, { maxOutputLength: maxBytes });
  } catch {
    // Some clients send plain text with an encoding such as `identity` or `utf-8`.
    return bytes;
  }
}

/** Stands for a body that is too large to keep. */
export class Excerpt {
  readonly #decode = chunkDecoder();
  readonly #search = new ConditionSearch();

  add(chunk: Buffer): void {
    this.#search.add(this.#decode(chunk, false));
  }

  /** Returns a text that is not JSON, and that is a condition if the body has one. */
  end(): string {
    return this.#search.end(this.#decode(Buffer.alloc(0), true)) ?? '…';
  }
}
