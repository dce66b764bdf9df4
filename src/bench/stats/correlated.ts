/**
 * Detects latencies that drift, as when a queue grows for several seconds. The confidence interval of statistics.ts assumes that the ten
 * batches of a load are independent. With such a drift they are not, and one load does not show how far its mean may be from that of the
 * next load, so a wider interval would not help.
 */
import { batchMeans, mean } from './statistics.ts';

/** Longer loads are reduced to this many means, so that only a correlation over a noticeable part of the load counts. */
const BLOCKS = 100;
const MIN_VALUES = 20;
const MIN_CORRELATION = 0.7;

/** Returns true if neighbouring parts of a load have similar latencies, which shows a drift. `values` are in the order of the requests. */
export function areCorrelated(values: readonly number[]): boolean {
  if (values.length < MIN_VALUES) return false;
  return neighbourCorrelation(batchMeans(values, Math.min(BLOCKS, values.length))) >= MIN_CORRELATION;
}

/** Returns the autocorrelation at lag 1. */
function neighbourCorrelation(values: readonly number[]): number {
  const centre = mean(values);
  const deviations = values.map((value) => value - centre);
  const squares = deviations.reduce((sum, each) => sum + each ** 2, 0);
  const products = deviations.reduce((sum, each, i) => sum + each * (deviations[i + 1] ?? 0), 0);
  return squares === 0 ? 0 : products / squares;
}
