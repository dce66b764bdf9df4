/**
 * Checks the whole data file when its node starts. SQLite itself finds damaged pages, but not a changed byte of a value.
 *
 * If an older kvctl wrote the file last, its checksums are not valid (sqlite-format.ts). Then only its digest is checked, which
 * covers keys with a value, and this start gives every row its checksum.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import type { KvRecord } from '../../core/record.ts';
import { checksumOf, checksumOfEntry, plus } from './checksum.ts';
import { ContentDigest } from './digest.ts';
import { Damage, storageError } from './file-errors.ts';
import { sha256 } from './sha256.ts';
import {
  DATA_FILE,
  nodeColumns,
  openWriter,
  ROW_COLUMNS,
  readNode,
  type SqliteRow,
  type StoredNode,
  toUnverifiedRecord,
  WRITE_NODE,
} from './sqlite-format.ts';

/** Throws Damage if the file is not as it was written. It reads every row, which `npm run bench check` measures. */
export function checkFile(database: DatabaseSync): void {
  const hasChecksums = areChecksumsValid(database);
  const node = readNode(database, hasChecksums);
  const digest = hasChecksums ? null : new ContentDigest(sha256);
  const { rowSum, entrySum, hasAllChecksums } = readRows(database, (record, isChanged) => {
    if (hasChecksums && isChanged) throw new Damage(`the row of key ${JSON.stringify(record.key)} was changed`);
    digest?.replace(null, record);
  });
  const isSame = digest === null ? rowSum === node.rowSum : isSameContent(digest.content, node.content);
  if (!isSame) throw new Damage('rows were changed, added or lost');
  if (entrySum !== sumOfIndex(database)) throw new Damage('the index of versions does not fit the rows');
  if (!hasChecksums || !hasAllChecksums) addChecksums(database, { ...node, rowSum });
}

/** Returns whether a node that does not run refuses to start because rows were changed. False if SQLite cannot read the file at all. */
export function hasChanges(dataDir: string): boolean {
  try {
    return withFile(dataDir, (database) => !isIntact(database)) ?? false;
  } catch {
    return false;
  }
}

/**
 * Lets a node start with data that were changed on disk, for a cluster in which no other node has them. The digest then describes
 * what is left. The node must not run. Throws a StoreError if SQLite cannot read the file.
 * @returns the keys whose rows do not fit their checksums. A lost row, or one without a valid checksum, cannot be named
 */
export function acceptChanges(dataDir: string): readonly string[] {
  const changed: string[] = [];
  withFile(dataDir, (database) => {
    database.exec('REINDEX');
    const digest = new ContentDigest(sha256);
    const hasChecksums = areChecksumsValid(database);
    const { rowSum } = readRows(database, (record, isChanged) => {
      if (hasChecksums && isChanged) changed.push(record.key);
      digest.replace(null, record);
    });
    addChecksums(database, { ...readNode(database, false), content: digest.content, rowSum });
  });
  return changed;
}

function areChecksumsValid(database: DatabaseSync): boolean {
  const [opening, checkedBy] = database.prepare('SELECT opening, checked_by FROM node').get() as unknown as readonly [
    string,
    string | null,
  ];
  return opening === checkedBy;
}

/** Returns what `use` returns, or null if the node has not stored anything yet. */
function withFile<T>(dataDir: string, use: (database: DatabaseSync) => T): T | null {
  const file = join(dataDir, DATA_FILE);
  if (!existsSync(file)) return null;
  let database: DatabaseSync | null = null;
  try {
    database = openWriter(file);
    return use(database);
  } catch (error) {
    throw storageError('read', file, error);
  } finally {
    database?.close();
  }
}

function isIntact(database: DatabaseSync): boolean {
  try {
    checkFile(database);
    return true;
  } catch (error) {
    if (error instanceof Damage) return false;
    throw error;
  }
}

interface RowSums {
  /** The sums of the checksums of all rows, and of their keys and versions. */
  readonly rowSum: number;
  readonly entrySum: number;
  /** False if a row has no checksum of its own, because an older kvctl wrote it. */
  readonly hasAllChecksums: boolean;
}

function readRows(database: DatabaseSync, onRow: (record: KvRecord, isChanged: boolean) => void): RowSums {
  let [rowSum, entrySum] = [0, 0];
  let hasAllChecksums = true;
  for (const row of database.prepare(`SELECT ${ROW_COLUMNS} FROM kv`).iterate() as Iterable<unknown> as Iterable<SqliteRow>) {
    const record = toUnverifiedRecord(row);
    const entry = checksumOfEntry(record.key, record.version);
    const checksum = checksumOf(record, entry);
    onRow(record, row[6] !== null && row[6] !== checksum);
    hasAllChecksums &&= row[6] !== null;
    rowSum = plus(rowSum, checksum);
    entrySum = plus(entrySum, entry);
  }
  return { rowSum, entrySum, hasAllChecksums };
}

function isSameContent(one: StoredNode['content'], other: StoredNode['content']): boolean {
  return one.digest === other.digest && one.live === other.live;
}

function sumOfIndex(database: DatabaseSync): number {
  const entries = database.prepare('SELECT key, epoch, seq FROM kv INDEXED BY kv_by_version').iterate();
  let sum = 0;
  for (const [key, epoch, seq] of entries as Iterable<unknown> as Iterable<readonly [string, number, number]>)
    sum = plus(sum, checksumOfEntry(key, { epoch, seq }));
  return sum;
}

/** Texts are passed as bytes, because a function would get them only up to their first NUL. */
const CHECKSUM_OF_ROW = 'checksum_of(CAST(key AS BLOB), CAST(value AS BLOB), epoch, seq, need, timestamp_ms)';

/** Gives every row and the node's position the checksum of what they contain now, in one transaction. */
function addChecksums(database: DatabaseSync, node: StoredNode): void {
  const textOf = (bytes: unknown): string | null => (bytes === null ? null : Buffer.from(bytes as Uint8Array).toString());
  database.function('checksum_of', { deterministic: true, varargs: true }, (key, value, ...numbers) =>
    checksumOf(toUnverifiedRecord([textOf(key), textOf(value), ...numbers, null] as unknown as SqliteRow)),
  );
  database.exec(`BEGIN IMMEDIATE; UPDATE kv SET checksum = ${CHECKSUM_OF_ROW} WHERE checksum IS NOT ${CHECKSUM_OF_ROW}`);
  database.prepare(WRITE_NODE).run(...nodeColumns(node));
  database.exec('UPDATE node SET checked_by = opening; COMMIT');
  // The log may be as large as the file now, and would keep that size.
  database.exec('PRAGMA wal_checkpoint(TRUNCATE)');
}
