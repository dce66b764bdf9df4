/**
 * The only connection that writes to the data file. Each request is one
 * transaction with one fsync. It runs in the writer thread or in the main thread.
 *
 * Invariant: after a failed transaction, nothing is written any more, and every later request gets the response `failed`. It is unknown what
 * is on the disk then: a failed fsync may have dropped data that a second one would not report. A transaction that could not begin, because
 * another program has locked the file, gets the response `locked`, and may be retried.
 */
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import type { KvRecord } from '../../core/record.ts';
import { isNewer } from '../../core/version.ts';
import { checkFile } from './check.ts';
import { checksumOf, minus, plus } from './checksum.ts';
import { ContentDigest } from './digest.ts';
import { type DiskFault, FaultyDisk } from './disk-fault.ts';
import { isLockError, storageError } from './file-errors.ts';
import { sha256 } from './sha256.ts';
import {
  CACHE_KIB,
  CHECKPOINT_PAGES,
  HISTORY_COLUMNS,
  type HistoryRow,
  isCatchingUp,
  nodeColumns,
  openWriter,
  readNode,
  SELECT_ROW,
  type SqliteRow,
  type StoredNode,
  toVerifiedRecord,
  WRITE_NODE,
} from './sqlite-format.ts';
import { type Columns, type CommitRequest, packRows, unpackRows, type WriterResponse } from './sqlite-messages.ts';

const UPDATE = 'UPDATE kv SET value = ?, epoch = ?, seq = ?, need = ?, timestamp_ms = ?, checksum = ? WHERE key = ?';
const INSERT = 'INSERT INTO kv (value, epoch, seq, need, timestamp_ms, checksum, key) VALUES (?, ?, ?, ?, ?, ?, ?)';
const REMOVE = 'DELETE FROM kv WHERE key = ?';
const CLEAR_HISTORY = 'DELETE FROM history';
const INSERT_HISTORY = `INSERT INTO history (${HISTORY_COLUMNS}) VALUES (?, ?, ?, ?, ?, ?, ?)`;

/**
 * `CHECKPOINT_PAGES` during a catch-up: 64 MiB. Its rows come in the order of versions, so in a large table each one changes another
 * page. With the default limit, every commit would be followed by a checkpoint, which reads and writes each of these pages again.
 */
const CATCH_UP_CHECKPOINT_PAGES = 16_000;
/** For the same reason, each commit of a catch-up would read its pages from the file again. The cache only grows as far as it is used. */
const CATCH_UP_CACHE_KIB = 65_536;

/** A row that this file has or had, with its checksum. */
interface CheckedRecord extends KvRecord {
  readonly checksum: number;
}

export class SqliteWriter {
  readonly database: DatabaseSync;
  readonly #begin: StatementSync;
  readonly #commitTransaction: StatementSync;
  readonly #select: StatementSync;
  readonly #update: StatementSync;
  readonly #insert: StatementSync;
  readonly #remove: StatementSync;
  readonly #writeNode: StatementSync;
  readonly #disk: FaultyDisk;
  readonly #file: string;
  readonly #digest: ContentDigest<CheckedRecord>;
  /** The row of the table `node` after the last commit. */
  #node: StoredNode;
  /** The sum of the checksums of all rows, also of those that the running commit has written. */
  #rowSum: number;
  #failure: Extract<WriterResponse, { readonly kind: 'failed' }> | null = null;
  #isCatchingUp = false;

  /**
   * Throws a StoreError if the file cannot be opened.
   * @param isChecked true if this process has checked the whole file before
   */
  constructor(file: string, fault: DiskFault | null, isChecked: boolean) {
    const database = openFile(file, isChecked);
    this.database = database;
    this.#file = file;
    this.#disk = new FaultyDisk(fault);
    this.#begin = database.prepare('BEGIN IMMEDIATE');
    this.#commitTransaction = database.prepare('COMMIT');
    this.#select = database.prepare(SELECT_ROW);
    this.#update = database.prepare(UPDATE);
    this.#insert = database.prepare(INSERT);
    this.#remove = database.prepare(REMOVE);
    this.#writeNode = database.prepare(WRITE_NODE);
    this.#node = readNode(database);
    this.#rowSum = this.#node.rowSum;
    this.#digest = new ContentDigest(sha256, this.#node.content);
  }

  commit(request: CommitRequest): WriterResponse {
    if (this.#failure !== null) return this.#failure;
    try {
      this.#begin.run();
    } catch (error) {
      // Nothing was written. A transaction that has begun does not wait for locks any more, because only one connection writes at a time.
      const { message, damage } = storageError('write', this.#file, error);
      if (isLockError(error)) return { kind: 'locked', message };
      this.#failure = { kind: 'failed', message, damage };
      return this.#failure;
    }
    try {
      const previous = request.previousOf.length === 0 ? null : this.#readRows(request.previousOf);
      const removed = this.#removeRows(request.removed);
      const inserted = this.#writeRows(request.rows);
      if (request.history !== null) this.#replaceHistory(request.history);
      const { content } = this.#digest;
      const { position, history } = this.#node;
      const node = { position: request.position ?? position, content, rowSum: this.#rowSum, history: request.history ?? history };
      this.#writeNode.run(...nodeColumns(node));
      const changed = request.rows.keys.length + request.removed.length;
      // `#disk` only injects faults: it throws here to simulate a failed write, and below to simulate a failed fsync.
      this.#disk.write(changed);
      this.#commitTransaction.run();
      this.#disk.sync(changed);
      this.#node = node;
      this.#adaptCheckpoints(isCatchingUp(node.position));
      return { kind: 'persisted', previous, rowCountDelta: inserted - removed, content };
    } catch (error) {
      const { message, damage } = storageError('write', this.#file, error);
      this.#failure = { kind: 'failed', message, damage };
      if (this.database.isTransaction) this.database.exec('ROLLBACK');
      return this.#failure;
    }
  }

  setFault(fault: DiskFault | null): void {
    this.#disk.set(fault);
  }

  close(): void {
    this.database.close();
  }

  #adaptCheckpoints(isCatchUp: boolean): void {
    if (isCatchUp === this.#isCatchingUp) return;
    this.#isCatchingUp = isCatchUp;
    this.database.exec(`PRAGMA wal_autocheckpoint = ${isCatchUp ? CATCH_UP_CHECKPOINT_PAGES : CHECKPOINT_PAGES}`);
    this.database.exec(`PRAGMA cache_size = -${isCatchUp ? CATCH_UP_CACHE_KIB : CACHE_KIB}`);
    // Shrink the WAL file after a catch-up. If a reader prevents this, the next automatic checkpoint empties it, but it keeps its size.
    if (!isCatchUp) this.database.exec('PRAGMA wal_checkpoint(TRUNCATE)');
  }

  #readRows(keys: readonly string[]): Columns {
    return packRows(keys.map((key) => this.#get(key)).filter((record) => record !== null));
  }

  #get(key: string): CheckedRecord | null {
    // The digest caches recently written rows, which saves a query.
    const recent = this.#digest.recent(key);
    if (recent !== undefined) return recent;
    const row = this.#select.get(key);
    return row === undefined ? null : withChecksum(toVerifiedRecord(row as unknown as SqliteRow));
  }

  /** Returns the number of rows that were removed. */
  #removeRows(keys: readonly string[]): number {
    let removed = 0;
    for (const key of keys) {
      const existing = this.#get(key);
      if (existing === null) continue;
      this.#remove.run(key);
      this.#digest.replace(existing, null);
      this.#rowSum = minus(this.#rowSum, existing.checksum);
      removed += 1;
    }
    return removed;
  }

  #replaceHistory(history: readonly HistoryRow[]): void {
    this.database.exec(CLEAR_HISTORY);
    const insert = this.database.prepare(INSERT_HISTORY);
    for (const row of history) insert.run(...row);
  }

  /** Writes the rows that are newer than the stored ones. Returns the number of new keys. */
  #writeRows(rows: Columns): number {
    let inserted = 0;
    const records = unpackRows(rows);
    // In the order of keys, the rows of one page follow each other, so the page is read and written once.
    if (this.#isCatchingUp) records.sort((a, b) => (a.key < b.key ? -1 : 1));
    for (const record of records) {
      const existing = this.#get(record.key);
      if (existing !== null && !isNewer(record.version, existing.version)) continue;
      this.#put(existing, withChecksum(record));
      if (existing === null) inserted += 1;
    }
    return inserted;
  }

  /** Every change of a row must be made here, because digest and checksums need the previous row. */
  #put(existing: CheckedRecord | null, record: CheckedRecord): void {
    const { key, value, version, quorum, timestampMs, checksum } = record;
    // SQLite merges pages after a DELETE, but not after an UPDATE. New rows are appended, so they would never use the freed space.
    const isShrinking = existing !== null && sizeClassOf(record) < sizeClassOf(existing);
    if (isShrinking) this.#remove.run(key);
    const statement = existing === null || isShrinking ? this.#insert : this.#update;
    statement.run(value, version.epoch, version.seq, quorum, timestampMs, checksum, key);
    this.#digest.replace(existing, record);
    this.#rowSum = plus(existing === null ? this.#rowSum : minus(this.#rowSum, existing.checksum), checksum);
  }
}

/** The number of binary digits of the value's length. It falls whenever a value has halved, in however many steps. */
function sizeClassOf({ value }: KvRecord): number {
  return 32 - Math.clz32(value?.length ?? 0);
}

function withChecksum(record: KvRecord): CheckedRecord {
  const { key, value, version, quorum, timestampMs } = record;
  return { key, value, version, quorum, timestampMs, checksum: checksumOf(record) };
}

function openFile(file: string, isChecked: boolean): DatabaseSync {
  let database: DatabaseSync | null = null;
  try {
    database = openWriter(file);
    if (!isChecked) checkFile(database);
    // Never wait for a lock inside SQLite, which would block the event loop. commit-queue.ts retries instead.
    database.exec('PRAGMA busy_timeout = 0');
    return database;
  } catch (error) {
    database?.close();
    throw storageError('open', file, error);
  }
}
