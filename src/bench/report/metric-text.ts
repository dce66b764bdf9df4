/** Formats the value of a metric for tables and sentences. */
import { percent } from '../../lib/units.ts';
import { type Bound, withBound } from '../analysis/metrics/bound.ts';
import { type Measurement, NO_REQUESTS, readCounts } from '../analysis/metrics/measurement.ts';
import { REPORTED_METRICS, type ReportedMetric } from '../analysis/metrics/reported-metrics.ts';
import type { ReadResult } from '../analysis/schemas/result-schema.ts';
import { durationText, latencyText, numberText } from './format.ts';

interface ShownValue {
  readonly value: number;
  readonly bound: Pick<Bound, 'side'> | null;
}

/** `percent` would round a smaller fraction to 0, and so hide that 1 of 10,000 reads was stale. */
const SMALLEST_SHOWN_FRACTION = 0.001;

/** Returns the value with its unit, and with the mark of a bound. */
export function valueText({ unit, isLatency }: ReportedMetric, { value, bound }: ShownValue): string {
  // The unit `share` is a fraction from 0 to 1. A bound is a lower one, so for a tiny fraction only "more than 0" is known.
  if (unit === 'share' && value > 0 && value < SMALLEST_SHOWN_FRACTION) return bound === null ? '<0.1 %' : '>0 %';
  if (unit === 'share') return withBound(percent(value), bound);
  if (unit === 'ms') return withBound(isLatency ? latencyText(value) : durationText(value), bound);
  return withBound(unit === 'count' ? `${value}` : `${numberText(value)} ${unit}`, bound);
}

/** Returns null if the measurement has no value of the metric. */
export function metricCell(metric: ReportedMetric, measurement: Measurement): string | null {
  const measured = metric.read(measurement);
  return measured === null ? null : valueText(metric, measured);
}

export function stalePercentageCell(reads: ReadResult): string | null {
  return metricCell(REPORTED_METRICS.stale, { ...NO_REQUESTS, ...readCounts(reads) });
}
