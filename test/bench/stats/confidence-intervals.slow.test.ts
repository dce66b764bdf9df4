import { describe, expect, test } from 'vitest';
import { bootstrap, newcombe, wilson } from '../../../src/bench/stats/confidence-intervals.ts';
import { serialInterval95 } from '../../../src/bench/stats/statistics.ts';
import { Prng } from '../../../src/lib/prng.ts';

describe('Wilson’s interval', () => {
  // From table I, method 3, of R. G. Newcombe, Stat. Med. 17, 1998. The others are calculated by hand as z²/(n+z²).
  test.each([
    [0, 10, 0, 0.2775328],
    [10, 10, 0.7224672, 1],
    [5, 10, 0.2365931, 0.7634069],
    [81, 263, 0.2553, 0.3662],
    [15, 148, 0.0624, 0.1605],
    [0, 20, 0, 0.1611],
    [1, 29, 0.0061, 0.1718],
    [1, 1, 0.2065493, 1],
  ])('of %i in %i', (hits, n, low, high) => {
    const [a, b] = wilson({ hits, trials: n });
    expect(Math.abs(a - low)).toBeLessThan(0.5e-4);
    expect(Math.abs(b - high)).toBeLessThan(0.5e-4);
  });

  test('reaches its end exactly where it is all or nothing', () => {
    for (let n = 1; n < 500; n++) expect([wilson({ hits: 0, trials: n })[0], wilson({ hits: n, trials: n })[1]]).toEqual([0, 1]);
  });
});

test.each([
  // From R. G. Newcombe, Stat. Med. 17, 1998, table II, contrasts (a) and (b) by method 10, with the signs for b minus a.
  [{ hits: 48, trials: 80 }, { hits: 56, trials: 70 }, [0.0524, 0.3339]],
  [{ hits: 3, trials: 10 }, { hits: 9, trials: 10 }, [0.1705, 0.809]],
])('the difference of two shares, %o and %o', (a, b, expected) => {
  const interval = newcombe(a, b);
  expect(interval[0]).toBeCloseTo(expected[0]!, 4);
  expect(interval[1]).toBeCloseTo(expected[1]!, 4);
});

describe('the bootstrap', () => {
  const values = (n: number, seed: number) => {
    const prng = new Prng(seed);
    return Array.from({ length: n }, () => prng.next() * 100);
  };

  test('of pairs agrees with the interval of their differences where there are many', () => {
    const [a, b] = [values(1000, 1), values(1000, 2)];
    const [low, high] = serialInterval95(a.map((value, i) => b[i]! - value))!;
    const [mean] = bootstrap(a, b, { percentiles: [], isPaired: true, prng: new Prng(3) });
    expect(Math.abs(mean![0] - low)).toBeLessThan(0.1 * (high - low));
    expect(Math.abs(mean![1] - high)).toBeLessThan(0.1 * (high - low));
  });

  test('of pairs that differ by a constant has no width, for mean and percentiles alike', () => {
    const a = values(200, 1);
    const intervals = bootstrap(
      a,
      a.map((value) => value + 1),
      { percentiles: [50, 95], isPaired: true, prng: new Prng(3) },
    );
    expect(intervals).toHaveLength(3);
    for (const end of intervals.flat()) expect(end).toBeCloseTo(1, 9);
  });
});
