/**
 * The table of what happened in a scenario, with one measurement (a phase, or a whole load) per line. A column appears only if a
 * measurement has a value for it. A narrow terminal never leaves out failed, lost or stale requests.
 *
 * There are two tables: `loadTable` begins the report, and `phasesTable` has every phase and every column.
 */

import { list } from '../../../lib/text.ts';
import { type ConditionName, readPlaceText, sharedConditions } from '../../analysis/conditions.ts';
import { hasLost, lostIn, totalOf } from '../../analysis/loads.ts';
import { REPORTED_METRICS, type ReportedMetricName } from '../../analysis/metrics/reported-metrics.ts';
import { withoutFailureCaveat } from '../../analysis/rows/caveats.ts';
import { isThinPercentile } from '../../analysis/rows/row-reliability.ts';
import type { LossCount, Outage, Row, RowValues } from '../../analysis/schemas/result-schema.ts';
import { AT_LEADER } from '../../analysis/schemas/sweep-schema.ts';
import { conditionColumn, titleWithCluster } from '../captions.ts';
import { BOUND_NOTE, durationText, latencyCell, numberText, secondsText, short } from '../format.ts';
import { metricCell } from '../metric-text.ts';
import { lostCell, UNENDED_OUTAGE } from '../tables/columns.ts';
import { loadNotes } from '../tables/latency-tables.ts';
import { lagCellNotes } from '../tables/metric-notes.ts';
import { CAVEAT_MARK, type ColumnDefinition, type ColumnNote, type Table, THIN_NOTE, type TitledTable, tableOf } from '../tables/table.ts';
import { areSteady, isQuorumSweep } from './experiments.ts';
import { conditionIn, conditionPriority, distinctSweeps, eventsText, type LabelledLoad, labelledConditions, startNote } from './labels.ts';
import {
  beginsLoad,
  endsLoad,
  isRowReliable,
  type LoadMeasurement,
  loadMeasurements,
  omitsTimeouts,
  phaseMeasurements,
} from './load-measurements.ts';
import { notableMetrics } from './notable-metrics.ts';

interface LoadColumn extends ColumnDefinition<LoadMeasurement> {
  /** The cell in the line `whole load` of a load with phases; empty by default. */
  readonly total?: (load: LabelledLoad) => string;
  /** True if only a whole load has a value. A load with phases then gets the line `whole load`. */
  readonly isOfWholeLoad?: true;
}

type MeasurementsTest = (measurements: readonly LoadMeasurement[]) => boolean;

/** A column that appears if at least one of `isShown`, `metric` and `neededBy` asks for it. */
interface OptionalColumn extends LoadColumn {
  readonly isShown?: MeasurementsTest;
  /** The column appears if this metric is notable. */
  readonly metric?: ReportedMetricName;
  /** The column appears, even in a narrow terminal, if the headline names one of these metrics. */
  readonly neededBy?: readonly ReportedMetricName[];
  /** True if only the table of all phases has it. */
  readonly isDetail?: true;
}

/** The table of all phases says when actions finished if one took at least this long. */
const SLOW_ACTION_MS = 500;
/** The table of all phases has the whole text of longer events. */
const MAX_EVENTS_LENGTH = 28;

const DUE_NOTE = 'A request counts in the phase of its start, even if a later event hit it.';
const UNFINISHED_NOTE = 'A load ended before an action was done: use a longer load.';
const OVERHEAD_NOTE = `${CAVEAT_MARK} The overhead of a write is more than a sixth of this mean: use longer delays.`;
const LONG_FAILURES_NOTE = `${CAVEAT_MARK} This mean leaves out writes that waited longer than it, and then failed.`;

const NUMBER = { isNumber: true, wrapAt: 6 } as const;
const FAILURE_COLUMN = { ...NUMBER, isBrief: true } as const;

const COLUMNS: readonly OptionalColumn[] = [
  {
    heading: 'done',
    unit: 's',
    ...NUMBER,
    isDetail: true,
    isShown: inAnyMeasurement((measurement) => measurement.done_ms - measurement.from_ms >= SLOW_ACTION_MS),
    value: (measurement) => (beginsLoad(measurement) ? null : secondsText(measurement.done_ms)),
  },
  { heading: 'leader', isDetail: true, isShown: varies(({ leader }) => leader), value: ({ leader }) => leader },
  {
    heading: 'writes',
    ...NUMBER,
    isShown: inAnyMeasurement(({ writes }) => writes),
    value: ({ writes }) => `${writes}`,
    total: ({ rows }) => `${totalOf(rows, 'requests')}`,
  },
  {
    heading: 'failed',
    ...FAILURE_COLUMN,
    isShown: inAnyMeasurement(({ failed }) => failed),
    isBad: ({ failed }) => failed > 0,
    value: ({ failed }) => `${failed}`,
    total: ({ rows }) => `${totalOf(rows, 'fails')}`,
  },
  {
    heading: 'unreplicated',
    ...FAILURE_COLUMN,
    isShown: inAnyMeasurement(({ unreplicated }) => unreplicated),
    value: ({ unreplicated = 0 }) => `${unreplicated}`,
  },
  { ...lossColumn('lost', lostIn), isShown: inAnyMeasurement(({ load }) => load.has_new_leader || hasLost(load)) },
  lossColumn('lost later', (row) => row.lost_writes?.later),
  { heading: 'write outage', ...FAILURE_COLUMN, isShown: inAnyMeasurement(({ outages }) => outages.length), value: outagesCell },
  {
    heading: 'mean',
    unit: 'ms',
    ...NUMBER,
    isBrief: true,
    isShown: inAnyMeasurement(({ writes }) => writes),
    isUnreliable: ({ isMeanUnreliable }) => isMeanUnreliable,
    value: (measurement) => latencyCell(measurement.mean_ms),
  },
  {
    heading: 'p95',
    unit: 'ms',
    ...NUMBER,
    isDetail: true,
    isShown: inAnyMeasurement(({ writes }) => writes),
    isThin: ({ writes, failed }) => isThinPercentile(95, writes - failed),
    value: (measurement) => latencyCell(measurement.p95_ms),
  },
  {
    heading: 'writes',
    unit: '/s',
    ...NUMBER,
    // A narrow terminal drops this column first, because it would mislead without the column of the concurrency or the rate.
    priority: 'lowest',
    metric: 'throughput',
    neededBy: ['throughput'],
    value: rateCell('throughput'),
  },
  {
    heading: 'requests',
    unit: '/s',
    ...NUMBER,
    priority: 'lowest',
    metric: 'requests',
    neededBy: ['requests'],
    value: rateCell('requests'),
  },
  {
    heading: 'reads',
    ...NUMBER,
    neededBy: ['failedReads'],
    priority: 'high',
    isShown: inAnyMeasurement(({ reads }) => reads),
    value: ({ reads }) => `${reads}`,
  },
  {
    heading: 'failed reads',
    ...FAILURE_COLUMN,
    isShown: inAnyMeasurement((measurement) => measurement.reads_failed),
    isBad: (measurement) => measurement.reads_failed > 0,
    value: (measurement) => `${measurement.reads_failed}`,
  },
  {
    heading: 'read mean',
    neededBy: ['readLatency'],
    unit: 'ms',
    ...NUMBER,
    wrapAt: 7,
    priority: 'high',
    // The mean of the reads comes from `wholeRow`, which a load with phases lacks. So the column is shown if no load has phases.
    isShown: (measurements) => areSteady(measurements.map(({ load }) => load)) && measurements.some(({ reads }) => reads > 0),
    isUnreliable: ({ writes, isMeanUnreliable }) => writes === 0 && isMeanUnreliable,
    value: ({ wholeRow }) => latencyCell(wholeRow?.reads?.avg_latency_ms),
  },
  {
    heading: 'stale reads',
    neededBy: ['stale'],
    ...FAILURE_COLUMN,
    isShown: inAnyMeasurement((measurement) => measurement.readsAtFollowers),
    value: (measurement) => metricCell(REPORTED_METRICS.stale, measurement),
  },
  {
    heading: 'max lag',
    ...NUMBER,
    priority: 'medium',
    metric: 'lag',
    neededBy: ['lag'],
    // The lag of a phase is always shown. If all lines are whole loads (`phase` is null), the lag must be notable or in the headline.
    isShown: inAnyMeasurement(({ lag, phase }) => lag && phase !== null),
    value: (measurement) => metricCell(REPORTED_METRICS.lag, measurement),
  },
  {
    heading: 'lag of',
    isDetail: true,
    isShown: inAnyMeasurement(({ lag }) => lag?.max_ms),
    value: ({ lag }) => (lag?.max_ms ? lag.node : null),
  },
];

/** @param named the metrics whose values the headline gives */
export function loadTable(loads: readonly LabelledLoad[], named: readonly ReportedMetricName[]): TitledTable {
  const measurements = loadMeasurements(loads);
  const values = shownColumns(measurements, named).filter(({ isDetail }) => !isDetail);
  const columns = [nameColumn(MAX_EVENTS_LENGTH), ...conditionColumns(measurements), ...values];
  const ofLag = lagCellNotes(measurements.map(({ lag }) => lag));
  const ofReads = [...readPlaceNotes(loads), ...servedReadsNotes(measurements)];
  const notes = [...actionNotes(measurements), ...cellNotes(measurements), ...ofLag, ...rowNotes(loads), ...ofReads];
  const atStart = sharedConditions(loads);
  const hasQuorumColumn = columns.some(({ heading }) => heading === 'quorum');
  const title = titleWithCluster(hasQuorumColumn ? 'Loads' : `Loads at quorum ${atStart.quorum}`, atStart);
  return { title, table: tableWithTotals(columns, measurements, notes) };
}

/** Returns the same table with every phase and every column; null if no load has phases. */
export function phasesTable(all: readonly LabelledLoad[]): TitledTable | null {
  const loads = all.filter(({ timeline }) => timeline !== undefined);
  if (loads.length === 0) return null;
  const measurements = loads.flatMap(phaseMeasurements);
  const columns = [nameColumn(Number.POSITIVE_INFINITY), ...conditionColumns(measurements), ...shownColumns(measurements)];
  return { title: 'Phases', table: tableWithTotals(columns, measurements, [startNote(loads), ...cellNotes(measurements), THIN_NOTE]) };
}

/** A line of the table. The line `whole load` has the last phase of its load as its `measurement`. */
interface Line {
  readonly measurement: LoadMeasurement;
  readonly isTotal: boolean;
}

function tableWithTotals(
  columns: readonly LoadColumn[],
  measurements: readonly LoadMeasurement[],
  notes: readonly (string | ColumnNote)[],
): Table {
  const needsTotals = columns.some(({ isOfWholeLoad }) => isOfWholeLoad);
  const lines = measurements.flatMap((measurement): Line[] => {
    const hasTotal = needsTotals && measurement.phase !== null && endsLoad(measurement);
    return [{ measurement, isTotal: false }, ...(hasTotal ? [{ measurement, isTotal: true }] : [])];
  });
  return tableOf(columns.map(toColumnOfLines), lines, notes);
}

function toColumnOfLines({ value, total, isOfWholeLoad, isBad, isThin, isUnreliable, ...column }: LoadColumn): ColumnDefinition<Line> {
  const hasValue = ({ measurement, isTotal }: Line): boolean => (isOfWholeLoad ? isTotal || measurement.phase === null : !isTotal);
  const ofLine = (test: LoadColumn['isBad']) => (line: Line) => hasValue(line) && (test?.(line.measurement) ?? false);
  const otherCell = ({ measurement, isTotal }: Line): string => (isTotal && total !== undefined ? total(measurement.load) : '');
  return {
    ...column,
    value: (line) => (hasValue(line) ? value(line.measurement) : otherCell(line)),
    isThin: ofLine(isThin),
    isUnreliable: ofLine(isUnreliable),
    ...(isBad && { isBad: ofLine(isBad) }),
  };
}

/**
 * Returns the metrics that get their optional columns in the table of one sweep. A sweep of the quorum gets none, so that its table has the
 * same columns in every run.
 */
export function notableNames(loads: readonly LabelledLoad[]): ReportedMetricName[] {
  return isQuorumSweep(loads) ? [] : notableMetrics(loadMeasurements(loads)).map(({ name }) => name);
}

/** The columns of the `named` metrics stay even in a narrow terminal, so that a reader finds each value of the headline. */
function shownColumns(measurements: readonly LoadMeasurement[], named: readonly ReportedMetricName[] = []): OptionalColumn[] {
  const notable = notableMetrics(measurements).map(({ name }) => name);
  const shown: OptionalColumn[] = [];
  for (const column of COLUMNS) {
    const isInHeadline = column.neededBy?.some((name) => named.includes(name));
    const isNotable = column.metric !== undefined && notable.includes(column.metric);
    if (isInHeadline) shown.push({ ...column, priority: 'essential' });
    else if (isNotable || column.isShown?.(measurements)) shown.push(column);
  }
  return shown;
}

function lossColumn(heading: string, countIn: (row: RowValues) => LossCount | undefined): OptionalColumn {
  const hasLoss = ({ load }: LoadMeasurement): boolean => Boolean(countIn(load.lastRow)?.lost);
  return {
    heading,
    ...FAILURE_COLUMN,
    isShown: inAnyMeasurement(hasLoss),
    isOfWholeLoad: true,
    isBad: hasLoss,
    value: ({ load }) => lostCell(countIn(load.lastRow)),
  };
}

/** Returns the function that formats a rate for a cell. It leaves out the unit, which is in the heading. */
function rateCell(name: ReportedMetricName): LoadColumn['value'] {
  return (measurement) => {
    const rate = REPORTED_METRICS[name].read(measurement);
    return rate === null ? null : numberText(rate.value);
  };
}

/** The first line of a load has the name of its step, and each further one the events that began it. */
function nameColumn(maxEventsLength: number): LoadColumn {
  const eventsCell = (measurement: LoadMeasurement): string =>
    `+${secondsText(measurement.from_ms)} s ${short(eventsText(measurement), maxEventsLength)}`;
  const value = (measurement: LoadMeasurement): string => (beginsLoad(measurement) ? measurement.load.sweep.step : eventsCell(measurement));
  return { heading: 'load', value, total: () => 'whole load' };
}

/**
 * Returns a column for each condition that differs. The quorum and the nodes that are down can change during a load, so each line shows
 * them. Any other condition is shown only in the first line of its load.
 */
function conditionColumns(measurements: readonly LoadMeasurement[]): LoadColumn[] {
  const loads = measurements.map(({ load }) => load);
  const names = new Set(labelledConditions(loads));
  if (varies(({ quorum }) => quorum)(measurements)) names.add('quorum');
  const cellOf = (name: ConditionName, measurement: LoadMeasurement): string | null | undefined => {
    if (name === 'quorum') return `${measurement.quorum}`;
    if (name === 'down') return measurement.down;
    return beginsLoad(measurement) ? conditionIn(measurement.load, name) : '';
  };
  return [...names].map((name) => ({
    ...conditionColumn(name, (measurement: LoadMeasurement) => cellOf(name, measurement)),
    priority: conditionPriority(name, loads),
  }));
}

/** An outage has its length in the line in which it began. A later phase shows `continues` if the outage lasted through all of it. */
function outagesCell({ outages, phase, load }: LoadMeasurement): string | null {
  const lengths = outages.map(({ ms, ended_in: endedIn }) => (endedIn === null ? UNENDED_OUTAGE : durationText(ms)));
  if (lengths.length > 0) return lengths.join(', ');
  // `began_in` and `ended_in` are indexes of phases.
  const coversPhase = ({ began_in: first, ended_in: last }: Outage): boolean =>
    phase !== null && first < phase && (last === null || last > phase);
  return load.timeline?.outages.some(coversPhase) ? 'continues' : null;
}

/**
 * A long sweep is shown without its phases. Its notes name the actions, and say where the phases are. They leave out a failover, whose time
 * differs between the rows.
 */
function actionNotes(measurements: readonly LoadMeasurement[]): string[] {
  const loads = measurements.filter(({ phase, load }) => phase === null && load.timeline !== undefined).map(({ load }) => load);
  return [...Map.groupBy(loads, ({ sweep }) => sweep.step)].flatMap(([step, ofStep]) => {
    const phases = ofStep.flatMap(({ timeline }) => timeline?.phases ?? []);
    // `takeover` is the stored name of an automatic failover.
    const planned = phases.filter(({ events }) => events.some(({ kind }) => kind !== 'takeover'));
    const actions = new Set(planned.map((phase) => `${eventsText(phase)} at ${secondsText(phase.from_ms)} s`));
    const wherePhasesAre = `The phases of "${step}" are in the report, and in the output of --wide.`;
    return actions.size === 0 ? [wherePhasesAre] : [`During the rows of "${step}": ${[...actions].join('; ')}.`, wherePhasesAre];
  });
}

/** Explains failed writes and unreliable means. For a load with phases, `cellNotes` explains the long failures instead. */
function rowNotes(loads: readonly LabelledLoad[]): string[] {
  const withPhases = new Set(loads.flatMap(({ timeline }) => timeline?.load ?? []));
  const withoutRepeatedNote = (row: Row): Row => (withPhases.has(row.load.name) ? withoutFailureCaveat(row) : row);
  return loadNotes(distinctSweeps(loads).map((sweep) => ({ ...sweep, results: sweep.results.map(withoutRepeatedNote) })));
}

/** Returns the notes that explain the signs in the cells, such as `≥` and `?`, and the lines that could be misread. */
function cellNotes(measurements: readonly LoadMeasurement[]): string[] {
  const notes = [BOUND_NOTE];
  if (measurements.some(({ failed_later: failed }) => failed)) notes.push(DUE_NOTE);
  // A phase has `is_unreliable` if too much of its mean is overhead. If its whole row is unreliable, `rowNotes` explains the mark instead.
  const needsOverheadNote = (measurement: LoadMeasurement) =>
    measurement.is_unreliable && isRowReliable(measurement.load, measurement.from_ms);
  if (measurements.some(needsOverheadNote)) notes.push(OVERHEAD_NOTE);
  if (measurements.some(omitsTimeouts)) notes.push(LONG_FAILURES_NOTE);
  const timelines = measurements.flatMap(({ load }) => load.timeline ?? []);
  if (timelines.some((timeline) => timeline.phases.some((phase) => phase.done_ms > timeline.ended_ms))) notes.push(UNFINISHED_NOTE);
  return notes;
}

/** Says where the reads went, unless the table has a column for that in every terminal. */
function readPlaceNotes(loads: readonly LabelledLoad[]): string[] {
  const reading = loads.filter(({ rows, swept }) => rows.some(({ reads }) => reads !== null) && !('read_from' in swept));
  const byPlace = Map.groupBy(reading, ({ conditions }) => conditions.read_from ?? AT_LEADER);
  const isOnlyPlace = byPlace.size === 1 && !loads.some(({ swept }) => 'read_from' in swept);
  const clauses = [...byPlace].map(([selector, group]) => {
    const steps = list([...new Set(group.map(({ sweep }) => `"${sweep.step}"`))]);
    return `to ${readPlaceText(selector)}${isOnlyPlace ? '' : ` in ${steps}`}`;
  });
  return clauses.length === 0 ? [] : [`The reads went ${clauses.join('; ')}.`];
}

/** Returns "No read failed." if writes failed while all reads succeeded. Without the note, a reader would assume that reads failed, too. */
function servedReadsNotes(measurements: readonly LoadMeasurement[]): string[] {
  const hasReadsBesideFailures = measurements.some(({ reads, failed }) => reads > 0 && failed > 0);
  return hasReadsBesideFailures && measurements.every((measurement) => measurement.reads_failed === 0) ? ['No read failed.'] : [];
}

function inAnyMeasurement(has: (measurement: LoadMeasurement) => unknown): MeasurementsTest {
  return (measurements) => measurements.some(has);
}

function varies(valueIn: (measurement: LoadMeasurement) => unknown): MeasurementsTest {
  return (measurements) => new Set(measurements.map(valueIn)).size > 1;
}
