/** A follower that was started with another token than its leader. */
import { expect, test } from 'vitest';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { RealCluster, TOKEN } from '../support/real-node.ts';
import { runHere } from './here.ts';

const REFUSAL = 'n3 refuses the token of n1: start all nodes with the same CLUSTER_TOKEN';

test.each([
  { leader: TOKEN, follower: '' },
  { leader: TOKEN, follower: 'another-token-of-this-test' },
  { leader: '', follower: TOKEN },
])('with the tokens "$leader" and "$follower", status and the log of the leader name the token', async ({ leader, follower }) => {
  const home = homeOfTest();
  await using cluster = await RealCluster.plan({ followers: 2, quorum: 1, environment: { CLUSTER_TOKEN: leader, LOG_LEVEL: 'info' } });
  const [n1, , n3] = cluster.nodes;
  const status = async (): Promise<string> => (await runHere(home, ['status', '--leader', `${n1?.url}`])).stdout;
  for (const node of cluster.nodes) node.start();
  await cluster.isReady();

  await n3?.kill();
  await expect.poll(() => n1?.output).toContain('link down');
  n3?.start({ CLUSTER_TOKEN: follower });
  await expect.poll(status).toContain(REFUSAL);
  expect(await status()).toMatch(/^n3 +follower +stuck/m);
  expect(await status()).not.toMatch(/connecting|restart/);
  await expect.poll(() => n1?.output).toContain(REFUSAL);

  await n3?.kill();
  n3?.start();
  await expect.poll(status).toMatch(/^n3 +follower +running/m);
});
