/** Chooses the figures that the headline names about its lines, and words them. A sentence names no cause. */

import { capitalised, count, list } from '../../../lib/text.ts';
import { FIGURES, type FigureName } from '../../analysis/metrics/figures.ts';
import type { Reading } from '../../analysis/metrics/line.ts';
import { NEARLY_EQUAL } from '../../analysis/metrics/noise.ts';
import { valueText } from '../figure-text.ts';
import { PARAMETERS } from '../sweep.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import { atMost, compareLines, isUnended, type NotableFigure, notableFigures } from './differing-figures.ts';
import { AT_START, areSteady, type Focus, focusOfLoads, isQuorumSweep } from './focus.ts';
import { type LabelledLoad, type PlacedLine, sweepsOf } from './labels.ts';

type Named = NotableFigure<PlacedLine>;
type Placed = Reading<PlacedLine>;

/** Besides harm, a headline names at most this many figures that differ. Equal ones fill it up to `MAX_NAMED`. */
const MAX_DIFFERING = 2;
const MAX_NAMED = 3;
/** The table has all loads. */
const MAX_PLACES = 3;

/** Returns the figures of the headline and of its plot: the gravest failure, stale reads, and then the others. */
export function namedFigures({ lines, loads }: Focus): Named[] {
  // losses.ts words the lost writes.
  const all = notableFigures(lines).filter((figure) => figure.name !== 'lost' && !isElapsedTime(figure));
  const failures = all.filter(isFailure);
  const gravest = failures.find(({ readings }) => readings.some(isUnended)) ?? failures[0];
  const stale = all.filter((figure) => figure.isHarmful && !isFailure(figure));
  const harmless = all.filter(({ isHarmful }) => !isHarmful);
  const differing = harmless.filter(({ isDiffering }) => isDiffering).slice(0, MAX_DIFFERING);
  const equal = harmless.filter(({ isDiffering }) => !isDiffering);
  if (gravest === undefined) return [...stale, ...differing, ...equal].slice(0, MAX_NAMED);
  return isQuorumSweep(loads) ? [gravest] : [gravest, ...stale, ...differing].slice(0, MAX_NAMED);
}

/** Returns true for a harm that keeps requests from succeeding. */
export function isFailure({ name, isHarmful }: Named): boolean {
  return isHarmful && name !== 'stale';
}

/** Returns the figures that get their optional columns in the table of one sweep. That of the quorum has the same columns in every run. */
export function notableNames(loads: readonly LabelledLoad[]): FigureName[] {
  return isQuorumSweep(loads) ? [] : notableFigures(focusOfLoads(loads).lines).map(({ name }) => name);
}

/** The lag of a follower that is away only says how much time has passed. The table has it, with a note. */
function isElapsedTime({ name, readings }: Named): boolean {
  return name === 'lag' && readings.some(({ line }) => line.lag?.away !== undefined);
}

/** Returns a sentence for each named figure, after one that says so if none differs. */
export function explainChanges(focus: Focus): string[] {
  const figures = namedFigures(focus);
  const compared = figures.filter(({ readings }) => readings.length > 1 && readings.every(({ bound }) => bound === null));
  const areAllEqual = compared.length > 0 && !figures.some(({ isDiffering, isHarmful }) => isDiffering || isHarmful);
  const opening = areAllEqual && focus.loads.length > 0 ? [describeEquality(compared, focus.loads)] : [];
  return inStep([...opening, ...figures.map((figure) => describeFigure(figure, focus))], focus);
}

/** Returns the sentence of one figure, whether or not it is notable; none if it was not measured. */
export function explainFigure(name: FigureName, focus: Focus | null): string[] {
  return focus === null ? [] : inStep([describeFigure(compareLines(name, focus.lines), focus)], focus);
}

/** Turns clauses into sentences, of which the first names the step. */
function inStep(clauses: readonly string[], { step }: Focus): string[] {
  return clauses.map((clause, index) => (index === 0 && step !== '' ? `In "${step}", ${clause}.` : `${capitalised(clause)}.`));
}

/** Values that are far apart within an even greater noise do not show that they are equal. */
function describeEquality(figures: readonly Named[], loads: readonly LabelledLoad[]): string {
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

function areClose({ readings }: Named): boolean {
  const values = readings.map(({ value }) => value);
  return Math.max(...values) <= (1 + NEARLY_EQUAL) * Math.min(...values);
}

/** Names the places of two values only if these differ. */
function describeFigure(figure: Named, focus: Focus): string {
  if (figure.name === 'outage') return describeOutages(figure, focus);
  const { name, readings, isDiffering } = figure;
  const entry = FIGURES[name];
  const isBesideReads = name === 'latency' && focus.lines.some(({ reads }) => reads > 0);
  const subject = isBesideReads ? `${entry.subject} of a write` : entry.subject;
  const textOf = (reading: Placed): string => valueText(entry, reading) + (reading.isUnreliable ? ` (${CAVEAT_MARK})` : '');
  const placed = (reading: Placed): string => textOf(reading) + placeOf(reading);

  const change = focus.isOrdered ? describeCourse(figure, placed) : describeRange(figure, placed);
  if (change !== null) return `${subject} ${change}`;
  if (entry.countText !== undefined) return describeCounts(figure, entry.countText);
  const ascending = readings.toSorted((a, b) => a.value - b.value);
  const [lowest, highest] = [ascending[0], ascending.at(-1)] as [Placed, Placed];
  if (readings.length === 1) return `${subject} is ${placed(highest)}`;
  if (new Set(readings.map(textOf)).size === 1) return `${subject} is ${textOf(highest)} in each of ${readings.length} measurements`;
  if (readings.some(({ bound }) => bound !== null)) return `${subject} reaches ${textOf(highest)}`;
  const range = `between ${textOf(lowest)} and ${textOf(highest)}`;
  if (areClose(figure)) return `${subject} stays ${range}`;
  return `${subject} varies ${range}${isDiffering ? '' : ', which may be noise'}`;
}

function placeOf({ line }: Placed): string {
  return line.where + line.when;
}

/**
 * The baseline is the first line from which a later one differs. The course leads from it to the farthest value on each side, in their
 * order, or to the farthest value and on to the last one. Null if no values differ.
 */
function describeCourse({ readings, exceeds }: Named, placed: (reading: Placed) => string): string | null {
  const differ = (a: Placed, b: Placed): boolean => exceeds(a, b) || exceeds(b, a);
  const start = readings.findIndex((one, index) => readings.slice(index + 1).some((later) => differ(one, later)));
  if (start === -1) return null;
  const [baseline, ...later] = readings.slice(start) as [Placed, ...Placed[]];
  const ascending = later.toSorted((a, b) => a.value - b.value);
  const extremes = [ascending.find((each) => exceeds(baseline, each)), ascending.findLast((each) => exceeds(each, baseline))];
  const [farthest, end = later.at(-1) as Placed] = later.filter((each) => extremes.includes(each)) as [Placed, Placed?];
  const verbOf = (from: Placed, to: Placed): string => (to.value > from.value ? 'rises' : 'falls');
  const courseTo = (to: Placed): string => `${verbOf(baseline, to)} from ${placed(baseline)} to ${placed(to)}`;
  if (differ(farthest, end)) return `${courseTo(farthest)}, and ${verbOf(farthest, end)} to ${placed(end)}`;
  return courseTo(differ(baseline, end) ? end : farthest);
}

/** Null unless the least and the greatest value are certain, and differ. */
function describeRange({ readings, exceeds }: Named, placed: (reading: Placed) => string): string | null {
  const least = readings.filter((one) => readings.every((other) => other === one || atMost(one).value <= other.value));
  const greatest = readings.filter((one) => readings.every((other) => other === one || atMost(other).value <= one.value));
  const [range] = least.flatMap((from) => greatest.filter((to) => exceeds(to, from)).map((to) => `${placed(from)} to ${placed(to)}`));
  return range === undefined ? null : `ranges from ${range}`;
}

/** Adds up the requests of lines whose shares do not differ. */
function describeCounts({ name, readings }: Named, countText: NonNullable<(typeof FIGURES)[FigureName]['countText']>): string {
  const totalOf = (member: 'hits' | 'trials'): number => readings.reduce((sum, { counts }) => sum + (counts?.[member] ?? 0), 0);
  const isBound = readings.some(({ bound }) => bound !== null);
  const [first, second] = readings as [Placed, Placed?];
  const time = readings.every(({ line }) => line.when === first.line.when) ? first.line.when : '';
  if (name === 'stale' && totalOf('hits') === 0 && !isBound) return `no read was stale${time}`;
  const text = countText({ hits: totalOf('hits'), trials: totalOf('trials') }) + (second === undefined ? placeOf(first) : time);
  return isBound ? `at least ${text}` : text;
}

/** An outage that did not end has no length to compare, and takes the place of an earlier one in its line. */
function describeOutages({ readings }: Named, { loads }: Focus): string {
  const outages = readings.filter(({ value }) => value > 0);
  const unended = outages.filter(isUnended);
  if (unended.length > 0) return `writes did not resume${placesOf(unended, loads.length)}`;
  const ended = outages.toSorted((a, b) => a.value - b.value);
  const textOf = (outage: Placed): string => valueText(FIGURES.outage, outage) + outage.line.where + eventOf(outage);
  const longestByLoad = new Map(ended.map((outage) => [outage.line.where, outage]));
  const ofLoads = outages.filter((outage) => longestByLoad.get(outage.line.where) === outage);
  const named = ofLoads.length > MAX_PLACES ? ended.slice(-1) : ofLoads;
  const spared = loads.length - ofLoads.length;
  const ofSpared = spared === 0 ? '' : `; ${spared} of ${count(loads.length, 'load')} had none`;
  return `${FIGURES.outage.subject} took ${list(named.map(textOf))}${ofSpared}`;
}

/** An outage of the first phase follows no event. */
function eventOf({ line }: Placed): string {
  return line.when === AT_START ? '' : line.when;
}

/** Takes at most one reading of each load. */
function placesOf(readings: readonly Placed[], loads: number): string {
  const [event = '', otherEvent] = new Set(readings.map(eventOf));
  const time = otherEvent === undefined ? event : '';
  if (loads === 1) return `${time} before the load ended`;
  if (readings.length === loads) return `${time} in any of the ${loads} loads`;
  if (readings.length > MAX_PLACES) return `${time} in ${readings.length} of ${loads} loads`;
  return `${time} ${list(readings.map(({ line }) => line.where.trim()))}`;
}
