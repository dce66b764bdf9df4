/**
 * Words for the headline how the metrics of one experiment, such as a sweep, differ. A sentence says what followed what, and claims no
 * cause.
 *
 * A metric can differ within a series in two ways:
 * - *Changes* are differences between one phase or load and the next: "rises from 128 ms to 762 ms after "kill n2"".
 * - *Levels* divide the rows of a sweep into low, middle and high ones: "is 100 ms at quorum 1, and 700 ms at quorum 2".
 *
 * A value with a `bound` is only a lower limit. A fraction has `counts`: its `hits`, such as stale reads, among its `trials`.
 */

import { capitalised, count, list } from '../../../lib/text.ts';
import { NEARLY_EQUAL } from '../../analysis/metrics/noise.ts';
import { REPORTED_METRICS, type ReportedMetricName } from '../../analysis/metrics/reported-metrics.ts';
import type { Trials } from '../../stats/confidence-intervals.ts';
import { rangeText } from '../format.ts';
import { isSingleLoad, type LoadExperiment } from '../loads/experiments.ts';
import { compareMeasurements } from '../loads/notable-metrics.ts';
import type { MeasurementPlace } from '../loads/placed-measurement.ts';
import { valueText } from '../metric-text.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import {
  findTrend,
  type Levels,
  type MeasuredValue,
  type MetricChange,
  type ParallelDifferences,
  type SeriesDifference,
} from './differences.ts';
import { chooseMetrics, type NamedMetric, nameMetric } from './named-metrics.ts';
import { describePlace, describeRows, joinWords, MAX_LISTED, sharedPlace } from './places.ts';
import type { MeasurementSeries } from './series.ts';

/** A sentence names at most this many changes, and counts the others. */
const MAX_CHANGES = 3;

/** A sentence, before it is joined with the name of the step. */
interface Statement {
  /** Where it holds, like `at quorum 2`; empty if it is about the whole experiment. */
  readonly context: string;
  readonly clause: string;
}

/** Returns the sentences about the metrics that the headline names. */
export function explainExperiment(experiment: LoadExperiment): string[] {
  return explainMetrics(chooseMetrics(experiment), experiment);
}

/** Returns the sentences about one metric, whether or not it is notable; none if it was not measured. */
export function explainMetric(name: ReportedMetricName, experiment: LoadExperiment): string[] {
  const metric = nameMetric(compareMeasurements(name, experiment.measurements), experiment);
  return metric.values.length === 0 ? [] : explainMetrics([metric], experiment);
}

function explainMetrics(metrics: readonly NamedMetric[], experiment: LoadExperiment): string[] {
  const statements = metrics.flatMap((metric): Statement[] => {
    const { measurements } = metric;
    if (metric.differences.length === 0) return [{ context: '', clause: describeValues(metric, { ...experiment, measurements }) }];
    return metric.differences.flatMap((parallel) => describeDifferences(metric.name, parallel, experiment));
  });
  const steps = stepNames(experiment);
  const inStep = experiment.isOneOfSeveral && steps.length === 1 ? `in "${steps[0]}"` : '';
  return statements.map(({ context, clause }, index) => {
    const opening = joinWords([index === 0 ? inStep : '', context]);
    return capitalised(opening === '' ? `${clause}.` : `${opening}, ${clause}.`);
  });
}

function stepNames({ measurements }: LoadExperiment): string[] {
  return [...new Set(measurements.map(({ place }) => place.step))];
}

/**
 * Says where a measurement was made, like `at quorum 2`. If the experiment has only one step, the step is left out, because the first
 * sentence of the headline names it.
 */
function describePlaceIn(experiment: LoadExperiment, place: MeasurementPlace): string {
  return describePlace(stepNames(experiment).length === 1 ? { ...place, step: '' } : place);
}

function describeSubject(name: ReportedMetricName, { measurements }: LoadExperiment): string {
  const isBesideReads = name === 'latency' && measurements.some(({ reads }) => reads > 0);
  return isBesideReads ? `${REPORTED_METRICS.latency.subject} of a write` : REPORTED_METRICS[name].subject;
}

/**
 * Words the differences along one variable. A sweep with `kill n2` in each load has one series of phases for each quorum. The sentence
 * gives the values of the first series, and a second sentence names the other quorums at which the metric changes, too.
 *
 * Levels get no such second sentence, because "the rows also differ after "heal all"" would read as an effect of that event.
 */
function describeDifferences(name: ReportedMetricName, [first, ...others]: ParallelDifferences, experiment: LoadExperiment): Statement[] {
  const describeShared = ({ series }: SeriesDifference): string => describePlaceIn(experiment, sharedPlace(series));
  const predicate = first.kind === 'changes' ? describeChanges(name, first.series, first.changes) : describeLevels(name, first);
  const ofFirst = { context: describeShared(first), clause: `${describeSubject(name, experiment)} ${predicate}` };
  if (others.length === 0 || first.kind !== 'changes') return [ofFirst];
  const elsewhere = others.length > MAX_LISTED ? `in ${others.length} more cases` : list(others.map(describeShared));
  return [ofFirst, { context: '', clause: `it also changes ${elsewhere}` }];
}

function describeChanges(name: ReportedMetricName, series: MeasurementSeries, changes: readonly MetricChange[]): string {
  const magnitude = ({ before, after }: MetricChange): number => Math.abs(after.value - before.value);
  const largest = changes.toSorted((a, b) => magnitude(b) - magnitude(a)).slice(0, MAX_CHANGES);
  const named = changes.filter((change) => largest.includes(change));
  const clauses = named.map((change, index) => describeChange(name, series, change, named[index - 1]));
  if (changes.length > MAX_CHANGES) clauses.push(`changes ${count(changes.length - MAX_CHANGES, 'more time')}`);
  return joinClauses(clauses);
}

/**
 * Returns `rises from 128 ms to 762 ms after "kill n2"`. A change between two loads also names their steps, because there may be no single
 * event between them.
 * @param previous the preceding change in the sentence; if it ends with the value at which this change begins, that value is not repeated
 */
function describeChange(
  name: ReportedMetricName,
  { variable }: MeasurementSeries,
  change: MetricChange,
  previous: MetricChange | undefined,
): string {
  const { before, after } = change;
  const describeEnd = (end: MeasuredValue): string => {
    const value = describeValue(name, end);
    return variable.kind === 'step' ? `${value} in "${end.measurement.place.step}"` : value;
  };
  const origin = previous?.after === before ? '' : `from ${describeEnd(before)}`;
  const event = after.measurement.event === undefined ? '' : `after "${after.measurement.event}"`;
  return joinWords([describeDirection(change), origin, `to ${describeEnd(after)}`, event]);
}

/** Names the rows of each level together, in the order of the sweep. */
function describeLevels(name: ReportedMetricName, levels: Levels): string {
  const { series, low, middle, high } = levels;
  const describeLevel = (level: readonly MeasuredValue[]): string => {
    const rows = level.map(({ measurement }) => measurement);
    return `${describeRange(name, level)} ${describeRows(series, rows)}`;
  };
  const trend = findTrend(levels);
  if (trend !== null) return `${describeDirection(trend)} from ${describeLevel([trend.before])} to ${describeLevel([trend.after])}`;
  const position = (level: readonly MeasuredValue[]): number => levels.values.findIndex((value) => level.includes(value));
  const inOrder = [low, middle, high].filter((level) => level.length > 0).sort((a, b) => position(a) - position(b));
  return `is ${joinClauses(inOrder.map(describeLevel))}`;
}

function describeDirection({ before, after }: MetricChange): string {
  return after.value > before.value ? 'rises' : 'falls';
}

/** Returns `a, and b`. A comma also precedes the last clause, because a clause can contain a list with "and". */
function joinClauses(clauses: readonly string[]): string {
  return clauses.length === 1 ? clauses.join('') : `${clauses.slice(0, -1).join(', ')}, and ${clauses.at(-1)}`;
}

/**
 * Gives the values of a metric that differs in no series. It neither ranks them nor calls them equal. `isDiffering` can still be true,
 * because it compares any two values of the experiment, even those of different series.
 */
function describeValues(metric: NamedMetric, experiment: LoadExperiment): string {
  const { name, values, isDiffering } = metric;
  // A metric that counts requests, such as the failed writes, has a `countText`, and is given as one total.
  if (REPORTED_METRICS[name].countText !== undefined) return describeTotal(metric, experiment);
  const subject = describeSubject(name, experiment);
  const { lowest, highest } = findExtremes(values);
  const [lowText, highText] = [describeValue(name, lowest), describeValue(name, highest)];
  const placeOfHighest = describePlaceIn(experiment, highest.measurement.place);
  if (values.length === 1) return joinWords([subject, 'is', highText, placeOfHighest]);
  const scope = describeScope(values, experiment);
  if (values.every((value) => describeValue(name, value) === highText)) return `${subject} is ${highText} ${scope}`;
  // If a value is only a limit, the true range is unknown, so the sentence gives only the highest value.
  if (values.some(({ bound }) => bound !== null)) return joinWords([subject, 'reaches', highText, placeOfHighest]);
  const range = `between ${lowText} and ${highText} ${scope}`;
  if (isDiffering) return `${subject} varies ${range}`;
  return highest.value <= (1 + NEARLY_EQUAL) * lowest.value
    ? `${subject} stays ${range}`
    : `${subject} varies ${range}, which may be noise`;
}

/** Says which measurements have these values, like `in the 3 phases` or `in "near" and "far"`. */
function describeScope(values: readonly MeasuredValue[], experiment: LoadExperiment): string {
  const { loads, measurements } = experiment;
  const steps = [...new Set(values.map(({ measurement }) => `"${measurement.place.step}"`))];
  // A single load is no row of a sweep and has no phases, so the name of its step identifies its measurement.
  const areSingleLoads = loads.every(isSingleLoad);
  if (areSingleLoads && steps.length <= MAX_LISTED) return `in ${list(steps)}`;
  const hasPhases = measurements.some(({ place }) => place.events !== null);
  const noun = hasPhases ? 'phases' : 'loads';
  const number = describeNumber(values.length, measurements.length);
  const counted = `in ${number} ${noun}`;
  // Single loads get here only if they are too many to list.
  if (areSingleLoads) return counted;
  // If the run has other experiments and the values come from several steps, these steps say which experiment is meant.
  const mustNameSteps = experiment.isOneOfSeveral && steps.length > 1;
  return mustNameSteps ? `${counted} of ${list(steps)}` : counted;
}

function describeNumber(some: number, all: number): string {
  if (some < all) return `${some} of ${all}`;
  return all === 2 ? 'both' : `the ${all}`;
}

/** Adds up the failed or stale requests, like `7 of 55 reads were stale`. */
function describeTotal({ name, values: allValues, isDiffering }: NamedMetric, experiment: LoadExperiment): string {
  // If all failed or stale requests are in one measurement, and the measurements differ beyond noise, the sentence is about that
  // measurement alone. A total would suggest that the requests were spread over all measurements.
  const affected = allValues.filter(({ value, bound }) => value > 0 || bound !== null);
  const values = isDiffering && affected.length === 1 ? affected : allValues;
  const total = addCounts(values);
  const isBound = values.some(({ bound }) => bound !== null);
  const place = describeCommonPlace(values, experiment);
  if (name === 'stale' && total.hits === 0 && !isBound) return joinWords(['no read was stale', place]);
  return joinWords([isBound ? 'at least' : '', REPORTED_METRICS[name].countText?.(total) ?? '', place]);
}

function describeCommonPlace(values: readonly MeasuredValue[], experiment: LoadExperiment): string {
  const [first, ...others] = values.map(({ measurement }) => measurement.place);
  if (first === undefined) return '';
  if (others.length === 0) return describePlaceIn(experiment, first);
  // A `stale-reads` step reads each key `afterMs` after its write was acknowledged. In all other steps, `afterMs` is null.
  const hasOneTime = first.afterMs !== null && others.every(({ afterMs }) => afterMs === first.afterMs);
  if (hasOneTime) return `after ${first.afterMs} ms`;
  // If the run has other experiments and this one has several steps, the sentence says what the total covers.
  const mustNameSteps = experiment.isOneOfSeveral && stepNames(experiment).length > 1;
  return mustNameSteps ? describeScope(values, experiment) : '';
}

/** Returns one text for the values of several rows, like `100 to 120 ms`. */
function describeRange(name: ReportedMetricName, values: readonly MeasuredValue[]): string {
  if (isShownAsCount(name)) return describeCounts(values);
  const { lowest, highest } = findExtremes(values);
  const range = rangeText(valueText(REPORTED_METRICS[name], lowest), valueText(REPORTED_METRICS[name], highest));
  return values.some(({ isUnreliable }) => isUnreliable) ? `${range} (${CAVEAT_MARK})` : range;
}

function describeValue(name: ReportedMetricName, value: MeasuredValue): string {
  return describeRange(name, [value]);
}

/** The tables have the numbers of failed requests, and not their percentages. */
function isShownAsCount(name: ReportedMetricName): boolean {
  return name === 'failed' || name === 'failedReads';
}

function describeCounts(values: readonly MeasuredValue[]): string {
  const { hits, trials } = addCounts(values);
  return `${hits} of ${trials}`;
}

function addCounts(values: readonly MeasuredValue[]): Trials {
  const hits = values.reduce((sum, { counts }) => sum + (counts?.hits ?? 0), 0);
  const trials = values.reduce((sum, { counts }) => sum + (counts?.trials ?? 0), 0);
  return { hits, trials };
}

/** Needs at least one value. */
function findExtremes(values: readonly MeasuredValue[]): { readonly lowest: MeasuredValue; readonly highest: MeasuredValue } {
  const lowest = values.reduce((least, each) => (each.value < least.value ? each : least));
  const highest = values.reduce((greatest, each) => (each.value > greatest.value ? each : greatest));
  return { lowest, highest };
}
