/** The central experiment of kvctl, for each kind of cluster. At 20 writes/s and a delay of 500 ms, a crash at quorum 0 loses 10 writes. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import type { Sample } from '../../src/store/client/sample.ts';
import { finished } from '../cli/kvctl.ts';
import { freePorts, until } from '../cluster/sandbox.ts';
import { homeOfTest } from './home-per-test.ts';

interface Crash {
  readonly store?: string;
  readonly fault?: keyof typeof FAULTS;
  readonly options?: readonly string[];
}

const FOLLOWERS = 4;
const FORCED = { node: 'n2', force: true };
const FAULTS = {
  kill: [{ kill: 'n1' }, { promote: FORCED }],
  pause: [{ pause: 'n1' }, { promote: FORCED }],
  'gather: none': [{ promote: { ...FORCED, gather: 'none' } }],
};
export const FAULTS_OF_LEADER = Object.keys(FAULTS) as (keyof typeof FAULTS)[];

/** On a database, a late request for the freeze may lower the count, which must then have its mark. */
export async function expectWritesOnTheirWayLost({ store = 'sqlite', fault = 'kill', options = [] }: Crash = {}): Promise<void> {
  const home = homeOfTest();
  const port = await freePorts(4 * (FOLLOWERS + 1));
  const successor = `http://127.0.0.1:${port + 1}`;
  const after = [{ parity: 'now' }, { kill: 'n3' }, ...FAULTS[fault]];
  // The last step keeps the cluster until this test has read the new leader.
  const steps = [
    { load: { rate: 20, duration: '2s', keys: 1_000_000 }, after },
    { get: { key: 'read', expect: { value: 1 }, within: '300s' } },
  ];
  const cluster = { store, followers: FOLLOWERS, quorum: 0, delay: 500 };
  writeFileSync(join(home.path, 's.yaml'), JSON.stringify({ name: 's', metrics: ['lost'], cluster, steps }));
  const ended = finished(
    home.start(['run', 's.yaml', '--initial-warmup', '0', '--no-report', '--out', 'run', '--port', `${port}`, ...options]),
  );

  const leads = async (): Promise<boolean> => {
    const status = await fetch(`${successor}/status`).then(
      (response) => response.json() as Promise<{ phase: string }>,
      () => null,
    );
    return status?.phase === 'open';
  };
  await until('n2 is the new leader', leads, 600_000);
  const lines = readFileSync(join(home.path, 'run/samples.ndjson'), 'utf8').trimEnd().split('\n');
  const writes = lines.map((line): Sample => JSON.parse(line));
  const keys = writes.map(({ key }) => key);
  const statuses = await Promise.all(keys.map(async (key) => (await fetch(`${successor}/kv/${key}`)).status));
  await fetch(`${successor}/kv/read`, { method: 'PUT', headers: { 'content-type': 'application/json' }, body: '{"value":1}' });

  const { exitCode, stdout, stderr } = await ended;
  expect(exitCode, stdout + stderr).toBe(0);
  const { sweeps }: RunResult = JSON.parse(readFileSync(join(home.path, 'run/summary.json'), 'utf8'));
  const row = sweeps[0]?.results[0];
  expect([new Set(keys).size, row?.lost]).toEqual([40, statuses.filter((status) => status === 404).length]);
  expect(row?.parity_at_last_ack).toMatchObject({ match: 0, lag: FOLLOWERS });
  if (store === 'sqlite') expect(row?.late_crash).toBeUndefined();
  if (row?.late_crash !== undefined) return;
  // These are 10 writes, unless a busy machine has delayed the last ones. The leader accepted each write between its start and its end.
  const lastOf = (time: 'startMs' | 'endMs'): number => Math.max(...writes.map((write) => write[time]));
  expect(row?.lost).toBeGreaterThanOrEqual(writes.filter(({ startMs }) => startMs > lastOf('endMs') - 500).length - 1);
  expect(row?.lost).toBeLessThanOrEqual(writes.filter(({ endMs }) => endMs > lastOf('startMs') - 500).length + 1);
}
