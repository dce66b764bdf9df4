/** Removes the end of the log of a database that is down, as a disk does that has not stored what it confirmed. */
import { readdirSync, readFileSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { recoveryBeginOf } from '../../../../../../src/extensions/databases/postgres/control-file.ts';
import type { Store } from './exceptions.ts';

const SEGMENT_BYTES = 2 ** 20;
/** More than the record of a checkpoint of PostgreSQL, and than the header of a binary log. Without these, no server starts. */
const HEADER_BYTES = 600;

/** @param share how much of the newest file stays, from 0 to 1 */
export function truncateLog(store: Store, dataDir: string, share: number): void {
  const cut = (file: string, begin: number, end = statSync(file).size): void =>
    truncateSync(file, Math.min(end, Math.floor(begin + (end - begin) * share)));
  if (store === 'redis') cut(newestIn(join(dataDir, 'appendonlydir'), /^appendonly.*\.incr\.aof$/), 0);
  if (store === 'mariadb') cut(newestIn(dataDir, /^binlog\.\d+$/), HEADER_BYTES);
  if (store !== 'postgres') return;
  const segment = newestIn(join(dataDir, 'pg_wal'), /^[0-9A-F]{24}$/);
  const checkpoint = Number(recoveryBeginOf(dataDir)) - Number.parseInt(segment.slice(-8), 16) * SEGMENT_BYTES;
  cut(segment, Math.max(0, checkpoint + HEADER_BYTES), readFileSync(segment).findLastIndex((byte) => byte !== 0) + 1);
  truncateSync(segment, SEGMENT_BYTES);
}

function newestIn(directory: string, pattern: RegExp): string {
  const names = readdirSync(directory).filter((name) => pattern.test(name));
  const files = names.map((name) => join(directory, name));
  return files.sort((a, b) => statSync(a).mtimeMs - statSync(b).mtimeMs).at(-1) as string;
}
