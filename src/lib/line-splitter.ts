/**
 * Splits a stream of bytes into lines, in the encoding that its byte order mark names, if it has one. The pieces may end
 * anywhere, even within a character. Only a line feed ends a line: node:readline also ends lines at U+2028, which may occur
 * within JSON text.
 */
import { type Decoder, type Decoding, decoderFor } from './decode.ts';

export class LineSplitter {
  readonly #decoding: Decoding;
  /** Made with the first piece, which tells the encoding. */
  #decoder: Decoder | null = null;
  #rest = '';

  constructor(decoding: Decoding) {
    this.#decoding = decoding;
  }

  /** Returns the lines that this piece completes, without their line feeds. */
  push(piece: Uint8Array): readonly string[] {
    this.#decoder ??= decoderFor(piece, this.#decoding);
    // Only the new piece is searched for line feeds. Otherwise a line of many pieces would be searched again with each of them.
    const lines = this.#decoder.decode(piece, { stream: true }).split('\n');
    lines[0] = `${this.#rest}${lines[0]}`;
    this.#rest = lines.pop() ?? '';
    return lines;
  }

  /** The encoding in which the stream is read; null before the first piece. */
  get encoding(): string | null {
    return this.#decoder?.encoding ?? null;
  }

  /** The number of characters after the last line feed. */
  get pending(): number {
    return this.#rest.length;
  }

  /** Returns the text after the last line feed, which may be empty. */
  end(): string {
    return `${this.#rest}${this.#decoder?.decode() ?? ''}`;
  }
}
