import { expect, test } from 'vitest';
import { responseTime } from '../../../../../src/cluster/model/write-trace.ts';
import {
  forecast,
  type ObservedWrite,
  storedFractionsAt,
  traceFromLag,
} from '../../../../../src/extensions/databases/existing/testbed/forecast-from-lag.ts';

/** A write that took 2 ms alone, and these times to reach n2 and n3. */
function noted(index: number, near: number | null, far: number | null): ObservedWrite {
  const times = { intendedMs: index * 100, startMs: index * 100, endMs: index * 100 + 2 };
  const unknown = { acks: null, storeMs: null, quorumMs: null, floorMs: null };
  const answer = { ok: true, status: 200, error: null, version: `1.${index + 1}`, ...unknown };
  const sample = { quorum: 0, index, phase: 'load', op: 'put', key: 'key0', ...times, ...answer } as const;
  return { sample, lags: new Map(Object.entries({ n2: near, n3: far })) };
}

const latencies = (writes: readonly ObservedWrite[], quorum: number) =>
  forecast(writes, quorum).map(({ ok, startMs, endMs }) => (ok ? endMs - startMs : null));

test('a quorum adds the k-th fastest replica of each write, whichever that is', () => {
  const writes = [noted(0, 20, 60), noted(1, 90, 50)];
  expect([0, 1, 2].map((quorum) => latencies(writes, quorum))).toEqual([
    [2, 2],
    [22, 52],
    [62, 92],
  ]);
  expect(traceFromLag(writes).map((write) => [1, 2].map((quorum) => responseTime(write, quorum)))).toEqual([
    [22, 62],
    [52, 92],
  ]);
});

test('a write that too few replicas got fails at the quorums that need more', () => {
  const writes = [noted(0, 20, null), noted(1, 20, 60)];
  expect(latencies(writes, 1)).toEqual([22, 22]);
  expect(latencies(writes, 2)).toEqual([null, 62]);
  expect(forecast(writes, 2)[0]).toMatchObject({ error: 'quorum_not_met', version: null });
});

test('each replica has the share of the writes that it had stored when they were acknowledged', () => {
  const writes = [noted(0, 20, 60), noted(1, 90, 50), noted(2, 20, null), noted(3, null, null)];
  // The last write was never acknowledged at quorum 1, and the third one not at quorum 2.
  expect([0, 1, 2].map((quorum) => Object.fromEntries(storedFractionsAt(writes, quorum)))).toEqual([
    { n2: 0, n3: 0 },
    { n2: 2 / 3, n3: 1 / 3 },
    { n2: 1, n3: 1 },
  ]);
});

test('one client would send each write when the one before was answered', () => {
  expect(forecast([noted(0, 20, 60), noted(1, 20, 60)], 1).map(({ startMs, endMs }) => [startMs, endMs])).toEqual([
    [0, 22],
    [22, 44],
  ]);
});
