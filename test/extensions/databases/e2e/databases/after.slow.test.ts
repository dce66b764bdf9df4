import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { expectRestartWithoutLeader } from '../../../../e2e/restart-without-leader.ts';
import { expectSafeQuorum } from '../../../../e2e/safe-quorum.ts';
import { requireEngine } from '../../../../support/require.ts';

test.for([
  { engine: 'postgres', highestQuorum: 2 },
  { engine: 'redis', highestQuorum: 2 },
  { engine: 'mariadb', highestQuorum: 1 },
] as const)('on $engine, each row of a sweep meets the crash of `after`', { timeout: 400_000 }, ({ engine, highestQuorum }, context) => {
  requireEngine(context, engine);
  return expectSafeQuorum(['--set', `cluster.store=${engine}`], highestQuorum);
});

test('the refused promotion of etcd says that the partition also separates the followers', async (context) => {
  requireEngine(context, 'etcd');
  const home = homeOfTest();
  const steps = [{ partition: 'leader' }, { kill: 'n1' }, { promote: { node: 'n2', force: true } }];
  writeFileSync(join(home.path, 's.yaml'), JSON.stringify({ name: 's', cluster: { store: 'etcd', followers: 2, delay: 0 }, steps }));
  const { exitCode, stderr } = await home.kvctl(['run', 's.yaml', '--no-report']);
  expect([exitCode, stderr]).toEqual([4, expect.stringContaining('also cuts it off from the other followers of etcd')]);
});

test.for(['postgres', 'redis', 'mariadb'] as const)('on %s, a replica starts while the primary is down', (store, context) => {
  requireEngine(context, store);
  return expectRestartWithoutLeader({ store }, [{ kill: 'n1' }], [{ promote: { node: 'n2', force: true } }]);
});

test('a member of etcd starts without a majority, and the next one completes the election', (context) => {
  requireEngine(context, 'etcd');
  return expectRestartWithoutLeader({ store: 'etcd' }, [{ kill: 'n1,n2' }], [{ restart: 'n2' }]);
});

test('the replicas of a database are read after a load, unless a fault of the leader follows', async (context) => {
  requireEngine(context, 'redis');
  const home = homeOfTest();
  const steps = ['n3', 'n1'].map((node) => ({ load: { writes: 5 }, after: [{ pause: node }, { resume: node }] }));
  const scenario = { name: 's', metrics: ['level'], cluster: { store: 'redis', followers: 2, quorum: 2, delay: 0 }, steps };
  writeFileSync(join(home.path, 's.yaml'), JSON.stringify(scenario));
  const { stdout } = await home.kvctl(['run', 's.yaml', '--no-report', '--out', 'run', '--json']);
  const { sweeps, parity }: RunResult = JSON.parse(stdout);
  expect(sweeps.map(({ results: [row] }) => [row?.parity_at_last_ack, row?.parity_method?.read_after_ms])).toMatchObject([
    [{ match: 2 }, expect.any(Number)],
    [{ match: 0, unknown: 2 }, null],
  ]);
  expect(parity.map(({ rows }) => rows.length)).toEqual([2, 0]);
});
