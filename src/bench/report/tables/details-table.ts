/**
 * The details of a sweep: the intervals of its means, and the parts of their distance from the model.
 *
 * *Sampling* is how far the delays that a run drew are from the model. The `answer` of a sweep is what each quorum costs and protects, and
 * `more` in it is the increase of the mean over the quorum before.
 */

import { traitsOf } from '../../../traits/traits.ts';
import { differingConditions, shownConditions } from '../../analysis/conditions.ts';
import { greatestLag } from '../../analysis/followers/lag.ts';
import { isDisturbed } from '../../analysis/loads.ts';
import { toMeasurement } from '../../analysis/metrics/measurement.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { halfInterval } from '../../analysis/rows/row-values.ts';
import type { BenchResult, QuorumTradeoffs } from '../../analysis/schemas/result-schema.ts';
import { conditionColumn } from '../captions.ts';
import { signed } from '../format.ts';
import { metricColumn } from '../metric-text.ts';
import { rowsInAxisOrder, type SweptRow, sweptColumn } from '../sweep.ts';
import { correlationNotes } from './metric-notes.ts';
import { type ColumnDefinition, type Table, tableOf } from './table.ts';

interface DetailedRow extends SweptRow {
  /** The row above, if it has the next lower quorum, and neither row had actions. */
  readonly above?: SweptRow;
  readonly more?: QuorumTradeoffs['quorums'][number]['more'];
}

interface DetailsColumn extends ColumnDefinition<DetailedRow> {
  readonly isShown?: (rows: readonly DetailedRow[], sweep: BenchResult) => boolean;
}

const MS = { isNumber: true, unit: 'ms' } as const;
/** kvctl knows neither the rules nor the single delays of a user's own program. */
const OF_MODEL = { isShown: (_, { cluster }) => traitsOf(cluster.store).hasKnownRules } satisfies Partial<DetailsColumn>;

const COLUMNS: readonly DetailsColumn[] = [
  column('ok', { priority: 'lowest' }),
  column('failed', { isBrief: true, isShown: (rows) => rows.some(({ fails }) => fails > 0) }),
  column('mean', { isBrief: true }),
  { heading: '±95 %', ...MS, priority: 'medium', isBrief: true, value: halfInterval },
  column('p99.9', { priority: 'wide' }),
  column('max', { priority: 'wide' }),
  {
    heading: 'increase',
    ...MS,
    priority: 'high',
    isShown: (rows) => rows.some(({ above }) => above),
    value: ({ above, avg_latency_ms: mean }) =>
      above?.avg_latency_ms == null || mean === null ? null : signed(mean - above.avg_latency_ms),
    isUnreliable: ({ above, verdict }) => verdict !== 'ok' || above?.verdict !== 'ok',
  },
  {
    heading: '95 % interval of the increase',
    ...MS,
    wrapAt: 15,
    isShown: (rows) => rows.some(increaseInterval),
    priority: 'lowest',
    value: increaseInterval,
  },
  column('model', { ...OF_MODEL, priority: 'high', isBrief: true }),
  { heading: 'sampling', ...MS, ...OF_MODEL, priority: 'medium', value: samplingCell },
  column('overhead', { ...OF_MODEL, priority: 'medium' }),
  column('overhead_p99', { ...OF_MODEL, priority: 'wide' }),
  column('replication', { ...OF_MODEL, priority: 'lowest' }),
  column('replication_p95', { ...OF_MODEL, priority: 'wide' }),
  column('lag_max', { priority: 'low', isShown: (rows) => rows.some(({ lag }) => greatestLag(lag)) }),
  { heading: 'lag of', priority: 'low', isShown: (rows) => rows.some(lagNode), value: lagNode },
];

function column(name: string, layout: Partial<DetailsColumn>): DetailsColumn {
  return { ...metricColumn<DetailedRow>(rowMetric(name), toMeasurement), ...layout };
}

export function detailsTable(sweep: BenchResult): Table {
  const rows = detailedRows(sweep);
  // The basis of an increase is `loads` if the delays of the single writes are unknown.
  const comparesSeparateLoads = rows.some(({ more }) => more?.basis === 'loads' && more.ci95_ms !== null);
  const notes = comparesSeparateLoads ? ['The interval of an increase does not cover what changed between two loads.'] : [];
  const columns = [...labelColumns(sweep), ...COLUMNS.filter(({ isShown }) => isShown?.(rows, sweep) ?? true)];
  return tableOf(columns, rows, [...notes, ...correlationNotes(sweep.results)]);
}

function detailedRows(sweep: BenchResult): DetailedRow[] {
  return rowsInAxisOrder(sweep).map((row, index, rows) => {
    const above = rows[index - 1];
    const more = sweep.answer?.quorums.find(({ quorum }) => quorum === row.quorum)?.more;
    if (above === undefined || more?.than !== above.quorum || isDisturbed(row.load) || isDisturbed(above.load)) return row;
    return { ...row, above, more };
  });
}

function lagNode({ lag }: DetailedRow): string | null {
  const peak = greatestLag(lag);
  if (!peak?.max_ms) return null;
  return peak.away === undefined ? peak.node : `${peak.node}, ${peak.away}`;
}

/** Returns the swept value, and the settings that differ between the rows besides it. */
function labelColumns(sweep: BenchResult): DetailsColumn[] {
  const others = differingConditions(sweep.results).filter((name) => name !== sweep.sweep.parameter);
  const columns = others.map((name): DetailsColumn => {
    const label = conditionColumn(name, (row: DetailedRow) => shownConditions(row)[name]);
    return name === 'quorum' ? label : { ...label, priority: 'medium' };
  });
  return [sweptColumn(sweep, (row: DetailedRow) => row), ...columns];
}

function samplingCell({ floor_ms: drawn, model_ms: model }: DetailedRow): string | null {
  return drawn === null || model === null ? null : signed(drawn - model);
}

/** Returns `39 to 72`, or both ends with their signs if one is negative. */
function increaseInterval({ more }: DetailedRow): string | null {
  if (more?.ci95_ms == null) return null;
  const [low, high] = more.ci95_ms;
  const end = (value: number): string => (low < 0 ? signed(value) : signed(value).replace('+', ''));
  return `${end(low)} to ${end(high)}`;
}
