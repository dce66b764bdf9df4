/**
 * Converts a data file from format 4 to format 5.
 *
 * Format 4 gained columns without a new number: `quorum` in 86ef929, the checksums in b4417dc, and `certain_for_quorum` in 108c129. A kvctl
 * from before b4417dc could still write such a file, and left the checksums as they were. So they count only if `checked_by` names the last
 * opening. Otherwise the file is verified by its digest, which covers the keys that have a value.
 *
 * Invariant: the result passes `checkFile` only if the old file passed its own check. Damage is never given a valid checksum.
 */
import type { DatabaseSync } from 'node:sqlite';
import { acceptRows, readRows, writeRowChecksums } from '../check.ts';
import { checksumOf, plus } from '../checksum.ts';
import { ContentDigest } from '../digest.ts';
import { sha256 } from '../sha256.ts';
import {
  checksumOfNode,
  FORMAT,
  HISTORY_COLUMNS,
  type HistoryRow,
  NODE_COLUMNS,
  nodeColumns,
  openWriter,
  POSITION_TABLES,
  queryNumber,
  readFormat,
  readUnverifiedNode,
  WRITE_NODE,
} from '../sqlite-format.ts';

export const OLDEST_FORMAT = 4;

/** No sum of checksums has this value. */
const WRONG_SUM = -1;

/** Calls `read` with the file as it is after the migration, and leaves the file unchanged. */
export function previewMigration(file: string, read: (database: DatabaseSync) => void): void {
  const database = openWriter(file, OLDEST_FORMAT);
  try {
    if (readFormat(database) !== FORMAT) beginConversion(database);
    read(database);
  } finally {
    database.close();
  }
}

/** Converts the file in a transaction, which it leaves open. The caller commits it, or closes the connection to undo it. */
export function beginConversion(database: DatabaseSync): void {
  database.exec('BEGIN IMMEDIATE');
  addMissingColumns(database);
  const hasChecksums = queryNumber(database, 'SELECT opening IS checked_by FROM node') === 1;
  replacePositionTables(database);
  if (hasChecksums) carryChecksums(database);
  else addChecksums(database);
  database.exec(`PRAGMA user_version = ${FORMAT}`);
}

function addMissingColumns(database: DatabaseSync): void {
  const lacks = (table: string, column: string): boolean =>
    queryNumber(database, `SELECT count(*) FROM pragma_table_info('${table}') WHERE name = '${column}'`) === 0;
  if (lacks('node', 'quorum')) database.exec('ALTER TABLE node ADD COLUMN quorum TEXT');
  if (lacks('history', 'certain_for_quorum')) database.exec('ALTER TABLE history ADD COLUMN certain_for_quorum INTEGER');
  // This fails for a file of format 5 in which the number was changed, because that has the other three columns.
  if (lacks('node', 'checked_by'))
    database.exec(`
      ALTER TABLE kv ADD COLUMN checksum INTEGER;
      ALTER TABLE node ADD COLUMN row_sum INTEGER;
      ALTER TABLE node ADD COLUMN checksum INTEGER;
      ALTER TABLE node ADD COLUMN checked_by TEXT;
    `);
}

function replacePositionTables(database: DatabaseSync): void {
  database.exec(`
    UPDATE node SET row_sum = ifnull(row_sum, ${WRONG_SUM}), checksum = ifnull(checksum, ${WRONG_SUM});
    ALTER TABLE node RENAME TO old_node;
    ALTER TABLE history RENAME TO old_history;
    ${POSITION_TABLES}
    INSERT INTO node (id, opening, ${NODE_COLUMNS}) SELECT id, opening, ${NODE_COLUMNS} FROM old_node;
    INSERT INTO history (${HISTORY_COLUMNS}) SELECT ${HISTORY_COLUMNS} FROM old_history;
    DROP TABLE old_node;
    DROP TABLE old_history;
  `);
}

/** The checksums of rows, and their sum, are the same in both formats. That of the position left out `certain_for_quorum`. */
function carryChecksums(database: DatabaseSync): void {
  // Some releases added only the sum to the rows of a file from before b4417dc. It still verifies them.
  writeRowChecksums(database, 'checksum IS NULL');
  const { node, checksum } = readUnverifiedNode(database);
  const history = node.history.map((row) => row.slice(0, -1) as unknown as HistoryRow);
  if (checksum !== checksumOfNode({ ...node, history })) return;
  database.prepare(WRITE_NODE).run(...nodeColumns(node));
  if (hasSumOfTruncatedKeys(database, node.rowSum)) acceptRows(database);
}

/**
 * Returns true for the sum that `restart --force` of eb9cb45 stored if its Node truncated keys at a NUL. That command left the rows and
 * their checksums intact, so such a file has lost nothing.
 */
function hasSumOfTruncatedKeys(database: DatabaseSync, storedSum: number): boolean {
  if (queryNumber(database, 'SELECT count(*) FROM kv WHERE instr(key, char(0))') === 0) return false;
  let [sum, isIntact] = [0, true];
  readRows(database, (record, isChanged) => {
    const [key = ''] = record.key.split('\0');
    sum = plus(sum, checksumOf({ ...record, key }));
    isIntact &&= !isChanged;
  });
  return isIntact && sum === storedSum;
}

function addChecksums(database: DatabaseSync): void {
  const { node } = readUnverifiedNode(database);
  const digest = new ContentDigest(sha256);
  const { rowSum } = readRows(database, (record) => digest.replace(null, record));
  const isIntact = digest.content.digest === node.content.digest && digest.content.live === node.content.live;
  writeRowChecksums(database);
  database.prepare(WRITE_NODE).run(...nodeColumns({ ...node, rowSum: isIntact ? rowSum : WRONG_SUM }));
}
