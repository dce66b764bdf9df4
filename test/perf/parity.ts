/**
 * `npm run bench parity` compares the replicas of 100,000 keys on two followers, alternately by checksums (`kvctl parity`) and by all
 * rows (`--full`). The ratio of the medians shows how much time the checksums save.
 */
import { performance } from 'node:perf_hooks';
import type { ParityRow } from '../../src/cluster/model/parity-schema.ts';
import { checkParity } from '../../src/cluster/parity/check-parity.ts';
import { type FirstReader, readAllRows, readDigestsFirst } from '../../src/cluster/parity/first-reading.ts';
import { type BenchmarkCluster, median, withCluster, writeKeys } from './cluster.ts';

const KEYS = 100_000;
const ROUNDS = 5;
const GOAL_RATIO = 20;

for (const store of ['sqlite', 'memory'] as const) {
  await withCluster({ followers: 2, quorum: 2, delay: '0', store }, (cluster) => measure(store, cluster));
}

async function measure(store: string, cluster: BenchmarkCluster): Promise<void> {
  const { client, state } = cluster;
  const [leader, ...followers] = state.nodes as [(typeof state.nodes)[number], ...typeof state.nodes];
  const { signal } = new AbortController();
  const compare = (read: FirstReader, withinMs: number) => checkParity({ client, leader, followers }, { withinMs, read, signal });
  await writeKeys(cluster, 0, KEYS);
  await compare(readDigestsFirst, 60_000);
  const times = { digests: [] as number[], rows: [] as number[] };
  const timed = async (read: FirstReader, expected: ParityRow['compared_by']) => {
    const startMs = performance.now();
    const { rows } = await compare(read, 0);
    const ms = performance.now() - startMs;
    if (rows.some(({ status, compared_by }) => status !== 'match' || compared_by !== expected))
      throw new Error(`expected replicas that match by ${expected}, got ${JSON.stringify(rows)}`);
    return ms;
  };
  for (let round = 0; round < ROUNDS; round += 1) {
    times.digests.push(await timed(readDigestsFirst, 'digest'));
    times.rows.push(await timed(readAllRows, 'rows'));
  }
  const [digests, rows] = [median(times.digests), median(times.rows)];
  const ratio = rows / digests;
  process.stdout.write(
    `${store.padEnd(6)} ${KEYS} keys, 2 followers: by digests ${digests.toFixed(1)} ms, by rows ${rows.toFixed(0)} ms, ratio ${ratio.toFixed(0)} (goal ${GOAL_RATIO}: ${ratio >= GOAL_RATIO ? 'met' : 'missed'})\n`,
  );
}
