// Which node has which write, at any moment: the squares of the page.
import { expect, test } from 'vitest';
import type { NodeCondition } from '../../../src/cluster/model/diagnosis.ts';
import { columnsOf, lackedBy } from '../../../src/pages/browser/matrix.ts';
import type { PageEvent } from '../../../src/pages/browser/state.ts';
import { after, clusterLine, makeCluster, makeWrite, writesLine } from './lines.ts';

/** Returns a line for each write: its fate, and a sign for each node that has it. */
function seen(nowMs: number, ...events: readonly PageEvent[]): string[] {
  const { feed } = after(...events);
  const cluster = { ...(feed.clusters.at(-1)?.cluster ?? makeCluster()), rate: 1, writesPerSecond: 1 };
  const { columns } = columnsOf(feed, cluster, { nowMs, speed: 1 }, 20);
  return columns.map(({ fate, has, copies }) => `${fate} ${has.map(Number).join('')} ${copies}`);
}

const slow = makeWrite(1, 1_000, [100, 300, 500, 700, 900]);

test('a column fills from the leader on, and is acknowledged with its quorum', () => {
  const at = (nowMs: number) => seen(nowMs, clusterLine(500), writesLine(3_000, [slow]));
  expect([999, 1_000, 1_001, 1_200, 1_501, 1_502, 2_000].map((nowMs) => at(nowMs)[0])).toEqual([
    undefined,
    'waits 000000 0',
    'waits 100000 0',
    'waits 110000 1',
    'waits 111000 2',
    'acknowledged 111100 3',
    'acknowledged 111111 5',
  ]);
});

test('a node that is away keeps what it had, and has everything again when it has caught up', () => {
  const missed = makeWrite(2, 2_000, [100, 200, 300, 400, null]);
  const line = (atMs: number, condition: NodeCondition) => clusterLine(atMs, { away: { n6: condition } });
  const events = [clusterLine(500), line(1_950, 'stopped'), writesLine(2_500, [slow, missed])];
  expect(seen(2_600, ...events)).toEqual(['acknowledged 111111 5', 'acknowledged 111110 4']);
  expect(seen(3_100, ...events, line(3_000, 'catching up'))[1]).toBe('acknowledged 111110 4');
  const back = [...events, line(3_000, 'catching up'), line(3_200, 'running')];
  expect(seen(3_300, ...back)[1]).toBe('acknowledged 111111 5');
  // It keeps this when it fails again, or when the leader does.
  expect(seen(3_500, ...back, line(3_400, 'stopped'))[1]).toBe('acknowledged 111111 5');
  expect(seen(3_500, ...back, clusterLine(3_400, { leader: null, away: { n1: 'stopped' } }))[1]).toBe('acknowledged 111111 5');
});

test('a new leader has what it could collect; what it lacks is lost, and stays on the nodes that are down', () => {
  const gone = { ...makeWrite(2, 2_000, [5, null, null, null, null], 1), lostMs: 1_000 };
  const kept = makeWrite(3, 2_100, [null, 5, null, null, null], 1);
  const away = { n1: 'stopped', n2: 'stopped' } as const;
  const before = [clusterLine(500, { quorum: 1 }), writesLine(2_500, [gone, kept]), clusterLine(2_600, { leader: null, away })];
  expect(seen(2_700, ...before)).toEqual(['acknowledged 110000 1', 'acknowledged 101000 1']);
  const next = clusterLine(3_000, { leader: 'n4', lastLeader: 'n4', epoch: 2, away });
  expect(seen(3_100, ...before, next)).toEqual(['lost 110000 1', 'acknowledged 101111 4']);
  // Back again, they follow the new leader.
  expect(seen(4_100, ...before, next, clusterLine(4_000, { leader: 'n4', lastLeader: 'n4', epoch: 2 }))).toEqual([
    'lost 000000 0',
    'acknowledged 111111 5',
  ]);
});

test('what a node lacks can be counted in the picture', () => {
  const { feed } = after(clusterLine(500), writesLine(3_000, [slow, makeWrite(2, 1_100, [10, 20, 30, 40, 900])]));
  expect([...lackedBy(feed, makeCluster(), 1_600)].map(([, lacks]) => lacks)).toEqual([0, 0, 0, 0, 1, 2]);
});

test('of more writes than can be followed, every 2nd, 4th, … has a column, and none disappears with its delay', () => {
  const writes = Array.from({ length: 200 }, (_, seq) => makeWrite(seq, 1_000 + 10 * seq, [5, 5, 5, 5, 5]));
  const { feed } = after(clusterLine(500), writesLine(3_000, writes));
  const strideOf = (rate: number, speed: number) =>
    columnsOf(feed, makeCluster({ rate, writesPerSecond: rate }), { nowMs: 3_000, speed }, 20).stride;
  expect([strideOf(5, 1), strideOf(12, 1), strideOf(100, 1), strideOf(12, 0.1)]).toEqual([1, 2, 16, 1]);
  const { columns } = columnsOf(feed, makeCluster({ rate: 100 }), { nowMs: 3_000, speed: 1 }, 10);
  expect(columns.map(({ write }) => write.version)).toEqual(Array.from({ length: 10 }, (_, index) => `1.${48 + 16 * index}`));
});
