/**
 * The columns of a row of a load in CSV and NDJSON. Programs read columns by their position, so `WRITE_COLUMNS`, `READ_COLUMNS` and
 * `APPENDED_COLUMNS` never change. The column of any other metric comes at the end of a line.
 *
 * `metrics(…)` looks metrics up by their names in thresholds, and each metric knows the name of its column. docs/run-files.md explains the
 * columns.
 */
import { reasonsForMarks } from '../../analysis/late-crash.ts';
import type { Bound } from '../../analysis/metrics/bound.ts';
import { plainValue, type RowEvidence, type RowMetric, storedEvidence } from '../../analysis/metrics/row-metric.ts';
import { ROW_METRICS, rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { followersWith, gapOf } from '../../analysis/rows/row-values.ts';
import type { LossCount, Row, RunResult } from '../../analysis/schemas/result-schema.ts';
import { notBelowZero } from '../../stats/statistics.ts';

export type FlatRow = Readonly<Record<string, string | number | null>>;

/** A metric, or a detail that no threshold can name. */
type CsvColumn = Pick<RowMetric, 'column' | 'value'>;

export const WRITE_COLUMNS: readonly CsvColumn[] = [
  { column: 'quorum', value: ({ row }) => row.quorum },
  ...metrics('n', 'ok', 'failed', 'mean'),
  { column: 'ci95_low_ms', value: ({ row }) => notBelowZero(row.ci95_ms)?.[0] ?? null },
  { column: 'ci95_high_ms', value: ({ row }) => row.ci95_ms?.[1] ?? null },
  ...metrics('median', 'p95', 'p99', 'p99.9', 'max', 'rate', 'model', 'floor', 'overhead', 'overhead_p99', 'replication'),
  { column: 'replication_median_ms', value: ({ row }) => row.replication_ms?.median ?? null },
  ...metrics('replication_p95'),
  { column: 'replication_p99_ms', value: ({ row }) => row.replication_ms?.p99 ?? null },
  ...metrics('level'),
  followersColumn('lag'),
  followersColumn('mismatch'),
  ...metrics('settle'),
  { column: 'generator_busy', value: ({ row }) => row.generator_busy },
  { column: 'leader_busy', value: ({ row }) => row.leader_busy },
  ...metrics('dropped'),
  { column: 'verdict', value: ({ row }) => row.verdict },
  { column: 'reasons', value: ({ row }) => reasonsForMarks(row).join('; ') },
  { column: 'thin', value: ({ row }) => row.thin.join(' ') },
  ...metrics('gap'),
  { column: 'leaders', value: ({ row }) => row.leaders?.join(' ') ?? null },
  ...metrics('lost'),
  { column: 'gap_is_over', value: ({ row }) => (gapOf(row) == null ? null : Number(gapOf(row)?.is_over)) },
  { column: 'may_be_away', value: ({ row }) => row.may_be_away },
];

export const READ_COLUMNS: readonly CsvColumn[] = [
  ...metrics('reads'),
  { column: 'reads_successes', value: ({ row }) => row.reads?.successes ?? 0 },
  ...metrics('reads_failed', 'reads_mean'),
  { column: 'reads_median_latency_ms', value: ({ row }) => row.reads?.median_latency_ms ?? null },
  ...metrics('reads_p95'),
  { column: 'reads_p99_latency_ms', value: ({ row }) => row.reads?.p99_latency_ms ?? null },
  { column: 'reads_p999_latency_ms', value: ({ row }) => row.reads?.p999_latency_ms ?? null },
];

const APPENDED_COLUMNS: readonly CsvColumn[] = [
  ...metrics('unreplicated', 'reads_stale', 'lag_max'),
  { column: 'lower_bounds', value: (evidence) => columnsWithBound('lower', evidence) },
  { column: 'upper_bounds', value: (evidence) => columnsWithBound('upper', evidence) },
];

const PLACED_COLUMNS = new Set([...WRITE_COLUMNS, ...READ_COLUMNS, ...APPENDED_COLUMNS]);
const OTHER_METRICS = ROW_METRICS.filter((definition) => definition.column && !PLACED_COLUMNS.has(definition));

/** Returns the columns that follow all others. */
export function lastColumns(result: RunResult): CsvColumn[] {
  // Only a scenario has these columns. A comparison of engines is stored with the same kind, `run`.
  const hasLossTotal = result.kind === 'run' && !result.compares_engines;
  return [...APPENDED_COLUMNS, ...(hasLossTotal ? lossColumns(result) : []), ...OTHER_METRICS];
}

/**
 * A load has three counts of lost writes: those that it lost itself (`own`), those that `later` steps lost, and those `of_earlier_rows`
 * that it destroyed. A count that is not exact is a lower bound.
 */
function lossColumns(result: RunResult): CsvColumn[] {
  const ofLoad = (['own', 'later', 'of_earlier_rows'] as const).flatMap((part): CsvColumn[] => [
    { column: `lost_${part}`, value: ({ row }) => row.lost_writes?.[part].lost ?? null },
    { column: `lost_${part}_is_exact`, value: ({ row }) => exactnessCell(row.lost_writes?.[part]) },
  ]);
  return [...ofLoad, ...Object.entries(lossTotalCells(result)).map(([column, cell]) => ({ column, value: () => cell }))];
}

/** Each row of a scenario repeats the total of the lost writes of all its steps. */
export function lossTotalCells({ lost_writes: total }: RunResult): FlatRow {
  return { lost_total: total?.lost ?? null, lost_total_is_exact: exactnessCell(total) };
}

function exactnessCell(losses: LossCount | undefined): number | null {
  return losses === undefined ? null : Number(losses.is_exact);
}

/** Names the columns whose number is only a lower or an upper bound of the true value, separated by spaces. */
function columnsWithBound(side: Bound['side'], evidence: RowEvidence): string {
  const bounded = ROW_METRICS.filter((metric) => {
    const hasNumericCell = metric.column && typeof csvCell(metric, evidence) === 'number';
    return hasNumericCell && metric.bound?.(evidence)?.side === side;
  });
  return bounded.map(({ column }) => column).join(' ');
}

function followersColumn(status: 'lag' | 'mismatch'): CsvColumn {
  return {
    column: `replicas_${status}_at_last_ack`,
    value: ({ row, endedWithoutLeader = false }) => followersWith(status, row.parity_at_last_ack, endedWithoutLeader),
  };
}

function metrics(...names: readonly string[]): CsvColumn[] {
  return names.map(rowMetric);
}

export function csvCells(columns: readonly CsvColumn[], row: Row): FlatRow {
  return Object.fromEntries(columns.map((definition) => [definition.column, csvCell(definition, storedEvidence(row))]));
}

/** A bound is written as its number. The columns `lower_bounds` and `upper_bounds` name it. */
function csvCell({ value }: CsvColumn, evidence: RowEvidence): FlatRow[string] {
  // The second argument matters only to a metric with a parameter, such as the 95 of `p(95)`. No column has a parameter.
  return plainValue(value(evidence, 0));
}
