/** n2 has a write that the primary has lost, and their logs cannot be compared for some time. */
import { describe, expect, test } from 'vitest';
import { Prng } from '../../../../src/lib/prng.ts';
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

  test('a divergence outlasts a restart of everything, even if the logs can never be compared again', async () => {
    const { cluster, replica, settle, finding } = await diverge(flavor);
    replica.incomparable = 'unknown';
    cluster.crashGateway();
    for (const server of cluster.servers) server.kill();
    cluster.startGateway(1);
    for (const server of cluster.servers) cluster.start(server);
    await settle();
    expect(await finding()).toBe('n2 has writes that n1 has lost');
  });

  test('the log has each state of the replica once, and the error of a comparison', async () => {
    const { cluster, primary, replica, settle } = await loseWrite(flavor);
    cluster.logLines.length = 0;
    replica.kill();
    cluster.start(primary);
    await settle();
    replica.incomparable = 'rejects';
    cluster.start(replica);
    await settle();
    replica.incomparable = null;
    await settle();
    expect(cluster.logLines.filter((line) => line.startsWith('n2'))).toEqual([
      'n2 is stopped: connect ECONNREFUSED',
      'n2 is connecting: its log could not be compared with that of n1: the server is shutting down',
      'n2 is stuck: n2 has writes that n1 has lost',
    ]);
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

test('a purge ends a divergence, even while the primary is down', async () => {
  const { cluster, primary, replica, settle, gateway } = await diverge('mariadb');
  expect(await cluster.time.run(gateway().status(1))).toMatchObject({ has_diverged: true });
  replica.kill();
  cluster.start(replica, true);
  primary.kill();
  await settle();
  expect(await cluster.time.run(gateway().status(1))).toMatchObject({ is_empty: true });
  replica.kill();
  cluster.start(primary);
  await settle();
  expect(await cluster.time.run(gateway().promote(2, {}))).toMatchObject({ forced: false });
});

describe.each(['postgres', 'mariadb', 'redis'] as const)('the first request after a primary of %s has gone backwards', (flavor) => {
  async function rewind() {
    const cluster = new ModelCluster(flavor, 2, new Prng(1));
    const { time, primary } = cluster;
    const gateway = cluster.startGateway(0);
    await time.run(time.delay(60_000));
    await time.run(gateway.write(0, { key: 'a', value: '1', quorum: null, timeoutMs: null, ifVersion: null }));
    await time.run(gateway.catchUp(1_000, new AbortController().signal));
    primary.resetLog();
    return { gateway, time };
  }

  test('gets a status with a stuck replica', async () => {
    const { gateway, time } = await rewind();
    const stuck = { finding: 'n2 has writes that n1 has lost' };
    expect(await time.run(gateway.status(0))).toMatchObject({ phase: 'open', replicas: [{ stuck }] });
  });

  test('fails to catch up', async () => {
    const { gateway, time } = await rewind();
    await expect(time.run(gateway.catchUp(1_000, new AbortController().signal))).rejects.toThrow('n2 has writes that n1 has lost');
  });

  test('promotes no replica', async () => {
    const { gateway, time } = await rewind();
    await expect(time.run(gateway.promote(1, {}))).rejects.toThrow('have diverged');
  });
});

describe('a primary goes backwards while n2 lacks a write that n3 has acknowledged', () => {
  async function rewind() {
    const cluster = new ModelCluster('mariadb', 3, new Prng(1));
    const { time, primary } = cluster;
    const settle = () => time.run(time.delay(60_000));
    const gateway = cluster.startGateway(1);
    await settle();
    cluster.server(1).kill();
    await time.run(gateway.write(0, { key: 'a', value: '1', quorum: null, timeoutMs: null, ifVersion: null }));
    primary.resetLog();
    cluster.start(cluster.server(1));
    return { cluster, gateway, time, settle };
  }

  test('only the promotion of n3 is advised', async () => {
    const { gateway, time, settle } = await rewind();
    await settle();
    const { replicas } = await time.run(gateway.status(0));
    const steps = replicas.flatMap(({ stuck }) => stuck?.next.flat() ?? []);
    expect(steps.map(({ action, nodes }) => `${action} ${nodes}`)).toEqual(['reseed n2', 'reseed n3', 'promote n3']);
    await expect(time.run(gateway.promote(1, {}))).rejects.toMatchObject({ next: [[{ kind: 'status' }], [{ nodes: ['n3'] }]] });
    const [n2, n3] = [await time.run(gateway.status(1)), await time.run(gateway.status(2))];
    expect(n3.log_position).toBeGreaterThan(n2.log_position as number);
  });

  test('the next gateway has the divergence, even if the primary died right after it was observed', async () => {
    const { cluster, gateway, time, settle } = await rewind();
    await time.run(gateway.servers.watchPrimary().then(() => cluster.primary.kill()));
    await settle();
    cluster.crashGateway();
    expect(await time.run(cluster.startGateway(1).status(2))).toMatchObject({ has_diverged: true });
  });
});

test('a primary that goes backwards while a new gateway compares its replicas has a new log', async () => {
  const cluster = new ModelCluster('mariadb', 3, new Prng(1));
  const { time, primary } = cluster;
  cluster.startGateway(1);
  await time.run(time.delay(60_000));
  cluster.crashGateway();
  cluster.server(1).incomparable = 'rejects';
  const gateway = cluster.startGateway(1);
  await time.run(time.delay(1_000));
  primary.resetLog();
  await time.run(time.delay(60_000));
  expect(gateway.whyClosed).toBeNull();
  expect(await time.run(gateway.status(2))).toMatchObject({ has_diverged: true });
});

describe('a reset of the log is detected between any two calls that install the primary', () => {
  const STEP_MS = 0.25;

  /** Returns the times after the order to lead at which the gateway misses a reset. */
  async function missedResets(reopen: (cluster: ModelCluster) => unknown): Promise<number[]> {
    const missed: number[] = [];
    for (let afterMs = 0, hadOpened = false; !hadOpened; afterMs += STEP_MS) {
      const cluster = new ModelCluster('mariadb', 3, new Prng(1));
      const { time } = cluster;
      const gateway = () => cluster.gateway ?? expect.fail('the gateway runs');
      cluster.startGateway(1);
      await time.run(time.delay(5_000));
      const lead = Promise.withResolvers<void>();
      cluster.observer.sent = (call) => call === 'lead' && lead.resolve();
      reopen(cluster);
      await time.run(lead.promise);
      await time.run(time.delay(afterMs));
      hadOpened = gateway().whyClosed === null;
      if (cluster.primary.role !== 'primary') continue;
      cluster.primary.resetLog();
      await time.run(time.delay(5_000));
      expect(gateway().whyClosed).toBeNull();
      if (!cluster.logLines.some((line) => line.includes('went backwards'))) missed.push(afterMs);
    }
    return missed;
  }

  test('after a restart of the gateway', async () => {
    const restart = (cluster: ModelCluster) => {
      cluster.crashGateway();
      cluster.startGateway(1);
    };
    expect(await missedResets(restart)).toEqual([]);
  });

  test('after a restart of the primary', async () => {
    const restart = (cluster: ModelCluster) => {
      cluster.primary.kill();
      cluster.start(cluster.primary);
    };
    expect(await missedResets(restart)).toEqual([]);
  });

  test('after a promotion', async () => {
    expect(await missedResets(({ gateway }) => gateway?.promote(1, {}).catch(() => undefined))).toEqual([]);
  });
});
