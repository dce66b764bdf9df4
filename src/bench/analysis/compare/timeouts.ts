/**
 * Bounds the change of a latency if writes timed out. Such a write has no latency, but took at least the time that it waited.
 *
 * Invariant: turning the slowest writes of side b into timeouts never lowers the lower end of the change. A usual interval does not
 * guarantee that, because a few long waits widen it by more than they raise its centre. The exception is the degrees of freedom of
 * unpaired series, which timeouts leave open. The fewest possible ones are used, so that a timeout never narrows an interval.
 */
import { type Interval, pairedInterval, welch } from '../../stats/confidence-intervals.ts';

/** What is known of one statistic of one run of side b, such as its mean. */
export interface StatisticRange {
  /** The statistic of the successful writes; 0 if there are none. */
  readonly ofSuccesses: number;
  /** The statistic if each timeout counts with the time that it waited. The true value is at least this. */
  readonly withTimeouts: number;
}

/** Each step of the search keeps two thirds of its range, so these steps narrow 30 s to a microsecond. */
const SEARCH_STEPS = 45;

/**
 * Returns the lower end of the interval of b minus a, for two series; minus infinity if there are too few runs.
 *
 * Each run of b may count with any value of its range, because its true value is at least as high, so the most telling values are chosen.
 * For example, a has 100 ms in each run, and b has 200, 210, and 205 ms that timeouts raise to 5000 ms. With 5000, the spread would leave
 * the change undecided. With about 207, b is certainly slower. The best values are those nearest to one common level.
 */
export function lowerEndOfSeries(a: readonly number[], b: readonly StatisticRange[], isPaired: boolean): number {
  if (!a.every(Number.isFinite)) return -Infinity;
  // Paired runs are judged by their differences, so their level is a distance from the run of a.
  const originOf = (run: number): number => (isPaired ? (a[run] as number) : 0);
  // Welch's degrees of freedom are never fewer than those of the shorter series.
  const freedom = b.some(({ ofSuccesses, withTimeouts }) => withTimeouts > ofSuccesses) ? Math.min(a.length, b.length) - 1 : undefined;
  const lowerEndAt = (level: number): number => {
    const values = b.map(({ ofSuccesses, withTimeouts }, run) => Math.min(withTimeouts, Math.max(ofSuccesses, originOf(run) + level)));
    const interval: Interval | null = isPaired ? pairedInterval(a, values) : welch(a, values, freedom);
    return interval?.[0] ?? -Infinity;
  };
  const ends = b.flatMap(({ ofSuccesses, withTimeouts }, run) => [ofSuccesses - originOf(run), withTimeouts - originOf(run)]);
  ends.sort((x, y) => x - y);
  return Math.max(...ends.map((end, i) => maximumBetween(end, ends[i + 1] ?? end, lowerEndAt)));
}

/** Returns the greatest value of a function that has a single peak in this range. */
function maximumBetween(from: number, to: number, valueAt: (x: number) => number): number {
  let [low, high] = [from, to];
  for (let step = 0; step < SEARCH_STEPS; step++) {
    const third = (high - low) / 3;
    if (valueAt(low + third) < valueAt(high - third)) low += third;
    else high -= third;
  }
  return Math.max(valueAt(from), valueAt(low));
}
