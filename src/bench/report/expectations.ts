/**
 * The list of the expectations of a run, and their number for the verdict.
 *
 * An *outcome* is one threshold in one row or step, which the result stores as `step`. The *responses* are the outcomes that belong to a
 * step itself, such as the value of a `get`, or the end of a `wait`.
 */
import { count } from '../../lib/text.ts';
import type { Run } from '../analysis/loads.ts';
import type { Metric } from '../analysis/metrics/metric.ts';
import type { ExpectationResult, RunResult } from '../analysis/schemas/result-schema.ts';
import { WHOLE_RUN } from '../analysis/verdict/finding.ts';
import { explainGot, provesNothing, resolveThreshold, worstNodeOf } from '../analysis/verdict/run-verdict.ts';
import { isResponse, statedExpectations } from '../analysis/verdict/step-checks.ts';
import type { Block, TonedLine } from './document.ts';
import { gotText, marksOfGot } from './got.ts';

/** A line of a series names at most this many values that are no numbers. */
const MAX_WORDS = 2;

/** Returns the expectations that are not met. After Ctrl-C, one without a value belongs to a step that did not run. */
export function missedExpectations({ expectations, verdict }: RunResult): ExpectationResult[] {
  return expectations.filter(({ is_met: isMet, got }) => !isMet && (got !== null || verdict !== 'interrupted'));
}

/** The outcomes of one threshold in one row or step: one for each run that has judged it. */
type Outcomes = readonly [Judged, ...Judged[]];

interface Judged {
  readonly outcome: ExpectationResult;
  readonly run: Run;
}

/**
 * Returns one line for each threshold that is met, one for each row that misses one, and one for all responses that are as expected. In
 * a series, a row meets a threshold only if it does so in every run.
 */
export function expectationBlocks(...runs: readonly Run[]): Block[] {
  const judged = runs.flatMap((run) => {
    const missed = new Set(missedExpectations(run));
    return distinct(run.expectations).flatMap((outcome) => (outcome.is_met || missed.has(outcome) ? { outcome, run } : []));
  });
  const subjects = [
    ...Map.groupBy(judged, ({ outcome }) => JSON.stringify([outcome.step, keyOf(outcome)])).values(),
  ] as unknown as Outcomes[];
  const { responses = [], others = [] } = Object.groupBy(subjects, ([{ outcome, run }]) =>
    isResponse(outcome, run) ? 'responses' : 'others',
  );
  const thresholds = [...Map.groupBy(others, ([{ outcome }]) => keyOf(outcome)).values()];
  const metResponses = responses.filter(isMet).length;
  const lines: TonedLine[] = [
    ...thresholds.flatMap((ofThreshold) => [...metLines(ofThreshold, runs.length), ...missedLines(ofThreshold, runs.length)]),
    ...(metResponses === 0 ? [] : [{ text: `✓ ${count(metResponses, 'step')} got the expected response`, tone: 'good' } as const]),
    ...missedLines(responses, runs.length),
    // The kind `run` is a scenario. A metric's `needs` says what a scenario must do to measure it.
    ...needsLines(judged.filter(({ outcome, run }) => !outcome.is_met && run.kind === 'run')),
  ];
  const title = runs.some((run) => statedExpectations(run).length > 0) ? 'Expectations' : 'Checks of the steps';
  return lines.length === 0 ? [] : [{ kind: 'list', title, lines, isClosing: true }];
}

/** Returns words like `1 of 3 expectations is not met, and 1 step failed`. A threshold counts once, however many rows have missed it. */
export function countMissed(missed: readonly ExpectationResult[], result: RunResult): string {
  const thresholdsAmong = (outcomes: readonly ExpectationResult[]): number =>
    byThreshold(outcomes.filter((each) => !isResponse(each, result))).length;
  const [some, all] = [thresholdsAmong(missed), thresholdsAmong(result.expectations)];
  const steps = distinct(missed).filter((each) => isResponse(each, result)).length;
  const ofThresholds = `${some === all ? '' : `${some} of `}${count(all, 'expectation')} ${some === 1 ? 'is' : 'are'} not met`;
  return [...(some === 0 ? [] : [ofThresholds]), ...(steps === 0 ? [] : [`${count(steps, 'step')} failed`])].join(', and ');
}

/** `mean < 5` and `mean<5` are one threshold. */
function keyOf({ threshold }: ExpectationResult): string {
  return threshold.replaceAll(' ', '');
}

function byThreshold(outcomes: readonly ExpectationResult[]): ExpectationResult[][] {
  return [...Map.groupBy(outcomes, keyOf).values()];
}

/** Several keys of `expect` can give one row the same threshold. A miss counts, because a step may check the threshold itself. */
function distinct(outcomes: readonly ExpectationResult[]): ExpectationResult[] {
  const groups = Map.groupBy(outcomes, (each) => JSON.stringify([each.step, keyOf(each)]));
  return [...groups.values()].flatMap((same) => same.find((each) => !each.is_met) ?? same.slice(0, 1));
}

function isMet(outcomes: Outcomes): boolean {
  return outcomes.every(({ outcome }) => outcome.is_met);
}

/** @param size the number of runs */
function metLines(ofThreshold: readonly Outcomes[], size: number): TonedLine[] {
  const isVoid = ({ outcome, run }: Judged): boolean => provesNothing(outcome, run);
  return [...Map.groupBy(ofThreshold.filter(isMet), (outcomes) => outcomes.some(isVoid))].map(([areVoid, subjects]) => {
    const [first] = subjects as [Outcomes];
    const [{ outcome, run }] = first;
    const what = subjects.length === 1 ? withSubject(outcome, `got ${rangeOf(first, gotText)}`) : countSubjects(subjects, run);
    const fewestRuns = Math.min(...subjects.map(({ length }) => length));
    const where = fewestRuns < size ? `${what}, judged in ${fewestRuns} of ${size} runs` : what;
    if (!areVoid) return { text: `✓ ${outcome.threshold} (${where})`, tone: 'good' };
    const voidRuns = new Set(subjects.flat().flatMap((each) => (isVoid(each) ? each.run : []))).size;
    return {
      text: `? ${outcome.threshold} (${where}${size === 1 ? '' : `, inconclusive in ${voidRuns} of ${size} runs`})`,
      tone: 'doubtful',
    };
  });
}

function missedLines(subjects: readonly Outcomes[], size: number): TonedLine[] {
  return subjects.flatMap((outcomes) => {
    const missed = outcomes.filter(({ outcome }) => !outcome.is_met);
    const [first] = missed;
    if (first === undefined) return [];
    const inRuns = size === 1 ? '' : `missed in ${missed.length} of ${count(outcomes.length, 'run')}, `;
    const text = `${first.outcome.threshold} (${withSubject(first.outcome, `${inRuns}got ${rangeOf(missed, explainMiss)}`)})`;
    return missed.every(({ outcome }) => outcome.is_inconclusive)
      ? { text: `? ${text}`, tone: 'doubtful' }
      : { text: `✗ ${text}`, tone: 'bad' };
  });
}

function explainMiss(missed: ExpectationResult, run: Run): string {
  const node = worstNodeOf(missed, run);
  return explainGot(missed, run, gotText(missed, run) + (node === undefined ? '' : ` at ${node}`));
}

/**
 * Words the lowest and the highest number of the runs, and each other value, such as a word. Numbers with a bound or a mark have a range
 * of their own, because a range shows only the marks of its ends.
 */
function rangeOf(outcomes: readonly Judged[], textOf: (outcome: ExpectationResult, run: Run) => string): string {
  const { numbers = [], others = [] } = Object.groupBy(outcomes, ({ outcome }) => (typeof outcome.got === 'number' ? 'numbers' : 'others'));
  const textsOf = (some: readonly Judged[]): string[] => [...new Set(some.map(({ outcome, run }) => textOf(outcome, run)))];
  const ascending = numbers.toSorted((a, b) => Number(a.outcome.got) - Number(b.outcome.got));
  const byMarks = Map.groupBy(ascending, ({ outcome, run }) => JSON.stringify([outcome.bound, marksOfGot(outcome, run)]));
  const ranges = [...byMarks.values()].map((same) => textsOf([...same.slice(0, 1), ...same.slice(-1)]).join(' to '));
  const words = textsOf(others).sort();
  return [...ranges, ...words.slice(0, MAX_WORDS), ...(words.length > MAX_WORDS ? ['others'] : [])].join(' or ');
}

function withSubject({ step }: ExpectationResult, text: string): string {
  return step === WHOLE_RUN ? text : `${step}: ${text}`;
}

function countSubjects(subjects: readonly Outcomes[], { steps }: RunResult): string {
  // A step of the kind `measure` is a row.
  const isSingleStep = (name: string): boolean => steps.some(({ step, kind }) => step === name && kind !== 'measure');
  const byNoun = Map.groupBy(subjects, ([{ outcome }]) => (isSingleStep(outcome.step) ? 'step' : 'row'));
  return [...byNoun].map(([noun, { length }]) => count(length, noun)).join(' and ');
}

function needsLines(missed: readonly Judged[]): TonedLine[] {
  const metrics = new Set(missed.flatMap(({ outcome, run }) => unmeasuredMetrics(outcome, run)));
  return [...metrics].flatMap(({ names, needs }) =>
    needs === undefined ? [] : { text: `\`${names[0]}\` needs ${needs}`, tone: 'doubtful' },
  );
}

/**
 * Returns the metrics of a missed expectation that the run may not have measured, so that the report can say what they need. A single
 * metric also counts if it had only a lower bound like `>900`.
 */
function unmeasuredMetrics(expectation: ExpectationResult, run: Run): readonly Metric[] {
  const { metrics } = resolveThreshold(expectation, run);
  const isBound = metrics.length === 1 && (expectation.is_undecided || `${expectation.got}`.startsWith('>'));
  return expectation.got === null || isBound ? metrics : [];
}
