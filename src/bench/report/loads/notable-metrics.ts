/**
 * Decides which figures differ between any two lines of a table. These get their optional columns, and are the candidates for the
 * headline.
 *
 * A difference must be beyond chance, and must hold for every value that a bound allows.
 */

import type { Measurement, MetricValue } from '../../analysis/metrics/measurement.ts';
import { withContinuityCorrection, zAmong } from '../../analysis/metrics/noise.ts';
import {
  REPORTED_METRIC_NAMES,
  REPORTED_METRICS,
  type ReportedMetricName,
  readMetricValues,
} from '../../analysis/metrics/reported-metrics.ts';

export interface ComparedMetric<Of extends Measurement> {
  readonly name: ReportedMetricName;
  /** Of the lines that have one, in their order. */
  readonly values: readonly MetricValue<Of>[];
  readonly hasBadValue: boolean;
  readonly isDiffering: boolean;
  /** Returns true if `high` exceeds `low` by more than noise. */
  readonly exceeds: (high: MetricValue, low: MetricValue) => boolean;
}

/** Returns the figures that show a harm or differ between these lines, and those whose equal values are a result. */
export function notableMetrics<Of extends Measurement>(lines: readonly Of[]): ComparedMetric<Of>[] {
  return REPORTED_METRIC_NAMES.flatMap((name) => {
    const { isMirror, isAsked } = REPORTED_METRICS[name];
    const figure = compareMeasurements(name, lines);
    const measured = figure.values.map(({ measurement: line }) => line);
    if (measured.length === 0 || isMirror?.(measured)) return [];
    return figure.hasBadValue || figure.isDiffering || isAsked?.(lines) ? figure : [];
  });
}

export function compareMeasurements<Of extends Measurement>(name: ReportedMetricName, lines: readonly Of[]): ComparedMetric<Of> {
  const { isHarm = false, isBeyondNoise } = REPORTED_METRICS[name];
  const readings = readMetricValues(REPORTED_METRICS[name], lines);
  const z = zAmong(readings.length);
  const exceeds = (high: MetricValue, low: MetricValue): boolean => {
    const greatest = atMost(low);
    return high.value > greatest.value && isBeyondNoise(withContinuityCorrection(high), greatest, z);
  };
  return {
    name,
    values: readings,
    hasBadValue: isHarm && readings.some(({ value }) => value > 0),
    isDiffering: readings.some((high) => readings.some((low) => exceeds(high, low))),
    exceeds,
  };
}

/** Returns the greatest value that the reading allows. The figures have only lower bounds. */
function atMost(reading: MetricValue): MetricValue {
  const { value, bound, counts } = reading;
  if (bound === null) return reading;
  const greatest = value + (bound.within ?? Number.POSITIVE_INFINITY);
  if (counts === undefined) return { ...reading, value: greatest };
  return { ...reading, value: greatest, counts: { ...counts, hits: Math.round(greatest * counts.trials) } };
}

/** Returns true for an outage that lasted until the end of its load. Its length only says how long that load was. */
export function isUnended({ measurement: line, value }: MetricValue): boolean {
  return line.outage?.is_over === false && line.outage.ms === value;
}
