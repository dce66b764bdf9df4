import { expect, test } from 'vitest';
import { spreadOf } from '../../../src/bench/analysis/run-variance.ts';
import { makeBench } from '../report/bench-fixture.ts';

test('runs that differ are compared by their means, row by row', () => {
  const runs = [10, 20, 30].map((overheadMs) => {
    const { result } = makeBench({
      quorums: [1, 3],
      delay: '0',
      overheadMs,
      override: () => ({ avg_latency_ms: overheadMs, verdict: overheadMs === 10 ? 'inconclusive' : 'ok' }),
    });
    return { sweeps: [result] };
  });
  const [first, second] = spreadOf(runs);
  // The mean is 20, the standard deviation 10 and t 4.30265, so the interval is 20 ± 4.30265 * 10 / sqrt(3).
  const ci95_ms = [0, expect.closeTo(44.8414, 3)];
  expect(first).toEqual({ row: 'quorum=1', means_ms: [10, 20, 30], mean_ms: 20, ci95_ms, lowest_ms: 10, highest_ms: 30, inconclusive: 1 });
  expect(second?.row).toBe('quorum=3');
});

test('the levels of synchronous_commit of an existing database follow the quorums', () => {
  const runs = [4, 6].map((avg_latency_ms) => {
    const { result } = makeBench({ quorums: [1], delay: '0' });
    const level = { level: 'on', requests: 20, successes: 20, avg_latency_ms, ci95_ms: null, median_latency_ms: 5, p95_latency_ms: 8 };
    const about = { address: 'db1', version: 'PostgreSQL 18', replicas: [], forecast: [1], compared: [], limits: [] };
    return { sweeps: [result], database: { ...about, commit_levels: [level] } };
  });
  const spread = spreadOf(runs);
  expect(spread.map(({ row }) => row)).toEqual(['quorum=1', 'synchronous_commit=on']);
  expect(spread[1]).toMatchObject({ means_ms: [4, 6], mean_ms: 5, lowest_ms: 4, highest_ms: 6, inconclusive: 0 });
});
