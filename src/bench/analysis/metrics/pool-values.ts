/** Combines the values that one metric has in the runs of a series. The entry of the metric says how, so a series needs no list of its own. */
import { mean } from '../../stats/statistics.ts';
import type { MetricValue } from './measurement.ts';
import type { ShownMetric } from './metric.ts';

/** A percentile of all runs does not follow from those of the single runs. */
export function canBePooled({ percentile, hasArgument, unit }: ShownMetric): boolean {
  return percentile === undefined && !hasArgument && unit !== 'word';
}

/** Returns null without values. The result is unreliable, or only a bound, if the value of any run is. */
export function poolValues(metric: ShownMetric, values: readonly MetricValue[]): MetricValue | null {
  if (values.length === 0 || !canBePooled(metric)) return null;
  const numbers = values.map(({ value }) => Number(value));
  const counted = values.flatMap(({ counts }) => counts ?? []);
  const counts = { hits: sum(counted.map(({ hits }) => hits)), trials: sum(counted.map(({ trials }) => trials)) };
  const pooled = (): number => {
    if (metric.pooledAs !== undefined) return metric.pooledAs === 'greatest' ? Math.max(...numbers) : Math.min(...numbers);
    if (metric.unit === 'count') return sum(numbers);
    return counts.trials > 0 ? counts.hits / counts.trials : mean(numbers);
  };
  return {
    value: pooled(),
    bound: values.find(({ bound }) => bound)?.bound,
    ...(counted.length > 0 && { counts }),
    isUnreliable: values.some(({ isUnreliable }) => isUnreliable),
  };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
