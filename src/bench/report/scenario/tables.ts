/** The tables of a scenario's loads: outages and phases of the loads during which something happened, and latencies of the others. */

import { partAt } from '../../analysis/boundary.ts';
import { lagBound } from '../../analysis/lag.ts';
import { lostIn, totalOf } from '../../analysis/loads.ts';
import type { BenchResult, Outage, Phase } from '../../analysis/result-schema.ts';
import { staleBound } from '../../analysis/staleness.ts';
import { AT_LEADER } from '../../analysis/sweep-schema.ts';
import { clusterNote, titleWithWorkload } from '../captions.ts';
import type { TableLine } from '../columns.ts';
import { explainChance } from '../explain/model.ts';
import { BOUND_NOTE, lagWithNode, latencyCell, staleText } from '../format.ts';
import { buildLatencyTable, loadNotes } from '../latency-tables.ts';
import { QUORUM_COLUMN, quorumLegend } from '../quorum-tables.ts';
import { isSwept } from '../sweep.ts';
import { CAVEAT_MARK, type ColumnDefinition, type TitledTable, tableOf } from '../table.ts';
import { eventsText, type LabelledLoad, labelColumns, lostText, ofStep, startNote, sweepsOf, whereOf } from './labels.ts';

/** The table of phases says when actions finished if one took at least this long. */
const SLOW_ACTION_MS = 500;

const EVENTS_NOTE = 'An outage lists the events since the last acknowledged write was due.';
const LONGEST_NOTE = 'Of several outages between the same two events, only the longest is shown.';
const UNCOUNTED_NOTE =
  "Lost writes are counted only on kvctl's own store. Without a leader at the end, kvctl can prove some losses, but cannot rule them out.";
const DUE_NOTE = 'A write counts in the phase in which it was due.';
const UNFINISHED_NOTE = 'A load ended before an action was done: use a longer load.';
const OVERHEAD_NOTE = `${CAVEAT_MARK} The overhead of a write is more than a sixth of this mean: use longer delays.`;

/** Returns null without a load. */
export function steadyTable(loads: readonly LabelledLoad[]): TitledTable | null {
  if (loads.length === 0) return null;
  const byRow = new Map(loads.flatMap((load) => load.rows.map(({ row }) => [row, load] as const)));
  const labels = labelColumns(loads, ({ row }: TableLine) => byRow.get(row?.row ?? ''));
  const sweeps = withOnly(loads);
  const swept = loads.filter(({ sweep }) => isSwept(sweep));
  const chances = swept.flatMap((load) => explainChance(load.row, `The load${whereOf(load)}`, 'another --seed'));
  const legend = [`Cluster: ${clusterNote(loads)}.`, ...quorumLegend(sweeps[0] as BenchResult), ...chances.slice(0, 1)];
  const table = buildLatencyTable(sweeps, labels.length > 0 ? labels : [QUORUM_COLUMN], { legend }, loadNotes(sweeps));
  return { title: titleWithWorkload(`Latency${ofStep(loads)} in ms`, sweeps), table };
}

interface OutageLine {
  readonly load: LabelledLoad;
  readonly outage: Outage | undefined;
  /** False for a further outage of the same load. */
  readonly isFirst: boolean;
}

/** Has a line for each outage, and one for a load without any. Returns null if no load has an outage or a lost write. */
export function outageTable(loads: readonly LabelledLoad[]): TitledTable | null {
  const lines = loads.flatMap((load): OutageLine[] => {
    const [first, ...others] = load.timeline?.outages ?? [];
    return [{ load, outage: first, isFirst: true }, ...others.map((outage) => ({ load, outage, isFirst: false }))];
  });
  if (lines.every(({ load, outage }) => outage === undefined && !lostIn(load))) return null;
  const counted = (heading: string, textOf: (load: LabelledLoad) => string | null): ColumnDefinition<OutageLine> => ({
    heading,
    isNumber: true,
    value: ({ load, isFirst }) => (isFirst ? textOf(load) : ''),
  });
  const down: ColumnDefinition<OutageLine> = { heading: 'already down', wrapAt: 7, priority: 'lowest', value: alreadyDown };
  const hasUnreplicated = loads.some(({ rows }) => totalOf(rows, 'unreplicated') > 0);
  const unreplicated = counted('unreplicated', ({ rows }) => `${totalOf(rows, 'unreplicated')}`);
  const columns: readonly ColumnDefinition<OutageLine>[] = [
    ...labelColumns(loads, (line: OutageLine) => line.load),
    { ...counted('writes', ({ rows }) => `${totalOf(rows, 'requests')}`), priority: 'low' },
    { ...counted('failed', ({ rows }) => `${totalOf(rows, 'fails')}`), isBrief: true },
    ...onlyIf(hasUnreplicated, unreplicated),
    { ...counted('lost', lostCell), isBrief: true, isBad: ({ load, isFirst }) => isFirst && (lostIn(load) ?? 0) > 0 },
    { heading: 'no write acknowledged', wrapAt: 12, isBrief: true, value: outageTimes },
    ...onlyIf(lines.some(alreadyDown), down),
    { heading: 'events', isList: true, value: outageEvents },
  ];
  const isUncounted = loads.some((load) => lostIn(load) === undefined);
  const notes = [EVENTS_NOTE, LONGEST_NOTE, ...onlyIf(isUncounted, UNCOUNTED_NOTE)];
  return { title: `Outages${ofStep(loads)}`, table: tableOf(columns, lines, notes) };
}

function lostCell(load: LabelledLoad): string | null {
  const lost = lostIn(load);
  return lost === undefined ? null : lostText(lost);
}

/** Returns the nodes that were down both in the first phase of the outage and before it. */
function alreadyDown({ load, outage }: OutageLine): string | null {
  if (outage === undefined) return null;
  const before = load.timeline?.phases[Math.max(0, outage.began_in - 1)];
  const first = load.timeline?.phases[outage.began_in];
  return before?.down.filter((id) => first?.down.includes(id)).join(' ') || null;
}

function outageTimes({ outage }: OutageLine): string | null {
  if (outage === undefined) return null;
  const from = seconds(outage.from_ms);
  return outage.ended_in === null ? `${from} s to the end` : `${from} to ${seconds(outage.from_ms + outage.ms)} s`;
}

function outageEvents({ outage }: OutageLine): string | null {
  if (outage === undefined) return null;
  if (outage.events === undefined) return 'not stored';
  return outage.events.map(({ text }) => text).join('; ') || null;
}

interface PhaseLine extends Phase {
  readonly load: LabelledLoad;
}

/** A column that would say nothing is left out. Returns null without a load. */
export function phasesTable(loads: readonly LabelledLoad[]): TitledTable | null {
  if (loads.length === 0) return null;
  const lines = loads.flatMap((load) => (load.timeline?.phases ?? []).map((phase): PhaseLine => ({ ...phase, load })));
  type Column = ColumnDefinition<PhaseLine>;
  const ifAny = (holds: (line: PhaseLine) => boolean, column: Column): Column[] => onlyIf(lines.some(holds), column);
  const ifVaries = (column: Column): Column[] => onlyIf(new Set(lines.map(column.value)).size > 1, column);
  const numeric = (heading: string, unit: string, value: Column['value']): Column => ({ heading, unit, isNumber: true, wrapAt: 4, value });
  const counted = (heading: string, member: keyof Phase): Column => numeric(heading, '', (line) => `${line[member] ?? 0}`);
  const done = numeric('done', 's', (line) => (line.events.length === 0 ? null : seconds(line.done_ms)));
  const stale = numeric('stale', '', (line) => (line.reads_stale === undefined ? null : staleText(line.reads_stale, line.reads_unjudged)));
  const ofWrites: readonly Column[] = [
    counted('writes', 'writes'),
    { ...counted('failed', 'failed'), isBrief: true, isBad: (line) => line.failed > 0 },
    ...ifAny((line) => line.unreplicated !== undefined, counted('unreplicated', 'unreplicated')),
    { ...numeric('mean', 'ms', (line) => latencyCell(line.mean_ms)), isBrief: true, isUnreliable: (line) => isUnreliable(line.load, line) },
    { ...numeric('p95', 'ms', (line) => latencyCell(line.p95_ms)), priority: 'lowest' },
  ];
  const columns: readonly Column[] = [
    ...labelColumns(loads, (line: PhaseLine) => line.load),
    numeric('from', 's', (line) => seconds(line.from_ms)),
    { heading: 'after', isBrief: true, value: (line) => eventsText(line) || 'start' },
    ...ifAny((line) => line.done_ms - line.from_ms >= SLOW_ACTION_MS, { ...done, priority: 'medium' }),
    ...ifAny((line) => line.quorum !== line.load.row.quorum, { ...counted('quorum in force', 'quorum'), wrapAt: 8, priority: 'high' }),
    ...ifVaries({ heading: 'leader', priority: 'low', value: (line) => line.leader }),
    ...ifVaries({ heading: 'down', priority: 'medium', value: (line) => line.down.join(' ') || null }),
    ...(lines.some((line) => line.writes > 0) ? ofWrites : []),
    ...ifAny((line) => line.lag !== undefined, {
      ...numeric('most lag', '', (line) => lagWithNode(line.lag)),
      wrapAt: 8,
      priority: 'high',
    }),
    ...ifAny((line) => line.reads > 0, { ...counted('reads', 'reads'), priority: 'high' }),
    ...ifAny(mayHaveStaleReads, { ...stale, isBrief: true }),
    ...ifAny((line) => line.reads_failed > 0, { ...counted('reads failed', 'reads_failed'), priority: 'high' }),
  ];
  const hasFailures = lines.some((line) => line.failed > 0);
  const hasUnexplainedMark = lines.some((line) => line.is_unreliable && isRowReliable(line.load, line));
  const hasBounds = lines.some((line) => lagBound(line.lag) ?? staleBound(line.reads_unjudged));
  const notes = [...onlyIf(hasFailures, DUE_NOTE), ...onlyIf(hasBounds, BOUND_NOTE), ...onlyIf(hasUnexplainedMark, OVERHEAD_NOTE)];
  return { title: titleWithWorkload(`Phases${ofStep(loads)}`, sweepsOf(loads)), table: tableOf(columns, lines, notes) };
}

function mayHaveStaleReads({ load, reads_stale: stale = 0 }: PhaseLine): boolean {
  return load.sweep.workload.read_from !== AT_LEADER || stale > 0;
}

/** Adds the notes that concern both outages and phases to the first of their tables. */
export function withLoadNotes({ title, table }: TitledTable, loads: readonly LabelledLoad[]): TitledTable {
  const isUnfinished = loads.some(({ timeline }) => timeline?.phases.some((phase) => phase.done_ms > timeline.ended_ms));
  const notes = [startNote(loads), ...table.notes, ...onlyIf(isUnfinished, UNFINISHED_NOTE), ...loadNotes(withOnly(loads))];
  return { title, table: { ...table, notes } };
}

export function isUnreliable(load: LabelledLoad, phase: Phase): boolean {
  return phase.is_unreliable === true || !isRowReliable(load, phase);
}

/** Judges the row in which the phase begins. */
function isRowReliable({ row: first, rows }: LabelledLoad, phase: Phase): boolean {
  const startsMs = rows.map((row) => row.began_ms - first.began_ms);
  return rows[partAt(startsMs, phase.from_ms)]?.verdict === 'ok';
}

/** Returns the sweeps of these loads without their other rows. An action can come too late for some rows of a sweep. */
function withOnly(loads: readonly LabelledLoad[]): BenchResult[] {
  return [...Map.groupBy(loads, ({ sweep }) => sweep)].map(([sweep, own]) => ({ ...sweep, results: own.flatMap(({ rows }) => rows) }));
}

function onlyIf<Item>(isWanted: boolean, item: Item): Item[] {
  return isWanted ? [item] : [];
}

function seconds(atMs: number): string {
  return (atMs / 1000).toFixed(1);
}
