/**
 * The SQLite file of a node: its schema, how it is recognised, and the settings of connections.
 *
 * - `kv` has one row for each key. `value` is NULL for a tombstone, and `need` is the write's quorum. A unique index orders the rows by
 *   version, for catch-up. The table has a rowid, because without one a lookup reads the large values of the keys that it passes
 *   (`npm run bench tables`). The migration does not rewrite a table that has none, so every statement must work on both kinds.
 * - `node` has a single row with the replication position and the digest (digest.ts) after the last transaction. `opening` names the last
 *   process that opened the file (hard-state.ts).
 * - `history` has one row for the start of each recent epoch. `floor_epoch` and `floor_seq` are `OpenedEpoch.completeTo`.
 *
 * Checksums (checksum.ts) cover every column except `opening`, which is compared with the hard state.
 */

import { DatabaseSync } from 'node:sqlite';
import { describeNewerFormat } from '../../../lib/stored-format.ts';
import type { Content, KvRecord, OpenedEpochs, Position, Progress, ProgressTable, QuorumSetting } from '../../core/record.ts';
import { checksumOf, plus, withMemory, withNumber, withText } from './checksum.ts';
import { EMPTY_CONTENT } from './digest.ts';
import { Damage, damaged } from './file-errors.ts';
import { isFsyncEnabled } from './fsync.ts';
import { StoreError } from './store-error.ts';

export const DATA_FILE = 'data.sqlite';

/** A change of the schema, of a checksum or of a side file needs the next number, and a step in migration/. */
export const FORMAT = 5;

/** The text "kvct", which marks the file as kvctl's. */
const APPLICATION_ID = 0x6b766374;

/** How long a read waits for a lock, in ms. A connection holds one for a moment, and for longer when it recovers the log after a crash. */
export const READ_TIMEOUT_MS = 5_000;

/**
 * How long a start waits for another program to unlock the file, in ms. Shorter than the default timeout of `kvctl restart`,
 * which then shows the reason.
 */
const START_TIMEOUT_MS = 20_000;

/**
 * After this many pages, SQLite checkpoints the WAL, which delays one commit by about 10 ms. Under a steady write load,
 * neither 4,000 pages nor a larger cache was faster.
 */
export const CHECKPOINT_PAGES = 1_000;
export const CACHE_KIB = 4_096;

/** Creates the tables that describe the position of the node. `quorum` and `peers` are JSON. */
export const POSITION_TABLES = `
  CREATE TABLE node (
    id INTEGER NOT NULL PRIMARY KEY CHECK (id = 1),
    watermark_epoch INTEGER NOT NULL,
    watermark_seq INTEGER NOT NULL,
    cursor_epoch INTEGER NOT NULL,
    cursor_seq INTEGER NOT NULL,
    scan_epoch INTEGER NOT NULL,
    quorum TEXT,
    k_min INTEGER,
    changes INTEGER NOT NULL,
    peers TEXT NOT NULL,
    digest TEXT NOT NULL,
    live INTEGER NOT NULL,
    row_sum INTEGER NOT NULL,
    checksum INTEGER NOT NULL,
    opening TEXT NOT NULL
  ) STRICT;
  CREATE TABLE history (
    epoch INTEGER NOT NULL PRIMARY KEY,
    leader TEXT NOT NULL,
    seq INTEGER NOT NULL,
    floor_epoch INTEGER NOT NULL,
    floor_seq INTEGER NOT NULL,
    is_forced INTEGER NOT NULL,
    certain_for_quorum INTEGER
  ) STRICT;
`;

const SCHEMA = `
  CREATE TABLE kv (
    key TEXT NOT NULL PRIMARY KEY,
    epoch INTEGER NOT NULL,
    seq INTEGER NOT NULL,
    need INTEGER NOT NULL,
    timestamp_ms REAL NOT NULL,
    value TEXT,
    checksum INTEGER
  ) STRICT;
  CREATE UNIQUE INDEX kv_by_version ON kv (epoch, seq);
  ${POSITION_TABLES}
  PRAGMA application_id = ${APPLICATION_ID};
  PRAGMA user_version = ${FORMAT};
`;

const EMPTY_NODE: StoredNode = { position: [0, 0, 0, 0, 0, null, null, 0, '{}'], content: EMPTY_CONTENT, rowSum: 0, history: [] };

/** A text as `exactText` selects it. */
export type StoredText = string | Uint8Array;

/**
 * Returns the SQL expression that selects a whole text. Node 24.4 to 24.15, 25 and 26.0 truncate a TEXT at its first NUL, so a text with
 * a NUL is selected as bytes. Other texts are not, because Node allocates a buffer for each BLOB.
 */
export function exactText(column: string): string {
  return `iif(instr(${column}, char(0)), CAST(${column} AS BLOB), ${column})`;
}

export function decodeText(text: StoredText): string {
  return text instanceof Uint8Array ? Buffer.from(text).toString() : text;
}

/** The columns of a row, in the order of `SqliteRow`. A value is JSON, so it contains a NUL only after damage. */
export const ROW_COLUMNS = `${exactText('key')}, ${exactText('value')}, epoch, seq, need, timestamp_ms, checksum`;

export const SELECT_ROW = `SELECT ${ROW_COLUMNS} FROM kv WHERE key = ?`;

const POSITION_COLUMNS = 'watermark_epoch, watermark_seq, cursor_epoch, cursor_seq, scan_epoch, quorum, k_min, changes, peers';

export const NODE_COLUMNS = `${POSITION_COLUMNS}, digest, live, row_sum, checksum`;
const NODE_PARAMETERS = Array(13).fill('?').join(', ');

export const HISTORY_COLUMNS = 'epoch, leader, seq, floor_epoch, floor_seq, is_forced, certain_for_quorum';

/** Expects the values of `nodeColumns`. */
export const WRITE_NODE = `UPDATE node SET (${NODE_COLUMNS}) = (${NODE_PARAMETERS}) WHERE id = 1`;

const ROW_CHECKSUM_INDEX = 6;

/** A row of `kv`. SQLite returns it as an array, which takes a third less time than an object. */
export type SqliteRow = readonly [
  key: StoredText,
  value: StoredText | null,
  epoch: number,
  seq: number,
  need: number,
  timestampMs: number,
  checksum: number | null,
];

/** Converts a row. Throws Damage if its checksum does not match. */
export function toVerifiedRecord(row: SqliteRow): KvRecord {
  const record = toUnverifiedRecord(row);
  if (row[ROW_CHECKSUM_INDEX] !== checksumOf(record)) throw new Damage(`the row of key ${JSON.stringify(record.key)} was changed`);
  return record;
}

export function toUnverifiedRecord(row: SqliteRow): KvRecord {
  const value = row[1] === null ? null : decodeText(row[1]);
  return { key: decodeText(row[0]), value, version: { epoch: row[2], seq: row[3] }, quorum: row[4], timestampMs: row[5] };
}

/** The number of columns in `PositionRow`, and the index of the last one. */
const POSITION_COLUMN_COUNT = 9;
const PEERS_INDEX = 8;

export type PositionRow = readonly [
  watermarkEpoch: number,
  watermarkSeq: number,
  cursorEpoch: number,
  cursorSeq: number,
  scanEpoch: number,
  quorum: string | null,
  kMin: number | null,
  changes: number,
  peers: string,
];

/** Returns true if a catch-up has read beyond the watermark, and has not ended. */
export function isCatchingUp([watermarkEpoch, watermarkSeq, cursorEpoch, cursorSeq]: PositionRow): boolean {
  return cursorEpoch !== watermarkEpoch || cursorSeq !== watermarkSeq;
}

export function decodePosition({ position, history }: StoredNode): Position {
  const [watermarkEpoch, watermarkSeq, cursorEpoch, cursorSeq, scanEpoch, quorum, kMin, changes, peers] = position;
  return {
    watermark: { epoch: watermarkEpoch, seq: watermarkSeq },
    cursor: { epoch: cursorEpoch, seq: cursorSeq },
    movedInEpoch: scanEpoch,
    quorum: quorum === null ? null : (JSON.parse(quorum) as QuorumSetting),
    kMin,
    history: decodeHistory(history),
    changes,
    peers: new Map(Object.entries(JSON.parse(peers) as Record<string, Progress>)),
  };
}

/** The opening of an epoch, in the order of the table's columns. */
export type HistoryRow = readonly [
  epoch: number,
  leader: string,
  seq: number,
  floorEpoch: number,
  floorSeq: number,
  isForced: number,
  certainForQuorum: number | null,
];

function decodeHistory(rows: readonly HistoryRow[]): OpenedEpochs {
  return rows.map(([epoch, leader, seq, floorEpoch, floorSeq, isForced, certainForQuorum]) => {
    const opening = { epoch, leader, seq, completeTo: { epoch: floorEpoch, seq: floorSeq }, isForced: isForced === 1 };
    return certainForQuorum === null ? opening : { ...opening, certainForQuorum };
  });
}

export function historyRows(history: OpenedEpochs): readonly HistoryRow[] {
  return history.map(({ epoch, leader, seq, completeTo, isForced, certainForQuorum = null }) => [
    epoch,
    leader,
    seq,
    completeTo.epoch,
    completeTo.seq,
    isForced ? 1 : 0,
    certainForQuorum,
  ]);
}

export function peersText(peers: ProgressTable): string {
  return JSON.stringify(Object.fromEntries(peers));
}

/**
 * Returns the columns of a position. This is the inverse of `decodePosition`.
 * @param table `position.peers` as JSON
 */
export function encodePosition(position: Position, table: string): PositionRow {
  const { watermark, cursor, movedInEpoch, quorum, kMin, changes } = position;
  const setting = quorum === null ? null : JSON.stringify(quorum);
  return [watermark.epoch, watermark.seq, cursor.epoch, cursor.seq, movedInEpoch, setting, kMin, changes, table];
}

/** The row of the table `node`, without the column `opening`, and the rows of `history`. */
export interface StoredNode {
  readonly position: PositionRow;
  readonly content: Content;
  /** The sum of the checksums of all rows; see checksum.ts. */
  readonly rowSum: number;
  readonly history: readonly HistoryRow[];
}

export function nodeColumns(node: StoredNode): readonly (string | number | null)[] {
  const { position, content, rowSum } = node;
  return [...position, content.digest, content.live, rowSum, checksumOfNode(node)];
}

/** These two are memoised, because the peers and the history seldom change from commit to commit. */
const checksumOfPeers = withMemory((peers: string) => withText(0, peers));
const checksumOfHistory = withMemory((history: readonly HistoryRow[]) => withText(0, history.join()));

export function checksumOfNode({ position, content, rowSum, history }: StoredNode): number {
  const texts = plus(checksumOfPeers(position[PEERS_INDEX]), checksumOfHistory(history));
  let checksum = withNumber(withNumber(withText(texts, content.digest), content.live), rowSum);
  for (const column of position.slice(0, PEERS_INDEX))
    checksum = typeof column === 'number' ? withNumber(checksum, column) : withText(checksum, `${column}`);
  return checksum;
}

/** Reads the node's row and the history. Throws Damage if their checksum does not match. */
export function readNode(database: DatabaseSync): StoredNode {
  const { node, checksum } = readUnverifiedNode(database);
  if (checksum !== checksumOfNode(node)) throw new Damage('its position was changed');
  return node;
}

export function readUnverifiedNode(database: DatabaseSync): { readonly node: StoredNode; readonly checksum: number } {
  const row = database.prepare(`SELECT ${NODE_COLUMNS} FROM node`).get() as unknown as readonly unknown[];
  const [digest, live, rowSum, checksum] = row.slice(POSITION_COLUMN_COUNT) as [string, number, number, number];
  const history = database.prepare(`SELECT ${HISTORY_COLUMNS} FROM history ORDER BY epoch`).all() as unknown as readonly HistoryRow[];
  const position = row.slice(0, POSITION_COLUMN_COUNT) as unknown as PositionRow;
  return { node: { position, content: { digest, live }, rowSum, history }, checksum };
}

/**
 * With synchronous=FULL, a commit returns when it is on disk; the faster NORMAL syncs only at checkpoints. Without fullfsync,
 * macOS may leave it in the cache of the drive; other systems ignore that setting.
 */
function syncPragmas(): string {
  return isFsyncEnabled() ? 'PRAGMA synchronous = FULL; PRAGMA fullfsync = ON' : 'PRAGMA synchronous = OFF';
}

/**
 * Opens the connection that writes, and creates the file if necessary. Throws if the file is not kvctl's or has another format.
 * @param oldestFormat is lower only for the migration
 */
export function openWriter(file: string, oldestFormat = FORMAT): DatabaseSync {
  const database = new DatabaseSync(file, { timeout: START_TIMEOUT_MS, returnArrays: true });
  try {
    if (isNew(database)) createTables(database);
    else refuseOtherFormats(database, file, oldestFormat);
    database.exec(
      `PRAGMA journal_mode = WAL; ${syncPragmas()}; PRAGMA cache_size = -${CACHE_KIB}; PRAGMA wal_autocheckpoint = ${CHECKPOINT_PAGES}`,
    );
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

function createTables(database: DatabaseSync): void {
  database.exec(`${syncPragmas()}; PRAGMA journal_mode = WAL`);
  database.exec(`BEGIN IMMEDIATE; ${SCHEMA}`);
  database.prepare(`INSERT INTO node (id, opening, ${NODE_COLUMNS}) VALUES (1, '', ${NODE_PARAMETERS})`).run(...nodeColumns(EMPTY_NODE));
  database.exec('COMMIT');
}

/** Opens a connection that can only read. Each connection has its own view of the data. */
export function openReader(file: string): DatabaseSync {
  const database = new DatabaseSync(file, { readOnly: true, timeout: READ_TIMEOUT_MS, returnArrays: true });
  // The cache is small, because every commit of the writer makes it invalid.
  database.exec('PRAGMA cache_size = -1024');
  return database;
}

/** Stores the name of the process that opens the file, unless it is null. Returns the previous name, which is empty for a new file. */
export function recordOpener(file: string, name: string | null): string {
  const database = new DatabaseSync(file, { timeout: START_TIMEOUT_MS, returnArrays: true });
  try {
    database.exec(syncPragmas());
    const [before] = database.prepare('SELECT opening FROM node').get() as unknown as readonly [string];
    if (name !== null) database.prepare('UPDATE node SET opening = ?').run(name);
    return before;
  } finally {
    database.close();
  }
}

/** Returns the number in the single column of a statement's single row. */
export function queryNumber(database: DatabaseSync, sql: string): number {
  const row = database.prepare(sql).get() as unknown as readonly number[] | undefined;
  return Number(row?.[0]);
}

function isNew(database: DatabaseSync): boolean {
  return queryNumber(database, 'SELECT count(*) FROM sqlite_schema') === 0 && readFormat(database) === 0;
}

export function readFormat(database: DatabaseSync): number {
  return queryNumber(database, 'PRAGMA user_version');
}

function refuseOtherFormats(database: DatabaseSync, file: string, oldestFormat: number): void {
  if (queryNumber(database, 'PRAGMA application_id') !== APPLICATION_ID) {
    throw new StoreError(`expected a kvctl data file, got a database of another program at ${file}: set DATA_DIR to another directory`);
  }
  const format = readFormat(database);
  if (format > FORMAT) throw new StoreError(describeNewerFormat(file, format, FORMAT));
  if (format < oldestFormat) throw damaged(file, `expected data of format ${FORMAT}, got format ${format}`);
}
