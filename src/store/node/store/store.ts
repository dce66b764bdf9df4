/**
 * The contract of both stores (memory.ts and sqlite.ts). A store keeps the
 * newest record of each key, an index by version, and the node's position.
 *
 * Invariant: there is exactly one row for each key, with a value or as a tombstone. A commit never replaces a row by an older one, so
 * records may arrive late, twice or in any order.
 */
import type { Commit, Rows, StoredRows } from '../../core/message.ts';
import type { Content, KvRecord, Position } from '../../core/record.ts';
import { formatVersion, isNewer, type Version } from '../../core/version.ts';
import type { DiskFault } from './disk-fault.ts';
import type { StoreError } from './store-error.ts';

export interface RolledBack {
  readonly record: KvRecord;
  /**
   * The version that the new leader had for this key; null if it had none. If
   * it is newer than the record's version, it may have been written after it.
   */
  readonly instead: Version | null;
  /** See `Replacement`; null if it was not recorded. */
  readonly mayLoseAcknowledged: boolean | null;
}

export interface Persisted {
  /** The rows before the commit, for each key of `previousOf`. A tombstone counts as a row; null means that there was none. */
  readonly previous: Rows;
}

export interface ListRange {
  readonly prefix: string;
  /** The list starts after this key; '' starts at the beginning. */
  readonly after: string;
  /** Limits for the number of rows and for the bytes of their keys and values. A list has at least one row, even if it is larger. */
  readonly limit: number;
  readonly maxBytes: number;
}

export interface Listing {
  readonly rows: readonly KvRecord[];
  /** True if there are more rows. */
  readonly isCut: boolean;
}

/** All rows of one moment. Later commits do not change them. It must always be closed. */
export interface DumpView {
  readonly position: Position;
  /** The newest version at that moment: that of the newest row or the watermark, whichever is newer. */
  readonly head: Version;
  /** The digest as the store has kept it, not computed from the rows, so that a reader can check them against it. */
  readonly content: Content;
  /** Returns the rows in the order of their keys' UTF-8 bytes. */
  rows(): Iterable<KvRecord>;
  close(): void;
}

export interface Store extends StoredRows {
  /**
   * Stores the batch in one transaction, and resolves when it is durable. Commits are made in the order of the calls. After a rejection,
   * it is unknown whether the batch is durable, and the store refuses every further commit.
   */
  commit(batch: Commit): Promise<Persisted>;
  /** Returns the last committed position. */
  position(): Position;
  /** Returns the version of the newest committed row, or the watermark if that is newer. */
  head(): Version;
  /** Returns the rows with a value whose keys have the prefix, in the order of the keys' UTF-8 bytes. */
  list(range: ListRange): Listing;
  /** With `tombstones` false, the rows have no tombstones. `content` never includes them. */
  dump(options: { tombstones: boolean }): DumpView;
  /** Returns the number of rows, tombstones included. */
  count(): number;
  /** Yields the rows that were rolled back, the oldest first and each version once. */
  rolledBack(): AsyncIterable<RolledBack>;
  /** Returns how many rolled-back writes may have been acknowledged, and were not marked as seen. */
  unseenRollbacks(): number;
  /** Marks the oldest of these as seen. */
  markRollbacksSeen(count: number): Promise<void>;
  /** Returns `StoredState.markedChanges`. A store in memory does not have this method. */
  commitMarkAtOpen?(): number;
  /** Returns the digest and the number of keys of the committed data, in constant time. */
  content(): Content;
  /**
   * Must be called when this node becomes the leader: later commits do not block
   * the event loop. A store whose commits never block does not have this method.
   */
  lead?(): void;
  /**
   * Registers a function that is called with the error whenever data cannot be read,
   * before the reader receives it. A store in memory does not have this method.
   */
  onUnreadable?(callback: (error: StoreError) => void): void;
  /**
   * Registers a function that is called with the reason when the commits of a leader block the event loop anyway, because no thread
   * could be started for them, and with null when one was. A store whose commits never block does not have this method.
   */
  onBlocking?(callback: (reason: StoreError | null) => void): void;
  /**
   * The callback gets true when a commit has waited for a second because another program has locked the data, and false when it
   * is done. A store in memory does not have this method.
   */
  onLocked?(callback: (isLocked: boolean) => void): void;
  /** Lets a later commit fail, for tests; null removes the fault. A store in memory does not have this method. */
  setFault?(fault: DiskFault | null): void;
  /** Waits for running commits, and closes the store. Afterwards, only `close` may be called again. */
  close(): Promise<void>;
}

/** Returns the newest record of each key: of 64 writes to 10 keys, only 10 rows have to be written. */
export function newestPerKey(records: readonly KvRecord[]): readonly KvRecord[] {
  if (records.length < 2) return records;
  const newest = new Map<string, KvRecord>();
  for (const record of records) {
    const held = newest.get(record.key);
    if (held === undefined || isNewer(record.version, held.version)) newest.set(record.key, record);
  }
  return newest.size === records.length ? records : [...newest.values()];
}

/** Yields the first row of each version. A version belongs to one write, so the keys need not be compared. */
export async function* withoutRepeats(rows: Iterable<RolledBack> | AsyncIterable<RolledBack>): AsyncGenerator<RolledBack> {
  const seen = new Set<string>();
  for await (const row of rows) {
    const version = formatVersion(row.record.version);
    if (!seen.has(version)) yield row;
    seen.add(version);
  }
}
