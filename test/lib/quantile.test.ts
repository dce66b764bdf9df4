import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { percentile } from '../../src/lib/quantile.ts';

/**
 * Returns the percentile by its definition: the smallest value such that at least p % of all values are not greater. `tenths` is 10 * p.
 */
function countedPercentile(values: readonly number[], tenths: number): number | undefined {
  return [...values]
    .sort((a, b) => a - b)
    .find((candidate) => values.filter((value) => value <= candidate).length * 1000 >= tenths * values.length);
}

test('a percentile is what counting one by one gives', async () => {
  const values = fc.array(fc.integer({ min: 0, max: 50 }), { minLength: 1, maxLength: 300 });
  await fc.assert(
    fc.property(values, fc.integer({ min: 1, max: 1000 }), (array, tenths) => {
      const sorted = Float64Array.from(array).sort();
      expect(percentile(sorted, tenths / 10)).toBe(countedPercentile(array, tenths));
    }),
    { numRuns: 500 },
  );
});

test('a rank that is whole in arithmetic stays whole in floating point', () => {
  // With doubles, 1.1 * 100,000 / 100 is slightly more than 1100, and must not be rounded up to 1101.
  expect((1.1 * 100_000) / 100).toBeGreaterThan(1100);
  const many = Array.from({ length: 100_000 }, (_, i) => i + 1);
  expect(percentile(many, 1.1)).toBe(1100);
});

test('no values have no percentile', () => {
  expect(() => percentile([], 50)).toThrow('at least one');
  expect(() => percentile([1], 0)).toThrow('percentile');
});
