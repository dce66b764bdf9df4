/**
 * Keeps the rows that were rolled back, as lines of JSON in a file beside the data. New lines are only ever appended.
 *
 * Invariant: a row is durable in this file before it is removed from the data. After a crash in between, the rollback is repeated, and the
 * file may have the row twice; reading returns it once. The file may be larger than the memory, so it is read in parts.
 *
 * Each line ends with a checksum of the text before it.
 */

import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { LineSplitter } from '../../../lib/line-splitter.ts';
import type { KvRecord, Replacement } from '../../core/record.ts';
import { formatVersion, parseVersion } from '../../core/version.ts';
import { withText } from './checksum.ts';
import { untilFilesOpen } from './directory.ts';
import { storageError } from './file-errors.ts';
import { isFsyncEnabled, syncDirectory } from './fsync.ts';
import { type RolledBack, withoutRepeats } from './store.ts';
import { StoreError } from './store-error.ts';

export const ROLLBACK_FILE = 'rolled-back.ndjson';

export class RollbackFile {
  readonly #directory: string;
  readonly #file: string;

  constructor(dataDir: string) {
    this.#directory = dataDir;
    this.#file = join(dataDir, ROLLBACK_FILE);
  }

  /** Resolves when the lines are durable. */
  async append(replacements: readonly Replacement[]): Promise<void> {
    try {
      await untilFilesOpen(() => this.#append(replacements));
    } catch (error) {
      throw storageError('write', this.#file, error);
    }
  }

  async #append(replacements: readonly Replacement[]): Promise<void> {
    const handle = await open(this.#file, 'a+', 0o600);
    try {
      // A crash may have left an incomplete last line. The new lines must begin on a line of their own.
      const begin = (await endsWithinLine(handle)) ? '\n' : '';
      await handle.writeFile(`${begin}${replacements.map(lineOf).join('')}`);
      if (isFsyncEnabled()) await handle.sync();
    } finally {
      await handle.close();
    }
    await syncDirectory(this.#directory);
  }

  /**
   * Yields the rows, the oldest first and each version once. An incomplete last line is left out, because its row is still in the
   * data. Throws before the first row if a line was changed on disk.
   */
  async *read(): AsyncGenerator<RolledBack> {
    let number = 0;
    for await (const line of readLines(this.#file)) {
      number += 1;
      if (isChanged(line))
        throw new StoreError(
          `line ${number} of ${this.#file} was changed on disk, and no other node has it: copy the file, then correct or delete that line`,
        );
    }
    yield* withoutRepeats(this.#rows());
  }

  async *#rows(): AsyncGenerator<RolledBack> {
    for await (const line of readLines(this.#file)) yield* parseLine(line);
  }
}

/** Yields nothing if the file does not exist. The last line is empty, unless a crash has cut it off. */
export async function* readLines(file: string): AsyncGenerator<string> {
  try {
    const handle = await open(file);
    try {
      const lines = new LineSplitter({ isStrict: false });
      for await (const piece of handle.createReadStream({ autoClose: false })) yield* lines.push(piece as Buffer);
      yield lines.end();
    } finally {
      await handle.close();
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    throw storageError('read', file, error);
  }
}

async function endsWithinLine(handle: FileHandle): Promise<boolean> {
  const { size } = await handle.stat();
  if (size === 0) return false;
  const { buffer } = await handle.read({ buffer: Buffer.alloc(1), position: size - 1 });
  return buffer.toString() !== '\n';
}

function lineOf({ rolledBack, record, mayLoseAcknowledged }: Replacement): string {
  const { key, value, version, quorum, timestampMs } = rolledBack;
  const instead = record && formatVersion(record.version);
  const row = { version: formatVersion(version), key, value, need: quorum, timestamp_ms: timestampMs };
  return `${withChecksum(JSON.stringify({ ...row, instead, may_lose_acknowledged: mayLoseAcknowledged }))}\n`;
}

/** Adds the checksum to the JSON text of a row, as its last member. */
export function withChecksum(text: string): string {
  return `${text.slice(0, -1)},"checksum":${withText(0, text)}}`;
}

/** Returns true if the line does not fit its checksum, or is a row without one. A line that a crash has cut off is no row. */
function isChanged(line: string): boolean {
  const [, text] = /^(.*),"checksum":\d+\}$/s.exec(line) ?? [];
  return text === undefined ? parseLine(line).length > 0 : withChecksum(`${text}}`) !== line;
}

function parseLine(line: string): RolledBack[] {
  let row: Readonly<Record<string, unknown>> | null;
  try {
    row = JSON.parse(line) as Readonly<Record<string, unknown>> | null;
  } catch {
    // This is the incomplete last line after a crash.
    return [];
  }
  const version = parseVersion(String(row?.version));
  if (row === null || version === null || typeof row.key !== 'string') return [];
  const value = typeof row.value === 'string' ? row.value : null;
  const record: KvRecord = { key: row.key, value, version, quorum: Number(row.need), timestampMs: Number(row.timestamp_ms) };
  const instead = typeof row.instead === 'string' ? parseVersion(row.instead) : null;
  return [{ record, instead, mayLoseAcknowledged: typeof row.may_lose_acknowledged === 'boolean' ? row.may_lose_acknowledged : null }];
}
