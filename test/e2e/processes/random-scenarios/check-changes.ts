/** Holds the sentences about the metrics against the raw data. It shares no code with kvctl. */

import { peakOf, staleAmong } from './check-followers.ts';
import { countDifferences, expandRows, isAt, type Place, type TableLine, tableLines } from './check-places.ts';
import { isFigure, isPeak } from './check-tables.ts';
import { endOf, failuresIn, meanOf, type RawLoad, type RawRun, throughputOf } from './raw-run.ts';

type Counts = readonly [hits: number, trials: number];

/** The true value of a metric in one line of the table. */
interface RawValue extends Place {
  readonly value: number;
  /** The position of its line. */
  readonly index: number;
  readonly isSaid: (text: string) => boolean;
  /** The requests behind a share. */
  readonly counts?: Counts;
  readonly isLatency?: boolean;
}

const OPENING = /^(?:in "([\w-]+)")? ?((?:at|after|in) .*?)?, (?=the |no read|at least|\d+ of )/;
const METRIC =
  /^the (percentage of (?:stale reads|failed writes|failed reads)|throughput|mean latency of a read|mean latency of a write|mean latency|greatest lag) (.*)$/;
const STEADY = / stays between |which may be noise/;
/** Follows a comparison, and names the other series in which the metric differs. */
const ELSEWHERE = /^it also changes (?:at|after|in) /;
const COUNT = /^(?:at least )?(\d+) of (\d+) (?:(write|read)s? failed|reads? w(?:as|ere) stale)(.*)$/;
const VALUE = String.raw`\d+ of \d+|[≥<>]?[\d.]+ (?:m?s|%|writes/s|requests/s)`;
const SUMMARY = new RegExp(
  String.raw`^(is|stays between|varies between) (${VALUE})(?: and (${VALUE}))? in (?:both|the \d+|\d+ of \d+|"[\w-]+")`,
);
const ONLY_VALUE = new RegExp(`^(is|reaches) (${VALUE})(?: ([^,]*))?$`);
const TREND = new RegExp(`^(rises|falls) from (${VALUE}) (at .*) to (${VALUE}) (at .*)$`);
const CHANGE = new RegExp(String.raw`^(rises|falls)(?: from (${VALUE})(?: in "[\w-]+")?)? to (${VALUE}) (.*)$`);
const LEVEL = new RegExp(String.raw`^(?:(≥?[\d.]+(?: m?s)?) to )?(${VALUE}) (at .*)$`);
/** Means of at least this many writes each cannot be this many times apart by chance, with the delays that are drawn. */
const ENOUGH_WRITES = 10;
const CLEAR_RATIO = 4;

/** The first sentence names the step of all of them, unless they are about several steps. */
export function checkChanges(run: RawRun, sentences: readonly string[], hasHarm: boolean): string[] {
  if (sentences.length === 0) return hasHarm ? [] : ['the headline names no metric'];
  const texts = sentences.map((sentence) => sentence.replace(/\.$| \(\?\)/g, '').replace(/^\w/, (letter) => letter.toLowerCase()));
  const [, step] = OPENING.exec(texts[0] ?? '') ?? [];
  const linesOf = (hasAllPhases: boolean): TableLine[] =>
    tableLines(run, hasAllPhases).filter((line) => step === undefined || line.step === step);
  // If the rows of a long sweep are equal, a sentence can be about their phases.
  const [shownLines, allPhases] = [linesOf(false), linesOf(true)];
  const holds = (text: string): boolean => holdsIn(text, shownLines) || (!STEADY.test(text) && holdsIn(text, allPhases));
  const holdsIn = (text: string, lines: readonly TableLine[]): boolean => {
    const [opening = '', , context = ''] = OPENING.exec(text) ?? [];
    const valuesOf = (subject: string): RawValue[] => {
      const all = lines.length === 0 ? staleStepValues(run) : loadValues(subject, lines, run);
      return all.filter((value) => isAt(value, context));
    };
    return isTrue(text.slice(opening.length), valuesOf);
  };
  const comparisons = texts.filter((text, index) => index === 0 || !ELSEWHERE.test(text));
  const wrong = comparisons.filter((text) => !holds(text)).map((text) => `"${text}" is false, or has no check`);
  const namesDifference = texts.some((text) => / (?:rises|falls) from |, and /.test(text));
  if (!hasHarm && !namesDifference && hasClearChange(allPhases)) wrong.push('the means of two neighbours differ, and no metric is named');
  return wrong;
}

function hasClearChange(lines: readonly TableLine[]): boolean {
  const hasEnough = ({ writes }: TableLine): boolean => writes.length - failuresIn(writes) >= ENOUGH_WRITES;
  return lines.some((line, index) => {
    const next = lines[index + 1];
    if (next === undefined || countDifferences(line, next) !== 1 || !hasEnough(line) || !hasEnough(next)) return false;
    const means = [meanOf(line.writes), meanOf(next.writes)];
    return line.step === next.step && Math.max(...means) > CLEAR_RATIO * Math.min(...means);
  });
}

function shareValue(counts: Counts, place: Place, index: number): RawValue[] {
  const value = (100 * counts[0]) / counts[1];
  const isSaid = (text: string): boolean => text === counts.join(' of ') || isFigure(text.replace(/^≥| %$/g, ''), value);
  return counts[1] === 0 ? [] : [{ ...place, value, index, counts, isSaid }];
}

/** The reads of these steps are all due at once. */
function staleStepValues({ staleQuorums, staleReads }: RawRun): RawValue[] {
  return staleQuorums.flatMap((quorum, index) => {
    const reads = staleReads.filter(({ row, isStale }) => row.endsWith(`=${quorum}`) && isStale !== null);
    const place = { step: 'stale', values: [`quorum ${quorum}`], time: 'after 0 ms' };
    return shareValue([reads.filter(({ isStale }) => isStale).length, reads.length], place, index);
  });
}

function loadValues(subject: string, lines: readonly TableLine[], run: RawRun): RawValue[] {
  const values = lines.flatMap(({ load, writes, reads, lag, ...place }, index): RawValue | RawValue[] => {
    if (subject === 'greatest lag')
      return { ...place, index, value: peakOf(lag), isSaid: (text) => isPeak(text, lag) && !isOfDownNode(load) };
    if (subject === 'percentage of stale reads')
      return shareValue([staleAmong(reads, load, run), reads.length - failuresIn(reads)], place, index);
    if (subject === 'percentage of failed writes') return shareValue([failuresIn(writes), writes.length], place, index);
    if (subject === 'percentage of failed reads') return shareValue([failuresIn(reads), reads.length], place, index);
    const metrics: Readonly<Record<string, () => number>> = {
      throughput: () => throughputOf(load),
      requests: () => (1000 * (load.requests.length - failuresIn(load.requests))) / endOf(load.requests),
      'mean latency': () => meanOf(writes),
      'mean latency of a write': () => meanOf(writes),
      'mean latency of a read': () => meanOf(reads),
    };
    const value = metrics[subject]?.() ?? Number.NaN;
    const isLatency = /^mean latency(?: of a write)?$/.test(subject);
    return { ...place, index, value, isLatency, isSaid: (text) => isFigure(text.replace(/^≥| (?:writes|requests)\/s$/g, ''), value) };
  });
  return values.filter(({ value }) => !Number.isNaN(value));
}

/** The lag of a follower that was down during the whole load belongs only in the table. */
function isOfDownNode({ down, events, lag }: RawLoad): boolean {
  return events.length === 0 && down.some((id) => peakOf(lag.filter((each) => each.node === id)) === peakOf(lag));
}

function isTrue(clause: string, valuesOf: (subject: string) => RawValue[]): boolean {
  if (clause.startsWith('no read was stale')) return valuesOf('percentage of stale reads').every(({ value }) => value === 0);
  const [isCount, hits, trials, failed, place = ''] = COUNT.exec(clause) ?? [];
  if (isCount) {
    const all = valuesOf(failed === undefined ? 'percentage of stale reads' : `percentage of failed ${failed}s`);
    const counted = all.filter((value) => isAt(value, place) || place.includes(`"${value.step}"`));
    return addCounts(counted) === `${hits} of ${trials}`;
  }
  const [, subject = '', predicate] = METRIC.exec(clause) ?? [];
  if (predicate === undefined) return false;
  const values = valuesOf(predicate.includes('requests/s') ? 'requests' : subject);
  if (SUMMARY.test(predicate)) return isTrueSummary(predicate, values);
  const [, verb, only, onlyPlace = ''] = ONLY_VALUE.exec(predicate) ?? [];
  const highest = Math.max(...values.map(({ value }) => value));
  if (verb === 'reaches') return findValues(values, only ?? '', onlyPlace).some(({ value }) => value === highest);
  if (only !== undefined) return values.length === 1 && findValues(values, only, onlyPlace).length === 1;
  if (predicate.startsWith('is ')) return areTrueLevels(predicate.slice(3), values);
  return TREND.test(predicate) ? isTrueTrend(predicate, values) : areTrueChanges(predicate, values);
}

function addCounts(values: readonly RawValue[]): string {
  const total = (index: 0 | 1): number => values.reduce((sum, { counts }) => sum + (counts?.[index] ?? 0), 0);
  return `${total(0)} of ${total(1)}`;
}

function findValues(values: readonly RawValue[], text: string, place: string): RawValue[] {
  return values.filter((value) => value.isSaid(text) && isAt(value, place));
}

function isTrueSummary(predicate: string, all: readonly RawValue[]): boolean {
  const [, verb = '', first = '', second = ''] = SUMMARY.exec(predicate) ?? [];
  const values = all.filter(({ step }) => !predicate.includes('"') || predicate.includes(`"${step}"`));
  const ascending = values.toSorted((a, b) => a.value - b.value);
  const [least, most] = [ascending[0], ascending.at(-1)];
  if (least === undefined || most === undefined) return false;
  if (verb === 'is') return values.every(({ isSaid }) => isSaid(first));
  return least.isSaid(first) && most.isSaid(second) && (verb !== 'stays between' || most.value <= 1.1 * least.value);
}

/** Values within a tenth of each other are ranked only if they are fractions or latencies. */
function isTrueDirection(verb: string, from: RawValue, to: RawValue): boolean {
  const [low, high] = verb === 'rises' ? [from, to] : [to, from];
  return high.value > 1.1 * low.value || ((high.counts !== undefined || high.isLatency === true) && high.value > low.value);
}

function isTrueTrend(predicate: string, values: readonly RawValue[]): boolean {
  const [, verb = '', fromText = '', fromPlace = '', toText = '', toPlace = ''] = TREND.exec(predicate) ?? [];
  return findValues(values, fromText, fromPlace).some((from) =>
    findValues(values, toText, toPlace).some((to) => countDifferences(from, to) === 1 && isTrueDirection(verb, from, to)),
  );
}

/** Each change must lie between two neighbours, of which the second one has the named event or step. */
function areTrueChanges(predicate: string, values: readonly RawValue[]): boolean {
  const clauses = predicate.replace(/, and changes \d+ more times?$/, '').split(/, (?:and )?(?=rises|falls)/);
  return clauses.every((clause) => {
    const [, verb = '', fromText, toText = '', place = ''] = CHANGE.exec(clause) ?? [];
    // check-run.ts checks the events between two loads.
    const ownPlace = place.replace(/^(in "[\w-]+") after .*/, '$1');
    return findValues(values, toText, ownPlace).some((to) => {
      const from = values[values.indexOf(to) - 1];
      if (from === undefined || (fromText !== undefined && !from.isSaid(fromText))) return false;
      const areNeighbours = to.time === '' || from.index + 1 === to.index;
      return areNeighbours && countDifferences(from, to) <= 1 && isTrueDirection(verb, from, to);
    });
  });
}

/** The levels must cover all rows of one series, and give the range of each. */
function areTrueLevels(text: string, values: readonly RawValue[]): boolean {
  const covered: RawValue[] = [];
  for (const level of text.split(/, (?:and )?(?=≥?[\d.]+ (?:to ≥?[\d.]+ )?(?:m?s (?:at|to) |%|of |writes\/s|requests\/s))/)) {
    const [, low, high = '', rowsText = ''] = LEVEL.exec(level) ?? [];
    const rows = expandRows(rowsText).flatMap((place) => values.filter((value) => isAt(value, place)));
    const ascending = rows.toSorted((a, b) => a.value - b.value);
    const unit = high.slice(high.indexOf(' '));
    const lowText = low === undefined || low.includes(' ') ? (low ?? high) : low + unit;
    const isTrueRange = ascending[0]?.isSaid(lowText) && ascending.at(-1)?.isSaid(high);
    if (!isTrueRange && addCounts(rows) !== high) return false;
    covered.push(...rows);
  }
  return covered.length === values.length && covered.every((value) => countDifferences(value, covered[0]!) <= 1);
}
