/**
 * Decides which metrics of some measurements (rows or phases) are notable: those that show a failure, or that differ between any two
 * measurements. These get their optional columns, and are the candidates for the headline.
 *
 * A difference must be beyond chance. If a value is only a lower bound, the difference must hold for every value that the bound allows: 5 s
 * does not exceed "at least 1 s".
 */

import type { Measurement, MetricValue } from '../../analysis/metrics/measurement.ts';
import { withContinuityCorrection, zAmong } from '../../analysis/metrics/noise.ts';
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
    const { isMirror, isAsked } = REPORTED_METRICS[name];
    const metric = compareMeasurements(name, measurements);
    const withValue = metric.values.map(({ measurement }) => measurement);
    // A mirror only repeats what another metric shows.
    if (withValue.length === 0 || isMirror?.(withValue)) continue;
    if (metric.hasBadValue || metric.isDiffering || isAsked?.(measurements)) notable.push(metric);
  }
  return notable;
}

export function compareMeasurements<Source extends Measurement>(
  name: ReportedMetricName,
  measurements: readonly Source[],
): ComparedMetric<Source> {
  const { isHarm = false, isBeyondNoise } = REPORTED_METRICS[name];
  const values = readMetricValues(REPORTED_METRICS[name], measurements);
  const z = zAmong(values.length);
  const exceeds = (high: MetricValue, low: MetricValue): boolean => {
    const greatest = atMost(low);
    return high.value > greatest.value && isBeyondNoise(withContinuityCorrection(high), greatest, z);
  };
  return {
    name,
    values,
    hasBadValue: isHarm && values.some(({ value }) => value > 0),
    isDiffering: values.some((high) => values.some((low) => exceeds(high, low))),
    exceeds,
  };
}

/** Returns the greatest value that its bound allows. The metrics have only lower bounds. */
function atMost(measured: MetricValue): MetricValue {
  const { value, bound, counts } = measured;
  if (bound === null) return measured;
  const greatest = value + (bound.within ?? Number.POSITIVE_INFINITY);
  if (counts === undefined) return { ...measured, value: greatest };
  return { ...measured, value: greatest, counts: { ...counts, hits: Math.round(greatest * counts.trials) } };
}

/** Returns true for an outage that lasted until the end of its load. Its length only says how long that load was. */
export function isUnended({ measurement, value }: MetricValue): boolean {
  return measurement.outage?.is_over === false && measurement.outage.ms === value;
}
