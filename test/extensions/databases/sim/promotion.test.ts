/** What the gateway records and reports while it promotes a node. */
import { describe, expect, test } from 'vitest';
import type { Gateway } from '../../../../src/extensions/databases/engines/gateway/gateway.ts';
import { Prng } from '../../../../src/lib/prng.ts';
import { knownLagMs } from '../../../../src/store/api/lag.ts';
import { consecutiveSeeds } from '../../../support/seeds.ts';
import { ModelCluster } from './model-cluster.ts';
import type { Flavor } from './model-server.ts';

const PROMOTED_BY_GATEWAY: readonly Flavor[] = ['postgres', 'mariadb', 'redis'];
const SEEDS = consecutiveSeeds(5);

/** Returns three nodes that all have the key `before`. */
async function startWithWrite(flavor: Flavor, seed: number): Promise<{ cluster: ModelCluster; gateway: Gateway }> {
  const cluster = new ModelCluster(flavor, 3, new Prng(seed));
  const { time } = cluster;
  const gateway = cluster.startGateway(1);
  await time.run(time.delay(1_000));
  await time.run(put(gateway, 'before'));
  await time.run(time.delay(1_000));
  return { cluster, gateway };
}

function put(gateway: Gateway, key: string): Promise<unknown> {
  return gateway.write(gateway.roles.primary, { key, value: '1', quorum: null, timeoutMs: null, ifVersion: null });
}

/** Promotes n2, and starts an action every millisecond until the promotion has ended. An action may fail. */
async function promoteDuring({ time }: ModelCluster, gateway: Gateway, action: () => Promise<unknown>): Promise<void> {
  let hasEnded = false;
  const repeat = async (): Promise<void> => {
    const actions: Promise<unknown>[] = [];
    while (!hasEnded) {
      actions.push(action().catch(() => undefined));
      await time.delay(1);
    }
    await Promise.all(actions);
  };
  const promotion = gateway.promote(1, {}).finally(() => {
    hasEnded = true;
  });
  await time.run(Promise.all([promotion, repeat()]));
}

describe.each(PROMOTED_BY_GATEWAY)('a promotion of %s', (flavor) => {
  test('invents no lag for a node that has all writes', async () => {
    const IDLE_MS = 20_000;
    for (const seed of SEEDS) {
      const { cluster, gateway } = await startWithWrite(flavor, seed);
      await cluster.time.run(cluster.time.delay(IDLE_MS));
      const lagsMs: number[] = [];
      await promoteDuring(cluster, gateway, async () => {
        const { replicas } = await gateway.status(gateway.roles.primary);
        lagsMs.push(...replicas.flatMap((replica) => knownLagMs(replica) ?? []));
      });
      expect(lagsMs).toContain(0);
      expect(Math.max(...lagsMs), `seed ${seed}`).toBeLessThan(IDLE_MS);
    }
  });

  test('has a snapshot with all earlier writes, and with no write of the new primary', async () => {
    for (const seed of SEEDS) {
      const { cluster, gateway } = await startWithWrite(flavor, seed);
      gateway.snapshots.turnOn();
      cluster.server(1).disturb({ trouble: { slowMs: 30, failure: 0 } });
      let writes = 0;
      await promoteDuring(cluster, gateway, () => put(gateway, `k${writes++}`));
      const records = cluster.primary.log.filter(({ key }) => key !== null);
      expect(records.at(-1)?.epoch).toBe(2);
      const inherited = records.filter(({ epoch }) => epoch === 1).map(({ key, index }) => ({ key, version: `1.${index}` }));
      expect(await cluster.time.run(gateway.snapshots.collect()), `seed ${seed}`).toEqual({ epoch: 2, rows: inherited });
      expect(await gateway.snapshots.collect()).toBeNull();
    }
  });
});

describe('a standby of PostgreSQL that is paused with a write which the promotion of n2 gives up', () => {
  /** n2 lacks the write, and n3 and n4 have it. */
  async function promoteLaggingStandby() {
    const cluster = new ModelCluster('postgres', 4, new Prng(1));
    const { time } = cluster;
    const gateway = cluster.startGateway(1);
    const settle = () => time.run(time.delay(5_000));
    const promoteAlone = (node: number) => time.run(gateway.promote(node, { force: true, gather: 'none' }));
    const needingCopy = async () => (await time.run(gateway.status(gateway.roles.primary))).needs_copy;
    await settle();
    gateway.changeNetwork(0, { nodes: { n2: { is_partitioned: true } } });
    await time.run(put(gateway, 'given up'));
    await settle();
    await needingCopy();
    cluster.server(3).disturb({ state: 'paused' });
    expect((await promoteAlone(1)).needs_copy).toEqual(['n1', 'n3', 'n4']);
    return { cluster, gateway, settle, promoteAlone, needingCopy };
  }

  test('needs no copy after the promotion of a node that has the write', async () => {
    const { cluster, gateway, settle, promoteAlone, needingCopy } = await promoteLaggingStandby();
    expect((await promoteAlone(2)).needs_copy).toEqual(['n1', 'n2']);
    expect(await needingCopy()).toEqual(['n1', 'n2']);
    cluster.server(3).disturb({ state: 'running' });
    await settle();
    await cluster.time.run(put(gateway, 'acknowledged by n4'));
  });

  test('still needs a copy after the promotion of a node that has followed n2, although its log is longer', async () => {
    const { cluster, gateway, settle, promoteAlone, needingCopy } = await promoteLaggingStandby();
    cluster.server(2).kill();
    cluster.start(cluster.server(2), true);
    await settle();
    await cluster.time.run(put(gateway, 'later'));
    await promoteAlone(2);
    expect(await needingCopy()).toEqual(['n1', 'n2', 'n4']);
  });
});

test('a promotion does not connect for a snapshot unless snapshots are on', async () => {
  const { cluster, gateway } = await startWithWrite('postgres', 1);
  const calls: string[] = [];
  cluster.observer = { sent: (call) => calls.push(call) };
  await cluster.time.run(gateway.promote(1, {}));
  expect(calls).toContain('lead');
  expect(calls).not.toContain('snapshot');
});

test('a new primary that restarts before its snapshot has begun opens without one', async () => {
  const { cluster, gateway } = await startWithWrite('mariadb', 1);
  const { time } = cluster;
  gateway.snapshots.turnOn();
  const restart = (): void => {
    cluster.observer = {};
    cluster.primary.kill();
    cluster.start(cluster.primary);
  };
  cluster.observer = { opened: () => time.after(0, restart) };
  await time.run(gateway.promote(1, {}).catch(() => undefined));
  await time.run(time.delay(5_000));
  await time.run(put(gateway, 'after'));
  expect(await time.run(gateway.snapshots.collect())).toBeNull();
  expect(cluster.logLines).toContain('the promotion to epoch 2 has no snapshot: the connection broke');
});
