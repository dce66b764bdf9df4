/** Chooses the loads that the headline and the first plot compare, and words what differs between them. */
import { capitalised, list } from '../../../lib/text.ts';
import { totalOf } from '../../analysis/loads.ts';
import { poolReads } from '../../analysis/pool-runs.ts';
import { FIGURES, type FigureName } from '../charts/figures.ts';
import { isSwept, PARAMETERS } from '../sweep.ts';
import { NEARLY_EQUAL } from '../sweep-analysis.ts';
import { type LineValue, type NotableFigure, notableFigures } from './differing-figures.ts';
import { eventsText, type LabelledLoad, sweepsOf, whereOf } from './labels.ts';
import { type LoadLine, phaseLines } from './load-lines.ts';

type Loads = readonly LabelledLoad[];

/** Besides harm, a headline names at most this many figures that differ. Equal ones fill it up to `MAX_NAMED`. */
const MAX_DIFFERING = 2;
const MAX_NAMED = 3;

/** From the gravest to the least. */
const HARMS: readonly ((load: LabelledLoad) => number)[] = [
  ({ timeline }) => Math.max(0, ...(timeline?.outages ?? []).map(({ ms }) => ms)),
  ({ rows }) => shareOf(totalOf(rows, 'fails'), totalOf(rows, 'requests')),
  ({ rows }) => shareOf(poolReads(rows)?.fails, poolReads(rows)?.requests),
  ({ rows }) => shareOf(poolReads(rows)?.stale, poolReads(rows)?.successes),
];

/**
 * Returns the load with the gravest harm, together with those that it can be compared with. Without harm, the first sweep decides, or
 * else the first load with phases.
 */
export function comparedLoads(loads: Loads): Loads {
  const harmed = HARMS.map((harmOf) => loads.filter((load) => harmOf(load) > 0).toSorted((a, b) => harmOf(a) - harmOf(b)));
  const worst = harmed.find(({ length }) => length > 0)?.at(-1);
  const chosen = worst ?? loads.find(({ sweep }) => isSwept(sweep)) ?? loads.find(({ timeline }) => timeline !== undefined) ?? loads[0];
  if (chosen === undefined) return [];
  return loads.filter((load) => load.step === chosen.step || areComparable(load, chosen));
}

/** Single loads are a sweep that was written as several steps. A sweep of the quorum has a headline of its own. */
function areComparable(a: LabelledLoad, b: LabelledLoad): boolean {
  if (isSingle(a) && isSingle(b)) return true;
  const { parameter } = a.sweep.sweep;
  return areSteady([a, b]) && parameter !== 'quorum' && parameter === b.sweep.sweep.parameter;
}

function isSingle({ sweep, timeline }: LabelledLoad): boolean {
  return !isSwept(sweep) && timeline === undefined;
}

function shareOf(part = 0, whole = 0): number {
  return whole === 0 ? 0 : part / whole;
}

/** Returns true if these loads are the rows of one sweep of the quorum. */
export function isQuorumSweep(loads: Loads): boolean {
  const [sweep, other] = sweepsOf(loads);
  return sweep?.sweep.parameter === 'quorum' && other === undefined && loads.length > 1;
}

export function areSteady(loads: Loads): boolean {
  return loads.every(({ timeline }) => timeline === undefined);
}

/** Returns the figures of the headline and of its plot, in their order. Failures come first, and then stale reads. */
export function namedFigures(loads: Loads): NotableFigure[] {
  const all = notableFigures(linesOf(loads)).filter((figure) => !isElapsedTime(figure));
  const failures = all.filter(isFailure);
  const stale = all.filter(isStale);
  const others = all.filter((figure) => !failures.includes(figure) && !stale.includes(figure));
  const differing = others.filter(({ isDiffering }) => isDiffering).slice(0, MAX_DIFFERING);
  const equal = others.filter(({ isDiffering }) => !isDiffering);
  const gravest = failures.slice(0, 1);
  return [...gravest, ...stale, ...differing, ...equal].slice(0, MAX_NAMED);
}

/** Returns the figures that get their optional columns in the table of one sweep. That of the quorum has the same columns in every run. */
export function notableNames(loads: Loads): FigureName[] {
  return isQuorumSweep(loads) ? [] : notableFigures(linesOf(loads)).map(({ name }) => name);
}

/** The lag of a follower that is away in every line only says how much time has passed. The table has it, with a note. */
function isElapsedTime({ name, values }: NotableFigure): boolean {
  return name === 'lag' && values.length > 1 && values.every(({ line }) => line.lag?.away !== undefined);
}

function isFailure({ name }: NotableFigure): boolean {
  return name === 'failed' || name === 'failedReads';
}

/** Returns a sentence for each named figure, after one that says so if none differs. */
export function explainChanges(loads: Loads): string[] {
  const figures = namedFigures(loads);
  const compared = figures.filter(({ values }) => values.length > 1);
  const areAllEqual = compared.length > 0 && !figures.some(({ isDiffering }) => isDiffering);
  const isHarmless = !figures.some((figure) => isFailure(figure) || isStale(figure));
  const sentences = figures.map((figure) => describeFigure(figure, loads));
  const opening = areAllEqual && isHarmless ? [describeEquality(compared, loads)] : [];
  return inStep([...opening, ...sentences], loads);
}

/** Returns what follows a sentence about failures: stale reads, and the figures that differ. */
export function explainOtherChanges(loads: Loads): string[] {
  const figures = namedFigures(loads).filter((figure) => !isFailure(figure) && (figure.isDiffering || isStale(figure)));
  const sentences = figures.slice(0, MAX_DIFFERING).map((figure) => describeFigure(figure, loads));
  return inStep(sentences, loads);
}

function isStale({ name, values }: NotableFigure): boolean {
  return name === 'stale' && values.some(({ value }) => value > 0);
}

/** A load with phases has a line for each, because a figure of the whole load describes none of them. */
function linesOf(loads: Loads): LoadLine[] {
  const isSorted = sweepsOf(loads).length === 1 && loads.every(({ row }) => typeof row.x === 'number');
  const ordered = isSorted ? loads.toSorted((a, b) => Number(a.row.x) - Number(b.row.x)) : loads;
  return ordered.flatMap(phaseLines);
}

/** Returns true if the lines follow each other in time, or in the value of one number. */
function areOrdered(loads: Loads): boolean {
  if (loads.length === 1 || loads.every(isSingle)) return true;
  return sweepsOf(loads).length === 1 && areSteady(loads) && loads.every(({ row }) => typeof row.x === 'number');
}

/** Returns the name of the step that has all these loads; empty if they have several steps, or if no other step has a load. */
function onlyStepOf(loads: Loads): string {
  const [step = '', other] = new Set(loads.map((load) => load.step));
  return other === undefined ? step : '';
}

/** Turns clauses into sentences, of which the first names the step. */
function inStep(clauses: readonly string[], loads: Loads): string[] {
  const step = onlyStepOf(loads);
  return clauses.map((clause, index) => (index === 0 && step !== '' ? `In "${step}", ${clause}.` : `${capitalised(clause)}.`));
}

/** Values that are far apart within an even greater noise do not show that they are equal. */
function describeEquality(figures: readonly NotableFigure[], loads: Loads): string {
  const close = figures.filter(areClose);
  const isUndecided = close.length === 0;
  const nouns = list((isUndecided ? figures : close).map(({ name }) => FIGURES[name].noun)).replace(' and ', ' or ');
  const [sweep, other] = sweepsOf(loads);
  if (sweep === undefined || other !== undefined || !areSteady(loads)) {
    const lines = areSteady(loads) ? 'loads' : 'phases';
    return isUndecided
      ? `this run does not show whether the ${lines} differ in ${nouns}`
      : `the ${lines} show no clear difference in ${nouns}`;
  }
  const { noun, isCount } = PARAMETERS[sweep.sweep.parameter];
  const setting = isCount ? `number of ${noun}` : noun;
  return isUndecided
    ? `this run does not show whether the ${setting} changes the ${nouns}`
    : `the ${setting} makes no clear difference in ${nouns}`;
}

function areClose({ values }: NotableFigure): boolean {
  const numbers = values.map(({ value }) => value);
  return Math.max(...numbers) <= (1 + NEARLY_EQUAL) * Math.min(...numbers);
}

/** Names no cause, and the places of two values only if these differ. */
function describeFigure(figure: NotableFigure, loads: Loads): string {
  const { subject, values, isDiffering } = figure;
  const ascending = values.toSorted((a, b) => a.value - b.value);
  const [lowest, highest] = [ascending[0], ascending.at(-1)] as [LineValue, LineValue];
  const [first, last] = [values[0], values.at(-1)] as [LineValue, LineValue];
  const placed = ({ text, line }: LineValue): string => text + placeOf(line, loads);
  if (figure.name === 'stale' && values.every(({ line }) => !line.reads_stale && !line.reads_unjudged)) return 'no read was stale';
  if (values.length === 1) return `${subject} is ${placed(first)}`;
  if (values.every(({ text }) => text === first.text)) return `${subject} is ${first.text} in each of ${values.length} measurements`;
  if (!isDiffering) {
    const range = `between ${lowest.text} and ${highest.text}`;
    return areClose(figure) ? `${subject} stays ${range}` : `${subject} varies ${range}, which may be noise`;
  }
  const trend = areOrdered(loads) ? trendOf(figure) : null;
  return trend === null
    ? `${subject} ranges from ${placed(lowest)} to ${placed(highest)}`
    : `${subject} ${trend} from ${placed(first)} to ${placed(last)}`;
}

/** Returns null unless the last value differs from the first, and no value differs from an earlier one in the other direction. */
function trendOf({ values, exceeds }: NotableFigure): 'rises' | 'falls' | null {
  const risesIn = (ordered: readonly LineValue[]): boolean => {
    const hasDrop = ordered.some((earlier, index) => ordered.slice(index + 1).some((later) => exceeds(earlier, later)));
    return !hasDrop && exceeds(ordered.at(-1) as LineValue, ordered[0] as LineValue);
  };
  if (risesIn(values)) return 'rises';
  return risesIn(values.toReversed()) ? 'falls' : null;
}

function placeOf(line: LoadLine, loads: Loads): string {
  const { step, swept } = line.load;
  const where = whereOf({ step: onlyStepOf(loads) === '' ? step : '', swept });
  if (line.phase === null) return where;
  return where + (line.phase === 0 ? ' at the start' : ` after "${eventsText(line)}"`);
}
