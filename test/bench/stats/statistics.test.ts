import { expect, test } from 'vitest';
import { mean, meanInterval95, serialInterval95, standardDeviation, student95, summarise } from '../../../src/bench/stats/statistics.ts';
import { Prng } from '../../../src/lib/prng.ts';

// The values come from printed tables. The sum ends at 1,000 degrees of freedom, where the expansion begins.
test.each([
  [1, 12.7062047362],
  [2, 4.3026527297],
  [5, 2.5705818356],
  [9, 2.2621571628],
  [10, 2.228138852],
  [30, 2.0422724563],
  [99, 1.9842169516],
  [1_000, 1.9623390808],
  [1_001, 1.9623367053],
])('t(0.975) with %d degrees of freedom is %d', (df, t) => {
  expect(student95(df)).toBeCloseTo(t, 8);
});

test('mean and standard deviation survive values that are large and close together', () => {
  expect(mean([1, 2, 3, 4])).toBe(2.5);
  expect(standardDeviation([1, 2, 3, 4])).toBeCloseTo(Math.sqrt(5 / 3), 12);
  expect(standardDeviation([1e9 + 1, 1e9 + 2, 1e9 + 3])).toBeCloseTo(1, 6);
});

test('the interval of three values, worked out by hand', () => {
  // The mean is 20, the standard deviation 10 and t 4.30265, so the interval is 20 ± 4.30265 * 10 / sqrt(3).
  expect(meanInterval95([10, 20, 30])).toEqual([expect.closeTo(-4.8414, 3), expect.closeTo(44.8414, 3)]);
  expect([meanInterval95([5]), meanInterval95([])]).toEqual([null, null]);
  // From two values in each of ten batches on, their means count.
  const pairs = Array.from({ length: 20 }, (_, i) => Math.floor(i / 2) ** 2);
  expect(serialInterval95(pairs)).toEqual(meanInterval95(pairs.filter((_, i) => i % 2 === 0)));
  expect(serialInterval95(pairs.slice(1))).toEqual(meanInterval95(pairs.slice(1)));
});

/** Returns the latencies of `n` requests, one every 10 ms, each of which takes 5 to 15 ms and waits for the end of a pause. Pauses come by chance, every 650 ms on average. */
function withPauses(n: number, prng: Prng): number[] {
  const wait = (ms: number) => -ms * Math.log(1 - prng.next());
  let [begin, end] = [wait(650), 0];
  return Array.from({ length: n }, (_, i) => {
    const sentMs = i * 10;
    while (sentMs >= begin) {
      end = begin + 150 + 300 * prng.next();
      begin = end + wait(650);
    }
    return 5 + 10 * prng.next() + Math.max(0, end - sentMs);
  });
}

test.each([
  ['that are independent', (prng: Prng) => Array.from({ length: 100 }, () => prng.next())],
  ['of which a pause slows many in a row', (prng: Prng) => withPauses(1_000, prng)],
])('about 95 of 100 intervals of requests %s hold the mean of very many', (_, draw) => {
  const prng = new Prng(5);
  const truth = mean(Array.from({ length: 4_000 }, () => mean(draw(prng))));
  let covered = 0;
  for (let trial = 0; trial < 1_000; trial++) {
    const [low, high] = serialInterval95(draw(prng)) as [number, number];
    if (low <= truth && truth <= high) covered += 1;
  }
  expect(covered / 1_000).toBeGreaterThan(0.92);
  expect(covered / 1_000).toBeLessThan(0.97);
});

test('a summary does not touch its input and speaks of no values as null', () => {
  const values = [30, 10, 20];
  expect(summarise(values)).toMatchObject({ n: 3, mean: 20, median: 20, p95: 30, p99: 30, max: 30 });
  expect(values).toEqual([30, 10, 20]);
  expect(summarise([])).toBeNull();
});

test('the interval of a latency does not begin below zero, even after one long stall', () => {
  const latencies = [...new Array<number>(19).fill(100), 4_000];
  expect(summarise(latencies)?.ci95).toEqual([0, serialInterval95(latencies)?.[1]]);
});
