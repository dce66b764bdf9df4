// Which node has which write, at any moment: the squares of the page.
import { expect, test } from 'vitest';
import { columnsOf, lackedBy } from '../../../../src/extensions/pages/browser/matrix.ts';
import type { PageEvent } from '../../../../src/extensions/pages/browser/state.ts';
import { after, clusterLine, makeCluster, makeWrite, NODES, writesLine } from './lines.ts';

/** A follower acknowledges 2 ms after its delay, and never without one. */
function write({ seq, atMs, quorum = 3, delayMs }: { seq: number; atMs: number; quorum?: number; delayMs: Record<string, number> }) {
  return makeWrite(
    seq,
    atMs,
    NODES.slice(1).map((id) => delayMs[id] ?? null),
    quorum,
  );
}

/** Returns what the page shows of each write at this time, after these events of its stream. `copies` counts only followers. */
function columnsAt(nowMs: number, ...events: readonly PageEvent[]) {
  const { feed } = after(...events);
  const cluster = { ...(feed.clusters.at(-1)?.cluster ?? makeCluster()), rate: 1, writesPerSecond: 1 };
  const { columns } = columnsOf(feed, cluster, { nowMs, speed: 1 }, 20);
  return columns.map(({ fate, has, copies }) => ({ fate, storedOn: NODES.filter((_, index) => has[index]), copies }));
}

const slow = write({ seq: 1, atMs: 1_000, delayMs: { n2: 100, n3: 300, n4: 500, n5: 700, n6: 900 } });

test.each([
  [999, undefined],
  [1_000, { fate: 'waits', storedOn: [], copies: 0 }],
  [1_001, { fate: 'waits', storedOn: ['n1'], copies: 0 }],
  [1_200, { fate: 'waits', storedOn: ['n1', 'n2'], copies: 1 }],
  [1_501, { fate: 'waits', storedOn: ['n1', 'n2', 'n3'], copies: 2 }],
  [1_502, { fate: 'acknowledged', storedOn: ['n1', 'n2', 'n3', 'n4'], copies: 3 }],
  [2_000, { fate: 'acknowledged', storedOn: NODES, copies: 5 }],
])('a column fills from the leader on, and is acknowledged with its quorum: at %i ms', (nowMs, column) => {
  expect(columnsAt(nowMs, clusterLine(500), writesLine(3_000, [slow]))[0]).toEqual(column);
});

test('neither time nor the role of a node fills a square, but a sighting does', () => {
  const missed = write({ seq: 2, atMs: 2_000, delayMs: { n2: 100, n3: 200, n4: 300, n5: 400 } });
  const seen = { ...missed, sightings: [{ node: 'n6', isStored: true, afterMs: 70_000 }] };
  const events = [clusterLine(500), clusterLine(1_950, { away: { n6: 'stopped' } }), clusterLine(3_200), writesLine(72_000, [seen])];
  expect(columnsAt(71_999, ...events)).toEqual([{ fate: 'acknowledged', storedOn: NODES.slice(0, 5), copies: 4 }]);
  expect(columnsAt(72_000, ...events)).toEqual([{ fate: 'acknowledged', storedOn: NODES, copies: 5 }]);
});

test('a write of an earlier epoch is unknown until the present leader is found to have it, or to lack it', () => {
  const gone = { ...write({ seq: 2, atMs: 2_000, quorum: 1, delayMs: { n2: 5 } }), lostMs: 1_200 };
  const kept = { ...write({ seq: 3, atMs: 2_100, quorum: 1, delayMs: { n3: 5 } }), kept: [{ epoch: 2, afterMs: 1_000 }] };
  const fatesAt = (nowMs: number, epoch: number) =>
    columnsAt(nowMs, writesLine(2_500, [gone, kept]), clusterLine(3_000, { leader: 'n4', epoch })).map(({ fate }) => fate);
  expect([3_000, 3_100, 3_200].map((nowMs) => fatesAt(nowMs, 2))).toEqual([
    ['unknown', 'unknown'],
    ['unknown', 'acknowledged'],
    ['lost', 'acknowledged'],
  ]);
  expect(fatesAt(4_000, 3)).toEqual(['lost', 'unknown']);
});

test('a write without an end has an unknown outcome once its leader is gone, or is no longer asked for it', () => {
  const waiting = write({ seq: 1, atMs: 1_000, delayMs: { n2: 100 } });
  const fateOf = (nowMs: number, changes: Parameters<typeof clusterLine>[1], each = waiting) =>
    columnsAt(nowMs, writesLine(1_200, [each]), clusterLine(1_300, changes))[0]?.fate;
  const gone = { leader: null, away: { n1: 'stopped' } } as const;
  expect([fateOf(2_000, {}), fateOf(9_000, { quorumTimeoutMs: 20_000 })]).toEqual(['waits', 'waits']);
  expect([fateOf(2_000, gone), fateOf(2_000, { leader: 'n2', epoch: 2 }), fateOf(9_000, {})]).toEqual(Array(3).fill('unobserved'));
  expect(fateOf(2_000, gone, { ...waiting, ended: 'error', endedMs: 250 })).toBe('failed');
});

test('a few writes get their columns with a delay of a minute, and a single write with any stride', () => {
  const nodes = makeCluster().nodes.map((node) => ({ ...node, delay: { kind: 'constant', value: 60_000 } as const }));
  const first = write({ seq: 1, atMs: 1_000, delayMs: { n2: 5 } });
  const countOf = (each: typeof first, rate: number) =>
    columnsOf(after(writesLine(1_100, [each])).feed, makeCluster({ nodes, rate, writesPerSecond: 4 }), { nowMs: 1_100, speed: 1 }, 20)
      .columns.length;
  expect([countOf(first, 0), countOf(first, 50), countOf({ ...first, isSingle: true }, 50)]).toEqual([1, 0, 1]);
});

test('what a node lacks can be counted in the picture', () => {
  const { feed } = after(
    clusterLine(500),
    writesLine(3_000, [slow, write({ seq: 2, atMs: 1_100, delayMs: { n2: 10, n3: 20, n4: 30, n5: 40, n6: 900 } })]),
  );
  expect(Object.fromEntries(lackedBy(feed, makeCluster(), 1_600))).toEqual({ n1: 0, n2: 0, n3: 0, n4: 0, n5: 1, n6: 2 });
});

test('of more writes than can be followed, every 2nd, 4th, … has a column, and none disappears with its delay', () => {
  const writes = Array.from({ length: 200 }, (_, seq) =>
    write({ seq, atMs: 1_000 + 10 * seq, delayMs: { n2: 5, n3: 5, n4: 5, n5: 5, n6: 5 } }),
  );
  const { feed } = after(clusterLine(500), writesLine(3_000, writes));
  const strideOf = (rate: number, speed: number) =>
    columnsOf(feed, makeCluster({ rate, writesPerSecond: rate }), { nowMs: 3_000, speed }, 20).stride;
  expect([strideOf(5, 1), strideOf(12, 1), strideOf(100, 1), strideOf(12, 0.1)]).toEqual([1, 2, 16, 1]);
  const { columns } = columnsOf(feed, makeCluster({ rate: 100 }), { nowMs: 3_000, speed: 1 }, 10);
  expect(columns.map(({ write }) => write.version)).toEqual(Array.from({ length: 10 }, (_, index) => `1.${48 + 16 * index}`));
});

test('a lost write has a column, also if other writes are skipped', () => {
  const writes = Array.from({ length: 400 }, (_, seq) => write({ seq, atMs: 1_000 + 10 * seq, quorum: 1, delayMs: { n2: 5 } }));
  const { feed } = after(
    writesLine(
      6_000,
      writes.map((each, seq) => (seq < 397 ? each : { ...each, lostMs: 500 })),
    ),
  );
  const { columns } = columnsOf(feed, makeCluster({ rate: 100, epoch: 2 }), { nowMs: 6_000, speed: 1 }, 6);
  expect(columns.filter(({ fate }) => fate === 'lost').map(({ write }) => write.version)).toEqual(['1.397', '1.398', '1.399']);
  expect(columns).toHaveLength(6);
});

const led = { leader: 'n4', lastLeader: 'n4', epoch: 2, rate: 1, writesPerSecond: 1 } as const;
const restarted = clusterLine(605_000, led);
const raised = clusterLine(604_000, { ...led, away: { n2: 'stopped' }, quorum: 4 });

test.for([
  ['nothing is done', [], [1, 'lost', 1]],
  ['the quorum changes', [raised], [0, 'acknowledged', 5]],
  ['its holder returns', [restarted], [1, 'lost', 0]],
  ['its holder returns after another change', [raised, clusterLine(605_000, { ...led, quorum: 4 })], [1, 'lost', 0]],
  ['a node fails after its rollback', [restarted, clusterLine(606_000, { ...led, away: { n6: 'paused' } })], [0, 'acknowledged', 5]],
  [
    'its holder has rolled it back, and returns a second time',
    [restarted, clusterLine(606_000, { ...led, away: { n2: 'stopped' } }), clusterLine(607_000, led)],
    [0, 'acknowledged', 5],
  ],
  [
    'the leader restarts after its rollback',
    [restarted, clusterLine(606_000, { ...led, leader: null, away: { n4: 'stopped' } }), clusterLine(607_000, { ...led, epoch: 3 })],
    [0, 'acknowledged', 5],
  ],
] as const)('the first column, ten minutes after a loss, if %s', ([, more, expected]) => {
  const returned = more.find(({ cluster }) => cluster?.nodes[1]?.condition === 'running');
  const rollbacks = [['n1', 1_000] as const, ...(returned ? [['n2', returned.atMs - 2_000] as const] : [])];
  const sightings = rollbacks.map(([node, afterMs]) => ({ node, isStored: false, afterMs }));
  const gone = { ...write({ seq: 1, atMs: 2_000, quorum: 1, delayMs: { n2: 5 } }), lostMs: 1_000, sightings };
  const later = Array.from({ length: 600 }, (_, seq) => {
    const atMs = 4_000 + 1_000 * seq;
    return writesLine(atMs, [{ ...makeWrite(seq, atMs, [null, 5, 5, 5, 5], 1), version: `2.${seq}`, kept: [{ epoch: 3, afterMs: 0 }] }]);
  });
  const loss = [clusterLine(500), writesLine(2_500, [gone]), clusterLine(3_000, { ...led, away: { n2: 'stopped' } })];
  const { feed } = after(...loss, ...later, ...more);
  const { columns, kept } = columnsOf(feed, feed.clusters.at(-1)?.cluster ?? makeCluster(), { nowMs: 610_000, speed: 1 }, 20);
  expect(columns).toHaveLength(20);
  expect([kept, columns[0]?.fate, columns[0]?.has.filter(Boolean).length]).toEqual(expected);
});
