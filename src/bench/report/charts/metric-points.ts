/** The figures of a row as charts draw them. A share is drawn in %. */

import { toMeasurement } from '../../analysis/metrics/measurement.ts';
import { REPORTED_METRICS, type ReportedMetric } from '../../analysis/metrics/reported-metrics.ts';
import { latencyText, ms, numberText } from '../format.ts';
import type { SweptRow } from '../sweep.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import type { ChartPoint } from './curves.ts';

/** Returns null if the row lacks the figure. The layers of all charts read the value from `ms`, whatever its unit is. */
export function metricPoint(row: SweptRow, entry: ReportedMetric): ChartPoint | null {
  const reading = entry.read(toMeasurement(row));
  if (reading === null) return null;
  const value = entry.unit === 'share' ? 100 * reading.value : reading.value;
  return { x: row.x, ms: value, isOpen: reading.bound !== null, mark: reading.isUnreliable ? CAVEAT_MARK : '' };
}

/** Returns what a reader needs besides the value, like `n4, down`. */
export function metricNote(row: SweptRow, entry: ReportedMetric): string | null {
  const { lag } = toMeasurement(row);
  return entry === REPORTED_METRICS.lag && lag?.max_ms != null && lag.away !== undefined ? `${lag.node}, ${lag.away}` : null;
}

/** Formats the value of a point. The axis has the unit of a rate. */
export function valueFormatter({ unit, isLatency }: ReportedMetric): (value: number) => string {
  if (unit === 'share') return (value) => `${numberText(value)} %`;
  if (unit === 'ms') return isLatency ? latencyText : ms;
  return unit === 'count' ? String : numberText;
}

/** Returns the legend for the notes of these rows, like `Greatest lag of a follower: n4, down`. */
export function noteLegend(rows: readonly SweptRow[], entry: ReportedMetric): string[] {
  const notes = new Set(rows.flatMap((row) => metricNote(row, entry) ?? []));
  return notes.size === 0 ? [] : [`${entry.title}: ${[...notes].join('; ')}`];
}
