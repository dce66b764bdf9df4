/** Splits the input of `put --from` into lines. A line that never ends is refused without filling the memory. */
import { constants, isUtf8 } from 'node:buffer';
import { getHeapStatistics } from 'node:v8';
import { KvctlError } from '../../lib/errors.ts';
import { LineSplitter } from '../../lib/line-splitter.ts';
import { usage } from '../options/parsers.ts';

/**
 * The longest line, JSON object or row of CSV. Parsed, a text takes several times its length, and Node would crash after a long garbage
 * collection. The limit is generous, because `etcdctl` prints a whole export as one line.
 */
export const MAX_CHARACTERS = Math.min(Math.floor(getHeapStatistics().heap_size_limit / 32), constants.MAX_STRING_LENGTH / 2);

/** The first lines are read one by one, to detect the format. The others come in batches, because awaiting each line is slow. */
export class Lines {
  readonly #batches: AsyncGenerator<readonly string[]>;
  #batch: IterableIterator<string> = [].values();

  constructor(input: AsyncIterable<Uint8Array>, encoding?: string) {
    this.#batches = readBatches(input, encoding);
  }

  async next(): Promise<IteratorResult<string>> {
    for (;;) {
      const line = this.#batch.next();
      if (!line.done) return line;
      const batch = await this.#batches.next();
      if (batch.done) return line;
      this.#batch = batch.value.values();
    }
  }

  /** Yields these lines, and then all that were not read yet. */
  async *after(first: readonly string[]): AsyncGenerator<readonly string[]> {
    yield [...first, ...this.#batch];
    yield* this.#batches;
  }
}

async function* readBatches(input: AsyncIterable<Uint8Array>, encoding?: string): AsyncGenerator<readonly string[]> {
  const lines = new LineSplitter({ isStrict: true, encoding });
  let lineNumber = 1;
  let undecoded: Uint8Array | null = null;
  try {
    for await (const piece of input) {
      undecoded = piece;
      const batch = lines.push(piece);
      undecoded = null;
      lineNumber += batch.length;
      yield batch;
      if (lines.pending > MAX_CHARACTERS) throw tooLongError();
    }
    yield [lines.end()];
  } catch (error) {
    if (error instanceof KvctlError) throw error;
    if ((error as NodeJS.ErrnoException).code !== 'ERR_ENCODING_INVALID_ENCODED_DATA')
      throw new KvctlError('io', `cannot be read: ${(error as Error).message}`, {}, error);
    if (lines.encoding !== 'utf-8') throw usage(`the file is not valid ${lines.encoding}`);
    const advice = 'name its encoding, for example with --encoding windows-1252, or save the file as UTF-8, in Excel as "CSV UTF-8"';
    throw usage(`line ${lineNumber + (undecoded === null ? 0 : validLinesOf(undecoded))} is not valid UTF-8: ${advice}`);
  }
}

/** Counts the lines before the first one that is not UTF-8. The piece may begin with the last bytes of a character. */
function validLinesOf(piece: Uint8Array): number {
  const lines = Buffer.from(piece)
    .toString('latin1')
    .replace(/^[\x80-\xbf]{1,3}/, '')
    .split(/\r\n?|\n/);
  return Math.max(
    0,
    lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1'))),
  );
}

export function tooLongError(what = 'a line or a record'): KvctlError {
  const advice = 'shorten its value, give each entry its own line, or allow more memory with NODE_OPTIONS=--max-old-space-size=MB';
  return usage(`${what} is larger than ${Math.floor(MAX_CHARACTERS / 2 ** 20)} MiB: ${advice}`);
}
