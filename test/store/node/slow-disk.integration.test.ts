// A disk that is slow, under one node of a real cluster: a write waits for it only if its quorum needs that node, and always for the leader's.
import { expect, test } from 'vitest';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { until } from '../../cluster/sandbox.ts';
import { HELD } from '../../support/gate.ts';
import { startHere } from '../../support/nodes-here.ts';
import { type RealNode, TOKEN } from '../../support/real-node.ts';

const TIMEOUT_MS = 60_000;

const client = new KvClient({ token: TOKEN });

test.each(['sqlite', 'memory'] as const)(
  'a quorum hides the slow disk of a follower, and none that of the leader, with data in %s (failures 35, 36)',
  async (store) => {
    const environment = { FAULT_INJECTION: 'on', QUORUM_TIMEOUT_MS: `${TIMEOUT_MS}` };
    await using cluster = await startHere({ followers: 2, quorum: 1, store, environment });
    const { leader } = cluster;
    const slow = cluster.follower(1);
    const slowDown = (node: RealNode, delay: string | null) => client.setFaults(node.url, { disk_delay: delay });
    expect(await slowDown(slow, HELD)).toMatchObject({ node: 'n3', disk_delay: '3600000' });

    const { follower_acks: acks } = await client.put(leader.url, 'key', '"hidden"');
    expect(acks).toBe(1);
    expect((await slow.status())?.keys, 'what is not durable yet is not there').toBe(0);

    const waiting = client.put(leader.url, 'key', '"seen"', { quorum: 2, timeoutMs: TIMEOUT_MS });
    await until('it waits', async () => (await leader.status())?.waiting_writes === 1);
    expect(await slowDown(slow, null)).toMatchObject({ disk_delay: null });
    expect((await waiting).follower_acks).toBe(2);

    /** Returns how long a write took, in ms. */
    const timed = async (quorum: number) => {
      const beganMs = performance.now();
      await client.put(leader.url, 'key', '1', { quorum });
      return performance.now() - beganMs;
    };
    await slowDown(slow, '200ms');
    expect(await timed(2)).toBeGreaterThanOrEqual(200);
    await slowDown(slow, null);
    await slowDown(leader, '200-300');
    expect(await timed(0)).toBeGreaterThanOrEqual(200);

    // At the end of the test, a node that is told to end must not wait for it.
    await slowDown(slow, HELD);
    await client.put(leader.url, 'late', '1', { quorum: 1 });
  },
);
