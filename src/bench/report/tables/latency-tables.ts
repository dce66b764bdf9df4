/**
 * The tables with one row per measured load: latencies, and their details.
 *
 * Each table begins with label columns, which identify the load. The value columns follow: columns.ts chooses them by the id of the
 * table, and by `TableFacts` such as whether a fault happened.
 *
 * The `answer` of a sweep is what each quorum costs and protects.
 */

import { traitsOf } from '../../../databases/traits.ts';
import { differingConditions } from '../../analysis/conditions.ts';
import { toMeasurement } from '../../analysis/metrics/measurement.ts';
import { REPORTED_METRICS } from '../../analysis/metrics/reported-metrics.ts';
import type { BenchResult, Mark, Row } from '../../analysis/schemas/result-schema.ts';
import { conditionColumn, titleWithWorkload } from '../captions.ts';
import { explainRowLocks } from '../explain/engine.ts';
import { explainCaveats, explainFailures } from '../explain/load.ts';
import { BOUND_NOTE } from '../format.ts';
import { rowsInRunOrder, sweptHeading } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { chooseColumns, lagNotes, type QuorumEntry, type TableFacts } from './columns.ts';
import { correlationNotes, rampDownNotes } from './metric-notes.ts';
import { type ColumnDefinition, type Table, THIN_NOTE, type TitledTable, tableOf } from './table.ts';

export interface LatencyOptions {
  /** The faults and leader changes of the run. If one fell into a load, the table shows the longest outage. */
  readonly marks?: readonly Mark[];
  /** False if another table shows what each setting protects. */
  readonly showsProtection?: boolean;
  /** True if no other table of the first screen has the reads. */
  readonly showsReads?: boolean;
  /** The metrics that get their optional columns. */
  readonly notable?: TableFacts['notable'];
  /** The metrics whose values the headline gives. */
  readonly named?: TableFacts['named'];
  /** True if a percentile that rests on too few writes is left to the details. */
  readonly omitsThin?: boolean;
  /** True if the run has other sweeps, so that the title names this one. */
  readonly isNamed?: boolean;
  /** The first notes below the table. */
  readonly legend?: readonly string[];
}

/** Returns the first table of a sweep, with its rows in the order in which they ran. */
export function latencyTable(sweep: BenchResult, options: LatencyOptions = {}): TitledTable {
  const title = titleWithWorkload(options.isNamed ? `Latency of ${sweep.name} in ms` : 'Latency in ms', [sweep]);
  return { title, table: buildLatencyTable([sweep], labelColumns(sweep), options, loadNotes([sweep])) };
}

/** Explains row locks, failed writes and unreliable means. */
export function loadNotes(sweeps: readonly BenchResult[]): string[] {
  const all = sweeps.map(analyseSweep);
  const remarks = [...new Set(all.map(explainRowLocks)), explainFailures({ rows: all.flatMap(({ rows }) => rows) })];
  return [...remarks.filter((note) => note !== null), ...explainCaveats(all)];
}

/** Returns the loads of several sweeps in one table, in which each row has its whole name, like `one-down quorum=3`. */
export function loadsTable(sweeps: readonly BenchResult[], options: LatencyOptions = {}): TitledTable {
  const name: ColumnDefinition<QuorumEntry> = { heading: 'load', value: ({ row }) => row?.row ?? null };
  const notes = explainCaveats(sweeps.map(analyseSweep));
  return { title: 'Latency of writes in ms', table: buildLatencyTable(sweeps, [name], options, notes) };
}

/** Returns the rows of the sweeps in one table, which begins with the columns `labels`. */
function buildLatencyTable(
  sweeps: readonly BenchResult[],
  labels: readonly ColumnDefinition<QuorumEntry>[],
  options: LatencyOptions,
  remarks: readonly string[],
): Table {
  const facts = tableFacts(sweeps, options);
  const rows = sweeps.flatMap(({ results }) => results);
  const notes = [...(options.legend ?? []), ...remarks, ...rampDownNotes(rows), ...smallSampleNote(rows)];
  const isOmitted = ({ isThin }: ColumnDefinition<QuorumEntry>): boolean =>
    options.omitsThin === true && facts.entries.some((entry) => isThin?.(entry));
  const values = chooseColumns('latency', facts).filter((column) => !isOmitted(column));
  return tableOf([...labels, ...values.map(withoutMs)], facts.entries, [...notes, ...lagNotes(facts), BOUND_NOTE]);
}

/** Returns the intervals of the means, and the parts of their distance from the model. */
export function detailsTable(sweep: BenchResult): Table {
  // `more` is the increase of the mean over the quorum before. Its basis is `loads` if the delays of the single writes are unknown.
  const comparesSeparateLoads = sweep.answer?.quorums.some(({ more }) => more?.basis === 'loads' && more.ci95_ms !== null) ?? false;
  const notes = comparesSeparateLoads ? ['The interval of an increase does not cover what changed between two loads.'] : [];
  if (sweep.results.some((row) => REPORTED_METRICS.lag.read(toMeasurement(row))?.bound)) notes.push(BOUND_NOTE);
  const facts = tableFacts([sweep], {});
  const columns = [...labelColumns(sweep), ...chooseColumns('details', facts)];
  return tableOf(columns, facts.entries, [...notes, ...correlationNotes(sweep.results), ...smallSampleNote(sweep.results)]);
}

function tableFacts(
  sweeps: readonly BenchResult[],
  { marks = [], showsProtection = true, showsReads = false, notable = [], named = [] }: LatencyOptions,
): TableFacts {
  const hasKnownRules = sweeps.every(({ cluster }) => traitsOf(cluster.store).hasKnownRules);
  // A fault is a mark with an end, and `takeover` is an automatic failover.
  const disturbances = marks.filter(({ kind, until_ms: until }) => until !== null || kind === 'promote' || kind === 'takeover');
  const isDisturbed = ({ gap, began_ms: began, ended_ms: ended }: Row): boolean =>
    gap != null && disturbances.some(({ at_ms: at }) => began <= at && at <= ended);
  return {
    entries: sweeps.flatMap(quorumEntries),
    hasKnownRules,
    showsReads,
    notable,
    named,
    showsProtection: showsProtection && hasKnownRules,
    isDisturbed: sweeps.some(({ results }) => results.some(isDisturbed)),
  };
}

/** Pairs each measured row with what its quorum costs and protects. */
function quorumEntries(sweep: BenchResult): QuorumEntry[] {
  const tradeoffs = sweep.answer?.quorums ?? [];
  return rowsInRunOrder(sweep).map((row) => {
    const index = tradeoffs.findIndex(({ quorum }) => quorum === row.quorum);
    const [ofLowerQuorum, tradeoff] = [tradeoffs[index - 1], tradeoffs[index]];
    // `is_doubted` marks an unreliable mean. The increase is the difference of these two means, so it is unreliable if either of them is.
    return { row, tradeoff, isIncreaseUnreliable: tradeoff?.is_doubted === true || ofLowerQuorum?.is_doubted === true };
  });
}

/** Returns the swept value, and the settings that differ between the rows besides it. */
function labelColumns(sweep: BenchResult): ColumnDefinition<QuorumEntry>[] {
  const { parameter } = sweep.sweep;
  const others = differingConditions(sweep.results).filter((name) => name !== parameter);
  const columns = others.map((name): ColumnDefinition<QuorumEntry> => {
    const column = conditionColumn(name, ({ row }: QuorumEntry) => row?.conditions[name]);
    return name === 'quorum' ? column : { ...column, priority: 'medium' };
  });
  return [{ ...sweptHeading(sweep), value: ({ row }) => row?.value ?? null }, ...columns];
}

/** Removes the unit `ms` from the heading of a column, because the title of the table has it. */
function withoutMs(column: ColumnDefinition<QuorumEntry>): ColumnDefinition<QuorumEntry> {
  return column.unit === 'ms' ? { ...column, unit: '' } : column;
}

/** Returns the note on percentiles of too few writes. table.ts removes it again if no shown cell has its mark. */
function smallSampleNote(rows: readonly Row[]): string[] {
  const isThin = rows.some(({ thin, successes }) => thin.length > 0 && successes > 0);
  return isThin ? [THIN_NOTE] : [];
}
