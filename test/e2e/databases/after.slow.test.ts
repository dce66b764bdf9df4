import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { requireEngine } from '../../support/require.ts';
import { homeOfTest } from '../home-per-test.ts';
import { expectSafeQuorum } from '../safe-quorum.ts';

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
