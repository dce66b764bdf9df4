/**
 * Notes the number of the last commit (`Position.changes`) in a file beside the data. SQLite takes a damaged or truncated log for
 * a torn write, and drops the commits from there on without an error. The mark tells the two apart: it is written after a commit is
 * durable and before it is acknowledged. Source: "Protocol-Aware Recovery for Consensus-Based Storage" (FAST 2018), persist records.
 *
 * Invariant: the mark never names a commit that was not durable. It may name an older one after a power failure, because it is synced
 * only at the start and when epoch or quorum change: a second fsync would double the cost of a commit. A damaged mark is ignored.
 */

import { closeSync, constants, fdatasync, fdatasyncSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { hasSameEpochAndQuorums, type Position } from '../../core/record.ts';
import { withNumber } from './checksum.ts';
import { storageError } from './file-errors.ts';
import { isFsyncEnabled } from './fsync.ts';

export const COMMIT_MARK_FILE = 'commit-mark';

/** Both numbers have this many digits, so that each write replaces the previous one in place. */
const DIGITS = 16;

const syncData = promisify(fdatasync);

export class CommitMark {
  /** The number that the file had when it was opened; 0 if it had none. */
  readonly found: number;
  readonly #file: string;
  /** Null after `close`. */
  #descriptor: number | null = null;
  #lastSync: Promise<unknown> = Promise.resolve();

  /** Creates the file if necessary; the caller syncs the directory. Throws a StoreError. */
  constructor(dataDir: string, { changes }: Position) {
    this.#file = join(dataDir, COMMIT_MARK_FILE);
    try {
      this.#descriptor = openSync(this.#file, constants.O_RDWR | constants.O_CREAT, 0o600);
      this.found = numberIn(readFileSync(this.#descriptor, 'latin1'));
      // A loss stays marked until the node has been filled again.
      writeSync(this.#descriptor, textOf(Math.max(this.found, changes)), 0);
      if (isFsyncEnabled()) fdatasyncSync(this.#descriptor);
    } catch (error) {
      if (this.#descriptor !== null) closeSync(this.#descriptor);
      this.#fail(error);
    }
  }

  /** Notes a durable commit. Returns a promise only if it has to wait for the disk. Fails with a StoreError. */
  note(before: Position, after: Position): Promise<void> | null {
    // A node that has closed its store acknowledges nothing any more.
    if (this.#descriptor === null) return null;
    try {
      if (after.changes !== before.changes) writeSync(this.#descriptor, textOf(after.changes), 0);
    } catch (error) {
      this.#fail(error);
    }
    if (hasSameEpochAndQuorums(before, after) || !isFsyncEnabled()) return null;
    const synced = syncData(this.#descriptor).catch((error: unknown) => this.#fail(error));
    this.#lastSync = synced.catch(() => {});
    return synced;
  }

  async close(): Promise<void> {
    const descriptor = this.#descriptor;
    this.#descriptor = null;
    await this.#lastSync;
    if (descriptor !== null) closeSync(descriptor);
  }

  #fail(error: unknown): never {
    throw storageError('write', this.#file, error);
  }
}

function textOf(changes: number): string {
  return `${String(changes).padStart(DIGITS, '0')} ${String(withNumber(0, changes)).padStart(DIGITS, '0')}\n`;
}

function numberIn(text: string): number {
  const changes = Number(text.slice(0, DIGITS));
  return Number.isSafeInteger(changes) && text.startsWith(textOf(changes)) ? changes : 0;
}
