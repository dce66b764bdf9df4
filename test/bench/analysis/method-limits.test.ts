/** Figures outside the range of their method, against simulations whose true values are known. */
import { expect, test } from 'vitest';
import { correlatedInterval } from '../../../src/bench/analysis/rows/method-limits.ts';
import { detailsTable } from '../../../src/bench/report/tables/details-table.ts';
import type { Interval } from '../../../src/bench/stats/confidence-intervals.ts';
import { serialInterval95 } from '../../../src/bench/stats/statistics.ts';
import { makeBench } from '../report/bench-fixture.ts';
import { benchTable } from '../report/run-fixture.ts';
import { exponential, type Random, seeded, shareOf, times } from '../simulated-latencies.ts';

/** Returns 100 latencies with a true mean of 300 ms, each of which keeps 95 % of the deviation of the previous one. */
function drifting(random: Random): number[] {
  let deviation = 0;
  const latencies = times(200, () => {
    deviation = 0.95 * deviation + 100 * (random() - 0.5);
    return 300 + deviation;
  });
  return latencies.slice(100);
}

test('ten batches often miss the true mean of correlated latencies, but such an interval is hardly ever reported', () => {
  const random = seeded(7_654_321);
  const misses = (isReported: (latencies: number[], usual: Interval) => boolean): number =>
    shareOf(500, () => {
      const latencies = drifting(random);
      const usual = serialInterval95(latencies)!;
      return isReported(latencies, usual) && (300 < usual[0] || usual[1] < 300);
    });
  expect(misses(() => true)).toBeGreaterThan(0.3);
  expect(misses((latencies, usual) => correlatedInterval(latencies, usual) === null)).toBeLessThan(0.05);
});

test.each([20, 100, 1_000])('%d independent latencies keep their interval', (writes) => {
  const random = seeded(7_654_322);
  const omitted = shareOf(200, () => {
    const latencies = times(writes, () => exponential(random, 100));
    return correlatedInterval(latencies, serialInterval95(latencies)) !== null;
  });
  expect(omitted).toBe(0);
});

test('the interval of a growing queue gets a note', () => {
  const queue = Array.from({ length: 5_000 }, (_, i) => 20 + i);
  const { result } = makeBench({ quorums: [1], override: () => correlatedInterval(queue, serialInterval95(queue)) ?? {} });
  expect(detailsTable(result).notes.join('\n')).toContain('The mean has no interval');
});

test.each([
  { delay: '0-2000', concurrency: 100, writes: 100, isLow: true },
  { delay: '0-2000', concurrency: 100, writes: 2_000, isLow: false },
  { delay: '0-2000', concurrency: 10, writes: 100, isLow: false },
  { delay: '500', concurrency: 100, writes: 100, isLow: false },
])('writes/s of $writes writes by $concurrency clients with delay $delay gets a note: $isLow', ({ isLow, ...load }) => {
  const { result } = makeBench({ quorums: [1], ...load });
  const row = result.results[0]!;
  // By Little's law.
  const sustained = (1000 * load.concurrency) / row.avg_latency_ms!;
  expect(row.writes_per_s < 0.6 * sustained).toBe(isLow);
  expect(benchTable(result).notes.join('\n').includes('writes/s is too low')).toBe(isLow);
  expect(row.verdict).toBe('ok');
});
