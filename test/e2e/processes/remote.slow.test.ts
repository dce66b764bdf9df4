import { afterAll, beforeAll, expect, test } from 'vitest';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { finished, Home } from '../../cli/kvctl.ts';
import { until } from '../../cluster/sandbox.ts';
import { RealCluster, TOKEN } from '../../support/real-node.ts';

const WITH_TOKEN = { env: { KVCTL_TOKEN: TOKEN } };

const home = new Home();
const client = new KvClient({ token: TOKEN });
let cluster: RealCluster;
let leader: string;
beforeAll(async () => {
  cluster = await RealCluster.start({ followers: 2, quorum: 2, environment: { SEED: '7', DELAY: '0-5' } });
  leader = cluster.leader.url;
});
afterAll(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
  home[Symbol.dispose]();
});

const network = async () => {
  const { seed, nodes } = await client.network(leader);
  return [seed, nodes['n2']?.delay, nodes['n3']?.delay];
};

test('bench puts everything back when it is interrupted', async () => {
  const before = await network();
  const bench = home.start(['--leader', leader, 'bench', '--quorums', '0', '--duration', '60s', '--delay', '4'], WITH_TOKEN);
  const ended = finished(bench);
  await until('the quorum is changed', async () => (await cluster.leader.status())?.write_quorum === 0, 60_000);
  bench.kill('SIGINT');
  expect((await ended).exitCode).toBe(105);
  expect((await cluster.leader.status())?.write_quorum).toBe(2);
  expect(await network()).toEqual(before);
});
