/**
 * The table with which every report of loads begins. Each line has the labels that tell it from the others, and then the values of
 * columns.ts. `phasesTable` is the same table with the phases of all loads.
 *
 * A condition stands in the title if all lines share it. A condition of the load that only differs between the steps stands in a note, and
 * any other condition in a column.
 */

import { isFault } from '../../../cluster/model/action.ts';
import { capitalised, shortened } from '../../../lib/text.ts';
import {
  CONDITIONS,
  type ConditionName,
  describeConditions,
  differingConditions,
  pickConditions,
  sharedConditions,
} from '../../analysis/conditions.ts';
import type { Run } from '../../analysis/loads.ts';
import { withoutFailureCaveat } from '../../analysis/rows/caveats.ts';
import type { BenchResult, Row, Timeline } from '../../analysis/schemas/result-schema.ts';
import { conditionColumn, titleWithConditions } from '../captions.ts';
import { isScenario } from '../classify.ts';
import { explainRowLocks } from '../explain/engine.ts';
import { explainCaveats, explainFailures } from '../explain/load.ts';
import { BOUND_NOTE, secondsText } from '../format.ts';
import { hasCurve, sweptHeading } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { lagCellNotes, rampDownNotes } from '../tables/metric-notes.ts';
import { CAVEAT_MARK, NOISE_NOTE, THIN_NOTE, type TitledTable, tableOf } from '../tables/table.ts';
import { type ColumnGroup, type Line, type LoadColumn, valueColumns } from './columns.ts';
import { hasWrites } from './exposure.ts';
import {
  conditionIn,
  distinctSweeps,
  eventsText,
  isOneOfRows,
  type LabelledLoad,
  labelledConditions,
  labelledLoads,
  startNote,
} from './labels.ts';
import {
  beginsLoad,
  isRowReliable,
  type LoadMeasurement,
  loadMeasurements,
  omitsTimeouts,
  phaseMeasurements,
} from './load-measurements.ts';

/** The table of all phases has the whole text of longer events. */
const MAX_EVENTS_LENGTH = 28;

/** The name of an engine stands for these conditions. A database has constant delays in place of the planned ones, as its chart says. */
const OF_ENGINE: readonly ConditionName[] = ['store', 'settings', 'delay'];

const DUE_NOTE = 'A request counts in the phase of its start, even if a later event hit it.';
const UNFINISHED_NOTE = 'A load ended before an action was done: use a longer load.';
const OVERHEAD_NOTE = `${CAVEAT_MARK} The overhead of a write is more than a sixth of this mean: use longer delays.`;
const LONG_FAILURES_NOTE = `${CAVEAT_MARK} This mean leaves out writes that waited longer than it, and then failed.`;

/**
 * Returns null without loads. If no load writes, the latencies are those of the reads.
 * @param legend the first notes below the table
 */
export function loadTable(run: Run, groups: readonly ColumnGroup[] = [], legend: readonly string[] = []): TitledTable | null {
  const loads = labelledLoads(run);
  if (loads.length === 0) return null;
  const isOfWrites = loads.some(hasWrites);
  const measurements = loadMeasurements(loads).map((measurement) => (isOfWrites ? measurement : withLatencyOfReads(measurement)));
  const lines = measurements.map((measurement, index): Line => ({ ...measurement, above: measurements[index - 1] }));
  const inColumns = conditionsInColumns(lines, run);
  const columns = [...labelColumns(lines, inColumns, run), ...valueColumns(loads, groups)];
  const notes = [
    ...legend,
    ...stepNotes(loads, inColumns),
    ...rowNotes(loads),
    ...cellNotes(lines),
    ...rampDownNotes(loads.flatMap(({ rows }) => rows)),
    ...lagCellNotes(lines.map(({ lag }) => lag)),
  ];
  // The title of a benchmark's report has its cluster.
  const isInTitle = (name: ConditionName): boolean =>
    !inColumns.includes(name) && (isScenario(run) || CONDITIONS[name].of === 'load' || name === 'quorum');
  const subject = isOfWrites ? 'Latency in ms' : 'Latency of reads in ms';
  const title = titleWithConditions(subject, pickConditions(sharedConditions(loads), isInTitle), distinctSweeps(loads));
  return { title, table: tableOf(columns, lines, notes) };
}

/** Returns null if no load has phases. */
export function phasesTable(run: Run): TitledTable | null {
  const loads = labelledLoads(run).filter(({ timeline }) => timeline !== undefined);
  if (loads.length === 0) return null;
  const lines = loads.flatMap(phaseMeasurements);
  const values = valueColumns(loads, ['reads', 'phases']).filter(({ isOfWholeLoad }) => !isOfWholeLoad);
  const labels = [nameColumn(Number.POSITIVE_INFINITY), ...conditionColumns(labelledConditions(loads), lines)];
  return {
    title: 'Phases, with the latency in ms',
    table: tableOf([...labels, ...values], lines, [startNote(loads), ...cellNotes(lines)]),
  };
}

function withLatencyOfReads(measurement: LoadMeasurement): LoadMeasurement {
  const reads = measurement.wholeRow?.reads;
  if (reads == null) return measurement;
  const { avg_latency_ms: mean, median_latency_ms: median, p95_latency_ms: p95, p99_latency_ms: p99 } = reads;
  return { ...measurement, mean_ms: mean, median_ms: median, p95_ms: p95, p99_ms: p99 };
}

function conditionsInColumns(lines: readonly Line[], run: Run): ConditionName[] {
  const loads = lines.map(({ load }) => load);
  const withinSteps = [...Map.groupBy(loads, ({ step }) => step).values()].flatMap(differingConditions);
  const names = labelledConditions(loads).filter((name) => {
    if (loads.some(({ swept }) => name in swept) || withinSteps.includes(name)) return true;
    return CONDITIONS[name].of === 'cluster' && !(run.compares_engines && OF_ENGINE.includes(name));
  });
  const hasQuorum = variesInQuorum(lines) || (!isScenario(run) && loads.some(({ sweep }) => sweep.sweep.parameter === 'quorum'));
  return hasQuorum ? [...new Set([...names, 'quorum' as const])] : names;
}

function variesInQuorum(lines: readonly Line[]): boolean {
  return new Set(lines.flatMap(({ quorum }) => quorum ?? [])).size > 1;
}

/** The table of a single sweep begins with the swept value, and any other table with the names of the steps. */
function labelColumns(lines: readonly Line[], names: readonly ConditionName[], run: Run): LoadColumn[] {
  const [sweep, ...others] = distinctSweeps(lines.map(({ load }) => load));
  if (sweep === undefined) return [];
  if (others.length === 0 && (hasCurve(sweep) || !isScenario(run))) {
    const unswept = names.filter((name) => name !== sweep.sweep.parameter);
    return [{ ...sweptHeading(sweep), value: ({ load }) => load.row.value }, ...conditionColumns(unswept, lines)];
  }
  const name: LoadColumn = run.compares_engines
    ? { heading: 'store', value: ({ load }) => load.sweep.name }
    : nameColumn(MAX_EVENTS_LENGTH);
  return [name, ...conditionColumns(names, lines)];
}

/** The first line of a load has the name of its step, and each further one the events that began it. */
function nameColumn(maxEventsLength: number): LoadColumn {
  const value = ({ load, phase, isTotal }: Line): string => {
    if (isTotal) return 'whole load';
    return phase?.index ? `+${secondsText(phase.from_ms)} s ${shortened(eventsText(phase), maxEventsLength - 1)}` : load.sweep.step;
  };
  return { heading: 'load', value };
}

/**
 * The quorum and the nodes that are down can change during a load, so each phase shows them. Any other condition is shown only in the first
 * line of its load. A narrow terminal keeps the quorum, and what was swept.
 */
function conditionColumns(names: readonly ConditionName[], lines: readonly Line[]): LoadColumn[] {
  const cellOf = (name: ConditionName, line: Line): string | null | undefined => {
    if (line.isTotal) return '';
    if (name === 'quorum') return `${line.quorum}`;
    if (name === 'down') return line.load.swept.down ?? line.down;
    return beginsLoad(line) ? conditionIn(line.load, name) : '';
  };
  return [...new Set(variesInQuorum(lines) && lines.some(({ phase }) => phase) ? [...names, 'quorum' as const] : names)].map((name) => ({
    ...conditionColumn(name, (line: Line) => cellOf(name, line)),
    priority: name === 'quorum' || lines.some(({ load }) => name in load.swept) ? 'essential' : 'high',
  }));
}

/** Returns a note for each step with the conditions of its load that neither the title nor a column has, and with the actions that no line shows. */
function stepNotes(loads: readonly LabelledLoad[], inColumns: readonly ConditionName[]): string[] {
  const differing = differingConditions(loads).filter((name) => CONDITIONS[name].of === 'load' && !inColumns.includes(name));
  const steps = [...Map.groupBy(loads, ({ sweep }) => sweep.step)].flatMap(([step, ofStep]) => {
    const shared = sharedConditions(ofStep);
    // The fraction of reads is worded together with their place.
    const isNamed = (name: ConditionName): boolean =>
      differing.includes(name) || (name === 'read_from' && differing.includes('read_share') && Number(shared.read_share) > 0);
    const phrases = describeConditions(pickConditions(shared, isNamed));
    if (shared.actions != null && ofStep.some(({ sweep }) => hasCurve(sweep))) phrases.push(`during each row, ${shared.actions}`);
    if (shared.after != null) phrases.push(`after ${ofStep.some(isOneOfRows) ? 'each row' : 'the load'}, ${shared.after}`);
    return phrases.length === 0 ? [] : [{ step, text: phrases.join(', ') }];
  });
  const notes = [...Map.groupBy(steps, ({ text }) => text)].map(([text, same]) =>
    loads[0]?.step === '' ? `${capitalised(text)}.` : `${same.map(({ step }) => step).join(', ')}: ${text}.`,
  );
  const hasHiddenPhases = loads.some(({ sweep, timeline }) => hasCurve(sweep) && timeline !== undefined);
  return hasHiddenPhases ? [...notes, 'The phases of each row are in the report, and in the output of --wide.'] : notes;
}

/** Explains row locks, failed writes and unreliable means. */
export function sweepNotes(sweeps: readonly BenchResult[]): string[] {
  const all = sweeps.map(analyseSweep);
  const remarks = [...new Set(all.map(explainRowLocks)), explainFailures({ rows: all.flatMap(({ rows }) => rows) })];
  return [...remarks.filter((note) => note !== null), ...explainCaveats(all)];
}

/** For a load with phases, `cellNotes` explains the long failures instead. */
function rowNotes(loads: readonly LabelledLoad[]): string[] {
  const withPhases = new Set(loads.flatMap(({ timeline }) => timeline?.load ?? []));
  const withoutRepeatedNote = (row: Row): Row => (withPhases.has(row.load.name) ? withoutFailureCaveat(row) : row);
  return sweepNotes(distinctSweeps(loads).map((sweep) => ({ ...sweep, results: sweep.results.map(withoutRepeatedNote) })));
}

/** Explains the signs in the cells, and the lines that could be misread. table.ts removes the note of a sign that no shown cell has. */
function cellNotes(lines: readonly Line[]): string[] {
  const notes: string[] = [];
  // A phase has `is_unreliable` if too much of its mean is overhead. If its whole row is unreliable, `rowNotes` explains the mark instead.
  if (lines.some(({ load, phase }) => phase?.is_unreliable && isRowReliable(load, phase.from_ms))) notes.push(OVERHEAD_NOTE);
  if (lines.some(omitsTimeouts)) notes.push(LONG_FAILURES_NOTE);
  if (lines.some(({ phase }) => phase?.failed_later)) notes.push(DUE_NOTE);
  const timelines = lines.flatMap(({ load }) => load.timeline ?? []);
  // A missed fault is a caveat of its row.
  const hasUnfinishedAction = ({ phases, ended_ms: endedMs }: Timeline): boolean =>
    phases.some(({ done_ms: doneMs, events }) => doneMs > endedMs && !events.every(isFault));
  if (timelines.some(hasUnfinishedAction)) notes.push(UNFINISHED_NOTE);
  return [...notes, THIN_NOTE, NOISE_NOTE, BOUND_NOTE];
}
