/**
 * `npm run bench in-use [-- [--rounds N] STORE…]` runs commands beside a client that writes 20 times a second, with the default delays. A database
 * also gets a native client with the same rate.
 */
import { once } from 'node:events';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { execaNode } from 'execa';
import type { ParityRow } from '../../../../src/cluster/model/parity-schema.ts';
import { stateHome } from '../../../../src/cluster/state/paths.ts';
import { Writer } from '../../../e2e/processes/in-use/writer.ts';
import { type BenchmarkCluster, median, withCluster, withRange } from '../../../perf/cluster.ts';
import { BIN, type CommandOutcome, kvctl } from '../../../perf/command.ts';
import { writeNatively } from '../native-writer.ts';
import { PLANTED_KEYS, PLANTED_REASONS, plantDifferences, reasonsOf } from '../planted.ts';

const RATE = 20;
const { values, positionals } = parseArgs({ options: { rounds: { type: 'string', default: '30' } }, allowPositionals: true });
const ROUNDS = Number(values.rounds);
if (!Number.isInteger(ROUNDS) || ROUNDS < 1) throw new Error(`--rounds: expected a positive integer, got ${values.rounds}`);
const RESTARTS = Math.min(20, ROUNDS);
const PARITY = 'parity --wait 10s -o json';
const STORES = positionals.length > 0 ? positionals : ['sqlite', 'postgres', 'mariadb', 'redis', 'etcd'];

for (const store of STORES) {
  await withCluster({ store, followers: store === 'etcd' ? 4 : 5 }, async (cluster) => {
    if (store === 'sqlite') await measureSweep(cluster);
    if (store === 'sqlite') await countRestarts();
    await measureParity(store, cluster);
  });
}

function run(line: string): Promise<CommandOutcome> {
  return kvctl([...line.split(' '), '--name', 'perf', '--quiet']);
}

async function repeat(times: number, ...lines: string[]): Promise<CommandOutcome[]> {
  const outcomes: CommandOutcome[] = [];
  for (let round = 0; round < times; round += 1) for (const line of lines) outcomes.push(await run(line));
  return outcomes;
}

function successes(outcomes: readonly CommandOutcome[]): string {
  return `${outcomes.filter(({ code }) => code === 0).length} of ${outcomes.length}`;
}

async function measureSweep({ leaderUrl }: BenchmarkCluster): Promise<void> {
  const alone = await run(`bench --out ${join(stateHome(), 'alone')}`);
  const writer = new Writer(() => leaderUrl, RATE);
  const beside = await run(`bench --out ${join(stateHome(), 'beside')}`);
  await writer.stop();
  const text = ({ ms, code }: CommandOutcome): string => `${(ms / 1000).toFixed(1)} s (exit code ${code})`;
  console.log(`default sweep: ${text(alone)} alone, ${text(beside)} beside the writer, ratio ${(beside.ms / alone.ms).toFixed(2)}`);
}

async function countRestarts(): Promise<void> {
  const dashboard = execaNode(BIN, ['dashboard', '--name', 'perf'], { ipc: false, reject: false });
  await once(dashboard.stdout, 'data');
  for (const lines of [['down', 'up'], ['restart all']])
    console.log(`${lines.join(' and ')} beside a dashboard: ${successes(await repeat(RESTARTS, ...lines))} commands succeed`);
  dashboard.kill('SIGINT');
  await dashboard;
}

async function measureParity(store: string, { state }: BenchmarkCluster): Promise<void> {
  for (const key of ['counter', ...PLANTED_KEYS]) await run(`put ${key} 1`);
  const atRestMs = median((await repeat(5, PARITY)).map(({ ms }) => ms));
  const writer = new Writer(() => state.nodes.find(({ role }) => role === 'leader')?.url ?? null, RATE);
  const stopNative = store === 'sqlite' ? async () => 0 : writeNatively(state, RATE);
  const outcomes = await repeat(ROUNDS, PARITY);
  const extraMs = outcomes.map(({ ms }) => ms - atRestMs);
  console.log(
    `${store}: parity succeeds ${successes(outcomes)} times, ${withRange(extraMs, 0)} ms later than the ${atRestMs.toFixed(0)} ms at rest`,
  );
  if (store !== 'etcd') {
    await plantDifferences(state);
    const found = (await repeat(ROUNDS, PARITY)).filter(hasFoundPlanted);
    console.log(`${store}: parity finds exactly the planted differences ${found.length} of ${ROUNDS} times`);
  }
  const [nativeWrites] = await Promise.all([stopNative(), writer.stop()]);
  console.log(`${store}: ${writer.ledger.length} new keys and ${nativeWrites} native writes were acknowledged meanwhile`);
}

function hasFoundPlanted({ code, stdout }: CommandOutcome): boolean {
  const rows: ParityRow[] = code === 3 ? JSON.parse(stdout).parity : [];
  return `${rows.flatMap(reasonsOf)}` === `${PLANTED_REASONS}`;
}
