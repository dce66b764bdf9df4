/** Computes the mean of a set of latencies with its confidence interval, and its percentiles. */
import { smallestWhere } from '../../lib/bisection.ts';
import { normalQuantile } from '../../lib/normal.ts';
import { percentile } from '../../lib/quantile.ts';

export interface LatencySummary {
  readonly n: number;
  readonly mean: number;
  /** 95 % confidence interval of the mean, also if slow requests came in a row; null with fewer than two values. */
  readonly ci95: readonly [low: number, high: number] | null;
  readonly median: number;
  readonly p95: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

/** Takes the values of requests in the order in which these were sent; returns null if there are none. */
export function summarise(values: readonly number[]): LatencySummary | null {
  const n = values.length;
  if (n === 0) return null;
  const sorted = Float64Array.from(values).sort();
  return {
    n,
    mean: mean(values),
    ci95: notBelowZero(serialInterval95(values)),
    median: percentile(sorted, 50),
    p95: percentile(sorted, 95),
    p99: percentile(sorted, 99),
    p999: percentile(sorted, 99.9),
    max: percentile(sorted, 100),
  };
}

/** Cuts the interval of a latency at zero. A few very slow values can make it wider than the mean. */
export function notBelowZero(interval: LatencySummary['ci95']): LatencySummary['ci95'] {
  return interval === null ? null : [Math.max(0, interval[0]), interval[1]];
}

/** Returns NaN if there are no values. */
export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/**
 * Returns the sample standard deviation, with n - 1 in the denominator. A formula with one pass would lose the digits of a small spread.
 */
export function standardDeviation(values: readonly number[]): number {
  const centre = mean(values);
  const squares = values.reduce((sum, value) => sum + (value - centre) ** 2, 0);
  return Math.sqrt(squares / (values.length - 1));
}

/**
 * Returns mean ± student95(n - 1) * sd / sqrt(n), which contains the true mean in 95 of 100 runs if the values are independent
 * and n is not tiny. Returns null with fewer than two values.
 */
export function meanInterval95(values: readonly number[]): readonly [low: number, high: number] | null {
  if (values.length < 2) return null;
  const [centre, half] = [mean(values), halfWidth95(values)];
  return [centre - half, centre + half];
}

function halfWidth95(values: readonly number[]): number {
  return (student95(values.length - 1) * standardDeviation(values)) / Math.sqrt(values.length);
}

/** Number of batches of a load: enough to see how their means vary, and few enough that each outlasts most disturbances. */
export const BATCHES = 10;

/**
 * Like `meanInterval95`, for requests in the order in which they were sent. Neighbouring requests are slowed by the same things, so they are
 * not independent, but the means of long batches nearly are (method of batch means: G. S. Fishman and L. S. Yarberry, INFORMS
 * Journal on Computing 9, 1997).
 */
export function serialInterval95(values: readonly number[], batches = BATCHES): readonly [low: number, high: number] | null {
  if (values.length < 2 * batches) return meanInterval95(values);
  const means = batchMeans(values, batches);
  const [centre, half] = [mean(values), halfWidth95(means)];
  return [centre - half, centre + half];
}

/** Returns the means of consecutive batches, whose sizes differ by at most one. */
export function batchMeans(values: readonly number[], batches: number): number[] {
  const startOf = (batch: number) => Math.ceil((batch * values.length) / batches);
  return Array.from({ length: batches }, (_, batch) => mean(values.slice(startOf(batch), startOf(batch + 1))));
}

/** Returns the batch, from 0 to BATCHES - 1, of value i of n. */
export function batchOf(i: number, n: number): number {
  return Math.floor((i * BATCHES) / n);
}

/** Above this number of degrees of freedom the expansion in student95 has a relative error below 1e-8. */
const MAX_SUMMED = 1_000;

/**
 * Returns the t for which a value of Student's distribution lies between -t and t with a probability of 95 %. `df` is the number
 * of degrees of freedom, an integer from 1 on.
 * Source: M. Abramowitz and I. A. Stegun, Handbook of Mathematical Functions, 26.7.3 and 26.7.4 (sums), 26.7.5 (expansion).
 */
export function student95(df: number): number {
  if (df > MAX_SUMMED) {
    const z = normalQuantile(0.975);
    return z + (z ** 3 + z) / (4 * df) + (5 * z ** 5 + 16 * z ** 3 + 3 * z) / (96 * df ** 2);
  }
  return Math.sqrt(df) * Math.tan(smallestWhere((angle) => probabilityWithin(angle, df) >= 0.95, 0, Math.PI / 2));
}

/** Returns the probability that a value lies between -t and t, for t = sqrt(df) * tan(angle). */
function probabilityWithin(angle: number, df: number): number {
  const isOdd = df % 2 === 1;
  let term = isOdd ? Math.cos(angle) : 1;
  let sum = 0;
  for (let i = isOdd ? 3 : 2; i <= df; i += 2) {
    sum += term;
    term *= ((i - 1) / i) * Math.cos(angle) ** 2;
  }
  return isOdd ? (2 / Math.PI) * (angle + Math.sin(angle) * sum) : Math.sin(angle) * sum;
}
