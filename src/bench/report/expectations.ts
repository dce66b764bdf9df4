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
import { gotText } from './got.ts';

/** Returns the expectations that are not met. After Ctrl-C, one without a value belongs to a step that did not run. */
export function missedExpectations({ expectations, verdict }: RunResult): ExpectationResult[] {
  return expectations.filter(({ is_met: isMet, got }) => !isMet && (got !== null || verdict !== 'interrupted'));
}

/** Returns one line for each threshold that is met, one for each row that misses one, and one for all responses that are as expected. */
export function expectationBlocks(run: Run): Block[] {
  const missed = missedExpectations(run);
  const outcomes = distinct(run.expectations).filter((each) => each.is_met || missed.includes(each));
  const responses = outcomes.filter((each) => isResponse(each, run));
  const metResponses = responses.filter(({ is_met: isMet }) => isMet).length;
  const thresholds = byThreshold(outcomes.filter((each) => !responses.includes(each)));
  const lines: TonedLine[] = [
    ...thresholds.flatMap((ofThreshold) => [...metLines(ofThreshold, run), ...missedLines(ofThreshold, run)]),
    ...(metResponses === 0 ? [] : [{ text: `✓ ${count(metResponses, 'step')} got the expected response`, tone: 'good' } as const]),
    ...missedLines(responses, run),
    // The kind `run` is a scenario. A metric's `needs` says what a scenario must do to measure it.
    ...(run.kind === 'run' ? needsLines(missed, run) : []),
  ];
  const title = statedExpectations(run).length === 0 ? 'Checks of the steps' : 'Expectations';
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

/** Several keys of `expect` can give one row the same threshold. */
function distinct(outcomes: readonly ExpectationResult[]): ExpectationResult[] {
  const groups = Map.groupBy(outcomes, (each) => JSON.stringify([each.step, keyOf(each), each.is_met]));
  return [...groups.values()].flatMap((same) => same.slice(0, 1));
}

function metLines(ofThreshold: readonly ExpectationResult[], run: Run): TonedLine[] {
  const met = ofThreshold.filter(({ is_met: isMet }) => isMet);
  return [...Map.groupBy(met, (each) => provesNothing(each, run))].map(([isVoid, outcomes]) => {
    const [first] = outcomes as [ExpectationResult];
    const text = `${first.threshold} (${outcomes.length === 1 ? withSubject(first, gotText(first, run)) : countSubjects(outcomes, run)})`;
    return isVoid ? { text: `? ${text}`, tone: 'doubtful' } : { text: `✓ ${text}`, tone: 'good' };
  });
}

function missedLines(outcomes: readonly ExpectationResult[], run: Run): TonedLine[] {
  return outcomes
    .filter(({ is_met: isMet }) => !isMet)
    .map((missed) => {
      const node = worstNodeOf(missed, run);
      const got = explainGot(missed, run, gotText(missed, run) + (node === undefined ? '' : ` at ${node}`));
      const text = `${missed.threshold} (${withSubject(missed, got)})`;
      return missed.is_inconclusive ? { text: `? ${text}`, tone: 'doubtful' } : { text: `✗ ${text}`, tone: 'bad' };
    });
}

function withSubject({ step }: ExpectationResult, got: string): string {
  return step === WHOLE_RUN ? `got ${got}` : `${step}: got ${got}`;
}

function countSubjects(outcomes: readonly ExpectationResult[], { steps }: RunResult): string {
  // A step of the kind `measure` is a row.
  const isSingleStep = (name: string): boolean => steps.some(({ step, kind }) => step === name && kind !== 'measure');
  const byNoun = Map.groupBy(outcomes, ({ step }) => (isSingleStep(step) ? 'step' : 'row'));
  return [...byNoun].map(([noun, { length }]) => count(length, noun)).join(' and ');
}

function needsLines(missed: readonly ExpectationResult[], run: Run): TonedLine[] {
  const metrics = new Set(missed.flatMap((expectation) => unmeasuredMetrics(expectation, run)));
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
