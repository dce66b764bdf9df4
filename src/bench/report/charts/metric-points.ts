/** Turns a metric of a row, such as its mean latency or its stale reads, into a point of a chart. A fraction is drawn in %. */

import { toMeasurement } from '../../analysis/metrics/measurement.ts';
import { REPORTED_METRICS, type ReportedMetric } from '../../analysis/metrics/reported-metrics.ts';
import { latencyText, ms, numberText } from '../format.ts';
import type { SweptRow } from '../sweep.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import type { ChartPoint } from './curves.ts';

/** Returns null if the row did not measure the metric. */
export function metricPoint(row: SweptRow, metric: ReportedMetric): ChartPoint | null {
  const measured = metric.read(toMeasurement(row));
  if (measured === null) return null;
  // The unit `share` is a fraction from 0 to 1.
  const value = metric.unit === 'share' ? 100 * measured.value : measured.value;
  const y = metric === REPORTED_METRICS.outage ? Math.min(value, longestUnendedOutageMs(row)) : value;
  // `isOpen` says that the value is only a lower bound.
  return { x: row.x, y, isOpen: measured.bound !== null, mark: measured.isUnreliable ? CAVEAT_MARK : '' };
}

/** The stored length of an outage that did not end includes the wait for the last timeouts. A chart shows only its part of the load. */
function longestUnendedOutageMs({ gap, began_ms: beganMs, conditions: { duration_s: durationS } }: SweptRow): number {
  return gap?.is_over === false && durationS != null ? Math.max(0, beganMs + 1000 * Number(durationS) - gap.at_ms) : Infinity;
}

/** Returns a note like `n4, down` if the metric is the lag, and the slowest follower was down or cut off; otherwise null. */
function metricNote(row: SweptRow, metric: ReportedMetric): string | null {
  if (metric !== REPORTED_METRICS.lag) return null;
  const { lag } = toMeasurement(row);
  // `away` says that the follower was down or cut off. It is absent for a follower that was only slow.
  if (lag?.max_ms == null || lag.away === undefined) return null;
  return `${lag.node}, ${lag.away}`;
}

/** Formats the value of a point. The axis has the unit of a rate. */
export function valueFormatter({ unit, isLatency }: ReportedMetric): (value: number) => string {
  if (unit === 'share') return (value) => `${numberText(value)} %`;
  if (unit === 'ms') return isLatency ? latencyText : ms;
  return unit === 'count' ? String : numberText;
}

/** Returns the legend for the notes of these rows, like `Greatest lag of a follower: n4, down`. */
export function noteLegend(rows: readonly SweptRow[], metric: ReportedMetric): string[] {
  const notes = new Set(rows.flatMap((row) => metricNote(row, metric) ?? []));
  return notes.size === 0 ? [] : [`${metric.title}: ${[...notes].join('; ')}`];
}
