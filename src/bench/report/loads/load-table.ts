/**
 * The table with which every report of loads begins. Each line has the labels that tell it from the others, and then the values of
 * columns.ts. `phasesTable` is the same table with the phases of all loads.
 *
 * A condition stands in the title if all lines share it. A condition of the load that only differs between the steps stands below the
 * title, and any other condition in a column.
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
import { readsOwnWrites } from '../../analysis/followers/late-reads.ts';
import { isDisturbed, type Run } from '../../analysis/loads.ts';
import { canChange, isWriteLatency } from '../../analysis/metrics/marks.ts';
import type { Doubt } from '../../analysis/metrics/measurement.ts';
import type { RowMetric } from '../../analysis/metrics/row-metric.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { withCaveatsWhere, withoutFailureCaveat } from '../../analysis/rows/caveats.ts';
import type { BenchResult, Phase, Row, Timeline } from '../../analysis/schemas/result-schema.ts';
import { unacceptedFindings } from '../../analysis/verdict/decide.ts';
import { actionLines, conditionColumn } from '../captions.ts';
import { isScenario } from '../classify.ts';
import { titles } from '../condensed-title.ts';
import { explainRowLocks } from '../explain/engine.ts';
import { explainCaveats, explainFailures } from '../explain/load.ts';
import { secondsText } from '../format.ts';
import { hasCurve, seriesOf, sweptColumn } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { lackingNotes, poolingNote } from '../tables/spread.ts';
import {
  CAVEAT_MARK,
  type Matrices,
  type Table,
  type TitledTable,
  tableOf,
  withNotesAtEnd,
  withoutHiddenColumns,
} from '../tables/table.ts';
import {
  type ColumnGroup,
  type Line,
  type LoadColumn,
  matrixColumns,
  namedColumns,
  plannedColumns,
  withJudgedColumns,
  withoutThinColumns,
  withSpreadColumns,
} from './columns.ts';
import { hasWrites } from './exposure.ts';
import {
  conditionIn,
  distinctSweeps,
  eventsText,
  inStep,
  interruptionLines,
  type LabelledLoad,
  labelledConditions,
  labelledLoads,
  startNote,
} from './labels.ts';
import { doubtsAt, omitsTimeouts, phaseMeasurements, wholeMeasurement } from './load-measurements.ts';
import { matrixOf, matrixSteps } from './matrix.ts';

interface Contents {
  readonly values: readonly LoadColumn[];
  readonly notes: readonly string[];
}

/** The table of all phases has the whole text of longer events. */
const MAX_EVENTS_LENGTH = 26;

/** A fault that takes longer than this has both of its times in the label of its phase. */
const PROMPT_FAULT_MS = 100;

/** The name of an engine stands for these conditions. A database has constant delays in place of the planned ones, as its chart says. */
const OF_ENGINE: readonly ConditionName[] = ['store', 'settings', 'delay'];

const DUE_NOTE = 'A request counts in the phase of its start, even if a later event hit it.';
const UNFINISHED_NOTE = 'A load ended before an action was done: use a longer load.';
const OVERHEAD_NOTE = `${CAVEAT_MARK} The overhead of a write is more than a sixth of this mean: use longer delays.`;
const LONG_FAILURES_NOTE = `${CAVEAT_MARK} This mean leaves out writes that waited longer than it, and then failed.`;

/**
 * Returns the table with the columns that follow from the plan; null without loads. If no load writes, the latencies are those of the reads.
 * @param legend the first notes below the table
 */
export function loadTable(run: Run, groups: readonly ColumnGroup[] = [], legend: readonly string[] = []): TitledTable | null {
  if (run.loads.length === 0) return null;
  const all = linesOf(run);
  const isOfWrites = all.some(({ load }) => hasWrites(load));
  const lines = isOfWrites ? all : all.map(withLatencyOfReads);
  const subject = isOfWrites ? 'Latency in ms' : 'Latency of reads in ms';
  const isShortened = isScenario(run) && run.metrics === undefined;
  const valuesOf = (listed: readonly Line[]): LoadColumn[] =>
    isShortened ? withoutThinColumns(plannedColumns(listed, groups), listed) : plannedColumns(listed, groups);
  const notes = [
    ...legend,
    ...seriesNotes(valuesOf(lines), lines),
    ...sweepNotes(sweepsOf(lines), { countsRows: isScenario(run) }),
    ...meanNotes(lines),
  ];
  return {
    ...titledTable(run, subject, lines, { values: valuesOf(lines), notes }),
    matrices: matricesOf(run, lines, { subject, valuesOf, columnsOf: matrixColumns, named: [], legend, failures: true }),
  };
}

/** Returns the table with the columns that the field `metrics` names; null without any. Expected failures get no note. */
export function namedTable(run: Run, named: readonly RowMetric[], legend: readonly string[]): TitledTable | null {
  const subject = named[0]?.title;
  if (run.loads.length === 0 || subject === undefined) return null;
  const { findings = [] } = run;
  const lines = linesOf(run);
  const valuesOf = (listed: readonly Line[]): LoadColumn[] => namedColumns(listed, named, findings);
  const failures = unacceptedFindings(findings).some(({ kind }) => kind === 'failed_writes');
  const values = valuesOf(lines);
  return {
    ...titledTable(run, subject, lines, { values, notes: [...legend, ...notesOn(values, lines, failures)] }),
    matrices: matricesOf(run, lines, { subject, valuesOf, columnsOf: valuesOf, named, legend, failures }),
  };
}

interface MatrixLayout {
  /** The title and the columns of the list of the lines that are in no matrix. */
  readonly subject: string;
  readonly valuesOf: (lines: readonly Line[]) => readonly LoadColumn[];
  /** Each column of a step's lines becomes a matrix. */
  readonly columnsOf: (lines: readonly Line[]) => readonly LoadColumn[];
  /** The metrics of the field `metrics`. */
  readonly named: readonly RowMetric[];
  readonly legend: readonly string[];
  /** True if a note says why writes failed. */
  readonly failures: boolean;
}

/** Returns undefined unless a step of a scenario sweeps two parameters. */
function matricesOf(run: Run, lines: readonly Line[], layout: MatrixLayout): Matrices | undefined {
  const { subject, valuesOf, columnsOf, named, legend, failures } = layout;
  const loads = lines.flatMap((line) => (line.phase ? [] : { ...line, step: line.load.step, swept: line.load.swept }));
  const steps = (isScenario(run) ? matrixSteps(loads) : []).map((rows) => ({ rows, columns: columnsOf(rows) }));
  if (steps.length === 0) return undefined;
  const tables = steps.flatMap(({ rows, columns }, index) =>
    withNotesAtEnd(matricesOfStep(run, rows, columns), [...(index === 0 ? legend : []), ...notesOn(columns, rows, failures)]),
  );
  const others = lines.filter(({ load }) => !steps.some(({ rows }) => rows[0]?.step === load.step));
  const values = others.length === 0 ? [] : valuesOf(others);
  const listOfOthers = (notes: readonly string[]): TitledTable[] =>
    others.length === 0 ? [] : [titledTable(run, subject + inStep(others.map(({ load }) => load)), others, { values, notes })];

  const isNamed = ({ metric, heading }: LoadColumn): boolean => named.some((each) => each === metric && each.heading === heading);
  const namedLast = (columns: readonly LoadColumn[]): LoadColumn[] => columns.toSorted((a, b) => Number(isNamed(a)) - Number(isNamed(b)));
  const list = listOfOthers([]).map((each) => ({ ...each, table: withoutHiddenColumns(each.table) }));
  const matrices = steps.flatMap(({ rows, columns }) => matricesOfStep(run, rows, namedLast(columns)));
  const ordered = named.length === 0 ? [...matrices, ...list] : [...list, ...matrices];
  const allColumns = [...values, ...steps.flatMap(({ columns }) => columns)];
  return {
    tables,
    otherRows: listOfOthers(notesOn(values, others, failures))[0] ?? null,
    inTerminal: withNotesAtEnd(ordered, [...legend, ...notesOn(allColumns, lines, failures)]),
  };
}

/** Returns a matrix for each column. The first one has the conditions of the step. */
function matricesOfStep(
  run: Run,
  rows: readonly (Line & Pick<LabelledLoad, 'step' | 'swept'>)[],
  columns: readonly LoadColumn[],
): TitledTable[] {
  return columns.map((column, index) => {
    const subject = matrixSubject(column) + inStep(rows);
    const table = matrixOf(rows, { ...column, notes: column.notesOn?.(rows) ?? [] });
    return { ...(index === 0 ? titledTable(run, subject, rows, { values: [], notes: [] }) : { title: subject }), table };
  });
}

/** The cells of a latency and of a rate have no unit, so the title has it. */
function matrixSubject({ metric, heading }: LoadColumn): string {
  const { title = heading, isLatency, unit } = metric ?? {};
  if (unit === 'per second') return `${title} in ${heading}`;
  return isLatency ? `${title} in ms` : title;
}

/** Explains the marks that these columns have, and no others. With `failures`, it also says why writes failed. */
function notesOn(columns: readonly LoadColumn[], lines: readonly Line[], failures: boolean): string[] {
  const metrics = columns.flatMap(({ metric }) => metric ?? []);
  const isMarked = (doubt: Doubt): boolean => metrics.some((metric) => canChange(doubt, metric));
  // Any caveat marks the stale reads of `read_after`.
  const withShownCaveats = (row: Row): Row =>
    withCaveatsWhere(row, ({ code }) => isMarked(code) || (readsOwnWrites(row) && isMarked('late_reads')));
  const sweeps = sweepsOf(lines).map((sweep) => ({ ...sweep, results: sweep.results.map(withShownCaveats) }));
  const hasLatency = metrics.some(isWriteLatency);
  return [
    ...seriesNotes(columns, lines),
    ...sweepNotes(sweeps, { failures, rowLocks: hasLatency, countsRows: true }),
    ...(hasLatency ? meanNotes(lines) : []),
  ];
}

/** Returns nothing for a single run. */
function seriesNotes(columns: readonly LoadColumn[], lines: readonly Line[]): string[] {
  const series = seriesOf(lines[0]?.load.sweep);
  if (series === undefined) return [];
  const shown = columns.filter(({ priority }) => priority !== 'hidden');
  const pooledLines = lines.map((line) => ({
    name: line.load.row.row,
    runs: line.runs?.length ?? 0,
    values: new Map(shown.map(({ heading, read }) => [heading, read?.(line)?.runs?.length ?? 0])),
  }));
  return [poolingNote(shown.flatMap(({ metric }) => metric ?? [])), ...lackingNotes(pooledLines, series.size)];
}

/** Returns null if no load has phases. */
export function phasesTable(run: Run): TitledTable | null {
  const loads = labelledLoads(run).filter(({ timeline }) => timeline !== undefined);
  if (loads.length === 0) return null;
  const lines = loads.flatMap((load) => [wholeMeasurement(load), ...phaseMeasurements(load)]);
  const values = plannedColumns(lines, ['reads', 'phases']).filter(
    ({ metric }) => metric === undefined || metric.isOfPhases || metric === rowMetric('gap'),
  );
  const labels = [nameColumn(Number.POSITIVE_INFINITY), ...conditionColumns(labelledConditions(loads), lines)];
  return {
    title: 'Phases, with the latency in ms',
    table: tableOfLines([...labels, ...values], lines, [startNote(loads), ...rowLockNotes(sweepsOf(lines)), ...meanNotes(lines)]),
  };
}

/** A sweep has only a line for each row. Any other load also has a line for each of its phases. */
function linesOf(run: Run): Line[] {
  const estimated = run.facts?.estimatedQuorums ?? [];
  return labelledLoads(run).flatMap((load, index, loads): Line[] => {
    const previous = loads[index - 1];
    const isCompared = previous?.sweep === load.sweep && !isDisturbed(previous) && !isDisturbed(load);
    const above = isCompared ? wholeMeasurement(previous) : undefined;
    const whole = { ...wholeMeasurement(load), above, isEstimate: estimated.includes(load.row.quorum) };
    return hasCurve(load.sweep) ? [whole] : [whole, ...phaseMeasurements(load)];
  });
}

function titledTable(run: Run, subject: string, lines: readonly Line[], { values, notes }: Contents): TitledTable {
  const loads = [...new Set(lines.map(({ load }) => load))];
  const inColumns = conditionsInColumns(lines, run);
  // The title of a benchmark's report has its cluster.
  const isInTitle = (name: ConditionName): boolean =>
    !inColumns.includes(name) && (isScenario(run) || CONDITIONS[name].of === 'load' || name === 'quorum');
  const withoutPhases = loads.filter(({ sweep, runs }) => hasCurve(sweep) || runs !== undefined);
  return {
    ...titles(run, subject, pickConditions(sharedConditions(loads), isInTitle), distinctSweeps(loads)),
    subtitle: [
      ...stepLines(loads, inColumns),
      ...actionLines(withoutPhases, ['actions']),
      ...actionLines(loads, ['after']),
      ...interruptionLines(loads),
    ],
    table: tableOfLines(
      [...labelColumns(lines, inColumns, run), ...withSpreadColumns(withJudgedColumns(values, run), lines)],
      lines,
      notes,
    ),
  };
}

function tableOfLines(columns: readonly LoadColumn[], lines: readonly Line[], notes: readonly string[]): Table {
  const withNotes = columns.map((column) => ({ ...column, notes: column.notesOn?.(lines) ?? [] }));
  return tableOf(withNotes, lines, [...notes, ...phaseNotes(lines)]);
}

function withLatencyOfReads(measurement: Line): Line {
  const reads = measurement.wholeRow?.reads;
  if (reads == null) return measurement;
  const runs = measurement.runs?.map(withLatencyOfReads);
  const { avg_latency_ms: mean, median_latency_ms: median, p95_latency_ms: p95, p99_latency_ms: p99 } = reads;
  return { ...measurement, runs, mean_ms: mean, median_ms: median, p95_ms: p95, p99_ms: p99 };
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

/** The table of a single sweep begins with the swept value. The names of the steps have a column if they differ, or head phases. */
function labelColumns(lines: readonly Line[], names: readonly ConditionName[], run: Run): LoadColumn[] {
  const [sweep, ...others] = distinctSweeps(lines.map(({ load }) => load));
  if (sweep === undefined) return [];
  if (others.length === 0 && (hasCurve(sweep) || !isScenario(run))) {
    const unswept = names.filter((name) => name !== sweep.sweep.parameter);
    return [sweptColumn(sweep, ({ load }: Line) => load.row), ...conditionColumns(unswept, lines)];
  }
  const conditions = conditionColumns(names, lines);
  if (run.compares_engines) return [{ heading: 'store', value: ({ load }) => load.sweep.name }, ...conditions];
  const needsNames = conditions.length === 0 || lines.some(({ load, phase }) => load.step !== '' || phase);
  return needsNames ? [nameColumn(MAX_EVENTS_LENGTH), ...conditions] : conditions;
}

/** The line of a load has the name of its step, and the line of a phase the events that began it. */
function nameColumn(maxEventsLength: number): LoadColumn {
  const value = ({ load, phase }: Line): string => {
    if (phase === undefined) return load.sweep.step;
    return phase.index === 0 ? 'at first' : `+${phaseTimes(phase)} s ${shortened(eventsText(phase), maxEventsLength - 1)}`;
  };
  return { heading: 'load', value, isIndented: ({ phase }) => phase !== undefined };
}

/** The successful requests before a fault is done count in the earlier phase, so a slow fault gets a text like `0.5 to 2.5`. */
function phaseTimes({ from_ms: fromMs, done_ms: doneMs, events }: Phase): string {
  const isLate = events.some(isFault) && doneMs - fromMs > PROMPT_FAULT_MS;
  return isLate ? `${secondsText(fromMs)} to ${secondsText(doneMs)}` : secondsText(fromMs);
}

/**
 * The quorum and the nodes that are down can change during a load, so each phase shows them. Any other condition is shown only in the
 * line of its load. A narrow terminal keeps the quorum, and what was swept.
 */
function conditionColumns(names: readonly ConditionName[], lines: readonly Line[]): LoadColumn[] {
  const cellOf = (name: ConditionName, line: Line): string | null | undefined => {
    const isAbovePhases = line.phase === undefined && lines.some(({ load, phase }) => phase && load === line.load);
    if (name === 'quorum') return isAbovePhases && line.quorum === undefined ? '' : `${line.quorum}`;
    if (name === 'down') return line.load.swept.down ?? (isAbovePhases ? '' : line.down);
    return line.phase ? '' : conditionIn(line.load, name);
  };
  return [...new Set(variesInQuorum(lines) && lines.some(({ phase }) => phase) ? [...names, 'quorum' as const] : names)].map((name) => ({
    ...conditionColumn(name, (line: Line) => cellOf(name, line)),
    priority: name === 'quorum' || lines.some(({ load }) => name in load.swept) ? 'essential' : 'high',
  }));
}

/** Returns a line for each step with the conditions of its load that neither the title nor a column has. */
function stepLines(loads: readonly LabelledLoad[], inColumns: readonly ConditionName[]): string[] {
  const differing = differingConditions(loads).filter((name) => CONDITIONS[name].of === 'load' && !inColumns.includes(name));
  const steps = [...Map.groupBy(loads, ({ sweep }) => sweep.step)].flatMap(([step, ofStep]) => {
    const shared = sharedConditions(ofStep);
    // The fraction of reads is worded together with their place.
    const isNamed = (name: ConditionName): boolean =>
      differing.includes(name) || (name === 'read_from' && differing.includes('read_share') && Number(shared.read_share) > 0);
    const phrases = describeConditions(pickConditions(shared, isNamed), shared);
    return phrases.length === 0 ? [] : [{ step, text: phrases.join(', ') }];
  });
  return [...Map.groupBy(steps, ({ text }) => text)].map(([text, same]) =>
    loads[0]?.step === '' ? capitalised(text) : `${same.map(({ step }) => step).join(', ')}: ${text}`,
  );
}

/** Explains row locks, failed writes, and why values are unreliable. */
export function sweepNotes(sweeps: readonly BenchResult[], { failures = true, rowLocks = true, countsRows = false } = {}): string[] {
  const all = sweeps.map(analyseSweep);
  const causes = failures ? explainFailures({ rows: all.flatMap(({ rows }) => rows) }) : null;
  const notes = [...(rowLocks ? rowLockNotes(sweeps) : []), causes, ...explainCaveats(all, { countsRows })];
  return notes.filter((note) => note !== null);
}

function rowLockNotes(sweeps: readonly BenchResult[]): string[] {
  return [...new Set(sweeps.flatMap((sweep) => explainRowLocks(analyseSweep(sweep)) ?? []))];
}

/** For a load with phases, `meanNotes` explains the long failures, so its rows lose that caveat. */
function sweepsOf(lines: readonly Line[]): BenchResult[] {
  const loads = lines.map(({ load }) => load);
  const withPhases = new Set(loads.flatMap(({ timeline }) => timeline?.load ?? []));
  const withoutRepeatedNote = (row: Row): Row => (withPhases.has(row.load.name) ? withoutFailureCaveat(row) : row);
  return distinctSweeps(loads).map((sweep) => ({ ...sweep, results: sweep.results.map(withoutRepeatedNote) }));
}

/** A phase has `is_unreliable` if too much of its mean is overhead. If its whole row is unreliable, `sweepNotes` explains the mark instead. */
function meanNotes(lines: readonly Line[]): string[] {
  const hasOverhead = lines.some(({ load, phase }) => phase?.is_unreliable && doubtsAt(load, phase.from_ms).length === 0);
  return [...(hasOverhead ? [OVERHEAD_NOTE] : []), ...(lines.some(omitsTimeouts) ? [LONG_FAILURES_NOTE] : [])];
}

/** Explains the lines that could be misread. */
function phaseNotes(lines: readonly Line[]): string[] {
  // A missed fault is a caveat of its row.
  const hasUnfinishedAction = ({ phases, ended_ms: endedMs }: Timeline): boolean =>
    phases.some(({ done_ms: doneMs, events }) => doneMs > endedMs && !events.every(isFault));
  const isUnfinished = lines.some(({ load }) => load.timeline && hasUnfinishedAction(load.timeline));
  return [...(lines.some(({ phase }) => phase?.failed_later) ? [DUE_NOTE] : []), ...(isUnfinished ? [UNFINISHED_NOTE] : [])];
}
