/** Statistics that are not affected by a few extreme values, which occur when the machine is busy with something else. */

import { mean } from '../../../../bench/stats/statistics.ts';
import { percentile } from '../../../../lib/quantile.ts';

/** Returns the mean of the middle two for an even number of values, and NaN for none. */
export function medianOf(values: readonly number[]): number {
  const ascending = Float64Array.from(values).sort();
  const half = ascending.length / 2;
  return mean([ascending[Math.ceil(half) - 1] as number, ascending[Math.floor(half)] as number]);
}

/** Returns the interquartile range of at least one value, which is 1.35 standard deviations of a normal distribution. */
export function quartileRangeOf(values: readonly number[]): number {
  const ascending = Float64Array.from(values).sort();
  return percentile(ascending, 75) - percentile(ascending, 25);
}

/**
 * Returns how much `y` grows with `x`, as the median of the slopes through all pairs of
 * points; NaN if no two points differ in x. Takes O(n^2).
 *
 * Source: P. K. Sen, "Estimates of the Regression Coefficient Based on Kendall's Tau" (1968).
 */
export function slopeOf(points: readonly (readonly [x: number, y: number])[]): number {
  const slopes = points.flatMap(([x1, y1], index) =>
    points.slice(index + 1).flatMap(([x2, y2]) => (x1 === x2 ? [] : [(y2 - y1) / (x2 - x1)])),
  );
  return medianOf(slopes);
}
