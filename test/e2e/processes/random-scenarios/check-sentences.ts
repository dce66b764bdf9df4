/** Holds the headline of a scenario against the raw data: it names each loss, outage and steady sweep of the quorum, has the failed and stale requests of each row, and nothing else. It shares no code with kvctl. */

import { isTrue } from './check-charts.ts';
import { staleAmong } from './check-followers.ts';
import { labelOf } from './check-labels.ts';
import { checkRanges, checkTotals, isInMatrix, matrixSteps, OF_RANGES, OF_TOTALS, rowsText } from './check-matrices.ts';
import { checkOutages, outagesIn } from './check-outages.ts';
import { checkRowValues, clausesIn, namesRow } from './check-row-values.ts';
import { hasPhases, isFigure, loadOf, type PrintedTable } from './check-tables.ts';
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
const OF_GATHERING = /^The new leader (n\d+) first took writes from (n\d+(?:(?:,| and) n\d+)*)/;
const OF_OUTAGES = /did not resume|outage/i;

/** A sentence without a check is wrong, too. Lost writes and outages come from `tables`, which have their own check. */
export function checkSentences(run: RawRun, conclusion: string, tables: readonly PrintedTable[]): string[] {
  const losses = lossesIn(run, tables);
  const outages = outagesIn(run, tables);
  const sentences = conclusion.split(/(?<=\.) (?=[A-Z\d])/).filter((sentence) => !LIMITS_OF_TREND.test(sentence));
  const about = (topic: RegExp): string[] => sentences.filter((sentence) => topic.test(sentence));
  const others = sentences.filter(
    (sentence) => ![OF_LOSSES, OF_UNKNOWN_LOSSES, OF_OUTAGES, OF_RANGES, OF_TOTALS, OF_GATHERING].some((topic) => topic.test(sentence)),
  );
  const hasLoss = losses.some(({ value }) => value > 0);
  return [
    ...checkLosses(run, about(OF_LOSSES).join(' '), losses),
    ...checkUnknownLosses(run, [...about(OF_LOSSES), ...about(OF_UNKNOWN_LOSSES)].join(' '), losses),
    ...(hasLoss && !OF_LOSSES.test(sentences[0] ?? '') ? [`"${conclusion}" does not begin with the lost writes`] : []),
    ...checkOutages(about(OF_OUTAGES), outages, run),
    ...checkRanges(run, about(OF_RANGES)),
    ...checkTotals(run, about(OF_TOTALS)),
    ...checkGatherings(run, about(OF_GATHERING)),
    ...checkFacts(run, others, sentences.length - about(OF_GATHERING).length),
  ];
}

function checkGatherings({ gatherings }: RawRun, sentences: readonly string[]): string[] {
  const nodesIn = (sentence: string): string => `${OF_GATHERING.exec(sentence)?.[0].match(/n\d+/g)}`;
  return sentences.filter((sentence) => !gatherings.includes(nodesIn(sentence))).map((sentence) => `no promotion fits "${sentence}"`);
}

function listedLoads(run: RawRun): RawLoad[] {
  return run.loads.filter((load) => !isInMatrix(load, run));
}

/** `sentences` are those about the sweeps of the quorum, and then those about the requests. `all` counts the sentences of the whole headline. */
function checkFacts(run: RawRun, sentences: readonly string[], all: number): string[] {
  const steady = listedLoads(run).filter(({ name, during }) => / quorum=\d$/.test(name) && during.length === 0);
  const sweeps = [...Map.groupBy(steady, ({ sweep }) => sweep).values()].filter((loads) => loads.length > 1 && !loads.some(hasPhases));
  const wrong = sweeps.filter((loads, index) => {
    const [, trend = ''] =
      /^(?:(?:In|At) .*?, (?=the mean|this run|at quorum|no write))?(.*?)(?:: increase `writes`)?\.$/.exec(sentences[index] ?? '') ?? [];
    return !isTrue(trend, { name: '', loads, run });
  });
  const problems = wrong.map(([load]) => `the headline has no true sentence about ${load?.sweep}`);
  const said = sentences.slice(sweeps.length);
  // A headline without any other fact says that no write failed.
  const isUneventful = all === 1 && said[0] === 'No write failed.';
  return [...problems, ...checkRequests(run, isUneventful ? [] : said)];
}

function checkRequests(run: RawRun, sentences: readonly string[]): string[] {
  const rest = [...sentences];
  const next = (subject: string, owed: readonly RawLoad[], isTrue: (text: string, load: RawLoad) => boolean): string[] => {
    if (owed.length === 0) return [];
    return rest[0]?.startsWith(subject) ? checkRowValues(rest.shift() ?? '', run, owed, isTrue) : [`the headline lacks "${subject}"`];
  };
  const ofFailures = (['writes', 'reads'] as const).flatMap((kind) => {
    const failedIn = (load: RawLoad): number => failuresIn(load[kind]);
    const textOf = (load: RawLoad): string => (failedIn(load) === 0 ? 'none' : `${failedIn(load)} of ${load[kind].length}`);
    return next(`Failed ${kind}`, listedLoads(run).filter(failedIn), (text, load) => text === textOf(load));
  });
  const isShare = (text: string, stale: number, reads: number): boolean =>
    text === 'none' ? stale === 0 : isFigure(text.replace(/≥| %/g, ''), (100 * stale) / reads);
  const staleIn = (load: RawLoad): number => staleAmong(load.reads, load, run) || 0;
  const successesIn = ({ reads }: RawLoad): number => reads.length - failuresIn(reads);
  const judged = listedLoads(run).filter(
    (load) => successesIn(load) > 0 && (staleIn(load) > 0 || (load.readFrom ?? 'leader') !== 'leader'),
  );
  const ofLoads = next('Stale reads', judged, (text, load) => isShare(text, staleIn(load), successesIn(load)));
  const { clauses } = clausesIn(run.staleQuorums.length === 0 ? '' : (rest.shift() ?? '').replace('Stale reads', ''));
  const wrongQuorums = run.staleQuorums.filter((quorum) => {
    const name = `stale-reads quorum=${quorum}`;
    const reads = run.staleReads.filter(({ row, isStale }) => row === name && isStale !== null);
    const text = clauses.find(({ place }) => namesRow(place, name, undefined))?.text ?? '';
    return !isShare(text, reads.filter(({ isStale }) => isStale).length, reads.length);
  });
  return [
    ...ofFailures,
    ...ofLoads,
    ...wrongQuorums.map((quorum) => `the headline lacks the stale reads at quorum ${quorum}`),
    ...rest.map((sentence) => `"${sentence}" has no check`),
  ];
}

/** A load whose cell is `≥0` must be named, because it would otherwise seem to have lost nothing. */
function checkUnknownLosses(run: RawRun, sentence: string, counted: readonly Reading[]): string[] {
  if (OF_UNKNOWN_LOSSES.test(sentence)) return [];
  const unknown = counted.filter(({ value, words, load }) => value === 0 && words !== '#' && !isInMatrix(load, run));
  const isNamed = ({ where, load, step }: Reading): boolean =>
    sentence.includes(where.trim()) || clausesIn(sentence).clauses.some(({ place }) => namesRow(place, load.name, step));
  const unnamed = unknown.filter((reading) => sentence === '' || (run.loads.length > 1 && !isNamed(reading)));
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
  // A matrix has its total, with the number of its rows.
  const wrongTotals = matrixSteps(run).flatMap((loads) => {
    const counts = counted.filter(({ load, value }) => loads.includes(load) && value > 0).map(({ value }) => value);
    const writes = loads.reduce((sum, load) => sum + acknowledgedIn(load), 0);
    const words = `${counts.reduce((sum, each) => sum + each, 0)} of ${writes} writes ${rowsText(counts.length, loads)}`;
    return counts.length === 0 || text.includes(words) ? [] : [`"${text}" lacks "${words}"`];
  });
  if (wrongTotals.length > 0 || counted.every(({ value, load }) => value === 0 || isInMatrix(load, run))) return wrongTotals;
  // The sentence names each row of a step that lost writes or changed its leader.
  const mayLose = ({ value, load }: Reading): boolean =>
    value > 0 || load.events.some(({ kind }) => kind === 'promote' || kind === 'takeover');
  const steps = new Set(counted.filter(mayLose).map(({ step }) => step));
  const owed = counted.filter(({ step, load }) => steps.has(step) && !isInMatrix(load, run)).map(({ load }) => load);
  const ofListed = text.replace(/;[^;]* rows(?=[;.])/g, '');
  return checkRowValues(ofListed, run, owed, (said, load) => {
    const { value = 0, words = '#' } = counted.find((each) => each.load === load) ?? {};
    const zero = words === '#' ? 'none' : 'an unknown number';
    return said.replace(/ writes?$/, '') === (value === 0 ? zero : `${words.replace('#', `${value}`)} of ${acknowledgedIn(load)}`);
  });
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
