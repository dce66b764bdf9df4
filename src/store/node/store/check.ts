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
  decodeText,
  exactText,
  nodeColumns,
  openWriter,
  ROW_COLUMNS,
  readNode,
  type SqliteRow,
  type StoredNode,
  type StoredText,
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
  const isRepairable = !isSame && hasChecksums && node.rowSum === sumWithTruncatedKeys(database);
  if (!isSame && !isRepairable) throw new Damage('rows were changed, added or lost');
  if (entrySum !== sumOfIndex(database)) throw new Damage('the index of versions does not fit the rows');
  if (isRepairable) acceptRows(database);
  else if (!hasChecksums || !hasAllChecksums) addChecksums(database, { ...node, rowSum });
}

/**
 * Returns the sum that `restart --force` of an older kvctl stored if its Node truncated keys at a NUL. That command left the rows and
 * their checksums intact, so a file with this sum has lost nothing.
 */
function sumWithTruncatedKeys(database: DatabaseSync): number {
  let sum = 0;
  readRows(database, (record) => {
    const [key = ''] = record.key.split('\0');
    sum = plus(sum, checksumOf({ ...record, key }));
  });
  return sum;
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
  return withFile(dataDir, acceptRows) ?? [];
}

/** Computes indexes, digest and checksums from the rows. Returns the keys whose rows did not fit their checksums. */
function acceptRows(database: DatabaseSync): readonly string[] {
  database.exec('REINDEX');
  const changed: string[] = [];
  const digest = new ContentDigest(sha256);
  const hasChecksums = areChecksumsValid(database);
  const { rowSum } = readRows(database, (record, isChanged) => {
    if (hasChecksums && isChanged) changed.push(record.key);
    digest.replace(null, record);
  });
  addChecksums(database, { ...readNode(database, false), content: digest.content, rowSum });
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
  // In this order, SQLite finds each row through the index of keys, so the index is checked, too.
  const rows = database.prepare(`SELECT ${ROW_COLUMNS} FROM kv ORDER BY key`).iterate();
  for (const row of rows as Iterable<unknown> as Iterable<SqliteRow>) {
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
  const entries = database.prepare(`SELECT ${exactText('key')}, epoch, seq FROM kv INDEXED BY kv_by_version ORDER BY epoch, seq`).iterate();
  let sum = 0;
  for (const [key, epoch, seq] of entries as Iterable<unknown> as Iterable<readonly [StoredText, number, number]>)
    sum = plus(sum, checksumOfEntry(decodeText(key), { epoch, seq }));
  return sum;
}

const CHECKSUM_OF_ROW = `checksum_of(${ROW_COLUMNS})`;

/** Gives every row and the node's position the checksum of what they contain now, in one transaction. */
function addChecksums(database: DatabaseSync, node: StoredNode): void {
  database.function('checksum_of', { deterministic: true, varargs: true }, (...row) =>
    checksumOf(toUnverifiedRecord(row as unknown as SqliteRow)),
  );
  database.exec(`BEGIN IMMEDIATE; UPDATE kv SET checksum = ${CHECKSUM_OF_ROW} WHERE checksum IS NOT ${CHECKSUM_OF_ROW}`);
  database.prepare(WRITE_NODE).run(...nodeColumns(node));
  database.exec('UPDATE node SET checked_by = opening; COMMIT');
  // The log may be as large as the file now, and would keep that size.
  database.exec('PRAGMA wal_checkpoint(TRUNCATE)');
}
