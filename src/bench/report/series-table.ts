/** The latency table of a series: the mean of its runs, and how far they are apart. */

import type { BenchResult, RunResult } from '../analysis/result-schema.ts';
import { halfInterval, hasOnlyReads } from '../analysis/row-figures.ts';
import { type Spread, spreadOf } from '../analysis/run-variance.ts';
import { titleWithWorkload } from './captions.ts';
import { columnsOf, type TableLine } from './columns.ts';
import { estimatedQuorums } from './existing-database.ts';
import { BOUND_NOTE, latencyCell, quorums } from './format.ts';
import { loadNotes } from './latency-tables.ts';
import { QUORUM_COLUMN } from './quorum-tables.ts';
import { readNotes } from './read-notes.ts';
import { rowsInRunOrder } from './sweep.ts';
import { type ColumnDefinition, type TitledTable, tableOf } from './table.ts';

/** A level of `synchronous_commit` has no pooled row. */
interface SeriesLine extends TableLine {
  readonly spread: Spread;
}

type Column = ColumnDefinition<SeriesLine>;

const LEGEND = 'Mean, lowest and highest are those of the mean latencies of the runs.';

export function seriesTable(results: readonly RunResult[], pooled: readonly BenchResult[]): TitledTable {
  const rows = pooled.flatMap(rowsInRunOrder);
  const lines = spreadOf(results).map((spread): SeriesLine => ({ spread, row: rows.find(({ row }) => row === spread.row) }));
  const isOneSweep = pooled.length === 1 && lines.length === rows.length;
  const label: Column = isOneSweep ? QUORUM_COLUMN : { heading: 'row', value: ({ spread }) => spread.row };
  const hasWrites = !rows.every(hasOnlyReads);
  const counts = columnsOf('series', { lines, hasKnownRules: true, showsProtection: false, showsReads: true, isDisturbed: false });
  const columns = hasWrites ? [label, ...latencyColumns(lines), ...counts] : [label, ...counts];
  const notes = hasWrites ? [LEGEND, ...estimateNotes(results), ...loadNotes(pooled)] : [];
  const ofReads = new Set(results.flatMap(readNotes));
  return { title: titleWithWorkload('Latency in ms', pooled), table: tableOf(columns, lines, [...notes, ...ofReads, BOUND_NOTE]) };
}

export function estimateNotes(results: readonly RunResult[]): string[] {
  const estimated = results.flatMap(estimatedQuorums);
  return estimated.length === 0 ? [] : [`The latencies at ${quorums(estimated)} are estimates.`];
}

function latencyColumns(lines: readonly SeriesLine[]): Column[] {
  const latency = (heading: string, msIn: (line: SeriesLine) => number | null | undefined): Column => {
    return { heading, isNumber: true, isBrief: true, value: (line) => latencyCell(msIn(line)) };
  };
  const columns: Column[] = [
    { heading: 'runs', isNumber: true, value: ({ spread }) => `${spread.means_ms.length}` },
    { ...latency('mean', ({ spread }) => spread.mean_ms), isUnreliable: ({ spread }) => spread.inconclusive > 0 },
    latency('±95 %', ({ spread }) => halfInterval({ ci95_ms: spread.ci95_ms, avg_latency_ms: spread.mean_ms })),
    { ...latency('lowest', ({ spread }) => spread.lowest_ms), priority: 'medium', isBrief: false },
    { ...latency('highest', ({ spread }) => spread.highest_ms), priority: 'medium', isBrief: false },
  ];
  const model: Column = { ...latency('model', ({ row }) => row?.model_ms), priority: 'high' };
  return lines.some(model.value) ? [...columns, model] : columns;
}
