/** Turns a metric of a row, such as its mean latency or its stale reads, into a point of a chart. A fraction is drawn in %. */

import { type Measurement, toMeasurement } from '../../analysis/metrics/measurement.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { numberText } from '../format.ts';
import { valueText } from '../metric-text.ts';
import type { SweptRow } from '../sweep.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import type { ChartPoint } from './curves.ts';

/** A row that stands for a load has the measurement of that load. */
export type PlottedRow = SweptRow & { readonly measurement?: Measurement };

const AXIS_UNITS: Partial<Record<RowMetric['unit'], string>> = { share: ', %', ms: ', ms' };

/** Returns null if the row did not measure the metric. */
export function metricPoint(row: PlottedRow, metric: RowMetric): ChartPoint | null {
  const found = readMetric(metric, row.measurement ?? toMeasurement(row));
  if (typeof found?.value !== 'number') return null;
  const { value, bound, isUnreliable } = found;
  const y = metric.unit === 'share' ? 100 * value : value;
  return { x: row.x, y, ...(bound && { bound: { side: bound.side } }), ...(isUnreliable && { mark: CAVEAT_MARK }) };
}

export function axisTitle({ title, axis = title.toLowerCase(), unit }: RowMetric): string {
  return axis + (AXIS_UNITS[unit] ?? '');
}

/** Formats the value of a point. Only the axis has the unit of a latency or a rate. */
export function valueFormatter(metric: RowMetric): (y: number) => string {
  if (metric.isLatency || metric.unit === 'per second') return numberText;
  return (y) => valueText(metric, { value: metric.unit === 'share' ? y / 100 : y });
}
