/** Combines the values that one metric has in the runs of a series. The entry of the metric says how, so a series needs no list of its own. */
import { type Interval, type Trials, wilson } from '../../stats/confidence-intervals.ts';
import { mean, meanInterval95 } from '../../stats/statistics.ts';
import type { MetricValue } from './measurement.ts';
import type { ShownMetric } from './metric.ts';

/**
 * Returns what one run can be expected to give, with its 95 % interval: the mean of the runs, or the fraction of all their requests. An
 * extreme and a word have the worst value of any run, and no interval. The result is marked, or only a bound, if the value of any run is.
 * @param most the greatest value that a run could have had, if its `counts` do not say that
 */
export function poolValues(metric: ShownMetric, runs: readonly MetricValue[], most = Number.POSITIVE_INFINITY): MetricValue | null {
  if (runs.length === 0) return null;
  const ofAll = {
    runs,
    bound: runs.find(({ bound }) => bound)?.bound,
    isUnreliable: runs.some(({ isUnreliable }) => isUnreliable),
    isThin: runs.some(({ isThin }) => isThin),
  };
  const worstWord = metric.words?.findLast((word) => runs.some(({ value }) => value === word));
  if (worstWord !== undefined) return { ...ofAll, value: worstWord };
  // The sum of numbers in another order can be rounded differently.
  const numbers = runs.map(({ value }) => Number(value)).sort((a, b) => a - b);
  if (metric.pooledAs !== undefined) return { ...ofAll, value: (metric.pooledAs === 'greatest' ? Math.max : Math.min)(...numbers) };
  const words = runs[0]?.words;
  if (words !== undefined && runs.every((run) => run.words === words)) return { ...ofAll, value: mean(numbers), words };
  const counted = runs.flatMap(({ counts }) => counts ?? []);
  if (counted.length === 0) return { ...ofAll, value: mean(numbers), interval: meanInterval(numbers, most) };
  const { hits, trials } = totalOf(counted);
  if (metric.unit === 'share') return { ...ofAll, value: hits / trials, counts: { hits, trials }, interval: fractionInterval(counted) };
  const interval = meanInterval(numbers, Math.max(...counted.map((each) => each.trials)));
  return { ...ofAll, value: mean(numbers), counts: { hits: hits / runs.length, trials: trials / runs.length }, interval };
}

/** The interval of a few runs is wide, so it is cut off where the metric ends. Of all metrics, only an overhead can be negative. */
function meanInterval(numbers: readonly number[], most: number): Interval | null {
  const interval = meanInterval95(numbers);
  if (interval === null) return null;
  const least = numbers.some((each) => each < 0) ? Number.NEGATIVE_INFINITY : 0;
  return [Math.max(least, interval[0]), Math.min(Math.max(most, ...numbers), interval[1])];
}

/**
 * Returns the 95 % interval of a fraction of the requests of all runs; null for a single run.
 *
 * Stale reads and failures come in bursts, so the interval is computed from the differences between the runs. A few runs can agree by
 * chance, which would make it too narrow. It is therefore widened to cover Wilson's interval, which treats all requests as independent.
 */
export function fractionInterval(runs: readonly Trials[]): Interval | null {
  const total = totalOf(runs);
  const fraction = total.hits / total.trials;
  // Each run contributes the overall fraction, shifted by how many more hits it has than that fraction predicts for its requests.
  const ofRuns = meanInterval95(runs.map(({ hits, trials }) => fraction + (hits - fraction * trials) / (total.trials / runs.length)));
  if (ofRuns === null) return null;
  const ofRequests = wilson(total);
  return [Math.max(0, Math.min(ofRuns[0], ofRequests[0])), Math.min(1, Math.max(ofRuns[1], ofRequests[1]))];
}

function totalOf(runs: readonly Trials[]): Trials {
  return { hits: runs.reduce((sum, { hits }) => sum + hits, 0), trials: runs.reduce((sum, { trials }) => sum + trials, 0) };
}
