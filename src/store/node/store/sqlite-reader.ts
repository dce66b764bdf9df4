/**
 * Reads the data file on the main thread, with synchronous statements that take microseconds.
 *
 * A page and a dump hold a read transaction, so that all their rows are of the same moment. Readers never wait for the writer, and see a
 * commit only when it is on disk. While a dump is open, SQLite cannot reuse its WAL, which therefore grows; node/streams.ts limits this.
 */
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import type { RecordPage, ScanRange } from '../../core/message.ts';
import type { KvRecord } from '../../core/record.ts';
import { maxVersion, type Version, ZERO } from '../../core/version.ts';
import { isLockError, storageError } from './file-errors.ts';
import { compareKeys, successorOfPrefix } from './key-order.ts';
import { cutPage, takeRows } from './page.ts';
import {
  decodePosition,
  openReader,
  queryNumber,
  READ_TIMEOUT_MS,
  ROW_COLUMNS,
  readNode,
  SELECT_ROW,
  type SqliteRow,
  type StoredNode,
  toVerifiedRecord,
} from './sqlite-format.ts';
import type { DumpView, Listing, ListRange } from './store.ts';
import type { StoreError } from './store-error.ts';

const SELECT_NEWEST = 'SELECT epoch, seq FROM kv ORDER BY epoch DESC, seq DESC LIMIT 1';
const SELECT_BETWEEN = `SELECT ${ROW_COLUMNS} FROM kv INDEXED BY kv_by_version
  WHERE (epoch, seq) > (?, ?) AND (epoch, seq) <= (?, ?) ORDER BY epoch, seq LIMIT ?`;
const SELECT_LIVE = `SELECT ${ROW_COLUMNS} FROM kv WHERE key >= ? AND key < ? AND key <> ? AND value IS NOT NULL ORDER BY key LIMIT ?`;

export class SqliteReader {
  onUnreadable: (error: StoreError) => void = () => {};
  readonly #file: string;
  readonly #database: DatabaseSync;
  readonly #selectRow: StatementSync;
  readonly #selectBetween: StatementSync;
  readonly #selectLive: StatementSync;
  readonly #share: () => () => void;

  /**
   * @param database a connection that has no transaction whenever this class is called
   * @param share lets other connections open the file, until the function that it returns is called
   */
  constructor(file: string, database: DatabaseSync, share: () => () => void = () => () => {}) {
    this.#file = file;
    this.#database = database;
    this.#share = share;
    this.#selectRow = database.prepare(SELECT_ROW);
    this.#selectBetween = database.prepare(SELECT_BETWEEN);
    this.#selectLive = database.prepare(SELECT_LIVE);
  }

  nodeRow(): StoredNode {
    return this.#guardRead(() => readNode(this.#database));
  }

  /** Returns the newest version of all rows, or ZERO if there are none. */
  newest(): Version {
    return this.#guardRead(() => readNewest(this.#database));
  }

  /** Returns the number of rows, tombstones included, in O(n). */
  count(): number {
    return this.#guardRead(() => queryNumber(this.#database, 'SELECT count(*) FROM kv'));
  }

  get(key: string): KvRecord | null {
    return this.#guardRead(() => {
      const row = this.#selectRow.get(key);
      return row === undefined ? null : toVerifiedRecord(row as unknown as SqliteRow);
    });
  }

  scan(range: ScanRange): RecordPage {
    const { since, until, limit } = range;
    return this.#guardRead(() => {
      this.#database.exec('BEGIN');
      try {
        // One more row than the limit shows whether the page is the last one.
        const rows = this.#selectBetween.iterate(since.epoch, since.seq, until.epoch, until.seq, limit + 1);
        return cutPage(range, readHead(this.#database), toRecords(rows));
      } finally {
        this.#database.exec('COMMIT');
      }
    });
  }

  list(range: ListRange): Listing {
    const { prefix, after, limit } = range;
    const first = compareKeys(prefix, after) > 0 ? prefix : after;
    // Without an upper bound for the prefix, an empty BLOB serves as one, because SQLite sorts every text before it.
    const end = successorOfPrefix(prefix) ?? new Uint8Array();
    return this.#guardRead(() => takeRows(range, toRecords(this.#selectLive.iterate(first, end, after, limit + 1))));
  }

  /** Takes constant time, because the rows are read later. */
  dump(options: { tombstones: boolean }): DumpView {
    const unshare = this.#guardRead(this.#share);
    try {
      const database = this.#openConnection();
      const view = this.#guardRead(() => openDump(database, options.tombstones));
      const close = () => {
        if (!database.isOpen) return;
        database.close();
        unshare();
      };
      return { ...view, rows: () => this.#guardIteration(view.rows()), close };
    } catch (error) {
      unshare();
      throw error;
    }
  }

  close(): void {
    this.#database.close();
  }

  /** Opens a second connection. A failure does not mean that the data are damaged, so it is not reported to `onUnreadable`. */
  #openConnection(): DatabaseSync {
    try {
      return openReader(this.#file);
    } catch (error) {
      throw storageError('read', this.#file, error);
    }
  }

  /** Runs a read. Retries once if the file is locked, and reports any other error to `onUnreadable`. */
  #guardRead<T>(read: () => T): T {
    try {
      return read();
    } catch (error) {
      if (isLockError(error)) return this.#readWithRetry(read);
      throw this.#reportError(error);
    }
  }

  /** Retries with a busy timeout. A follower's connection has none otherwise, because it also writes, and a commit must not block. */
  #readWithRetry<T>(read: () => T): T {
    this.#database.exec(`PRAGMA busy_timeout = ${READ_TIMEOUT_MS}`);
    try {
      return read();
    } catch (error) {
      throw this.#reportError(error);
    } finally {
      this.#database.exec('PRAGMA busy_timeout = 0');
    }
  }

  *#guardIteration<T>(rows: Iterable<T>): Generator<T, void, undefined> {
    try {
      yield* rows;
    } catch (error) {
      throw this.#reportError(error);
    }
  }

  #reportError(error: unknown): StoreError {
    const failure = storageError('read', this.#file, error);
    // Another program that has locked the file does no harm to the data.
    if (!isLockError(error)) this.onUnreadable(failure);
    return failure;
  }
}

/** Opens a dump on a connection of its own, because the dump is read after this call returns. */
function openDump(database: DatabaseSync, tombstones: boolean): Omit<DumpView, 'close'> {
  try {
    database.exec('BEGIN');
    const fromClause = tombstones ? 'FROM kv' : 'FROM kv WHERE value IS NOT NULL';
    const node = readNode(database);
    const all = database.prepare(`SELECT ${ROW_COLUMNS} ${fromClause} ORDER BY key`);
    const rows = () => toRecords(all.iterate());
    return { position: decodePosition(node), head: readHead(database), content: node.content, rows };
  } catch (error) {
    database.close();
    throw error;
  }
}

function readNewest(database: DatabaseSync): Version {
  const row = database.prepare(SELECT_NEWEST).get() as unknown as readonly [number, number] | undefined;
  return row === undefined ? ZERO : { epoch: row[0], seq: row[1] };
}

function readHead(database: DatabaseSync): Version {
  return maxVersion(readNewest(database), decodePosition(readNode(database)).watermark);
}

function* toRecords(rows: Iterable<unknown>): Generator<KvRecord, void, undefined> {
  for (const row of rows) yield toVerifiedRecord(row as SqliteRow);
}
