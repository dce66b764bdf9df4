import { expect, test } from 'vitest';
import { expectedKth } from '../../../../src/bench/stats/order-statistic.ts';
import { costsOf, scaleOf } from '../../../../src/extensions/pages/browser/costs.ts';
import { shownOf } from '../../../../src/extensions/pages/browser/shown.ts';
import type { PageEvent } from '../../../../src/extensions/pages/browser/state.ts';
import { after, clusterLine, makeCluster, makeWrite, writesLine } from './lines.ts';

function costsAfter(...events: readonly PageEvent[]) {
  const state = after(...events);
  return costsOf(state.feed, state.feed.clusters.at(-1)?.cluster ?? makeCluster());
}

test('the same writes tell what each quorum costs, beside what the model predicts', () => {
  const writes = [makeWrite(1, 2_000, [100, 200, 300, 400, 500]), makeWrite(2, 2_100, [700, 600, 500, 400, 300])];
  const costs = costsAfter(clusterLine(1_000), writesLine(5_000, writes));
  expect(costs.map(({ measuredMs }) => measuredMs)).toEqual([1, 202, 302, 402, 502, 602]);
  expect(costs.filter(({ isUsed }) => isUsed).map(({ quorum }) => quorum)).toEqual([3]);
  expect(costs.map(({ drawnMs }) => drawnMs)).toEqual([0, 200, 300, 400, 500, 600]);
  const delay = { kind: 'uniform', min: 0, max: 1_000 } as const;
  expect(costs.map(({ predictedMs }) => predictedMs)).toEqual(
    costs.map(({ quorum }) => expectedKth([delay, delay, delay, delay, delay], quorum)),
  );
  expect(costs.map(({ copies }) => copies)).toEqual([1, 2, 3, 4, 5, 6]);
  expect(costs.map(({ mayBeDown }) => mayBeDown)).toEqual([5, 4, 3, 2, 1, 0]);
  expect(costs.map(({ safeFailoverAfter }) => safeFailoverAfter)).toEqual([0, 1, 2, 2, 2, 2]);
});

test('a quorum that cannot be met has no cost, though a late ack may seem to tell one', () => {
  const writes = [makeWrite(1, 2_000, [100, 200, 300, 400, 5_000])];
  const costs = costsAfter(clusterLine(1_000, { away: { n6: 'stopped' } }), writesLine(9_000, writes));
  expect(costs[5]).toMatchObject({ isPossible: false, measuredMs: null, predictedMs: null });
  expect(costs[4]).toMatchObject({ isPossible: true, measuredMs: 402 });
});

test('writes from before a change of the network, and those whose acks may still come, do not count', () => {
  const slow = makeWrite(1, 2_000, [900, 900, 900, 900, 900]);
  const fast = makeWrite(2, 3_500, [100, 100, 100, 100, 100]);
  const fresh = makeWrite(3, 7_900, [5, 5, 5, null, null]);
  const costs = costsAfter(clusterLine(1_000), clusterLine(3_000, { away: { n6: 'paused' } }), writesLine(8_000, [slow, fast, fresh]));
  expect(costs[3]?.measuredMs).toBe(102);
});

test('the axis holds the longest delay, and ends at a number that can be divided by four', () => {
  const scale = (max: number) => {
    const cluster = makeCluster();
    return scaleOf({ ...cluster, nodes: cluster.nodes.map((node) => ({ ...node, delay: { kind: 'uniform', min: 0, max } })) }, []);
  };
  expect([0, 3, 30, 200, 900, 1_000, 1_001].map(scale)).toEqual([1, 4, 40, 200, 1_000, 1_000, 2_000]);
});

test('costs that were just computed do not outlive a change of the nodes, also while time stands still', () => {
  const before = shownOf(after(clusterLine(1_000)), 1_000, 'real');
  const now = shownOf(after(clusterLine(1_000), clusterLine(1_000, { away: { n6: 'stopped' } })), 1_000, 'real', before);
  expect([before, now].map(({ costs }) => costs[5]?.isPossible)).toEqual([true, false]);
});
