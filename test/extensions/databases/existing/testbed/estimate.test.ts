import { expect, test } from 'vitest';
import type { Row } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import { estimate, withoutTimes } from '../../../../../src/extensions/databases/existing/testbed/estimate.ts';
import type { Sample } from '../../../../../src/store/client/sample.ts';
import { makeBench } from '../../../../bench/report/bench-fixture.ts';

const LAGS = { near: [10, 10, 10, 10, 10], uneven: [30, 30, 30, 30, 130], stalling: [20, 420, 20, 420, 420], silent: [] };
const sample = { ok: true, intendedMs: 0, startMs: 0, endMs: 2 } as Sample;
const writes = LAGS.near.map((_, index) => ({
  sample,
  lags: new Map(Object.entries(LAGS).map(([id, lags]) => [id, lags[index] ?? null])),
}));
const STALLED = { ms: null, unknown_because: expect.stringContaining('stalling stalled') };

test.each([
  ['is the mean of the single writes, and not their median', 1, ['uneven'], { ms: 52 }],
  ['waits for the k-th replica of each write', 2, ['near', 'uneven', 'silent'], { ms: 52 }],
  ['is left out if it waits for a replica that stalls', 2, ['near', 'stalling'], STALLED],
  ['stays if a faster replica hides the stalls', 1, ['near', 'stalling'], { ms: 12 }],
  ['is left out if too few replicas store the writes', 1, ['silent'], { ms: null }],
])('an estimate %s', (_, quorum, replicas, expected) => {
  expect(estimate({ database: { found: {} }, writes, isConcurrent: false }, { quorum, replicas })).toMatchObject(expected);
});

test('a slow flush of the primary during an apply delay does not turn the other writes into stalls', () => {
  const delayed = [2, 2, 2, 2, 260].map((endMs) => ({ sample: { ...sample, endMs }, lags: new Map([['n2', 400 - endMs]]) }));
  expect(estimate({ database: { found: {} }, writes: delayed, isConcurrent: false }, { quorum: 1, replicas: ['n2'] })).toEqual({ ms: 400 });
});

test('an untimed row keeps its counts, and no latency, not even one that is added later', () => {
  const [measured] = makeBench({ quorums: [1], writes: 2, concurrency: 1 }).result.results;
  const { value, load, conditions, ...values } = measured as Row;
  const row = { ...values, row_locks_ms: 1, stddev_ms: 24.8 };
  const untimed = withoutTimes(row);
  expect(untimed).toMatchObject({ requests: 2, successes: 2, verdict: row.verdict, avg_latency_ms: null, max_latency_ms: null });
  const times = Object.entries(untimed).filter(([field, value]) => /latency|locks|stddev/.test(field) && value !== null);
  expect(times).toEqual([]);
});
