import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { cdfKth, expectedKth, quantileKth } from '../../../src/bench/stats/order-statistic.ts';
import { type Distribution, meanOf, parseDistribution, quantileOf } from '../../../src/lib/distribution.ts';
import { Prng } from '../../../src/lib/prng.ts';
import { distributions } from '../../lib/arbitrary-distribution.ts';

const fleets = fc.array(distributions, { minLength: 1, maxLength: 6 });

function delays(...texts: string[]): Distribution[] {
  return texts.map((text) => {
    const parsed = parseDistribution(text);
    if (!parsed.ok) throw new Error(parsed.message);
    return parsed.value;
  });
}

function times(text: string, n: number): Distribution[] {
  return delays(...new Array<string>(n).fill(text));
}

/**
 * Simulates the k-th smallest of the delays: draws them, sorts them and takes the k-th, `trials` times. Returns the results in ascending
 * order.
 */
function simulate(fleet: readonly Distribution[], k: number, trials: number, seed: number): Float64Array {
  const prng = new Prng(seed);
  return Float64Array.from({ length: trials }, () => {
    const drawn = fleet.map((distribution) => quantileOf(distribution, prng.next())).sort((a, b) => a - b);
    return drawn[k - 1] ?? 0;
  }).sort();
}

test('the means of all ranks add up to the means of all delays', async () => {
  await fc.assert(
    fc.property(fleets, (fleet) => {
      const ranks = fleet.reduce((sum, _, i) => sum + expectedKth(fleet, i + 1), 0);
      const total = fleet.reduce((sum, distribution) => sum + meanOf(distribution), 0);
      expect(Math.abs(ranks - total)).toBeLessThanOrEqual(1e-6 * total);
    }),
    { numRuns: 20 },
  );
});

test.each([0.5, 1, 2, 3, 5])('a single lognormal delay of sigma %d has the mean of the lognormal, heavy tail included', (sigma) => {
  const [only] = delays(`lognormal:20,${sigma}`) as [Distribution];
  expect(Math.abs(expectedKth([only], 1) / meanOf(only) - 1)).toBeLessThan(1e-5);
});

test('Pareto delays: the smallest of n is a Pareto delay with n times the alpha', () => {
  for (const [alpha, n] of [
    [1.1, 1],
    [1.1, 5],
    [2, 3],
    [10, 1],
  ] as const)
    expect(Math.abs(expectedKth(times(`pareto:20,${alpha}`, n), 1) / ((n * alpha * 20) / (n * alpha - 1)) - 1)).toBeLessThan(1e-3);
});

test('exponential delays: the k-th of n has mean m (1/n + ... + 1/(n - k + 1))', () => {
  for (let k = 1; k <= 40; k++) {
    const harmonic = Array.from({ length: k }, (_, i) => 20 / (40 - i)).reduce((a, b) => a + b, 0);
    expect(Math.abs(expectedKth(times('exponential:20', 40), k) / harmonic - 1)).toBeLessThan(1e-6);
  }
});

test.each([
  ['the lab', times('0-1000', 5)],
  ['no two alike', delays('0-1000', '50', 'normal:50,30', 'lognormal:20,0.5', 'exponential:200')],
  ['heavy tails', times('lognormal:20,1', 5)],
  ['one slow follower', delays('5-10', '5-10', '5-10', '5-10', '500-900')],
])('%s: simulation gives the same means, distributions and percentiles', (_, fleet) => {
  const trials = 10_000;
  for (let k = 1; k <= fleet.length; k++) {
    const simulated = simulate(fleet, k, trials, k);
    const mean = simulated.reduce((sum, ms) => sum + ms, 0) / trials;
    const sd = Math.sqrt(simulated.reduce((sum, ms) => sum + (ms - mean) ** 2, 0) / trials);
    // The seeds are fixed, and the tolerance is four standard errors.
    expect(Math.abs(expectedKth(fleet, k) - mean)).toBeLessThanOrEqual((4 * sd) / Math.sqrt(trials) + 1e-9);
    for (const p of [0.05, 0.5, 0.95, 0.99]) {
      const tolerance = 4 * Math.sqrt((p * (1 - p)) / trials);
      const x = quantileKth(fleet, k, p);
      expect(simulated.filter((ms) => ms <= x).length / trials).toBeGreaterThan(p - tolerance);
      expect(simulated.filter((ms) => ms < x).length / trials).toBeLessThan(p + tolerance);
      const atQuantile = simulated[Math.floor(p * trials)] as number;
      expect(cdfKth(fleet, k, atQuantile)).toBeGreaterThan(p - tolerance);
    }
  }
});

test('a quantile is the smallest delay that reaches its probability', async () => {
  await fc.assert(
    fc.property(fleets, fc.nat(), fc.double({ min: 0.001, max: 0.999, noNaN: true }), (fleet, pick, p) => {
      const k = 1 + (pick % fleet.length);
      const x = quantileKth(fleet, k, p);
      // The tolerance is 1e-8, because floating-point numbers are coarse compared with a narrow distribution far from zero.
      expect(cdfKth(fleet, k, x)).toBeGreaterThanOrEqual(p - 1e-8);
      if (x > 0) expect(cdfKth(fleet, k, x * (1 - 1e-9))).toBeLessThan(p + 1e-8);
    }),
  );
});

test('a higher quorum is never predicted to be faster, and quorum 0 waits for no follower', async () => {
  await fc.assert(
    fc.property(fleets, (fleet) => {
      expect([expectedKth(fleet, 0), quantileKth(fleet, 0, 0.5), cdfKth(fleet, 0, 0)]).toEqual([0, 0, 1]);
      for (let k = 1; k <= fleet.length; k++) {
        expect(expectedKth(fleet, k)).toBeGreaterThanOrEqual(expectedKth(fleet, k - 1) * (1 - 1e-9));
      }
    }),
    { numRuns: 20 },
  );
});

test('a quorum above the number of followers is a bug of the caller', () => {
  for (const k of [-1, 1.5, 3]) expect(() => expectedKth(times('5', 2), k)).toThrow('followers');
});
