/** Formats the value of a metric for tables, charts and sentences. Its `unit` decides how. */
import { percent } from '../../lib/units.ts';
import { withBound } from '../analysis/metrics/bound.ts';
import type { Marks, Measurement, MetricValue } from '../analysis/metrics/measurement.ts';
import type { ShownMetric } from '../analysis/metrics/metric.ts';
import { type RowMetric, readMetric } from '../analysis/metrics/row-metric.ts';
import { countText, latencyText, ms, numberText } from './format.ts';
import { CAVEAT_MARK, type ColumnDefinition, THIN_MARK } from './tables/table.ts';

/** `percent` would round a smaller fraction to 0, and so hide that 1 of 10,000 reads was stale. */
const SMALLEST_SHOWN_FRACTION = 0.001;

/** Returns the value with its unit, and with the mark of a bound. */
export function valueText(metric: ShownMetric, found: MetricValue): string {
  return found.words ?? withBound(unmarkedText(metric, found), found.bound ?? null);
}

/** Returns what follows a value in a cell or in a chart, like `*?`; empty without marks. */
export function markSigns({ isThin, isUnreliable }: Marks): string {
  return (isThin ? THIN_MARK : '') + (isUnreliable ? CAVEAT_MARK : '');
}

/** Returns a value for a sentence, like `12 ms (?)`. Without the parentheses, the sentence would read as a question. */
export function withMarks(text: string, marks: Marks): string {
  const signs = markSigns(marks);
  return signs === '' ? text : `${text} (${signs})`;
}

function unmarkedText({ unit, isLatency }: ShownMetric, { value, bound }: MetricValue): string {
  if (typeof value === 'string') return value;
  if (unit === 'count') return countText(value);
  if (unit === 'ms') return isLatency ? latencyText(value) : ms(value);
  if (unit === 'per second') return `${numberText(value)}/s`;
  if (value === 0 || value >= SMALLEST_SHOWN_FRACTION) return percent(value);
  return bound ? percent(value, { digits: 1 }) : '<0.1 %';
}

/** Returns the column of a metric. The unit of a latency or a rate is in its heading, and any other unit in its cells. */
export function shownColumn<Row>(metric: ShownMetric, read: (row: Row) => MetricValue | null): ColumnDefinition<Row> {
  const { heading, unit, isLatency = false, isClientFailure } = metric;
  return {
    heading,
    unit: isLatency ? 'ms' : '',
    isNumber: unit !== 'word',
    wrapAt: 6,
    value: (row) => {
      const found = read(row);
      if (found === null || unit === 'per second') return found?.value ?? null;
      return found.words ?? (isLatency ? numberText(Number(found.value)) : unmarkedText(metric, found));
    },
    bound: (row) => (read(row)?.words === undefined ? read(row)?.bound : null),
    isThin: (row) => read(row)?.isThin === true,
    isUnreliable: (row) => read(row)?.isUnreliable === true,
    ...(isClientFailure && unit === 'count' && { isBad: (row) => Boolean(read(row)?.value) }),
  };
}

export function metricColumn<Row>(metric: RowMetric, measurementOf: (row: Row) => Measurement): ColumnDefinition<Row> {
  return shownColumn(metric, (row) => readMetric(metric, measurementOf(row)));
}
