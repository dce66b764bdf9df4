/** Splits the input of `put --from` into lines. A line that never ends is refused without filling the memory. */
import { isUtf8 } from 'node:buffer';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { type FileHandle, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodingOf } from '../../lib/decode.ts';
import { KvctlError } from '../../lib/errors.ts';
import { LineSplitter } from '../../lib/line-splitter.ts';
import { usage } from '../options/parsers.ts';
import { requireRoomForText, SHORTER_RECORDS } from './memory.ts';

/** The longest line or JSON object. `etcdctl` prints a whole export as one line. */
export const MAX_CHARACTERS = 256 * 2 ** 20;
/** The rest of a longer line waits in a temporary file until it has ended. */
const MAX_BUFFERED_BYTES = 8 * 2 ** 20;
const LINE_FEED = 10;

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
    for await (const piece of spoolLongLines(input)) {
      undecoded = piece;
      const batch = lines.push(piece);
      undecoded = null;
      lineNumber += batch.length;
      yield batch;
      if (lines.pending > MAX_CHARACTERS) throw tooLongError();
      requireRoomForText(lines.pending);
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

/** Yields the same bytes, but those of a long line only when it is known to end within the limit. */
async function* spoolLongLines(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let spool: FileHandle | null = null;
  let maxBytes: number | undefined;
  let lineBytes = 0;
  try {
    for await (const piece of input) {
      maxBytes ??= encodingOf(piece) === 'utf-8' ? MAX_CHARACTERS : 2 * MAX_CHARACTERS;
      // The search of a Buffer is much faster than that of a Uint8Array.
      lineBytes = Buffer.from(piece.buffer, piece.byteOffset, piece.length).includes(LINE_FEED) ? 0 : lineBytes + piece.length;
      if (lineBytes > maxBytes) throw tooLongError();
      if (lineBytes > MAX_BUFFERED_BYTES) {
        spool ??= await openUnlinkedFile();
        writeFileSync(spool.fd, piece);
        continue;
      }
      if (spool !== null) yield* spool.createReadStream({ start: 0 });
      spool = null;
      yield piece;
    }
    if (spool !== null) yield* spool.createReadStream({ start: 0 });
  } finally {
    await spool?.close();
  }
}

/** The file has no name, so it disappears even if this process is killed. */
async function openUnlinkedFile(): Promise<FileHandle> {
  const path = join(tmpdir(), `kvctl-import-${randomUUID()}`);
  const file = await open(path, 'wx+', 0o600);
  await rm(path);
  return file;
}

export function tooLongError(): KvctlError {
  return usage(`a line or a record is larger than ${MAX_CHARACTERS / 2 ** 20} MiB: ${SHORTER_RECORDS}`);
}
