/** Holds the headline of a scenario against the raw data: its figure, both extremes, and their labels. It shares no code with kvctl. */

import { checkChanges } from './check-changes.ts';
import { isTrue } from './check-charts.ts';
import { staleAmong, staleMark } from './check-followers.ts';
import { labelOf } from './check-labels.ts';
import { hasPhases, isFigure, loadOf, OUTAGE, type PrintedTable, silenceOf } from './check-tables.ts';
import { failuresIn, meanOf, type RawLoad, type RawRun } from './raw-run.ts';

/** `words` is how the headline must name the value, with # in place of the number. */
interface Reading {
  readonly value: number;
  /** What the readings are ordered by, if it is not the value. */
  readonly share?: number;
  readonly words: string;
  readonly step: string | undefined;
  readonly where: string;
}

const SENTENCE = /^(?:The|In "(\w+)", the) (.*?) (?:ranges from (.*?) to (.*)|is (.*?)(?: in each of (\d+) measurements)?)\.$/;
const LOSS = /^(?:At least )?(\d+) of (\d+) acknowledged writes? w(?:as|ere) lost, after [^.]+\.(.*)$/;
const LOST_WRITES = 'number of lost writes';
/** What `bench` adds to a trend. test/bench/report/audit.ts checks these sentences. */
const LIMITS_OF_TREND = /^However, |waits? for n\d/;

/** A sentence without a check is wrong, too. Lost writes and outages come from `tables`, which have their own check. */
export function checkSentences(run: RawRun, conclusion: string, tables: readonly PrintedTable[]): string[] {
  const [subject, all] = leadingFigure(run, tables);
  const loss = LOSS.exec(conclusion);
  if (loss !== null) return checkLoss(run, loss, subject === LOST_WRITES ? all : []);
  if (subject === LOST_WRITES) return [`"${conclusion}" does not begin with the lost writes`];
  const sentences = conclusion.split(/(?<=\.) (?=[A-Z])/).filter((sentence) => !LIMITS_OF_TREND.test(sentence));
  const [first = '', ...others] = sentences;
  const { step } = all.toSorted((a, b) => rankOf(a) - rankOf(b)).at(-1) ?? {};
  const figure: Figure = [subject, all.filter((reading) => reading.step === step)];
  const isOfStaleStep = all.some(({ where }) => where.startsWith(' after 0 ms'));
  if (isOfStaleStep) return checkSentence(conclusion, figure);
  if (!/latency|stale/.test(subject)) return [...checkSentence(first, figure), ...checkChanges(run, others, { followsHarm: true })];
  const loads = run.loads.filter((load) => placeOf(load, run).step === step);
  const isQuorumSweep = loads.length > 0 && loads.every((load) => /^\w+ quorum=\d$/.test(load.name) && !hasPhases(load));
  if (!isQuorumSweep) {
    const hidesStaleReads = subject !== 'mean latency' && !first.includes(subject);
    return hidesStaleReads ? [`"${conclusion}" does not begin with the stale reads`] : checkChanges(run, sentences);
  }
  const claim = first.replace(': increase `writes`', '').replace(` (step "${step}")`, '').slice(0, -1);
  if (!isTrue(claim, { name: '', loads, run })) return [`"${first}" is not the trend of the sweep`];
  return subject === 'mean latency' ? others.map((sentence) => `"${sentence}" has no check`) : checkSentence(others.join(' '), figure);
}

/** `counted` are the counts of the loads. The faults of these scenarios happen within loads, so later steps lose nothing more. */
function checkLoss(run: RawRun, [sentence, lost, total, rest = '']: RegExpExecArray, counted: Reading[]): string[] {
  const writes = run.loads.flatMap((load) => load.writes);
  const sum = counted.reduce((all, { value }) => all + value, 0);
  if (Number(lost) !== sum || Number(total) !== writes.length - failuresIn(writes)) return [`"${sentence}" has wrong counts`];
  if (run.loads.length === 1) return rest === '' ? [] : [`"${rest}" has no check`];
  const places = counted
    .filter(({ value }) => value > 0)
    .map(({ value, words, where, step }) => {
      return `${words.replace('#', `${value}`)}${where}${step === undefined ? '' : ` in "${step}"`}`;
    });
  const listed = [places.slice(0, -1).join(', '), places.at(-1)].filter(Boolean).join(' and ');
  return rest === ` Writes lost during their own load: ${listed}.` ? [] : [`"${rest}" does not list ${listed}`];
}

function rankOf({ value, share = value }: Reading): number {
  return share;
}

type Figure = readonly [subject: string, readings: Reading[]];

function checkSentence(conclusion: string, [subject, readings]: Figure): string[] {
  const values = readings.map(rankOf);
  const isNamed = (text: string, value: number): boolean =>
    readings.some((reading) => rankOf(reading) === value && says(text, reading, reading.where));
  const [, step, said, lowest = '', highest = '', only, count] = SENTENCE.exec(conclusion.replaceAll(' (?)', '')) ?? [];
  const hasExtremes = (): boolean => {
    if (only === undefined) return isNamed(lowest, Math.min(...values)) && isNamed(highest, Math.max(...values));
    return readings.length === Number(count ?? 1) && readings.every((reading) => says(only, reading, count ? '' : reading.where));
  };
  return said === subject && step === readings[0]?.step && hasExtremes()
    ? []
    : [`"${conclusion}" does not give the ${subject}: ${JSON.stringify(readings)}`];
}

function says(text: string, { value, words }: Reading, where: string): boolean {
  if (!words.includes('#')) return text === words + where;
  const [figure = ''] = /\d[\d.]*(?: m?s\b)?/.exec(text) ?? [];
  return isFigure(figure, value) && text === words.replace('#', figure) + where;
}

/** Returns the gravest harm, or else the first figure that the run has. */
function leadingFigure(run: RawRun, tables: readonly PrintedTable[]): Figure {
  const phased = run.loads.filter(hasPhases);
  const outageRows = tables.find(({ title }) => title.startsWith('Outages'))?.rows ?? [];
  const rowsOf = (load: RawLoad) => outageRows.filter((row) => loadOf(row, phased) === load);
  const lost = phased.flatMap((load) => {
    const value = Number(rowsOf(load)[0]?.['lost']?.replace('≥', ''));
    const isBound = rowsOf(load)[0]?.['lost']?.startsWith('≥');
    return Number.isNaN(value) ? [] : { value, words: isBound ? 'at least #' : '#', ...placeOf(load, run) };
  });
  const outages = phased.map((load) => {
    const silences = rowsOf(load).flatMap((row) => silenceOf(load, row[OUTAGE]) ?? []);
    const lengths = silences.map(({ fromMs, toMs, isOpen }) => ({ value: toMs - fromMs, words: isOpen ? 'more than #' : '#' }));
    const [longest = { value: 0, words: 'none' }] = lengths.sort((a, b) => b.value - a.value);
    return { ...longest, ...placeOf(load, run) };
  });
  const failed = (kind: 'writes' | 'reads'): Reading[] =>
    run.loads.flatMap((load) => {
      const { length } = load[kind];
      const value = failuresIn(load[kind]);
      return length === 0 ? [] : { value, share: value / length, words: `# of ${length}`, ...placeOf(load, run) };
    });
  const withoutOutage = run.loads.filter((load) => rowsOf(load).every((row) => row[OUTAGE] === '-'));
  const hasOtherFailures = withoutOutage.some(({ writes }) => failuresIn(writes) > 0);
  const stale = run.loads.flatMap((load) => {
    const share = staleAmong(load.reads, load, run) / (load.reads.length - failuresIn(load.reads));
    return Number.isNaN(share) ? [] : { value: 100 * share, words: `${staleMark(load.reads)}# %`, ...placeOf(load, run) };
  });
  const harms = Object.entries<Reading[]>({
    [LOST_WRITES]: lost,
    'longest outage of writes': hasOtherFailures ? [] : outages,
    'number of failed writes': failed('writes'),
    'number of failed reads': failed('reads'),
    'share of stale reads': stale,
  });
  const harmless: Figure = run.staleQuorums.length > 0 ? ['share of stale reads', staleShares(run)] : ['mean latency', means(run)];
  return harms.find(([, readings]) => readings.some(({ value }) => value > 0)) ?? harmless;
}

function staleShares({ staleQuorums, staleReads }: RawRun): Reading[] {
  return staleQuorums.map((quorum) => {
    const reads = staleReads.filter(({ row, isStale }) => row.endsWith(`=${quorum}`) && isStale !== null);
    return {
      value: (100 * reads.filter(({ isStale }) => isStale).length) / reads.length,
      words: '# %',
      step: undefined,
      where: ` after 0 ms at quorum ${quorum}`,
    };
  });
}

/** Returns the means of the first step that compares something: rows, or else phases. */
function means(run: RawRun): Reading[] {
  const first = run.loads.find(({ name }) => name.includes('=')) ?? run.loads.find(hasPhases) ?? run.loads[0];
  const loads = run.loads.filter(({ step }) => step === first?.step);
  return loads.map((load) => ({ value: meanOf(load.writes), words: '#', ...placeOf(load, run) }));
}

function placeOf(load: RawLoad, run: RawRun): Pick<Reading, 'step' | 'where'> {
  const { steps, values } = labelOf(load, run);
  const at = values.length === 0 ? '' : ` at ${values.join(' and ')}`;
  return { step: steps[0], where: at };
}
