/**
 * `npm run bench write`: writes per second, and what a write costs the leader and each follower in CPU time and in calls of read and write,
 * beside six bare servers that do only what no implementation can leave out (bare-node.ts). The costs say something on a busy machine, too.
 *
 * `--against DIRECTORY` adds the kvctl of another checkout, to find out what a change brought: `git worktree add ../before HEAD~1`, and install there.
 * All clusters run side by side and take turns, and each ratio is the median over the rounds. Linux only, because it reads /proc.
 * Options: --store sqlite, --connections 10,64,256, --rounds 6, --seconds 2.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type * as Autocannon from 'autocannon';
import { packageRoot } from '#entry';
import { autocannon } from './autocannon.ts';
import { startBareCluster } from './bare.ts';
import { FOLLOWERS, startCheckout } from './checkout.ts';
import { median, withCleanup } from './cluster.ts';
import { type Usage, usage } from './usage.ts';

/** Before it is measured, each cluster takes this many writes. V8 has compiled the code of the followers well only then. */
const WARM_WRITES = 200_000;

const { values: options } = parseArgs({
  options: {
    against: { type: 'string', multiple: true, default: [] },
    store: { type: 'string', default: 'sqlite' },
    connections: { type: 'string', default: '10,64,256' },
    rounds: { type: 'string', default: '6' },
    seconds: { type: 'string', default: '2' },
  },
});

interface Cluster {
  readonly name: string;
  readonly url: string;
  /** The process of the leader, then those of the followers. */
  readonly pids: readonly number[];
}

interface Cost {
  readonly perSecond: number;
  readonly leaderUs: number;
  readonly followerUs: number;
  readonly leaderCalls: number;
  readonly followerCalls: number;
}

const home = mkdtempSync(join(tmpdir(), 'kvctl-cpu-'));
const clusters: Cluster[] = [];
const stops: (() => unknown)[] = [];
const end = async () => {
  for (const stop of stops) await stop();
  rmSync(home, { recursive: true, force: true });
};
await withCleanup(end, async () => {
  const bare = await startBareCluster(FOLLOWERS, options.store === 'sqlite' ? home : null);
  stops.push(bare.stop);
  clusters.push({ name: 'six bare servers', ...bare });
  for (const directory of [packageRoot, ...options.against]) clusters.push(await startKvctl(directory));
  for (const { url } of clusters) await autocannon({ ...requests(url, 64), amount: WARM_WRITES });
  for (const connections of options.connections.split(',').map(Number)) {
    const costs = new Map<Cluster, Cost[]>(clusters.map((cluster) => [cluster, []]));
    for (let round = 0; round < Number(options.rounds); round += 1) {
      // The versions swap places, so that none profits from its place. None has two turns in a row, which would warm its caches.
      const versions = round % 2 === 0 ? clusters.slice(1) : clusters.slice(1).reverse();
      for (const cluster of [...clusters.slice(0, 1), ...versions]) costs.get(cluster)?.push(await measure(cluster, connections));
    }
    print(
      connections,
      clusters.map((cluster) => ({ name: cluster.name, costs: costs.get(cluster) as Cost[] })),
    );
  }
});

function requests(url: string, connections: number): Autocannon.Options {
  const body = JSON.stringify({ value: 'value-of-16-byte' });
  const headers = { 'content-type': 'application/json' };
  return {
    url,
    connections,
    requests: Array.from({ length: 10 }, (_, index) => ({ method: 'PUT', path: `/kv/key${index}`, headers, body })),
  };
}

async function measure({ url, pids }: Cluster, connections: number): Promise<Cost> {
  const before = pids.map(usage);
  const result = await autocannon({ ...requests(url, connections), duration: Number(options.seconds) });
  const writes = result['2xx'];
  const used = pids.map(usage).map(({ us, calls }, index) => {
    const { us: usBefore, calls: callsBefore } = before[index] as Usage;
    return { us: (us - usBefore) / writes, calls: (calls - callsBefore) / writes };
  });
  const [leader, ...followers] = used as [Usage, ...Usage[]];
  const mean = (of: (each: Usage) => number) => followers.reduce((sum, each) => sum + of(each), 0) / followers.length;
  return {
    perSecond: writes / result.duration,
    leaderUs: leader.us,
    followerUs: mean(({ us }) => us),
    leaderCalls: leader.calls,
    followerCalls: mean(({ calls }) => calls),
  };
}

async function startKvctl(directory: string): Promise<Cluster> {
  const nodes = await startCheckout(directory, { home, options: ['--store', options.store], onStarted: (stop) => stops.push(stop) });
  return { name: directory === packageRoot ? 'kvctl' : directory, url: nodes[0]?.url ?? '', pids: nodes.map(({ pid }) => pid) };
}

function print(connections: number, measured: readonly { readonly name: string; readonly costs: readonly Cost[] }[]): void {
  const all = ({ leaderUs, followerUs }: Cost) => leaderUs + FOLLOWERS * followerUs;
  const ours = measured[1]?.costs ?? [];
  process.stdout.write(`${options.store}, ${connections} connections, delay 0, quorum 3 of ${FOLLOWERS}, per write:\n`);
  process.stdout.write('writes/s  leader us  calls  a follower us  calls  all us  ratio to kvctl\n');
  for (const { name, costs } of measured) {
    const of = (pick: (cost: Cost) => number, digits: number, width: number) => median(costs.map(pick)).toFixed(digits).padStart(width);
    const ratio = median(costs.map((cost, round) => all(cost) / all(ours[round] as Cost)));
    const cells = [
      of(({ perSecond }) => perSecond, 0, 8),
      of(({ leaderUs }) => leaderUs, 1, 10),
      of(({ leaderCalls }) => leaderCalls, 2, 6),
      of(({ followerUs }) => followerUs, 1, 14),
      of(({ followerCalls }) => followerCalls, 2, 6),
      of(all, 1, 7),
      ratio.toFixed(2).padStart(15),
    ];
    process.stdout.write(`${cells.join(' ')}  ${name}\n`);
  }
}
