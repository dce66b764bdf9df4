/** Turns a body that its operation does not use into text, so that a condition in it is not dropped. Any encoding is accepted. */
import { decodeLeniently } from '../../lib/decode.ts';

export function decodeUnused(bytes: Buffer, coding: string | undefined, maxBytes: number): string {
  return decodeLeniently(coding === undefined ? bytes : tryDecompress(bytes, coding, maxBytes));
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
