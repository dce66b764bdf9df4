/**
 * The details of a sweep: the intervals of its means, and the parts of their distance from the model.
 *
 * *Sampling* is how far the delays that a run drew are from the model. The `answer` of a sweep is what each quorum costs and protects, and
 * `more` in it is the increase of the mean over the quorum before.
 */

import { traitsOf } from '../../../databases/traits.ts';
import { differingConditions } from '../../analysis/conditions.ts';
import { greatestLag } from '../../analysis/followers/lag.ts';
import { halfInterval } from '../../analysis/rows/row-values.ts';
import type { BenchResult, QuorumTradeoffs } from '../../analysis/schemas/result-schema.ts';
import { conditionColumn } from '../captions.ts';
import { BOUND_NOTE, lagWithNode, latencyCell, signed } from '../format.ts';
import { rowsInRunOrder, type SweptRow, sweptHeading } from '../sweep.ts';
import { correlationNotes } from './metric-notes.ts';
import { type ColumnDefinition, type Table, THIN_NOTE, tableOf } from './table.ts';

interface DetailedRow extends SweptRow {
  readonly more: QuorumTradeoffs['quorums'][number]['more'] | undefined;
  /** True if the mean of this quorum or of the one before is not reliable. */
  readonly isIncreaseUnreliable: boolean;
}

interface DetailsColumn extends ColumnDefinition<DetailedRow> {
  readonly isShown?: (sweep: BenchResult) => boolean;
}

const MS = { isNumber: true, unit: 'ms' } as const;
/** kvctl knows neither the rules nor the single delays of a user's own program. */
const OF_MODEL = { ...MS, isShown: ({ cluster }: BenchResult) => traitsOf(cluster.store).hasKnownRules } as const;

const COLUMNS: readonly DetailsColumn[] = [
  { heading: 'ok', isNumber: true, priority: 'lowest', value: ({ successes }) => `${successes}` },
  {
    heading: 'failed',
    isNumber: true,
    isBrief: true,
    isShown: ({ results }) => results.some(({ fails }) => fails > 0),
    value: ({ fails }) => `${fails}`,
  },
  {
    heading: 'mean',
    ...MS,
    isBrief: true,
    value: (row) => latencyCell(row.avg_latency_ms),
    isUnreliable: ({ verdict }) => verdict === 'inconclusive',
  },
  { heading: '±95 %', ...MS, priority: 'medium', isBrief: true, value: halfInterval },
  { heading: 'p99.9', ...MS, priority: 'wide', value: (row) => latencyCell(row.p999_latency_ms), isThin: isThin('p999_latency_ms') },
  { heading: 'max', ...MS, priority: 'wide', value: (row) => latencyCell(row.max_latency_ms) },
  {
    heading: 'increase',
    ...MS,
    priority: 'high',
    isShown: ({ answer }) => answer?.quorums.some(({ more }) => more !== null) ?? false,
    value: ({ more }) => (more == null ? null : signed(more.ms)),
    isUnreliable: ({ isIncreaseUnreliable }) => isIncreaseUnreliable,
  },
  {
    heading: '95 % interval of the increase',
    ...MS,
    wrapAt: 15,
    isShown: ({ answer }) => answer?.quorums.some(({ more }) => more?.ci95_ms != null) ?? false,
    priority: 'lowest',
    value: increaseInterval,
  },
  { heading: 'model', ...OF_MODEL, priority: 'high', isBrief: true, value: (row) => latencyCell(row.model_ms) },
  { heading: 'sampling', ...OF_MODEL, priority: 'medium', value: samplingCell },
  { heading: 'overhead', ...OF_MODEL, priority: 'medium', value: (row) => row.overhead_ms?.mean ?? null },
  {
    heading: 'overhead p99',
    ...OF_MODEL,
    priority: 'wide',
    value: (row) => row.overhead_ms?.p99 ?? null,
    isThin: isThin('overhead_ms.p99'),
  },
  { heading: 'replication', ...OF_MODEL, priority: 'lowest', value: (row) => row.replication_ms?.mean ?? null },
  {
    heading: 'replication p95',
    ...OF_MODEL,
    priority: 'wide',
    value: (row) => row.replication_ms?.p95 ?? null,
    isThin: isThin('replication_ms.p95'),
  },
  {
    heading: 'max lag',
    isNumber: true,
    priority: 'low',
    isShown: ({ results }) => results.some(({ lag }) => greatestLag(lag)),
    value: ({ lag }) => lagWithNode(greatestLag(lag)),
  },
];

export function detailsTable(sweep: BenchResult): Table {
  // The basis of an increase is `loads` if the delays of the single writes are unknown.
  const comparesSeparateLoads = sweep.answer?.quorums.some(({ more }) => more?.basis === 'loads' && more.ci95_ms !== null) ?? false;
  const notes = comparesSeparateLoads ? ['The interval of an increase does not cover what changed between two loads.'] : [];
  const columns = [...labelColumns(sweep), ...COLUMNS.filter(({ isShown }) => isShown?.(sweep) ?? true)];
  return tableOf(columns, detailedRows(sweep), [...notes, BOUND_NOTE, ...correlationNotes(sweep.results), THIN_NOTE]);
}

function detailedRows(sweep: BenchResult): DetailedRow[] {
  const tradeoffs = sweep.answer?.quorums ?? [];
  return rowsInRunOrder(sweep).map((row) => {
    const index = tradeoffs.findIndex(({ quorum }) => quorum === row.quorum);
    const [ofLowerQuorum, tradeoff] = [tradeoffs[index - 1], tradeoffs[index]];
    // `is_doubted` marks an unreliable mean.
    return { ...row, more: tradeoff?.more, isIncreaseUnreliable: tradeoff?.is_doubted === true || ofLowerQuorum?.is_doubted === true };
  });
}

/** Returns the swept value, and the settings that differ between the rows besides it. */
function labelColumns(sweep: BenchResult): DetailsColumn[] {
  const others = differingConditions(sweep.results).filter((name) => name !== sweep.sweep.parameter);
  const columns = others.map((name): DetailsColumn => {
    const column = conditionColumn(name, ({ conditions }: DetailedRow) => conditions[name]);
    return name === 'quorum' ? column : { ...column, priority: 'medium' };
  });
  return [{ ...sweptHeading(sweep), value: ({ value }) => value }, ...columns];
}

function isThin(field: string): (row: DetailedRow) => boolean {
  return ({ thin }) => thin.includes(field);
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
