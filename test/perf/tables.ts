/**
 * `npm run bench tables` compares the two kinds of table in which SQLite can keep the keys: with and without a rowid. A default cluster of
 * each kind runs without delays, and they take turns. Each ratio is the median of the rounds. Options: --rounds 15 and --keys 100000,
 * the number of keys for the refill.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { execaNode } from 'execa';
import { Pool } from 'undici';
import { loadState } from '../../src/cluster/state/state-file.ts';
import type { NodeStatus } from '../../src/store/api/api.ts';
import { DATA_FILE, openWriter } from '../../src/store/node/store/sqlite-format.ts';
import { median, WRITE_CONNECTIONS, withCleanup, withRange } from './cluster.ts';
import { BIN } from './command.ts';

const TABLE_OPTIONS = { rowid: 'STRICT', 'without-rowid': 'STRICT, WITHOUT ROWID' } as const;
/** Also the name of the cluster. */
type Kind = keyof typeof TABLE_OPTIONS;
const KINDS: readonly Kind[] = ['rowid', 'without-rowid'];

const WRITES_PER_ROUND = 3_000;
const REFILL_ROUNDS = 3;
const LARGE_VALUES = 100;

const { values: options } = parseArgs({
  options: { rounds: { type: 'string', default: '15' }, keys: { type: 'string', default: '100000' } },
});
const rounds = Number(options.rounds);
const home = mkdtempSync(join(tmpdir(), 'kvctl-tables-'));
process.env['KVCTL_HOME'] = home;

await withCleanup(removeClusters, async () => {
  for (const kind of KINDS) await startCluster(kind);
  for (const kind of KINDS) await writeRate(kind, Number(options.keys), randomKey, 16);
  console.log('with a rowid, relative to without:');
  await compare('CPU time of a follower for its refill', REFILL_ROUNDS, refillCpuMs);
  await compare('rate of writes of 16 bytes to 10 keys', rounds, (kind) =>
    writeRate(kind, WRITES_PER_ROUND, (index) => `${index % 10}`, 16),
  );
  await compare('rate of writes of 16 bytes to new keys', rounds, (kind) => writeRate(kind, WRITES_PER_ROUND, randomKey, 16));
  await compare('rate of writes of 1 KB to new keys', rounds, (kind) => writeRate(kind, WRITES_PER_ROUND, randomKey, 1_024));
  console.log('a small read among values of 1 MB, relative to one among small values:');
  for (const kind of KINDS) console.log(`  ${kind}: ${withRange(await readRatios(kind), 2)}`);
});

function kvctl(kind: Kind, line: string): Promise<unknown> {
  return execaNode(BIN, ['-n', kind, ...line.split(' ')], { ipc: false });
}

async function startCluster(kind: Kind): Promise<void> {
  await kvctl(kind, 'up --delay 0');
  await kvctl(kind, 'down');
  for (const { data_dir } of loadState(kind).nodes) replaceEmptyTable(`${data_dir}`, kind);
  await kvctl(kind, 'up');
}

async function removeClusters(): Promise<void> {
  await Promise.allSettled(KINDS.map((kind) => kvctl(kind, 'down --purge')));
  rmSync(home, { recursive: true, force: true });
}

function replaceEmptyTable(dataDir: string, kind: Kind): void {
  using database = openWriter(join(dataDir, DATA_FILE));
  const schema = database.prepare(`SELECT sql FROM sqlite_schema WHERE tbl_name = 'kv' AND sql IS NOT NULL`).all().join(';');
  database.exec(`DROP TABLE kv; ${schema.replace(/STRICT[^;]*/, TABLE_OPTIONS[kind])}`);
}

async function compare(title: string, count: number, measure: (kind: Kind) => Promise<number>): Promise<void> {
  const ratios: number[] = [];
  for (let round = 0; round < count; round += 1) {
    const values = { rowid: 0, 'without-rowid': 0 };
    for (const kind of round % 2 === 0 ? KINDS : KINDS.toReversed()) values[kind] = await measure(kind);
    ratios.push(values.rowid / values['without-rowid']);
  }
  console.log(`  ${title}: ${withRange(ratios, 2)}`);
}

function randomKey(): string {
  return `key${Math.floor(Math.random() * 2 ** 40)}`;
}

function connect(kind: Kind): Pool {
  return new Pool(`${loadState(kind).nodes[0]?.url}`);
}

async function send(pool: Pool, method: string, path: string, body: string | null = null): Promise<void> {
  const response = await pool.request({ method, path, body, headers: { 'content-type': 'application/json' } });
  const text = await response.body.text();
  if (response.statusCode !== 200) throw new Error(`${method} ${path}: ${text}`);
}

function put(pool: Pool, key: string, bytes: number): Promise<void> {
  return send(pool, 'PUT', `/kv/${key}`, `{"value":"${'x'.repeat(bytes)}"}`);
}

/** Returns the writes per millisecond. */
async function writeRate(kind: Kind, count: number, keyOf: (index: number) => string, bytes: number): Promise<number> {
  const pool = connect(kind);
  const began = performance.now();
  let next = 0;
  const writer = async (): Promise<void> => {
    while (next < count) await put(pool, keyOf(next++), bytes);
  };
  await Promise.all(Array.from({ length: WRITE_CONNECTIONS }, writer));
  const rate = count / (performance.now() - began);
  await pool.close();
  return rate;
}

/** Replaces the data directory itself, because after `restart --purge` the follower would create the default table. */
async function refillCpuMs(kind: Kind): Promise<number> {
  const follower = loadState(kind).nodes[1];
  if (!follower?.data_dir) throw new Error('expected a follower with a data directory');
  await kvctl(kind, `kill ${follower.id}`);
  rmSync(follower.data_dir, { recursive: true });
  mkdirSync(follower.data_dir, { mode: 0o700 });
  replaceEmptyTable(follower.data_dir, kind);
  await kvctl(kind, `restart ${follower.id} --wait-timeout 10m`);
  await kvctl(kind, 'parity');
  const { loop } = (await (await fetch(`${follower.url}/status`)).json()) as NodeStatus;
  return loop.cpu_user_ms + loop.cpu_system_ms;
}

async function readRatios(kind: Kind): Promise<number[]> {
  const pool = connect(kind);
  for (let index = 0; index < LARGE_VALUES; index += 1) await put(pool, `file:${index}:name`, 1);
  const amongSmall = median(await readTimes(pool));
  for (let index = 0; index < LARGE_VALUES; index += 1) await put(pool, `file:${index}:content`, 1_000_000);
  await kvctl(kind, 'parity --wait 1m');
  const amongLarge = await readTimes(pool);
  await pool.close();
  return amongLarge.map((ms) => ms / amongSmall);
}

/** Returns the time of each round, in ms. */
async function readTimes(pool: Pool): Promise<number[]> {
  const times: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const began = performance.now();
    for (let index = 0; index < 3 * LARGE_VALUES; index += 1) await send(pool, 'GET', `/kv/file:${index % LARGE_VALUES}:name`);
    times.push(performance.now() - began);
  }
  return times;
}
