/**
 * The latency table of a series: the mean of its runs, and how far they are apart.
 *
 * The `spread` of a pooled row has the resulting values: the mean, its interval, and the lowest and the highest mean of a run.
 */

import { list } from '../../../lib/text.ts';
import { percent } from '../../../lib/units.ts';
import { withLoads } from '../../analysis/loads.ts';
import { toMeasurement } from '../../analysis/metrics/measurement.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { ROW_METRICS, rowMetric } from '../../analysis/metrics/row-metrics.ts';
import type { PooledRow, PooledRuns } from '../../analysis/pool-runs.ts';
import { halfInterval, hasOnlyReads } from '../../analysis/rows/row-values.ts';
import type { RunResult } from '../../analysis/schemas/result-schema.ts';
import { titleWithWorkload } from '../captions.ts';
import { type Spread, seriesSpread } from '../exports/series-rows.ts';
import { latencyCell, quorums } from '../format.ts';
import { type Line, plannedColumns } from '../loads/columns.ts';
import { labelledLoads } from '../loads/labels.ts';
import { sweepNotes } from '../loads/load-table.ts';
import { shownColumn } from '../metric-text.ts';
import { isOneQuorumSweep } from '../sweep.ts';
import { metricNotes } from './metric-notes.ts';
import { readNotes } from './read-notes.ts';
import { type ColumnDefinition, type TitledTable, tableOf } from './table.ts';

/** One line of the table: the pooled values of a row. A line for a level of `synchronous_commit` has no `line`. */
interface SeriesEntry {
  readonly line: Line | undefined;
  readonly spread: Spread;
}

type SeriesColumn = ColumnDefinition<SeriesEntry>;

const LEGEND = 'Mean, lowest and highest are those of the mean latencies of the runs.';

export function seriesTable(pooled: PooledRuns): TitledTable {
  const { results, sweeps } = pooled;
  const loads = labelledLoads(withLoads({ ...(results[0] as RunResult), sweeps, timelines: [] }));
  const lines = loads.flatMap((load) => load.rows.map((row): Line => ({ ...toMeasurement(row), load })));
  const rows = loads.flatMap((load) => load.rows);
  const entries = seriesSpread(pooled).map(
    (spread): SeriesEntry => ({ spread, line: lines[rows.findIndex(({ row }) => row === spread.row)] }),
  );
  // Lines for levels of `synchronous_commit` are entries in addition to the rows, and a quorum cannot label them.
  const isByQuorum = isOneQuorumSweep(sweeps) && entries.length === rows.length;
  const label: SeriesColumn = isByQuorum
    ? { heading: 'quorum', isNumber: true, value: ({ line }) => `${line?.quorum}` }
    : { heading: 'row', value: ({ spread }) => spread.row };
  const hasWrites = !rows.every(hasOnlyReads);
  const countColumns = plannedColumns(lines, ['reads']).flatMap(
    ({ metric, group, priority = 'essential', isBrief = false }): SeriesColumn[] => {
      // Of the columns of a single run, a series has those of the failures and of the reads.
      if (metric === undefined || !ROW_METRICS.includes(metric) || !(metric.isClientFailure || group === 'reads')) return [];
      const intervals = metric === rowMetric('reads_stale_share') ? staleIntervalColumns(entries) : [];
      return [{ ...pooledColumn(metric), unit: '', priority, isBrief, notes: metricNotes(metric, lines) }, ...intervals];
    },
  );
  const readMean = { ...pooledColumn(rowMetric('reads_mean')), unit: '' };
  const columns = hasWrites ? [label, ...latencyColumns(entries), ...countColumns] : [label, readMean, ...countColumns];
  const writeNotes = hasWrites ? [LEGEND, ...estimateNotes(results), ...sweepNotes(sweeps)] : sweepNotes(sweeps);
  const notes = [...leftOutNotes(pooled.rows), ...writeNotes, ...new Set(results.flatMap(readNotes))];
  return { title: titleWithWorkload('Latency in ms', sweeps), table: tableOf(columns, entries, notes) };
}

function pooledColumn(metric: RowMetric): SeriesColumn {
  return shownColumn(metric, ({ line }: SeriesEntry) => (line === undefined ? null : readMetric(metric, line)));
}

function leftOutNotes(rows: readonly PooledRow[]): string[] {
  const names = rows.filter(({ leftOutRuns }) => leftOutRuns > 0).map(({ name }) => name);
  return names.length === 0 ? [] : [`The interrupted run is left out at ${list(names)}, because it lacks its slowest requests.`];
}

function staleIntervalColumns(entries: readonly SeriesEntry[]): SeriesColumn[] {
  const value = ({ spread: { stale_share_ci95_low: low, stale_share_ci95_high: high } }: SeriesEntry): string | null =>
    low === null || high === null ? null : `${percent(low).replace(' %', '')}-${percent(high)}`;
  return entries.some(value) ? [{ heading: 'its 95 % interval', isNumber: true, wrapAt: 8, priority: 'high', value }] : [];
}

export function estimateNotes(results: readonly RunResult[]): string[] {
  const estimated = results.flatMap(({ facts }) => facts?.estimatedQuorums ?? []);
  return estimated.length === 0 ? [] : [`The latencies at ${quorums(estimated)} are estimates.`];
}

function latencyColumns(entries: readonly SeriesEntry[]): SeriesColumn[] {
  const latency = (heading: string, msIn: (entry: SeriesEntry) => number | null | undefined): SeriesColumn => {
    return { heading, isNumber: true, isBrief: true, value: (entry) => latencyCell(msIn(entry)) };
  };
  const { isUnreliable = () => false } = pooledColumn(rowMetric('mean'));
  const columns: SeriesColumn[] = [
    { heading: 'runs', isNumber: true, value: ({ spread }) => `${spread.runs}` },
    { ...latency('mean', ({ spread }) => spread.mean_ms), isUnreliable },
    latency('±95 %', ({ spread }) => halfInterval({ ci95_ms: spread.ci95_ms, avg_latency_ms: spread.mean_ms })),
    { ...latency('lowest', ({ spread }) => spread.lowest_ms), priority: 'medium', isBrief: false },
    { ...latency('highest', ({ spread }) => spread.highest_ms), priority: 'medium', isBrief: false },
  ];
  const model: SeriesColumn = { ...latency('model', ({ spread }) => spread.model_ms), priority: 'high' };
  return entries.some(model.value) ? [...columns, model] : columns;
}
