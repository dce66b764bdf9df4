/**
 * Splits a stream of bytes into lines, in the encoding that its byte order mark names, if it has one. The pieces may end
 * anywhere, even within a character. Only a line feed ends a line: node:readline also ends lines at U+2028, which may occur
 * within JSON text.
 */
import { encodingOf } from './decode.ts';

export class LineSplitter {
  readonly #isStrict: boolean;
  /** The encoding of a stream without a byte order mark. The default is UTF-8. */
  readonly #encoding: string | undefined;
  /** Made with the first piece, which tells the encoding. */
  #decoder: InstanceType<typeof TextDecoder> | null = null;
  #rest = '';

  /** If `isStrict` is true, bytes that are not valid text throw a TypeError; otherwise they become U+FFFD. */
  constructor({ isStrict, encoding }: { readonly isStrict: boolean; readonly encoding?: string | undefined }) {
    this.#encoding = encoding;
    this.#isStrict = isStrict;
  }

  /** Returns the lines that this piece completes, without their line feeds. */
  push(piece: Uint8Array): readonly string[] {
    this.#decoder ??= new TextDecoder(encodingOf(piece, this.#encoding), { fatal: this.#isStrict });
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
