/** Finds how a metric differs within a series: between neighbours in time, or between the rows of a sweep. */

import type { MetricValue } from '../../analysis/metrics/measurement.ts';
import { REPORTED_METRICS, type ReportedMetricName, readMetricValues } from '../../analysis/metrics/reported-metrics.ts';
import { compareMeasurements } from '../loads/notable-metrics.ts';
import type { PlacedMeasurement } from '../loads/placed-measurement.ts';
import { findSeries, type MeasurementSeries } from './series.ts';

export type MeasuredValue = MetricValue<PlacedMeasurement>;

/** Returns true if `high` exceeds `low` by more than noise. */
type NoiseTest = (high: MeasuredValue, low: MeasuredValue) => boolean;

/** A difference between an earlier and a later measurement of a series. */
export interface MetricChange {
  readonly before: MeasuredValue;
  readonly after: MeasuredValue;
}

/** The differences between each phase or load and the next one, in the order of time. */
interface MetricChanges {
  readonly kind: 'changes';
  readonly series: MeasurementSeries;
  readonly changes: readonly MetricChange[];
}

/** The values of the rows of a sweep, divided into the lowest, the highest, and all others. Each list is in the order of the sweep. */
export interface Levels {
  readonly kind: 'levels';
  readonly series: MeasurementSeries;
  readonly values: readonly MeasuredValue[];
  readonly low: readonly MeasuredValue[];
  readonly middle: readonly MeasuredValue[];
  readonly high: readonly MeasuredValue[];
}

export type SeriesDifference = MetricChanges | Levels;

/** The series along one variable in which a metric differs. In a sweep of two parameters, these can be several. */
export type ParallelDifferences = readonly [SeriesDifference, ...SeriesDifference[]];

/** Returns an entry for each variable with which the metric differs. */
export function findDifferences(name: ReportedMetricName, measurements: readonly PlacedMeasurement[]): ParallelDifferences[] {
  // Each comparison is another chance of a false difference, so the test allows for all measurements of the experiment.
  const { exceeds } = compareMeasurements(name, measurements);
  const found: ParallelDifferences[] = [];
  for (const parallel of findSeries(measurements)) {
    const [first, ...others] = parallel.flatMap((series) => findDifference(name, series, exceeds) ?? []);
    if (first !== undefined) found.push([first, ...others]);
  }
  return found;
}

function findDifference(name: ReportedMetricName, series: MeasurementSeries, exceeds: NoiseTest): SeriesDifference | null {
  const values = readMetricValues(REPORTED_METRICS[name], series.measurements);
  const isSequence = series.variable.kind === 'phase' || series.variable.kind === 'step';
  if (!isSequence) return findLevels(series, values, exceeds);
  const exceedsByItself: NoiseTest = (high, low) => exceeds(high, low) && exceeds(withoutLaterOutage(high), low);
  return findChanges(series, values, name === 'latency' ? exceedsByItself : exceeds);
}

/** Leaves out the writes that waited through an outage of a later phase. Their wait is no effect of the event that began their own. */
function withoutLaterOutage(latency: MeasuredValue): MeasuredValue {
  const { measurement } = latency;
  const others = measurement.before_outage;
  if (others === undefined) return latency;
  return { ...latency, value: others.mean_ms ?? 0, measurement: { ...measurement, ...others, failed: 0 } };
}

function findChanges(series: MeasurementSeries, values: readonly MeasuredValue[], exceeds: NoiseTest): SeriesDifference | null {
  const changes: MetricChange[] = [];
  for (const after of values) {
    const previous = series.measurements[series.measurements.indexOf(after.measurement) - 1];
    // A phase in which every write failed has no latency. The phases around it are no neighbours, so they are not compared.
    const before = values.find(({ measurement }) => measurement === previous);
    if (before === undefined) continue;
    if (exceeds(after, before) || exceeds(before, after)) changes.push({ before, after });
  }
  return changes.length === 0 ? null : { kind: 'changes', series, changes };
}

/**
 * Of 100, 103, 400, 700 and 690 ms, the low rows are those with 100 and 103 ms, and the high rows those with 700 and 690 ms. No low row
 * exceeds another one by more than noise, and neither does a high row.
 */
function findLevels(series: MeasurementSeries, values: readonly MeasuredValue[], exceeds: NoiseTest): SeriesDifference | null {
  const isAboveAnother = (value: MeasuredValue): boolean => values.some((other) => exceeds(value, other));
  const isBelowAnother = (value: MeasuredValue): boolean => values.some((other) => exceeds(other, value));
  const low = values.filter((value) => isBelowAnother(value) && !isAboveAnother(value));
  const high = values.filter((value) => isAboveAnother(value) && !isBelowAnother(value));
  const middle = values.filter((value) => !low.includes(value) && !high.includes(value));
  return high.length === 0 ? null : { kind: 'levels', series, values, low, middle, high };
}

/**
 * Returns the first and the last row if they are the extremes; otherwise null. Of 100, 690 and 700 ms, the last row is not the only
 * high one, and "rises from 100 to 700 ms" would put the rise at the wrong value of the sweep.
 */
export function findTrend({ series, values, low, high }: Levels): MetricChange | null {
  const [before, after] = [values[0], values.at(-1)];
  if (!series.isOrdered || before === undefined || after === undefined) return null;
  const areExtremes = (low.includes(before) && high.includes(after)) || (high.includes(before) && low.includes(after));
  // In a sweep, no other row may be as low or as high as the first and the last. A `stale-reads` step is exempt, because its times are
  // points on one curve.
  const areOnlyExtremes = series.variable.kind === 'time' || (low.length === 1 && high.length === 1);
  return areExtremes && areOnlyExtremes ? { before, after } : null;
}
