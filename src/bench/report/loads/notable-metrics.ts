/**
 * Decides which metrics of some measurements (rows or phases) are notable: those that show a failure, that differ between any two
 * measurements, or that the run was set up to measure. These get their optional columns, and are the candidates for the headline.
 *
 * A difference must be beyond chance. If a value is only a lower bound, the difference must hold for every value that the bound allows: 5 s
 * does not exceed "at least 1 s".
 */

import type { Measurement, MetricValue } from '../../analysis/metrics/measurement.ts';
import { withContinuityCorrection, zForAllPairs } from '../../analysis/metrics/noise.ts';
import {
  REPORTED_METRIC_NAMES,
  REPORTED_METRICS,
  type ReportedMetricName,
  readMetricValues,
} from '../../analysis/metrics/reported-metrics.ts';

export interface ComparedMetric<Source extends Measurement> {
  readonly name: ReportedMetricName;
  /** Of the measurements that have one, in their order. */
  readonly values: readonly MetricValue<Source>[];
  /** True if the metric counts something bad, such as failed or lost writes, and a value is above 0. */
  readonly hasBadValue: boolean;
  readonly isDiffering: boolean;
  /** Returns true if `high` exceeds `low` by more than noise. */
  readonly exceeds: (high: MetricValue, low: MetricValue) => boolean;
}

/** Returns the metrics that show a failure or differ between the measurements, and those whose equal values are a result. */
export function notableMetrics<Source extends Measurement>(measurements: readonly Source[]): ComparedMetric<Source>[] {
  const notable: ComparedMetric<Source>[] = [];
  for (const name of REPORTED_METRIC_NAMES) {
    // `isPurposeOfRun` is true if the run was set up to measure the metric, as it is for stale reads if a load reads at followers. Equal
    // values are then a result, too. `isRedundant` is true if the metric only repeats another one or a setting: under a fixed rate, the
    // throughput is that rate.
    const { isRedundant, isPurposeOfRun } = REPORTED_METRICS[name];
    const metric = compareMeasurements(name, measurements);
    const withValue = metric.values.map(({ measurement }) => measurement);
    // A metric that no measurement has is never notable, and neither is a redundant metric.
    if (withValue.length === 0 || isRedundant?.(withValue)) continue;
    if (metric.hasBadValue || metric.isDiffering || isPurposeOfRun?.(measurements)) notable.push(metric);
  }
  return notable;
}

export function compareMeasurements<Source extends Measurement>(
  name: ReportedMetricName,
  measurements: readonly Source[],
): ComparedMetric<Source> {
  const { isClientFailure = false, isBeyondNoise } = REPORTED_METRICS[name];
  const values = readMetricValues(REPORTED_METRICS[name], measurements);
  // The number of standard errors that chance can explain. It grows with the number of values, because each further pair is another chance
  // of a false difference.
  const standardErrors = zForAllPairs(values.length);
  const exceeds = (high: MetricValue, low: MetricValue): boolean => {
    const highestPossible = atMost(low);
    if (high.value <= highestPossible.value) return false;

    // The continuity correction takes half a request off a count, so that one failure among very few requests is no difference yet.
    return isBeyondNoise(withContinuityCorrection(high), highestPossible, standardErrors);
  };
  return {
    name,
    values,
    hasBadValue: isClientFailure && values.some(({ value }) => value > 0),
    isDiffering: values.some((high) => values.some((low) => exceeds(high, low))),
    exceeds,
  };
}

/** Returns the greatest value that its bound allows. The metrics have only lower bounds. */
function atMost(measured: MetricValue): MetricValue {
  const { value, bound, counts } = measured;
  if (bound === null) return measured;
  // `within` is how far the true value can be above the bound. Without it, there is no limit.
  const greatest = value + (bound.within ?? Number.POSITIVE_INFINITY);
  if (counts === undefined) return { ...measured, value: greatest };
  // A fraction also has its counts: the `hits`, such as stale reads, among all `trials`.
  return { ...measured, value: greatest, counts: { ...counts, hits: Math.round(greatest * counts.trials) } };
}

/** Returns true for an outage that lasted until the end of its load. Its length only says how long that load was. */
export function isUnendedOutage({ measurement, value }: MetricValue): boolean {
  return measurement.outage?.is_over === false && measurement.outage.ms === value;
}
