import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  cdfOf,
  type Distribution,
  formatDistribution,
  meanOf,
  parseDistribution,
  quantileOf,
  survivalOf,
} from '../../src/lib/distribution.ts';
import { Prng } from '../../src/lib/prng.ts';
import { distributions } from './arbitrary-distribution.ts';

const EXAMPLES: readonly (readonly [string, Distribution])[] = [
  ['0-1000', { kind: 'uniform', min: 0, max: 1000 }],
  ['0.1-1.0', { kind: 'uniform', min: 0.1, max: 1 }],
  ['0-1e-7', { kind: 'uniform', min: 0, max: 1e-7 }],
  ['0-0', { kind: 'uniform', min: 0, max: 0 }],
  ['uniform:5,10', { kind: 'uniform', min: 5, max: 10 }],
  ['50', { kind: 'constant', value: 50 }],
  ['constant:0.5', { kind: 'constant', value: 0.5 }],
  ['normal:50,10', { kind: 'normal', mean: 50, sd: 10 }],
  ['pareto:10,2', { kind: 'pareto', min: 10, alpha: 2 }],
  ['lognormal:20,0.5', { kind: 'lognormal', median: 20, sigma: 0.5 }],
  [' exponential:20 ', { kind: 'exponential', mean: 20 }],
  ['0–1000', { kind: 'uniform', min: 0, max: 1000 }],
  ['0 − 1000', { kind: 'uniform', min: 0, max: 1000 }],
  ['0\u00a0-\u00a01000 ms', { kind: 'uniform', min: 0, max: 1000 }],
  ['5ms', { kind: 'constant', value: 5 }],
  ['1.001s', { kind: 'constant', value: 1001 }],
  ['1-2s', { kind: 'uniform', min: 1000, max: 2000 }],
  ['50ms-1s', { kind: 'uniform', min: 50, max: 1000 }],
  ['normal:50, 10ms', { kind: 'normal', mean: 50, sd: 10 }],
  ['lognormal:20ms,0.5', { kind: 'lognormal', median: 20, sigma: 0.5 }],
];

test.each(EXAMPLES)('"%s" is understood', (text, expected) => {
  expect(parseDistribution(text)).toEqual({ ok: true, value: expected });
});

const WRONG_RANGES = ['', 'fast', '-5', '5-', '10-5', '1s-1000', '5m', '0,5', 'NaN', '0x10', '3600001', '0-1e9'];
const WRONG_KINDS = ['normal:50', 'uniform:5', 'gamma:1,2', 'lognormal:20,5ms'];
const OUT_OF_RANGE = ['normal:50,0', 'pareto:0,2', 'pareto:10,1', 'lognormal:0,1', 'lognormal:20,6', 'exponential:0'];

test.each([...WRONG_RANGES, ...WRONG_KINDS, ...OUT_OF_RANGE])('"%s" is refused with what was expected and what was got', (text) => {
  const parsed = parseDistribution(text);
  expect(parsed.ok).toBe(false);
  if (!parsed.ok) expect(parsed.message).toMatch(/^expected .*, got /);
});

test('a formatted distribution parses to itself', async () => {
  await fc.assert(
    fc.property(distributions, (distribution) => {
      expect(parseDistribution(formatDistribution(distribution))).toEqual({ ok: true, value: distribution });
    }),
  );
});

test('the cdf undoes the quantile, wherever the cdf is continuous', async () => {
  await fc.assert(
    fc.property(distributions, fc.double({ min: 0.001, max: 0.999, noNaN: true }), (distribution, p) => {
      const x = quantileOf(distribution, p);
      const isDegenerate = distribution.kind === 'constant' || (distribution.kind === 'uniform' && distribution.min === distribution.max);
      if (isDegenerate) expect(cdfOf(distribution, x)).toBe(1);
      // For a uniform distribution that is a microsecond wide and at 10 s, one step between two doubles changes the probability by 1e-8.
      else expect(Math.abs(cdfOf(distribution, x) - p)).toBeLessThan(1e-8);
    }),
  );
});

test('cdf and survival add up to one, and the cdf never falls', async () => {
  await fc.assert(
    fc.property(distributions, fc.double({ min: 0, max: 1e5, noNaN: true }), fc.double({ min: 0, max: 1e5, noNaN: true }), (d, x, y) => {
      expect(cdfOf(d, x) + survivalOf(d, x)).toBeCloseTo(1, 12);
      expect(cdfOf(d, Math.min(x, y))).toBeLessThanOrEqual(cdfOf(d, Math.max(x, y)) + 1e-15);
    }),
  );
});

test('no delay is negative or infinite, at the very ends of a draw either', async () => {
  await fc.assert(
    fc.property(distributions, fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }), (distribution, u) => {
      for (const draw of [u, 0, Number.MIN_VALUE, 1 - 2 ** -53]) {
        const delay = quantileOf(distribution, draw);
        expect(delay >= 0 && Number.isFinite(delay) && !Object.is(delay, -0)).toBe(true);
        expect(cdfOf(distribution, -1e-9)).toBe(0);
      }
    }),
  );
});

test.each(['normal:5,10', 'normal:0,3', 'normal:50,10', 'lognormal:20,0.5', 'exponential:20', 'pareto:10,3', '0.1-1.0', '50'])(
  'the mean of many draws of %s is its mean, and their median its quantile',
  (text) => {
    const parsed = parseDistribution(text);
    if (!parsed.ok) throw new Error(parsed.message);
    const prng = new Prng(11).fork(text);
    const draws = Array.from({ length: 100_000 }, () => quantileOf(parsed.value, prng.next())).sort((a, b) => a - b);
    const mean = draws.reduce((sum, delay) => sum + delay, 0) / draws.length;
    // The seed is fixed. The tolerance of 1.6 % is five standard errors of the widest distribution, with n = 100,000.
    expect(Math.abs(mean / meanOf(parsed.value) - 1)).toBeLessThan(0.016);
    expect(Math.abs((draws[50_000] ?? 0) / quantileOf(parsed.value, 0.5) - 1)).toBeLessThan(0.03);
  },
);
