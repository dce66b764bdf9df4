// What the page says in each state of a cluster, beside those of minute.test.ts. These sentences are what the back row reads.
import { expect, test } from 'vitest';
import type { Candidacy, NodeCondition } from '../../../src/cluster/watch/trouble.ts';
import { costsOf } from '../../../src/pages/browser/costs.ts';
import { headlineOf } from '../../../src/pages/browser/headline.ts';
import type { PageEvent, Source } from '../../../src/pages/browser/state.ts';
import { after, clusterLine, makeCluster, makeNode, makeWrite, NODES, writesLine } from './lines.ts';

function said(...events: readonly PageEvent[]): string[] {
  return saidOf('real', ...events);
}

function saidOf(source: Source, ...events: readonly PageEvent[]): string[] {
  const { feed } = after(...events);
  const cluster = feed.clusters.at(-1)?.cluster ?? null;
  const costs = cluster === null ? [] : costsOf(feed, cluster);
  const { finding, reason, isAlarm } = headlineOf({ feed, cluster, costs, nowMs: feed.atMs, source });
  return [`${isAlarm ? '!! ' : ''}${finding}`, reason];
}

/** Ten writes with delays of 100, 300, 500, 700 and 900 ms, and two seconds after them. */
const writes = writesLine(
  5_000,
  Array.from({ length: 10 }, (_, seq) => makeWrite(seq, 2_000 + seq, [100, 300, 500, 700, 900])),
);

test('with quorum 0', () => {
  expect(said(clusterLine(1_000, { quorum: 0 }), writes)).toEqual([
    'A write waits for no follower: 1 ms on average.',
    'Only the leader is guaranteed to have it. If the leader fails, acknowledged writes can be lost.',
  ]);
});

test('no cluster, and nothing known yet', () => {
  expect(said(clusterLine(1_000, null))[0]).toBe('The cluster is not running.');
  expect(said()[0]).toBe('Looking for the cluster …');
});

test('two followers are away, and all others are needed', () => {
  expect(said(clusterLine(1_000, { away: { n4: 'stopped', n5: 'cut off' } }))).toEqual([
    'n4 and n5 are unavailable. Writes now need all of the other 3.',
    'If one more fails, every write fails.',
  ]);
});

test('one follower must store each write, and none can', () => {
  const away = { n2: 'stopped', n3: 'stopped', n4: 'stopped', n5: 'stopped', n6: 'stopped' } as const;
  expect(said(clusterLine(1_000, { quorum: 1, away }))[0]).toBe('!! Every write fails: 1 follower must store it, and none can.');
});

test.each<[NodeCondition, string]>([['cut off', 'Heal n6, or lower the quorum to 4.']])(
  'the quorum is out of reach because a follower is %s: both ways out are named',
  (condition, reason) => {
    expect(said(clusterLine(1_000, { quorum: 5, away: { n6: condition } }))).toEqual([
      '!! Every write fails: 5 followers must store it, and only 4 can.',
      reason,
    ]);
  },
);

test('one follower is slower than all others, and waited for', () => {
  const nodes = NODES.map((id) => makeNode(id, { delay: { kind: 'uniform', min: id === 'n6' ? 700 : 0, max: id === 'n6' ? 900 : 200 } }));
  expect(said(clusterLine(1_000, { nodes, quorum: 5 }))).toEqual([
    'Every write waits for n6, the slowest: 800 ms on average.',
    'With quorum 4 no write would wait for it: 160 ms, with one copy fewer.',
  ]);
  expect(said(clusterLine(1_000, { nodes, quorum: 4 }))[0]).toMatch(/^A write waits for 4 of 5 followers/);
});

function leaderless(candidacy: Candidacy, away: Partial<Record<(typeof NODES)[number], NodeCondition>> = { n1: 'stopped' }): PageEvent {
  const cluster = makeCluster({ leader: null, away });
  const nodes = cluster.nodes.map((node) => (node.condition === 'running' ? { ...node, candidacy } : node));
  return { kind: 'cluster', atMs: 2_000, cluster: { ...cluster, nodes } };
}

test('there is no leader', () => {
  expect(said(leaderless({ kind: 'unsafe', why: '' }, { n1: 'paused', n2: 'stopped' }))[1]).toBe(
    'Promote another node, or resume n1. With 4 of 6 nodes available, acknowledged writes may be lost.',
  );
  expect(said(leaderless({ kind: 'impossible', why: '' }, { n1: 'stopped', n2: 'stopped', n3: 'stopped' }))[1]).toBe(
    'Restart n1: only 3 of 6 nodes are available, too few to promote another leader.',
  );
});

test('the last leader is back, and needs other nodes: their number, and what brings them back', () => {
  const back = (away: Partial<Record<(typeof NODES)[number], NodeCondition>>) =>
    said(clusterLine(1_000), clusterLine(2_000, { leader: null, away }))[1];
  expect(back({ n4: 'stopped', n5: 'stopped', n6: 'stopped' })).toBe('n1 is back, but needs 4 of 6 nodes: restart n4, n5 or n6.');
  expect(back({ n3: 'paused', n4: 'stopped', n5: 'stopped', n6: 'stopped' })).toBe(
    'n1 is back, but needs 4 of 6 nodes: resume n3, or restart n4, n5 or n6, 2 of them.',
  );
  expect(back({ n5: 'stopped', n6: 'stopped' })).toBe('n1 is running again. It contacts the other nodes before it leads.');
});

test('there is no leader, and another node is about to take over by itself', () => {
  const missing = clusterLine(2_000, { leader: null, away: { n1: 'stopped' }, failoverMs: 1_000, hasSuccessor: true });
  expect(said(clusterLine(1_000), missing)).toEqual([
    '!! No leader: every write fails.',
    'n1 is stopped. Automatic failover begins after 1 to 2 s.',
  ]);
});

test('another node leads, which is news for some seconds', () => {
  const now = { leader: 'n3', lastLeader: 'n3', epoch: 2, away: { n1: 'stopped' } } as const;
  const promoted = [clusterLine(1_000), leaderless({ kind: 'safe' }), clusterLine(3_000, now)];
  expect(said(...promoted, { kind: 'time', atMs: 20_000 })[0]).toBe('n1 is stopped. Writes continue: 3 of the other 4 are enough.');
  const forced = [clusterLine(1_000), leaderless({ kind: 'safe' }), clusterLine(3_000, { ...now, isForced: true })];
  expect(said(...forced)[0]).toBe('n3 leads now, and acknowledged writes may have been lost.');
  const known = (lost: number) =>
    said(clusterLine(1_000), leaderless({ kind: 'safe' }), clusterLine(3_000, { ...now, isForced: true, lost }))[0];
  expect([known(0), known(1), known(19)]).toEqual([
    'n3 leads now, and no acknowledged write was lost.',
    '!! At least 1 write is lost, though the client was told “stored”.',
    '!! At least 19 writes are lost, though the client was told “stored”.',
  ]);
});

test('of a simulated leader that is cut off, the page names the leader, and not its followers', () => {
  const cut = clusterLine(1_000, { away: { n1: 'cut off' } });
  expect(saidOf('simulated', cut)).toEqual([
    '!! Every write fails: the leader, n1, is cut off from all followers.',
    'Heal n1, or promote another node.',
  ]);
  expect(saidOf('simulated', clusterLine(1_000, { away: { n1: 'cut off' }, quorum: 0 }))[0]).toBe(
    'n1 is cut off, and acknowledges writes that only it has.',
  );
});

test('a loss is told with the nodes that had the writes, and why their clients were told “stored”', () => {
  const acked = [10, null, null, null, null];
  const kept = makeWrite(1, 1_500, [10, 20, 30, 40, 50], 1);
  const gone = [2, 3].map((seq) => makeWrite(seq, 2_000 + seq, acked, 1));
  const without = { quorum: 1, away: { n1: 'stopped', n2: 'stopped' } } as const;
  const before = [
    clusterLine(1_000, { quorum: 1 }),
    writesLine(2_100, [kept, ...gone]),
    leaderless({ kind: 'unsafe', why: '' }, without.away),
  ];
  expect(saidOf('simulated', ...before)[1]).toBe(
    'Only n1 and n2 have the last 2 acknowledged writes. Restart n1, or promote another node without them.',
  );
  const lost = gone.map((write) => ({ ...write, lostMs: 3_000 - write.atMs }));
  const after = clusterLine(3_000, { ...without, leader: 'n3', lastLeader: 'n3', epoch: 2, isForced: true, lost: 2 });
  expect(saidOf('simulated', ...before, after, writesLine(3_010, lost))).toEqual([
    '!! 2 writes are lost, though the client was told “stored”.',
    'Only n1 and n2 had them. The new leader removes them there after a restart. They were acknowledged while the quorum was 1.',
  ]);
});
