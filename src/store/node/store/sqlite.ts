/**
 * The store on disk. It uses Node's built-in SQLite with a write-ahead log.
 *
 * Invariant: `position`, `head`, `count` and `content` describe the last commit whose promise has resolved. Reads may already see a newer
 * commit that is durable. Early releases of Node 24 print an ExperimentalWarning for `node:sqlite`, unless they are started with
 * --disable-warning=ExperimentalWarning.
 */

import { join } from 'node:path';
import type { FileLock } from '../../../io/file-lock.ts';
import type { Commit, RecordPage, ScanRange } from '../../core/message.ts';
import type { Content, KvRecord, OpenedEpochs, Position, ProgressTable } from '../../core/record.ts';
import { maxVersion, type Version } from '../../core/version.ts';
import { CommitMark } from './commit-mark.ts';
import { lockDirectory } from './directory.ts';
import type { DiskFault } from './disk-fault.ts';
import { storageError } from './file-errors.ts';
import { isFsyncEnabled, syncDirectory } from './fsync.ts';
import { migrateDirectory } from './migration/directory.ts';
import { RollbackFile } from './rollback-file.ts';
import { SqliteCommits } from './sqlite-commits.ts';
import { DATA_FILE, decodePosition, encodePosition, historyRows, peersText, recordOpener } from './sqlite-format.ts';
import { packRows, unpackRows } from './sqlite-messages.ts';
import { type DumpView, type Listing, type ListRange, newestPerKey, type Persisted, type RolledBack, type Store } from './store.ts';
import type { StoreError } from './store-error.ts';
import { UnseenRollbacks } from './unseen-rollbacks.ts';

export interface SqliteOptions {
  readonly dataDir: string;
  /**
   * True to write in a thread of its own. A leader needs this, because waiting for the disk would make its simulated delays inexact. A
   * follower has nothing else to do meanwhile, and needs 13 MB and some CPU time less without the thread. A store without fsync never has one,
   * because its commits take less time than handing them over. A store without the thread locks its data file, so read its data with
   * `GET /dump` instead of `sqlite3`.
   */
  readonly hasWriterThread: boolean;
  /** A simulated fault of the disk, for tests. */
  readonly fault?: DiskFault | null;
  /** Called after each step of a migration, so that a test can kill the process there. */
  readonly onMigrationStep?: () => void;
}

/**
 * Opens the data in a directory, which is created or migrated if necessary, and locks it until `close`. Throws a StoreError if the directory
 * cannot be written or is locked by another process, or if the file is damaged, not kvctl's, or of a higher format.
 */
export async function openSqliteStore(options: SqliteOptions): Promise<SqliteStore> {
  const lock = await lockDirectory(options.dataDir);
  const file = join(options.dataDir, DATA_FILE);
  let commits: SqliteCommits | undefined;
  let mark: CommitMark | undefined;
  try {
    await migrateDirectory(options.dataDir, { onStep: options.onMigrationStep });
    commits = await SqliteCommits.open(file, options.hasWriterThread && isFsyncEnabled(), options.fault ?? null);
    mark = new CommitMark(options.dataDir, decodePosition(commits.reader.nodeRow()));
    const unseen = await UnseenRollbacks.load(options.dataDir);
    await syncDirectory(options.dataDir);
    return new SqliteStore(file, { lock, commits, mark, rollbacks: new RollbackFile(options.dataDir), unseen });
  } catch (error) {
    await commits?.close();
    await mark?.close();
    lock.close();
    throw error;
  }
}

/** The files of a data directory, except for the hard state. */
interface StoreFiles {
  readonly lock: FileLock;
  readonly commits: SqliteCommits;
  /** Counts the commits outside of the database, so that a start detects lost ones. */
  readonly mark: CommitMark;
  /** The rows that were rolled back after a failover. */
  readonly rollbacks: RollbackFile;
  /** The rollbacks that no operator has marked as seen yet. */
  readonly unseen: UnseenRollbacks;
}

export class SqliteStore implements Store {
  readonly #file: string;
  readonly #lock: FileLock;
  readonly #commits: SqliteCommits;
  readonly #commitMark: CommitMark;
  readonly #rollbacks: RollbackFile;
  readonly #unseenRollbacks: UnseenRollbacks;
  #position: Position;
  /** The history that was last sent to the writer. It is sent again only if it has changed. */
  #history: OpenedEpochs;
  /** The table of peers that was last sent to the writer, and its text. A follower seldom changes it. */
  #peers: ProgressTable;
  #peersText: string;
  #newest: Version;
  #count: number;
  /** The digest of all rows and the number of live keys. */
  #content: Content;
  #closing: Promise<void> | null = null;

  constructor(file: string, { lock, commits, mark, rollbacks, unseen }: StoreFiles) {
    this.#file = file;
    this.#lock = lock;
    this.#commits = commits;
    this.#commitMark = mark;
    this.#rollbacks = rollbacks;
    this.#unseenRollbacks = unseen;
    const { reader } = commits;
    const node = reader.nodeRow();
    this.#position = decodePosition(node);
    this.#history = this.#position.history;
    this.#peers = this.#position.peers;
    this.#peersText = peersText(this.#peers);
    this.#newest = reader.newest();
    this.#count = reader.count();
    this.#content = node.content;
  }

  async commit(batch: Commit): Promise<Persisted> {
    // `previousOf` lists the keys whose rows from before this commit are returned.
    const { position, previousOf = [], replacements = [] } = batch;
    const removed = replacements.map(({ key }) => key);
    // The rows that are rolled back must be durable in the rollback file before the commit removes them.
    if (removed.length > 0) {
      await this.#rollbacks.append(replacements);
      await this.#unseenRollbacks.add(replacements);
    }
    const records = newestPerKey(withReplacements(batch));
    const history = position === undefined || position.history === this.#history ? null : historyRows(position.history);
    this.#history = position?.history ?? this.#history;
    if (position !== undefined && position.peers !== this.#peers) {
      this.#peers = position.peers;
      this.#peersText = peersText(this.#peers);
    }
    const response = await this.#commits.commit({
      kind: 'commit',
      rows: packRows(records),
      position: position === undefined ? null : encodePosition(position, this.#peersText),
      history,
      removed,
      previousOf,
    });
    for (const { version } of records) this.#newest = maxVersion(this.#newest, version);
    if (removed.length > 0) this.#newest = this.#commits.reader.newest();
    const markSynced = position === undefined ? null : this.#commitMark.note(this.#position, position);
    this.#position = position ?? this.#position;
    this.#count += response.rowCountDelta;
    this.#content = response.content;
    const previous = new Map<string, KvRecord | null>();
    for (const key of previousOf) previous.set(key, null);
    if (response.previous !== null) for (const record of unpackRows(response.previous)) previous.set(record.key, record);
    if (markSynced !== null) await markSynced;
    return { previous };
  }

  position(): Position {
    return this.#position;
  }

  head(): Version {
    return maxVersion(this.#newest, this.#position.watermark);
  }

  get(key: string): KvRecord | null {
    return this.#commits.reader.get(key);
  }

  scan(range: ScanRange): RecordPage {
    return this.#commits.reader.scan(range);
  }

  list(range: ListRange): Listing {
    return this.#commits.reader.list(range);
  }

  dump(options: { tombstones: boolean }): DumpView {
    return this.#commits.reader.dump(options);
  }

  count(): number {
    return this.#count;
  }

  onUnreadable(callback: (error: StoreError) => void): void {
    this.#commits.reader.onUnreadable = callback;
  }

  onBlocking(callback: (reason: StoreError | null) => void): void {
    this.#commits.onBlocking = callback;
  }

  onLocked(callback: (isLocked: boolean) => void): void {
    this.#commits.onLocked = callback;
  }

  setFault(fault: DiskFault | null): void {
    this.#commits.setFault(fault);
  }

  /** Called when this node becomes the leader. Moves the commits to a writer thread, so that they do not block the event loop. */
  lead(): void {
    if (isFsyncEnabled()) this.#commits.moveToThread();
  }

  /**
   * Must be called before the first commit. Stores the name of the process that opened the data, unless it is null, and returns
   * the previous one (hard-state.ts).
   */
  recordOpener(name: string | null): string {
    try {
      return recordOpener(this.#file, name);
    } catch (error) {
      throw storageError('write', this.#file, error);
    }
  }

  rolledBack(): AsyncIterable<RolledBack> {
    return this.#rollbacks.read();
  }

  unseenRollbacks(): number {
    return this.#unseenRollbacks.count;
  }

  markRollbacksSeen(count: number): Promise<void> {
    return this.#unseenRollbacks.markSeen(count);
  }

  /** Returns the count of changes that the commit mark had when the store was opened. If the position has fewer, commits were lost. */
  commitMarkAtOpen(): number {
    return this.#commitMark.found;
  }

  content(): Content {
    return this.#content;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await this.#commits.close();
    await this.#commitMark.close();
    this.#lock.close();
  }
}

/** Returns the leader's rows that replace rolled-back ones, followed by the records of the commit. */
function withReplacements({ replacements, records }: Commit): readonly KvRecord[] {
  return replacements === undefined ? records : [...replacements.flatMap(({ record }) => record ?? []), ...records];
}
