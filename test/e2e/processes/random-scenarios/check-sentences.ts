/** Holds the headline of a scenario against the raw data: it names each loss and outage and the gravest other harm, and is true. It shares no code with kvctl. */

import { checkChanges } from './check-changes.ts';
import { isTrue } from './check-charts.ts';
import { staleAmong } from './check-followers.ts';
import { labelOf } from './check-labels.ts';
import { checkOutages, outagesIn, type RawOutage } from './check-outages.ts';
import { hasPhases, loadOf, type PrintedTable } from './check-tables.ts';
import { failuresIn, type RawLoad, type RawRun } from './raw-run.ts';

/** `words` is how the headline must name the count of a load, with # in place of the number. */
interface Reading {
  readonly load: RawLoad;
  readonly value: number;
  readonly words: string;
  readonly step: string | undefined;
  readonly where: string;
}

const LOSS = /^(?:At least )?(\d+) of (\d+) acknowledged writes? w(?:as|ere) lost, after [^.]+\.$/;
/** What `bench` adds to a trend. test/bench/report/audit.ts checks these sentences. */
const LIMITS_OF_TREND = /^However, |waits? for n\d/;

const OF_LOSSES = /acknowledged writes? w(?:as|ere) lost|^Lost\b/;
const OF_UNKNOWN_LOSSES = /^The run does not show whether writes were lost/;
const OF_OUTAGES = /did not resume|outage/i;

/** A sentence without a check is wrong, too. Lost writes and outages come from `tables`, which have their own check. */
export function checkSentences(run: RawRun, conclusion: string, tables: readonly PrintedTable[]): string[] {
  const losses = lossesIn(run, tables);
  const outages = outagesIn(run, tables);
  const sentences = conclusion.split(/(?<=\.) (?=[A-Z\d])/).filter((sentence) => !LIMITS_OF_TREND.test(sentence));
  const about = (topic: RegExp): string[] => sentences.filter((sentence) => topic.test(sentence));
  const others = sentences.filter((sentence) => ![OF_LOSSES, OF_UNKNOWN_LOSSES, OF_OUTAGES].some((topic) => topic.test(sentence)));
  const hasLoss = losses.some(({ value }) => value > 0);
  return [
    ...checkLosses(run, about(OF_LOSSES).join(' '), losses),
    ...checkUnknownLosses(run, [...about(OF_LOSSES), ...about(OF_UNKNOWN_LOSSES)].join(' '), losses),
    ...(hasLoss && !OF_LOSSES.test(sentences[0] ?? '') ? [`"${conclusion}" does not begin with the lost writes`] : []),
    ...checkOutages(about(OF_OUTAGES), outages, run),
    ...checkMetrics(run, others, hasLoss ? ANY : gravestHarm(run, outages)),
  ];
}

/** `harm` is what the first sentence must contain; null without harm. */
function checkMetrics(run: RawRun, sentences: readonly string[], harm: RegExp | null): string[] {
  const [first = '', ...others] = sentences;
  const [, trend, step] = /^(.* at quorum \d.*?)(?:: increase `writes`)?(?: \(step "(\w+)"\))?\.$/.exec(first) ?? [];
  const sweep = run.loads.filter((load) => /^\w+ quorum=\d$/.test(load.name) && !hasPhases(load) && (step ?? load.step) === load.step);
  const isLikeBench =
    trend !== undefined &&
    sweep.length > 0 &&
    /^(?:The|Unreliable: the|This run does not show whether the) mean latency (?!of a write)/.test(trend);
  if (isLikeBench && isTrue(trend, { name: '', loads: sweep, run })) {
    if (harm !== null && harm !== STALE && harm !== ANY) return [`"${first}" does not name ${harm}`];
    return harm === null ? others.map((sentence) => `"${sentence}" has no check`) : checkChanges(run, others, true);
  }
  if (harm !== null && !harm.test(first)) return [`"${first}" does not name ${harm}`];
  return checkChanges(run, sentences, harm !== null);
}

/** A load whose cell is `≥0` must be named, because it would otherwise seem to have lost nothing. */
function checkUnknownLosses(run: RawRun, sentence: string, counted: readonly Reading[]): string[] {
  const unknown = counted.filter(({ value, words }) => value === 0 && words !== '#');
  const unnamed = unknown.filter(({ where }) => sentence === '' || (run.loads.length > 1 && !sentence.includes(where.trim())));
  return unnamed.map(({ where }) => `the headline does not say that the loss${where} is unknown`);
}

/** `counted` are the counts of the loads. The faults of these scenarios happen within loads, so later steps lose nothing more. */
function checkLosses(run: RawRun, text: string, counted: readonly Reading[]): string[] {
  if (text === '') return [];
  const acknowledgedIn = ({ writes }: RawLoad): number => writes.length - failuresIn(writes);
  if (run.loads.length === 1) {
    const [, lost, total] = LOSS.exec(text) ?? [];
    const isTrueTotal = Number(lost) === counted[0]?.value && Number(total) === acknowledgedIn(run.loads[0] as RawLoad);
    return isTrueTotal ? [] : [`"${text}" has wrong counts`];
  }
  // The sentence names each row of a step that lost writes or changed its leader.
  const mayLose = ({ value, load }: Reading): boolean =>
    value > 0 || load.events.some(({ kind }) => kind === 'promote' || kind === 'takeover');
  const steps = new Set(counted.filter(mayLose).map(({ step }) => step));
  const inStep = (step: string | undefined): string => (step === undefined ? '' : ` in "${step}"`);
  const clauses = counted
    .filter(({ step }) => steps.has(step))
    .map(({ value, words, where, step, load }) => {
      const zero = words === '#' ? 'none' : 'an unknown number';
      const number = value === 0 ? zero : `${words.replace('#', `${value}`)} of ${acknowledgedIn(load)}`;
      return number + where + (steps.size > 1 ? inStep(step) : '');
    });
  const wanted = `Lost${steps.size > 1 ? '' : inStep([...steps][0])}: ${clauses.join(', ')}.`;
  return text.replace(/(?<=\d) writes?\b/, '') === wanted ? [] : [`"${text}" is not "${wanted}"`];
}

const STALE = /stale/;
/** Lost writes and outages have their own sentences, and any other may follow them. */
const ANY = /^/;

/** Returns what the first sentence must contain; null without harm. */
function gravestHarm(run: RawRun, outages: readonly RawOutage[]): RegExp | null {
  const hasOutage = (load: RawLoad): boolean => outages.some((outage) => outage.load === load);
  if (outages.some(({ isOpen }) => isOpen)) return ANY;
  if (run.loads.some((load) => failuresIn(load.writes) > 0 && !hasOutage(load))) return /failed writes|writes? failed/;
  if (outages.length > 0) return ANY;
  if (run.loads.some(({ reads }) => failuresIn(reads) > 0)) return /failed reads|reads? failed/;
  const hasStaleRead = run.loads.some((load) => staleAmong(load.reads, load, run) > 0) || run.staleReads.some(({ isStale }) => isStale);
  return hasStaleRead ? STALE : null;
}

function lossesIn(run: RawRun, tables: readonly PrintedTable[]): Reading[] {
  const phased = run.loads.filter(hasPhases);
  const rows = tables.find(({ title }) => title.startsWith('Outages'))?.rows ?? [];
  return phased.flatMap((load) => {
    const cell = rows.find((row) => loadOf(row, phased) === load)?.['lost'];
    const value = Number(cell?.replace('≥', ''));
    return Number.isNaN(value) ? [] : { load, value, words: cell?.startsWith('≥') ? 'at least #' : '#', ...placeOf(load, run) };
  });
}

function placeOf(load: RawLoad, run: RawRun): Pick<Reading, 'step' | 'where'> {
  const { steps, values } = labelOf(load, run);
  const at = values.length === 0 ? '' : ` at ${values.join(' and ')}`;
  return { step: steps[0], where: at };
}
