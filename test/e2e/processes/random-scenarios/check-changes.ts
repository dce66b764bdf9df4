/** Holds the sentences about the figures that differ against the raw data. It shares no code with kvctl. */

import { peakOf, staleAmong } from './check-followers.ts';
import { labelOf } from './check-labels.ts';
import { hasPhases, isFigure, isPeak, phasesOf } from './check-tables.ts';
import { endOf, failuresIn, meanOf, type RawLoad, type RawRun, throughputOf } from './raw-run.ts';

type Line = ReturnType<typeof phasesOf>[number] & { readonly load: RawLoad; readonly where: string };

interface Reading {
  readonly value: number;
  readonly where: string;
  readonly isSaid: (text: string) => boolean;
}

const NO_DIFFERENCE =
  /^(?:the [a-z]+ (?:show|makes) no clear difference in|this run does not show whether the [a-z]+ (?:differ in|changes the)) [a-z, ]+$/;
const FIGURE =
  /^the (share of stale reads|throughput|mean latency of a read|mean latency of a write|mean latency|greatest lag) (is|stays between|varies between|rises from|falls from|ranges from) (.*)$/;
/** Means of at least this many writes each cannot be this many times apart by chance, with the delays that are drawn. */
const ENOUGH_WRITES = 10;
const CLEAR_RATIO = 4;

/** The sentences must all be true of the loads of one step, of the sweeps of one parameter, or of the single loads. */
export function checkChanges(run: RawRun, sentences: readonly string[], { followsHarm = false } = {}): string[] {
  if (sentences.length === 0) return followsHarm ? [] : ['the headline names no figure'];
  const [, step] = /^In "(\w+)", /.exec(sentences[0] ?? '') ?? [];
  const clauses = sentences.map((sentence) =>
    sentence.replace(/^In "\w+", |\.$| \(\?\)/g, '').replace(/^\w/, (letter) => letter.toLowerCase()),
  );
  const ofStep = run.loads.filter((load) => step === undefined || load.step === step);
  const lines = ofStep.flatMap((load) => linesOf(load, run, step === undefined));
  const wrong = clauses.filter((clause) => !isTrue(clause, lines, run)).map((clause) => `"${clause}" is false, or has no check`);
  const differing = clauses.filter((clause) => / (?:rises|falls|ranges) from /.test(clause) && !clause.includes('stale'));
  if (differing.length > 2) wrong.push(`${differing.length} figures are named`);
  const means = lines.filter(({ writes }) => writes.length - failuresIn(writes) >= ENOUGH_WRITES).map(({ writes }) => meanOf(writes));
  const isLatencyOwed = !followsHarm && Math.max(...means) > CLEAR_RATIO * Math.min(...means);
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

function readingsOf(subject: string, lines: readonly Line[], run: RawRun): Reading[] {
  const readings = lines.map(({ load, writes, reads, lag, where }): Reading => {
    if (subject === 'greatest lag') return { value: peakOf(lag), where, isSaid: (text) => isPeak(text, lag) && isAwayTrue(text, load) };
    const figures: Readonly<Record<string, () => number>> = {
      'share of stale reads': () => (100 * staleAmong(reads, load, run)) / (reads.length - failuresIn(reads)),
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

/** A follower is called down or cut off only after such a fault, and always if it was down during the whole load. */
function isAwayTrue(text: string, { down, events, lag }: RawLoad): boolean {
  const [, node = '', away] = /\((n\d), (down|paused|cut off)\)/.exec(text) ?? [];
  if (away === undefined) return events.length > 0 || !down.some((id) => peakOf(lag.filter((each) => each.node === id)) === peakOf(lag));
  const cause = { down: 'kill', paused: 'pause' }[away] ?? 'partition';
  return down.includes(node) || events.some(({ kind, nodes }) => kind === cause && nodes.includes(node));
}

function isTrue(clause: string, lines: readonly Line[], run: RawRun): boolean {
  // The sentences that follow it have the values.
  if (NO_DIFFERENCE.test(clause)) return lines.length > 1;
  if (clause === 'no read was stale') return readingsOf('share of stale reads', lines, run).every(({ value }) => value === 0);
  const [, subject = '', verb, rest = ''] = FIGURE.exec(clause) ?? [];
  if (verb === undefined) return false;
  const readings = readingsOf(rest.includes('requests/s') ? 'requests' : subject, lines, run);
  const values = readings.map(({ value }) => value);
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const named = (text = ''): Reading[] =>
    readings.filter(({ where, isSaid }) => text.endsWith(where) && isSaid(text.slice(0, text.length - where.length)));
  const isValue = (text: string | undefined, value: number): boolean =>
    readings.some((each) => each.value === value && each.isSaid(text ?? ''));
  if (verb === 'is') {
    const [, text, count] = /^(.*) in each of (\d+) measurements$/.exec(rest) ?? [];
    if (text === undefined) return readings.length === 1 && named(rest).length === 1;
    return readings.length === Number(count) && readings.every(({ isSaid }) => isSaid(text));
  }
  if (verb.endsWith('between')) {
    const [low, high] = rest.replace(', which may be noise', '').split(' and ');
    return isValue(low, least) && isValue(high, most) && most <= 1.1 * least === (verb === 'stays between');
  }
  const [from = [], to = []] = rest.split(' to ').map(named);
  // Values within a tenth of each other are never ranked.
  if (most <= 1.1 * least) return false;
  if (verb === 'ranges from') return from.some(({ value }) => value === least) && to.some(({ value }) => value === most);
  const [first, last] = [readings[0], readings.at(-1)] as [Reading, Reading];
  return from.includes(first) && to.includes(last) && first.value < last.value === (verb === 'rises from');
}
