/** Turns a metric of a row, such as its mean latency or its stale reads, into a point of a chart. A fraction is drawn in %. */

import { type Measurement, toMeasurement } from '../../analysis/metrics/measurement.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { numberText } from '../format.ts';
import { markSigns, valueText } from '../metric-text.ts';
import type { SweptRow } from '../sweep.ts';
import { CAVEAT_MARK, THIN_MARK, THIN_MEANING } from '../tables/table.ts';
import type { ChartPoint, FailedRow } from './curves.ts';

/** A row that stands for a load has the measurement of that load. */
export type PlottedRow = SweptRow & { readonly measurement?: Measurement };

const AXIS_UNITS: Partial<Record<RowMetric['unit'], string>> = { share: ', %', ms: ', ms' };

/** Returns null if the row did not measure the metric. */
export function metricPoint(row: PlottedRow, metric: RowMetric): ChartPoint | null {
  const found = readMetric(metric, row.measurement ?? toMeasurement(row));
  if (typeof found?.value !== 'number') return null;
  const { value, bound, words } = found;
  const mark = markSigns(found);
  const y = metric.unit === 'share' ? 100 * value : value;
  return { x: row.x, y, ...(bound && { bound: { side: bound.side } }), ...(mark && { mark }), ...(words && { words }) };
}

/** Returns a note for each kind of mark that the points have. */
export function markLegend(points: readonly ChartPoint[]): string[] {
  const has = (sign: string): boolean => points.some(({ mark }) => mark?.includes(sign));
  return [
    ...(has(CAVEAT_MARK) ? [`${CAVEAT_MARK} or a hollow point: not reliable`] : []),
    ...(has(THIN_MARK) ? [`${THIN_MARK} or a square: ${THIN_MEANING}`] : []),
  ];
}

/** Returns the rows with failed requests that the metric leaves out, and those without a successful write, unless it counts failed writes. */
export function failedRows(rows: readonly PlottedRow[], { omitsFailed, covers }: RowMetric): FailedRow[] {
  if (covers === 'failed_writes') return [];
  return rows.flatMap((row) => {
    const { writes, failed, reads, reads_failed: failedReads } = row.measurement ?? toMeasurement(row);
    if (omitsFailed === 'reads') return failedReads > 0 ? { x: row.x, failed: failedReads, requests: reads } : [];
    return failed > 0 && (omitsFailed === 'writes' || failed === writes) ? { x: row.x, failed, requests: writes } : [];
  });
}

/** Explains the crosses of failed requests, which lose their words in a crowded plot. */
export function failureLegend(lines: readonly (readonly FailedRow[])[], { omitsFailed = 'writes' }: RowMetric): string[] {
  if (lines.flat().length === 0) return [];
  return [`× ${omitsFailed} failed${lines.length > 1 ? ' in the line of that colour' : ''}`];
}

export function axisTitle({ title, axis = title.toLowerCase(), unit }: RowMetric): string {
  return axis + (AXIS_UNITS[unit] ?? '');
}

/** Formats the value of a point. Only the axis has the unit of a latency or a rate. */
export function valueFormatter(metric: RowMetric): (y: number) => string {
  if (metric.isLatency || metric.unit === 'per second') return numberText;
  return (y) => valueText(metric, { value: metric.unit === 'share' ? y / 100 : y });
}
