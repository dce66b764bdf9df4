/**
 * Reads the rows of a node, all for `GET /dump` and some for `GET /kv`.
 *
 * A database keeps no digest of its rows, so even the first line of a dump takes as long as reading them all. Meanwhile the
 * answer grows by a blank line a second, as long as rows arrive, so that a client can distinguish a large node from one that
 * hangs. The event loop is released every few milliseconds, because it also delays what the replicas receive, and measures.
 *
 * `isOwnOnly` is true for a request without the cluster's token, which sees only the values that kvctl has written, and not those of an
 * application.
 */
import { hash } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { within } from '../../../../io/wait.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { DumpHeader } from '../../../../store/api/api.ts';
import { type EngineRange, type EngineRow, formatSeq, type ScanResult } from '../engine.ts';
import type { Gateway } from './gateway.ts';

/** How long a scan may occupy the event loop before it yields. */
const YIELD_AFTER_MS: Ms = 4;
/** The interval of the blank lines. */
const KEEP_ALIVE_MS: Ms = 1_000;
/** How long a database may take for the next rows. Redis gives all of them at once. */
const ROWS_TIMEOUT_MS: Ms = 20_000;
const PIECE_CHARACTERS = 64 * 1024;
/** Largest size of the values in one page of a list, unless its first one is larger. */
const PAGE_BYTES = 1024 * 1024;

/** The rows that a dump has after its first line, the header. */
export type DumpedParts = 'none' | 'values' | 'values and tombstones';

/** Yields the lines of a dump, after blank ones while the rows are being read. Throws what `scan` throws. */
export async function* dumpText(gateway: Gateway, node: number, shown: DumpedParts, isOwnOnly: boolean): AsyncGenerator<string> {
  const { epoch } = gateway.roles;
  const rows: EngineRow[] = [];
  let scannedRows = 0;
  let count = 0;
  let digest = 0n;
  let isClientReading = true;
  const scanned = scan(gateway, node, isOwnOnly, (row) => {
    if (!isClientReading) throw new Error('the client no longer reads this dump');
    scannedRows += 1;
    if (row.value !== null) {
      count += 1;
      digest += digestOf(row);
    }
    if (shown === 'values and tombstones' || (shown === 'values' && row.value !== null)) rows.push(row);
  });
  try {
    let scanResult = await within(KEEP_ALIVE_MS, scanned);
    let rowsAtLastKeepAlive = 0;
    while (scanResult === null) {
      if (scannedRows > rowsAtLastKeepAlive) yield '\n';
      rowsAtLastKeepAlive = scannedRows;
      scanResult = await within(KEEP_ALIVE_MS, scanned);
    }
    const head = formatSeq(scanResult.head);
    const header: DumpHeader = {
      node: gateway.servers.idOf(node),
      lineage: gateway.config.lineage,
      epoch,
      head,
      // The version up to which the node has every write. It is known only if the node had caught up when it was read.
      watermark: scanResult.isComplete ? head : '0.0',
      count,
      digest: BigInt.asUintN(128, digest).toString(16).padStart(32, '0'),
    };
    let piece = `${JSON.stringify(header)}\n`;
    for (const row of rows) {
      piece += `${itemText(row)}\n`;
      if (piece.length < PIECE_CHARACTERS) continue;
      yield piece;
      piece = '';
    }
    yield piece;
  } finally {
    isClientReading = false;
  }
}

/** Returns one page of the rows with a value, and the `after` of the next page; null if there is none. */
export async function listRows(
  gateway: Gateway,
  node: number,
  { after, limit, ...filter }: EngineRange,
): Promise<{ readonly rows: readonly EngineRow[]; readonly next: string | null }> {
  const rows: EngineRow[] = [];
  let bytes = 0;
  // The engine may return fewer rows than it was asked for, so only an empty result shows that there are no more.
  for (;;) {
    const last = rows.at(-1)?.key ?? after;
    // One row more than the page holds shows whether there is a next page.
    const range = { ...filter, after: last, limit: limit + 1 - rows.length };
    const found = await gateway.servers.awaitResponse(node, ROWS_TIMEOUT_MS, gateway.engine.list(node, range));
    if (found.length === 0) return { rows, next: null };
    for (const row of found) {
      bytes += Buffer.byteLength(row.value ?? '');
      const isPageFull = rows.length === limit || (bytes > PAGE_BYTES && rows.length > 0);
      if (isPageFull) return { rows, next: rows.at(-1)?.key ?? null };
      rows.push(row);
    }
  }
}

export function itemText({ key, value, seq }: EngineRow): string {
  const valueField = value === null ? '' : `,"value":${value}`;
  return `{"key":${JSON.stringify(key)}${valueField},"version":"${formatSeq(seq)}"}`;
}

/** Gives each row to `visit`. Throws `storage_failed` if the database stops answering. */
async function scan(gateway: Gateway, node: number, isOwnOnly: boolean, visit: (row: EngineRow) => void): Promise<ScanResult> {
  let yieldedAt = 0;
  let lastRowAt = performance.now();
  const scanned = gateway.engine.scan(
    node,
    async (rows) => {
      for (const row of rows) {
        visit(row);
        lastRowAt = performance.now();
        if (lastRowAt - yieldedAt < YIELD_AFTER_MS) continue;
        await nextTurn();
        yieldedAt = performance.now();
      }
    },
    { primary: gateway.roles.primary, isOwnOnly },
  );
  for (;;) {
    const scanResult = await within(KEEP_ALIVE_MS, scanned);
    if (scanResult !== null) return scanResult;
    if (performance.now() - lastRowAt > ROWS_TIMEOUT_MS)
      throw gateway.servers.translateError(node, new Error(`no more rows came within ${ROWS_TIMEOUT_MS / 1000} s`));
  }
}

/** What a row adds to the digest, by the formula of `dumpHeader` in api/api.ts. */
function digestOf({ key, value, seq }: EngineRow): bigint {
  return BigInt(`0x${hash('sha256', `${key}\0${value}\0${formatSeq(seq)}`).slice(0, 32)}`);
}
