/** Starts a cluster for a benchmark with a state directory of its own. Both are removed afterwards. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from 'undici';
import { down } from '../../src/cluster/lifecycle/down.ts';
import { up } from '../../src/cluster/lifecycle/up.ts';
import { type ClusterSpecInput, parseSpec } from '../../src/cluster/spec/spec.ts';
import type { ClusterState } from '../../src/cluster/state/cluster-state.ts';
import type { NodeStatus } from '../../src/store/api/api.ts';
import { KvClient } from '../../src/store/client/kv-client.ts';
import { engines } from '../support/engines.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

export const WRITE_CONNECTIONS = 64;

export interface BenchmarkCluster {
  readonly state: ClusterState;
  readonly client: KvClient;
  readonly leaderUrl: string;
  readonly followerUrls: readonly string[];
}

/** Runs `body` and then `end`, also after an error or a signal. After a signal `body` is not waited for, and this throws. */
export async function withCleanup<T>(end: () => Promise<void>, body: () => Promise<T>): Promise<T> {
  const { promise: interrupted, reject } = Promise.withResolvers<never>();
  const interrupt = (signal: string) => reject(new Error(`interrupted by ${signal}`));
  for (const signal of SIGNALS) process.on(signal, interrupt);
  try {
    return await Promise.race([body(), interrupted]);
  } finally {
    await end();
    for (const signal of SIGNALS) process.off(signal, interrupt);
  }
}

/** Runs `body` on a new cluster and removes the cluster afterwards, also after an error or a signal. */
export async function withCluster<T>(wish: ClusterSpecInput, body: (cluster: BenchmarkCluster) => Promise<T>): Promise<T> {
  const home = await mkdtemp(join(tmpdir(), 'kvctl-perf-'));
  process.env.KVCTL_HOME = home;
  const spec = parseSpec({ name: 'perf', ...wish });
  const { state } = await up(spec, { engines });
  const end = async () => {
    await down(spec.name, { engines, purge: true });
    await rm(home, { recursive: true, force: true });
  };
  return withCleanup(end, () => {
    const [leaderUrl, ...followerUrls] = state.nodes.map((node) => node.url) as [string, ...string[]];
    const client = new KvClient({ token: state.token });
    return body({ state, client, leaderUrl, followerUrls });
  });
}

/** Writes the keys from `from` up to, but not including, `to`, as fast as WRITE_CONNECTIONS connections can. */
export async function writeKeys({ leaderUrl }: BenchmarkCluster, from: number, to: number): Promise<void> {
  let next = from;
  await Promise.all(
    Array.from({ length: WRITE_CONNECTIONS }, async () => {
      const connection = new Client(leaderUrl);
      for (let index = next++; index < to; index = next++) {
        const answer = await connection.request({
          method: 'PUT',
          path: `/kv/key${index}`,
          headers: { 'content-type': 'application/json' },
          body: '{"value":"sixteen bytes ok"}',
        });
        await answer.body.dump();
        if (answer.statusCode !== 200) throw new Error(`PUT answered ${answer.statusCode}`);
      }
      await connection.close();
    }),
  );
}

/** Returns the CPU time in ms that a node used between two status reports. */
export function cpuBetween(before: NodeStatus, after: NodeStatus): number {
  return after.loop.cpu_user_ms + after.loop.cpu_system_ms - before.loop.cpu_user_ms - before.loop.cpu_system_ms;
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) / 2)] as number;
}

/** Returns the median with the range, such as `5 (3-9)`. */
export function withRange(values: readonly number[], digits: number): string {
  return `${median(values).toFixed(digits)} (${Math.min(...values).toFixed(digits)}-${Math.max(...values).toFixed(digits)})`;
}
