/** Reads an unused body that has a content-encoding, so that a condition in it is not dropped. */
import { isUtf8 } from 'node:buffer';
import { decodeLeniently } from '../../lib/decode.ts';
import { KvctlError } from '../../lib/errors.ts';

/** Returns the text, or an error if the body cannot be read or has more than `maxBytes` after decompression. */
export function decompress(bytes: Buffer, coding: string, maxBytes: number): string | KvctlError {
  // Most nodes never need this module.
  const { brotliDecompressSync, unzipSync } = process.getBuiltinModule('node:zlib');
  const unpack = coding.toLowerCase() === 'br' ? brotliDecompressSync : unzipSync;
  let plain = bytes;
  try {
    plain = unpack(bytes, { maxOutputLength: maxBytes });
  } catch {
    // Some clients send plain text with an encoding such as `identity` or `utf-8`.
  }
  if (isUtf8(plain)) return decodeLeniently(plain);
  const expected = `at most ${maxBytes} bytes of UTF-8, plain or as gzip, deflate or br`;
  return new KvctlError('unsupported_media_type', `expected ${expected}, got another body with content-encoding ${JSON.stringify(coding)}`);
}
