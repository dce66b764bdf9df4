/** Holds the sentences about the figures that differ against the raw data. It shares no code with kvctl. */

import { peakOf, staleAmong } from './check-followers.ts';
import { labelOf } from './check-labels.ts';
import { isTrueOfOutages, type RawOutage } from './check-outages.ts';
import { hasPhases, isFigure, isPeak, phasesOf } from './check-tables.ts';
import { endOf, failuresIn, meanOf, type RawLoad, type RawRun, throughputOf } from './raw-run.ts';

type Line = ReturnType<typeof phasesOf>[number] & { readonly load: RawLoad; readonly where: string };

type Counts = readonly [hits: number, trials: number];

interface Reading {
  readonly value: number;
  readonly where: string;
  readonly isSaid: (text: string) => boolean;
  /** The requests behind a share. */
  readonly counts?: Counts;
}

const NO_DIFFERENCE =
  /^(?:the [a-z]+ (?:show|makes) no clear difference in|this run does not show whether the [a-z]+ (?:differ in|changes the)) [a-z, ]+$/;
const FIGURE =
  /^the (share of (?:stale reads|failed writes|failed reads)|throughput|mean latency of a read|mean latency of a write|mean latency|greatest lag) (is|reaches|stays between|varies between|rises from|falls from|ranges from) (.*)$/;
const COUNT = /^(?:at least )?(\d+) of (\d+) (?:(write|read)s? failed|reads? w(?:as|ere) stale)(.*)$/;
/** Means of at least this many writes each cannot be this many times apart by chance, with the delays that are drawn. */
const ENOUGH_WRITES = 10;
const CLEAR_RATIO = 4;

/** The sentences must all be true of the loads of one step, of the sweeps of one parameter, or of the single loads. */
export function checkChanges(run: RawRun, sentences: readonly string[], outages: readonly RawOutage[], hasHarm: boolean): string[] {
  if (sentences.length === 0) return ['the headline names no figure'];
  const [, step] = /^In "([\w-]+)", /.exec(sentences[0] ?? '') ?? [];
  const clauses = sentences.map((sentence) =>
    sentence.replace(/^In "[\w-]+", |\.$| \(\?\)/g, '').replace(/^\w/, (letter) => letter.toLowerCase()),
  );
  const ofStep = run.loads.filter((load) => step === undefined || load.step === step);
  const lines = ofStep.flatMap((load) => linesOf(load, run, step === undefined));
  const isOfStaleStep = ofStep.length === 0;
  const readingsOf = (subject: string): Reading[] => (isOfStaleStep ? staleStepReadings(run) : loadReadings(subject, lines, run));
  const holds = (clause: string): boolean =>
    /resume|outage/.test(clause) ? isTrueOfOutages(clause, ofStep, outages, run) : isTrue(clause, readingsOf, lines.length);
  const wrong = clauses.filter((clause) => !holds(clause)).map((clause) => `"${clause}" is false, or has no check`);
  const differing = clauses.filter((clause) => / (?:rises|falls|ranges) from /.test(clause) && !clause.includes('share of'));
  if (differing.length > 2) wrong.push(`${differing.length} figures are named`);
  const means = lines.filter(({ writes }) => writes.length - failuresIn(writes) >= ENOUGH_WRITES).map(({ writes }) => meanOf(writes));
  const isLatencyOwed = !hasHarm && Math.max(...means) > CLEAR_RATIO * Math.min(...means);
  if (isLatencyOwed && differing.length === 0) wrong.push(`the means ${means} differ, and no figure is named`);
  return wrong;
}

function linesOf(load: RawLoad, run: RawRun, namesStep: boolean): Line[] {
  const { steps, values } = labelOf(load, run);
  const at = values.length === 0 ? '' : ` at ${values.join(' and ')}`;
  const inStep = namesStep && steps.length > 0 ? ` in "${steps[0]}"` : '';
  return phasesOf(load).map((phase) => {
    const after = [...new Set(phase.events.map(({ text }) => text))].join(' + ');
    const when = after === '' ? ' at the start' : ` after "${after}"`;
    return { ...phase, load, where: at + inStep + (hasPhases(load) ? when : '') };
  });
}

function shareReading(counts: Counts, where: string): Reading[] {
  const value = (100 * counts[0]) / counts[1];
  return counts[1] === 0 ? [] : [{ value, where, counts, isSaid: (text) => isFigure(text.replace(/^≥| %$/g, ''), value) }];
}

/** The reads of these steps are all due at once. */
function staleStepReadings({ staleQuorums, staleReads }: RawRun): Reading[] {
  return staleQuorums.flatMap((quorum) => {
    const reads = staleReads.filter(({ row, isStale }) => row.endsWith(`=${quorum}`) && isStale !== null);
    const where = `${staleQuorums.length === 1 ? '' : ` at quorum ${quorum}`} after 0 ms`;
    return shareReading([reads.filter(({ isStale }) => isStale).length, reads.length], where);
  });
}

function loadReadings(subject: string, lines: readonly Line[], run: RawRun): Reading[] {
  const readings = lines.flatMap(({ load, writes, reads, lag, where }): Reading | Reading[] => {
    if (subject === 'greatest lag') return { value: peakOf(lag), where, isSaid: (text) => isPeak(text, lag) && !isOfDownNode(load) };
    if (subject === 'share of stale reads') return shareReading([staleAmong(reads, load, run), reads.length - failuresIn(reads)], where);
    if (subject === 'share of failed writes') return shareReading([failuresIn(writes), writes.length], where);
    if (subject === 'share of failed reads') return shareReading([failuresIn(reads), reads.length], where);
    const figures: Readonly<Record<string, () => number>> = {
      throughput: () => throughputOf(load),
      requests: () => (1000 * (load.requests.length - failuresIn(load.requests))) / endOf(load.requests),
      'mean latency': () => meanOf(writes),
      'mean latency of a write': () => meanOf(writes),
      'mean latency of a read': () => meanOf(reads),
    };
    const value = figures[subject]?.() ?? Number.NaN;
    return { value, where, isSaid: (text) => isFigure(text.replace(/^≥| %$| (?:writes|requests)\/s$/g, ''), value) };
  });
  return readings.filter(({ value }) => !Number.isNaN(value));
}

/** The lag of a follower that was down during the whole load belongs only in the table. */
function isOfDownNode({ down, events, lag }: RawLoad): boolean {
  return events.length === 0 && down.some((id) => peakOf(lag.filter((each) => each.node === id)) === peakOf(lag));
}

function isTrue(clause: string, readingsOf: (subject: string) => Reading[], lines: number): boolean {
  // The sentences that follow it have the values.
  if (NO_DIFFERENCE.test(clause)) return lines > 1;
  if (clause.startsWith('no read was stale')) return readingsOf('share of stale reads').every(({ value }) => value === 0);
  const [isCount, hits, trials, failed, place] = COUNT.exec(clause) ?? [];
  if (isCount) {
    const counted = readingsOf(failed === undefined ? 'share of stale reads' : `share of failed ${failed}s`);
    const totalOf = (index: 0 | 1): number => counted.reduce((sum, { counts }) => sum + (counts?.[index] ?? 0), 0);
    return (
      totalOf(0) === Number(hits) &&
      totalOf(1) === Number(trials) &&
      counted.every(({ where }) => (counted.length === 1 ? where === place : where.endsWith(place ?? '')))
    );
  }
  const [, subject = '', verb, rest = ''] = FIGURE.exec(clause) ?? [];
  if (verb === undefined) return false;
  const readings = readingsOf(rest.includes('requests/s') ? 'requests' : subject);
  const values = readings.map(({ value }) => value);
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const named = (text = ''): Reading[] =>
    readings.filter(({ where, isSaid }) => text.endsWith(where) && isSaid(text.slice(0, text.length - where.length)));
  const isValue = (text: string | undefined, value: number): boolean =>
    readings.some((each) => each.value === value && each.isSaid(text ?? ''));
  if (verb === 'reaches') return isValue(rest, most);
  if (verb === 'is') {
    const [, text, count] = /^(.*) in each of (\d+) measurements$/.exec(rest) ?? [];
    if (text === undefined) return readings.length === 1 && named(rest).length === 1;
    return readings.length === Number(count) && readings.every(({ isSaid }) => isSaid(text));
  }
  if (verb.endsWith('between')) {
    const [low, high] = rest.replace(', which may be noise', '').split(' and ');
    return isValue(low, least) && isValue(high, most) && most <= 1.1 * least === (verb === 'stays between');
  }
  const [, course = rest, turn, end] = /^(.*), and (rises|falls) to (.*)$/.exec(rest) ?? [];
  const [from = [], to = []] = course.split(' to ').map(named);
  // Values within a tenth of each other are never ranked.
  if (most <= 1.1 * least) return false;
  if (verb === 'ranges from') return from.some(({ value }) => value === least) && to.some(({ value }) => value === most);
  const follows = (later: Reading, earlier: Reading, direction: string): boolean =>
    readings.indexOf(later) > readings.indexOf(earlier) && earlier.value < later.value === direction.startsWith('rises');
  const reached = to.filter((each) => from.some((baseline) => follows(each, baseline, verb)));
  return reached.some((each) => turn === undefined || named(end).some((last) => follows(last, each, turn)));
}
