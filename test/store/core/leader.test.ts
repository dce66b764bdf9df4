import { expect, test } from 'vitest';
import type { Effect } from '../../../src/store/core/message.ts';
import { bornCluster, PROMOTION, WRITE } from './replicas.ts';

test('a write that expects a version is refused, and not left without an answer, by a leader that cannot read its store', () => {
  const replies: Effect[] = [];
  const cluster = bornCluster(2, (_node, effect) => {
    if (effect.t === 'reply') replies.push(effect);
  });
  const n1 = cluster.node('n1');
  n1.store.get = () => {
    throw new Error('disk I/O error');
  };
  cluster.drive(n1, { ...WRITE, id: 1 }, { ...WRITE, id: 2, key: 'b', ifVersion: { epoch: 1, seq: 1 } });
  expect(replies).toMatchObject([
    { id: 1, result: { code: 'deposed' } },
    { id: 2, result: { code: 'storage_failed' } },
  ]);
});

test('a new leader does not know the lag of the old one until that has said what it holds', () => {
  const cluster = bornCluster(2);
  const [n1, n2] = [cluster.node('n1'), cluster.node('n2')];
  cluster.drive(n1, ...[1, 2, 3, 4, 5].map((id) => ({ ...WRITE, id })));
  cluster.settle();
  cluster.crash(n1);
  cluster.drive(n2, { ...PROMOTION, id: 6 });
  cluster.settle();
  const lags = () => n2.replica.leader?.status(0).followers.map(({ lagRecords }) => lagRecords);
  expect(lags()).toEqual([null, 0]);
  cluster.start(n1);
  cluster.advanceTo(cluster.now + 1_000);
  cluster.settle();
  expect(lags()).toEqual([0, 0]);
});

test('the lag of a follower falls with each page of its catch-up', () => {
  const cluster = bornCluster(2);
  const [n1, n3] = [cluster.node('n1'), cluster.node('n3')];
  cluster.crash(n3);
  cluster.drive(n1, ...Array.from({ length: 600 }, (_, id) => ({ ...WRITE, id, key: `k${id}` })));
  cluster.settle();
  cluster.wipe(n3);
  cluster.start(n3);
  cluster.advanceTo(cluster.now + 1_000);
  const lags = new Set<number | null | undefined>();
  for (let message = cluster.pool[0]; message !== undefined; message = cluster.pool[0]) {
    cluster.deliver(message);
    lags.add(n1.replica.leader?.status(0).followers.at(-1)?.lagRecords);
  }
  expect([...lags].slice(-3)).toEqual([600 - 256, 600 - 512, 0]);
});

test('a node that leads twice gives no two requests the same order, by which the answers on a replication stream are told apart', () => {
  const orders: number[] = [];
  const cluster = bornCluster(1, (node, effect) => {
    if (node.id === 'n1' && effect.t === 'send' && effect.message.t === 'replicate') orders.push(effect.message.order);
  });
  for (const [id, leads] of ['n2', 'n1'].entries()) {
    cluster.drive(cluster.node(leads), { ...PROMOTION, id });
    cluster.settle();
    expect(cluster.node(leads).replica.phase).toBe('open');
  }
  expect(orders.length).toBeGreaterThan(4);
  expect(orders).toEqual([...new Set(orders)].sort((a, b) => a - b));
});

test('a candidate that became leader ignores its own late request for a handover (failure 85)', () => {
  const cluster = bornCluster(1);
  const [n1, n2] = [cluster.node('n1'), cluster.node('n2')];
  cluster.deliver(cluster.send(n1, n2, { t: 'preVote', from: 'n1', isHandover: true }));
  cluster.settle();
  expect([n1.replica.phase, n2.replica.phase]).toEqual(['open', 'following']);
});

test('frozen time counts in no lag, during the freeze and after it', () => {
  const cluster = bornCluster(2);
  const n1 = cluster.node('n1');
  const lagAfter = (ms: number) => {
    cluster.advanceTo(cluster.now + ms);
    return n1.replica.leader?.status(cluster.now).followers[0]?.lagMs;
  };
  cluster.drive(n1, { t: 'setNetwork', change: { nodes: new Map([['n2', { delay: { kind: 'constant', value: 500 } }]]) } });
  cluster.drive(n1, { ...WRITE, id: 1 });
  expect(lagAfter(100)).toBe(100);
  cluster.drive(n1, { t: 'freeze', order: 'freeze' });
  expect(lagAfter(1_000)).toBe(100);
  cluster.drive(n1, { t: 'freeze', order: 'thaw' });
  expect(lagAfter(50)).toBe(150);
});
