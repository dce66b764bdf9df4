/**
 * `npm run bench peers`: how many writes per second kvctl takes beside etcd, PostgreSQL and Redis: one primary, five replicas, a write waits for
 * three of them, ten keys, no delays. Each is written to by the fastest client that it has (writers.ts).
 *
 * All clusters run side by side and take turns, because only figures of one run can be compared. The clients share the machine with them.
 * Options: --connections 10,64,256, --rounds 3, --seconds 2, --systems sqlite,memory,etcd,postgres,redis. It takes four minutes.
 */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { down } from '../../../../src/cluster/lifecycle/down.ts';
import { up } from '../../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../../src/cluster/spec/spec.ts';
import { FOLLOWERS, QUORUM } from '../../../perf/checkout.ts';
import { withCleanup, withRange } from '../../../perf/cluster.ts';
import type { Load } from '../../../perf/wrk.ts';
import { engines } from '../../../support/engines.ts';
import { startDatabase } from './databases.ts';
import { etcdWriter, kvctlWriter, postgresWriter, redisWriter, requirePrograms } from './writers.ts';

const WARM_CONNECTIONS = 64;
/** V8 compiles a function well only after tens of thousands of calls, so kvctl is under load this long before it is measured. */
const WARM_KVCTL_SECONDS = 20;
const WARM_DATABASE_SECONDS = 3;
/** What is durable is compared with what is durable. */
const COMPARED = [
  ['sqlite', 'etcd'],
  ['sqlite', 'postgres'],
  ['memory', 'redis'],
] as const;

const { values: options } = parseArgs({
  options: {
    connections: { type: 'string', default: '10,64,256' },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '2' },
    systems: { type: 'string', default: 'sqlite,memory,etcd,postgres,redis' },
  },
});
const sizes = options.connections.split(',').map(Number);

const home = mkdtempSync(join(tmpdir(), 'kvctl-peers-'));
process.env['KVCTL_HOME'] = home;
const stops: (() => Promise<unknown>)[] = [];
const end = async () => {
  for (const stop of stops) await stop();
  rmSync(home, { recursive: true, force: true });
};
await withCleanup(end, async () => {
  await requirePrograms(['wrk', 'h2load', 'pgbench', 'cc']);
  const writers = new Map<string, Load>();
  for (const system of options.systems.split(',')) writers.set(system, await start(system));
  for (const [system, write] of writers) {
    await write(WARM_CONNECTIONS, system === 'sqlite' || system === 'memory' ? WARM_KVCTL_SECONDS : WARM_DATABASE_SECONDS);
  }
  const rates = new Map<string, number[]>();
  for (let round = 0; round < Number(options.rounds); round++) {
    for (const size of sizes) {
      for (const [system, write] of writers) {
        const cell = `${system} ${size}`;
        rates.set(cell, [...(rates.get(cell) ?? []), await write(size, Number(options.seconds))]);
      }
    }
  }
  print([...writers.keys()], rates);
});

/** Starts a cluster, and returns the client that writes to it. */
async function start(system: string): Promise<Load> {
  const directory = join(home, `of-${system}`);
  mkdirSync(directory);
  if (system !== 'etcd' && system !== 'postgres' && system !== 'redis') {
    // This comes first, because `down` waits for an `up` that is under way.
    stops.push(() => down(system, { engines, purge: true }));
    const { state } = await up(parseSpec({ name: system, store: system, followers: FOLLOWERS, quorum: QUORUM, delay: '0' }), { engines });
    return kvctlWriter(directory, state.nodes[0]?.url ?? '');
  }
  const onStarted = (stop: () => Promise<void>) => stops.push(stop);
  const database = await startDatabase(system, { followers: FOLLOWERS, quorum: QUORUM, directory, onStarted });
  if (system === 'redis') return redisWriter(directory, database, QUORUM);
  return system === 'etcd' ? etcdWriter(directory, database) : postgresWriter(directory, database);
}

/** Prints the rates of the rounds, and then the ratios of kvctl to the databases in each round. */
function print(systems: readonly string[], rates: ReadonlyMap<string, readonly number[]>): void {
  const write = (cells: readonly string[]) => process.stdout.write(`${cells.map((cell) => cell.padStart(21)).join('')}\n`);
  write(['connections', ...sizes.map(String)]);
  const cellsOf = (cell: (size: number) => readonly number[], digits: number) => sizes.map((size) => withRange(cell(size), digits));
  const of = (system: string, size: number) => rates.get(`${system} ${size}`) ?? [];
  for (const system of systems) write([system, ...cellsOf((size) => of(system, size), 0)]);
  for (const [ours, theirs] of COMPARED) {
    if (!systems.includes(ours) || !systems.includes(theirs)) continue;
    const ratio = (size: number) => of(ours, size).map((rate, round) => rate / (of(theirs, size)[round] as number));
    process.stdout.write(`${ours} as a multiple of ${theirs}:\n`);
    write(['', ...cellsOf(ratio, 2)]);
  }
}
