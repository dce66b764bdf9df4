/** n2 has a write that the primary has lost, and their logs cannot be compared for some time. */
import { describe, expect, test } from 'vitest';
import { Prng } from '../../../src/lib/prng.ts';
import { ModelCluster } from './model-cluster.ts';
import type { Flavor } from './model-server.ts';

/** Leaves the primary down. */
async function loseWrite(flavor: Flavor) {
  const cluster = new ModelCluster(flavor, 3, new Prng(1));
  const { time, primary } = cluster;
  const settle = () => time.run(time.delay(60_000));
  cluster.startGateway(1);
  await settle();
  cluster.server(2).kill();
  await time.run(cluster.commit(primary, 'lost', 1));
  primary.kill();
  primary.replaceLog(primary.log.slice(0, -1));
  cluster.start(cluster.server(2));
  const gateway = () => cluster.gateway ?? expect.fail('the gateway runs');
  const finding = async () => (await time.run(gateway().servers.whyReplicaIsStuck(1)))?.finding;
  return { cluster, primary, replica: cluster.server(1), settle, gateway, finding };
}

/** The primary opens while n2 is down. */
async function diverge(flavor: Flavor) {
  const rig = await loseWrite(flavor);
  rig.replica.kill();
  for (const server of [rig.primary, rig.replica]) {
    rig.cluster.start(server);
    await rig.settle();
  }
  return rig;
}

describe.each(['postgres', 'mariadb', 'redis'] as const)('%s', (flavor) => {
  test('an outdated primary stays closed while the replica rejects queries', async () => {
    const { cluster, primary, replica, settle, gateway } = await loseWrite(flavor);
    cluster.start(primary);
    await settle();
    replica.incomparable = 'rejects';
    await settle();
    expect(gateway().whyClosed).toBe('it lacks writes that are on n2');
  });

  test('a replica that rejects its first comparison is compared later', async () => {
    const { cluster, primary, replica, settle, finding } = await loseWrite(flavor);
    replica.incomparable = 'rejects';
    cluster.start(primary);
    await settle();
    replica.incomparable = null;
    await settle();
    expect(await finding()).toBe('n2 has writes that n1 has lost');
  });

  test.each(['rejects', 'unknown'] as const)('a divergence stays on record after a failed comparison (%s)', async (incomparable) => {
    const { cluster, replica, settle, gateway, finding } = await diverge(flavor);
    replica.incomparable = incomparable;
    await settle();
    cluster.crashGateway();
    replica.incomparable = null;
    cluster.startGateway(1);
    await settle();
    expect([gateway().whyClosed, await finding()]).toEqual([null, 'n2 has writes that n1 has lost']);
  });

  test('a new gateway refuses a promotion while the diverged replica is down', async () => {
    const { cluster, replica, settle, gateway } = await diverge(flavor);
    replica.kill();
    cluster.crashGateway();
    cluster.startGateway(1);
    await settle();
    await expect(cluster.time.run(gateway().promote(2, {}))).rejects.toThrow('the logs of the primary and n2 have diverged');
  });
});

test('a diverged replica that was emptied gets the writes of the others in a forced promotion', async () => {
  const { cluster, primary, replica, settle, gateway } = await diverge('mariadb');
  const record = await cluster.time.run(cluster.commit(primary, 'later', 1));
  cluster.crashGateway();
  replica.kill();
  cluster.start(replica, true);
  primary.kill();
  cluster.startGateway(1);
  await settle();
  await cluster.time.run(gateway().promote(1, { force: true }));
  expect(replica.log).toContain(record);
});
