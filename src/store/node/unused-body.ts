/**
 * Turns a body that its operation does not use into text, so that a condition in it is not dropped. Such a body is never refused for its
 * size or its encoding, because releases accepted any.
 */
import { decodeLeniently } from '../../lib/decode.ts';
import { isCondition } from '../api/conditions.ts';

/** Longer than every condition. */
const MAX_WORD_LENGTH = 64;

/** The body is taken as it is unless it can be decompressed to at most `maxBytes`. */
export function decodeUnused(bytes: Buffer, coding: string | undefined, maxBytes: number): string {
  if (coding === undefined) return decodeLeniently(bytes);
  // Most nodes never need this module.
  const { brotliDecompressSync, unzipSync, zstdDecompressSync } = process.getBuiltinModule('node:zlib');
  const decompressors = new Map([
    ['br', brotliDecompressSync],
    ['zstd', zstdDecompressSync],
  ]);
  const decompress = decompressors.get(coding.toLowerCase()) ?? unzipSync;
  try {
    return decodeLeniently(decompress(bytes, { maxOutputLength: maxBytes }));
  } catch {
    // Some clients send plain text with an encoding such as `identity` or `utf-8`.
    return decodeLeniently(bytes);
  }
}

/** Stands for a body that is too large to keep. Its text is not JSON, and contains a condition if the body does. */
export class Excerpt {
  #withCondition = '';
  /** The next chunk may continue this word. */
  #lastWord = '';

  add(chunk: Buffer): void {
    const text = this.#lastWord + chunk.toString('latin1');
    this.#lastWord =
      text
        .slice(-MAX_WORD_LENGTH)
        .split(/[^\w-]/)
        .at(-1) ?? '';
    const wholeWords = text.slice(0, text.length - this.#lastWord.length);
    if (isCondition(wholeWords)) this.#withCondition = wholeWords;
  }

  get text(): string {
    return `… ${this.#withCondition} … ${this.#lastWord}`;
  }
}
