/** Checks the whole data file when its node starts. SQLite itself finds damaged pages, but not a changed byte of a value. */
import type { DatabaseSync } from 'node:sqlite';
import type { KvRecord } from '../../core/record.ts';
import { checksumOf, checksumOfEntry, plus } from './checksum.ts';
import { ContentDigest } from './digest.ts';
import { Damage } from './file-errors.ts';
import { sha256 } from './sha256.ts';
import {
  decodeText,
  exactText,
  nodeColumns,
  ROW_COLUMNS,
  readNode,
  readUnverifiedNode,
  type SqliteRow,
  type StoredText,
  toUnverifiedRecord,
  WRITE_NODE,
} from './sqlite-format.ts';

/** Throws Damage if the file is not as it was written. It reads every row, which `npm run bench check` measures. */
export function checkFile(database: DatabaseSync): void {
  const node = readNode(database);
  const { rowSum, entrySum } = readRows(database, (record, isChanged) => {
    if (isChanged) throw new Damage(`the row of key ${JSON.stringify(record.key)} was changed`);
  });
  if (rowSum !== node.rowSum) throw new Damage('rows were changed, added or lost');
  if (entrySum !== sumOfIndex(database)) throw new Damage('the index of versions does not fit the rows');
}

/**
 * Computes indexes, digest and checksums from what the file contains now, within a transaction of the caller. Returns the keys whose rows
 * did not fit their checksums.
 */
export function acceptRows(database: DatabaseSync): readonly string[] {
  database.exec('REINDEX');
  const changed: string[] = [];
  const digest = new ContentDigest(sha256);
  const { rowSum } = readRows(database, (record, isChanged) => {
    if (isChanged) changed.push(record.key);
    digest.replace(null, record);
  });
  writeRowChecksums(database);
  database.prepare(WRITE_NODE).run(...nodeColumns({ ...readUnverifiedNode(database).node, content: digest.content, rowSum }));
  return changed;
}

/** Gives the rows that meet the SQL condition the checksum of what they contain now. */
export function writeRowChecksums(database: DatabaseSync, condition = 'true'): void {
  database.function('checksum_of', { deterministic: true, varargs: true }, (...row) =>
    checksumOf(toUnverifiedRecord(row as unknown as SqliteRow)),
  );
  const checksum = `checksum_of(${ROW_COLUMNS})`;
  database.exec(`UPDATE kv SET checksum = ${checksum} WHERE ${condition} AND checksum IS NOT ${checksum}`);
}

interface RowSums {
  /** The sums of the checksums of all rows, and of their keys and versions. */
  readonly rowSum: number;
  readonly entrySum: number;
}

export function readRows(database: DatabaseSync, onRow: (record: KvRecord, isChanged: boolean) => void): RowSums {
  let [rowSum, entrySum] = [0, 0];
  // In this order, SQLite finds each row through the index of keys, so the index is checked, too.
  const rows = database.prepare(`SELECT ${ROW_COLUMNS} FROM kv ORDER BY key`).iterate();
  for (const row of rows as Iterable<unknown> as Iterable<SqliteRow>) {
    const record = toUnverifiedRecord(row);
    const entry = checksumOfEntry(record.key, record.version);
    const checksum = checksumOf(record, entry);
    onRow(record, row[6] !== checksum);
    rowSum = plus(rowSum, checksum);
    entrySum = plus(entrySum, entry);
  }
  return { rowSum, entrySum };
}

function sumOfIndex(database: DatabaseSync): number {
  const entries = database.prepare(`SELECT ${exactText('key')}, epoch, seq FROM kv INDEXED BY kv_by_version ORDER BY epoch, seq`).iterate();
  let sum = 0;
  for (const [key, epoch, seq] of entries as Iterable<unknown> as Iterable<readonly [StoredText, number, number]>)
    sum = plus(sum, checksumOfEntry(decodeText(key), { epoch, seq }));
  return sum;
}
