import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { expectWritesOnTheirWayLost, FAULTS_OF_LEADER } from '../../../../e2e/frozen-crash.ts';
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

const FROZEN = ['postgres', 'redis', 'mariadb'] as const;

test.for(FROZEN.flatMap((store) => FAULTS_OF_LEADER.map((fault) => ({ store, fault }))))(
  'on $store, $fault loses the writes that were on their way',
  { timeout: 400_000 },
  (crash, context) => {
    requireEngine(context, crash.store);
    return expectWritesOnTheirWayLost(crash);
  },
);

test.for(FROZEN)(
  'on %s, a restart of the frozen primary loses nothing, and a read does not wait for the network',
  async (store, context) => {
    requireEngine(context, store);
    const home = homeOfTest();
    const sweep = { sweep: { quorum: [0] }, load: { writes: 5, keys: 100_000 } };
    const steps = [sweep, { get: { key: 'none', expect: { error: 'key_not_found' } } }, { restart: 'n1' }, 'parity'];
    const cluster = { store, followers: 2, quorum: 1, delay: 1000 };
    writeFileSync(join(home.path, 's.yaml'), JSON.stringify({ name: 's', cluster, steps }));
    const { exitCode, stdout, stderr } = await home.kvctl(['run', 's.yaml', '--no-report', '--initial-warmup', '0', '--json']);
    expect(exitCode, stdout + stderr).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ lost_writes: { lost: 0, is_exact: true }, freezes: [expect.anything()] });
  },
);
