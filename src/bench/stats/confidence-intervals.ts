/**
 * 95 % confidence intervals of a proportion, of the difference between two proportions, and of the difference between two sets of
 * latencies.
 *
 * Sources: E. B. Wilson, J. Am. Stat. Assoc. 22, 1927 (one proportion); R. G. Newcombe, Stat. Med. 17, 1998, method 10 (two proportions);
 * B. Efron and R. Tibshirani, An Introduction to the Bootstrap, 1993, ch. 13 (percentile bootstrap); E. Carlstein (bootstrap of
 * blocks: neighbouring values are drawn together).
 */
import { normalQuantile } from '../../lib/normal.ts';
import type { Prng } from '../../lib/prng.ts';
import { percentileRank } from '../../lib/quantile.ts';
import { BATCHES, batchOf, mean, meanInterval95, standardDeviation, student95 } from './statistics.ts';

export type Interval = readonly [low: number, high: number];

/** A proportion as two counts, such as 7 stale reads (`hits`) among 55 reads (`trials`). */
export interface Trials {
  readonly hits: number;
  readonly trials: number;
}

export const Z95 = normalQuantile(0.975);

/** Returns Wilson's interval of hits / trials, for trials > 0. `z` is the normal quantile of another confidence than 95 %. */
export function wilson({ hits, trials }: Trials, z: number = Z95): Interval {
  const proportion = hits / trials;
  const centre = proportion + z ** 2 / (2 * trials);
  const half = z * Math.sqrt((proportion * (1 - proportion)) / trials + z ** 2 / (4 * trials ** 2));
  const scale = 1 + z ** 2 / trials;
  // Rounding must not move an end that is exactly 0 or 1.
  return [hits === 0 ? 0 : (centre - half) / scale, hits === trials ? 1 : (centre + half) / scale];
}

/** Returns Newcombe's interval of the proportion in `b` minus that in `a`. Both need trials. */
export function newcombe(a: Trials, b: Trials, z: number = Z95): Interval {
  const proportionA = a.hits / a.trials;
  const proportionB = b.hits / b.trials;
  const [lowA, highA] = wilson(a, z);
  const [lowB, highB] = wilson(b, z);
  const change = proportionB - proportionA;
  return [change - Math.hypot(proportionB - lowB, highA - proportionA), change + Math.hypot(highB - proportionB, proportionA - lowA)];
}

/**
 * Returns Welch's interval of the mean of `b` minus the mean of `a`, for independent values; null unless both have two.
 * @param freedom fixed degrees of freedom, instead of Welch's estimate
 */
export function welch(a: readonly number[], b: readonly number[], freedom?: number): Interval | null {
  if (a.length < 2 || b.length < 2) return null;
  const change = mean(b) - mean(a);
  const varianceA = standardDeviation(a) ** 2 / a.length;
  const varianceB = standardDeviation(b) ** 2 / b.length;
  const variance = varianceA + varianceB;
  if (variance === 0) return [change, change];
  const df = variance ** 2 / (varianceA ** 2 / (a.length - 1) + varianceB ** 2 / (b.length - 1));
  const half = student95(freedom ?? Math.round(df)) * Math.sqrt(variance);
  return [change - half, change + half];
}

/** Returns the interval of the mean of b[i] - a[i]; null with fewer than two pairs. */
export function pairedInterval(a: readonly number[], b: readonly number[]): Interval | null {
  return meanInterval95(b.map((value, i) => value - (a[i] as number)));
}

export interface BootstrapOptions {
  /** The percentiles to compare besides the mean, in ascending order. */
  readonly percentiles: readonly number[];
  /** True if a[i] and b[i] belong together: both sets have the same length. The order is that of the measurement in any case. */
  readonly isPaired: boolean;
  /** False for the middle 95 % of the resamples as they are. */
  readonly isWidened?: boolean;
  readonly prng: Prng;
}

const MAX_RESAMPLES = 2_000;
const MIN_RESAMPLES = 200;
/** Limits the work for very large sets, whose statistics vary little, to a few seconds. */
const MAX_DRAWS = 1e8;

/**
 * Returns one interval for the mean and one for each percentile, of `b` minus `a`. Both sets need values.
 *
 * Neighbouring values are slowed by the same things, so each set is cut into *batches* of consecutive values, and a resample draws whole
 * batches, with repetition. Paired sets get the same batches, so that what they have in common cancels out. The interval holds the middle
 * 95 % of the differences between the resamples. It is then widened, because a few batches underestimate the variation.
 */
export function bootstrap(a: readonly number[], b: readonly number[], options: BootstrapOptions): Interval[] {
  const { percentiles, isPaired, isWidened = true, prng } = options;
  const [statisticsOfA, statisticsOfB] = [resampler(a, percentiles), resampler(b, percentiles)];
  const resamples = Math.max(MIN_RESAMPLES, Math.min(MAX_RESAMPLES, Math.floor(MAX_DRAWS / (a.length + b.length))));
  // `changes[statistic][i]` is the difference in resample i. Statistic 0 is the mean, and the percentiles follow.
  const changes = ['mean', ...percentiles].map(() => new Float64Array(resamples));
  for (let i = 0; i < resamples; i++) {
    const counts = drawBatchCounts(a.length, prng);
    const before = statisticsOfA(counts);
    const after = statisticsOfB(isPaired ? counts : drawBatchCounts(b.length, prng));
    for (const [statistic, change] of changes.entries()) change[i] = (after[statistic] as number) - (before[statistic] as number);
  }
  const tail = Math.floor(resamples * 0.025);
  const eachBatchOnce = (n: number) => new Uint32Array(countBatches(n)).fill(1);
  const observedA = statisticsOfA(eachBatchOnce(a.length));
  const observedB = statisticsOfB(eachBatchOnce(b.length));
  const batches = Math.min(countBatches(a.length), countBatches(b.length));
  // With 10 batches, this widens the interval by a factor of 1.22: Student's t instead of z, and n - 1 instead of n.
  const widening = isWidened ? (student95(batches - 1) / Z95) * Math.sqrt(batches / (batches - 1)) : 1;
  return changes.map((change, statistic) => {
    change.sort();
    const centre = (observedB[statistic] as number) - (observedA[statistic] as number);
    const end = (at: number) => centre + ((change[at] as number) - centre) * widening;
    return [end(tail), end(resamples - 1 - tail)];
  });
}

/** With fewer than two values for each batch, each value is a batch of its own. */
function countBatches(n: number): number {
  return n < 2 * BATCHES ? n : BATCHES;
}

/** Returns how often each batch of n values is drawn in one resample. */
function drawBatchCounts(n: number, prng: Prng): Uint32Array {
  const counts = new Uint32Array(countBatches(n));
  for (let i = 0; i < counts.length; i++) {
    const chosen = Math.floor(prng.next() * counts.length);
    counts[chosen] = (counts[chosen] as number) + 1;
  }
  return counts;
}

/** Returns a function that computes mean and percentiles of a resample from the counts of its batches. The values are sorted only once. */
function resampler(values: readonly number[], percentiles: readonly number[]): (counts: Uint32Array) => number[] {
  const order = Uint32Array.from(values.keys()).sort((i, j) => (values[i] as number) - (values[j] as number));
  const n = values.length;
  const batchOfValue = Uint32Array.from(values, (_, i) => (n < 2 * BATCHES ? i : batchOf(i, n)));
  const sizes = new Uint32Array(countBatches(n));
  for (const batch of batchOfValue) sizes[batch] = (sizes[batch] as number) + 1;
  return (counts) => {
    // Batches differ by one value in size, and so do resamples a little.
    const total = sizes.reduce((sum, size, batch) => sum + size * (counts[batch] as number), 0);
    const ranks = percentiles.map((p) => percentileRank(total, p));
    const percentileValues: number[] = [];
    let sum = 0;
    let seen = 0;
    // The loop visits the values in ascending order, and counts each as often as its batch was drawn. A percentile is the value at which
    // this count reaches its rank.
    for (const i of order) {
      const value = values[i] as number;
      const count = counts[batchOfValue[i] as number] as number;
      sum += value * count;
      seen += count;
      while (percentileValues.length < ranks.length && seen >= (ranks[percentileValues.length] as number)) percentileValues.push(value);
    }
    return [sum / total, ...percentileValues];
  };
}
