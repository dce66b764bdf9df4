/** The settings that a standby needs at least as high as its primary. With a lower one it pauses its replay, and does not start again. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readText } from '../../../io/read-text.ts';

/** With their defaults, in the order of `global/pg_control`. */
const DEFAULTS = {
  max_connections: 100,
  max_worker_processes: 8,
  max_wal_senders: 10,
  max_prepared_transactions: 0,
  max_locks_per_transaction: 64,
};
type Limit = keyof typeof DEFAULTS;
const LIMITS = Object.keys(DEFAULTS) as Limit[];

/** The place of the limits in that file may differ between versions. They begin this many bytes before its test of the float format. */
const BYTES_BEFORE_FLOAT = 28;
const FLOAT_TEST = Buffer.from(Float64Array.of(1_234_567).buffer);

export type LimitsRow = Readonly<Record<Limit, number> & { control: Buffer }>;
export const LIMITS_QUERY = `
select pg_read_binary_file('global/pg_control', 0, 512) as control, ${LIMITS.map((name) => `current_setting('${name}')::int as ${name}`)}`;

/** Returns the error that the standby logs, which no query returns; null if its limits are high enough. */
export function describeLowLimit(row: LimitsRow): string | null {
  const name = LIMITS.find((each) => row[each] < recordedLimit(row.control, each));
  if (name === undefined) return null;
  return `${name} = ${row[name]} is a lower setting than on the primary server, where its value was ${recordedLimit(row.control, name)}`;
}

/** Gives a stopped standby the limits that its own log needs, and those of the primary. */
export function raiseLimits(dataDir: string, primaryDir: string): void {
  const controlFile = join(dataDir, 'global', 'pg_control');
  if (!existsSync(join(dataDir, 'standby.signal')) || !existsSync(controlFile)) return;
  const control = readFileSync(controlFile);
  for (const name of LIMITS) {
    const needed = Math.max(recordedLimit(control, name), configuredLimit(primaryDir, name));
    if (needed > configuredLimit(dataDir, name)) appendFileSync(join(dataDir, 'postgresql.auto.conf'), `${name} = '${needed}'\n`);
  }
}

/** Returns the primary's value as of the last replayed record; 0 for a damaged file. */
function recordedLimit(control: Buffer, name: Limit): number {
  const first = control.indexOf(FLOAT_TEST) - BYTES_BEFORE_FLOAT;
  return first < 0 ? 0 : control.readInt32LE(first + 4 * LIMITS.indexOf(name));
}

function configuredLimit(dataDir: string, name: Limit): number {
  const text = ['postgresql.conf', 'postgresql.auto.conf'].map((file) => readText(join(dataDir, file))).join('\n');
  return Number([...text.matchAll(new RegExp(`^${name}[ =']+(\\d+)`, 'gm'))].at(-1)?.[1] ?? DEFAULTS[name]);
}
