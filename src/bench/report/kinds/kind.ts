/**
 * What a kind of run contributes to its report, and the parts that all kinds share.
 *
 * The name of an expectation's subject is stored as `step`. `got` is the value that was measured; it is null if there is none.
 */
import { count } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import type { Metric } from '../../analysis/metrics/metric.ts';
import type { ExpectationResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { resolveThreshold, worstNodeOf } from '../../analysis/verdict/run-verdict.ts';
import { statedExpectations } from '../../analysis/verdict/step-checks.ts';
import { type Block, type Headline, type ReportDocument, type ReportSection, type Terms, type TonedLine, tableBlock } from '../document.ts';
import { gotText } from '../got.ts';
import type { RunInput } from '../input.ts';
import { expectationsTable } from '../tables/run-tables.ts';

export interface ReportKind {
  /** Stored with the result before anything is drawn, so it does not depend on the body. */
  readonly headline: Headline;
  readonly body: (input: RunInput) => ReportBody;
}

export interface ReportBody
  extends Pick<ReportDocument, 'title' | 'summary' | 'sections' | 'circumstances'>,
    Partial<Pick<ReportDocument, 'parts' | 'headlineAt' | 'advice' | 'isAdviceProminent' | 'verdict' | 'isCondensed'>> {
  /** How the values were measured. */
  readonly method: Terms;
}

const TARGETS: Readonly<Record<string, string>> = {
  local: 'temporary cluster',
  compose: 'temporary cluster in Compose',
  running: 'running cluster',
};

/** Returns the small print that names the seed and the kind of cluster, like `seed 7` and `temporary cluster`. */
export function clusterCircumstances({ seed, target }: RunResult): string[] {
  return [`seed ${seed}`, TARGETS[target] ?? target];
}

/** Returns the expectations that are not met. After Ctrl-C, one without a value belongs to a step that did not run. */
export function missedExpectations({ expectations, verdict }: RunResult): ExpectationResult[] {
  return expectations.filter(({ is_met: isMet, got }) => !isMet && (got !== null || verdict !== 'interrupted'));
}

/** Returns one line for each threshold that is met, and one for each row that misses one. */
export function expectationBlocks(run: Run, { listsMet = true } = {}): Block[] {
  const missed = missedExpectations(run);
  const lines: TonedLine[] = [];
  for (const [threshold, ofThreshold] of Map.groupBy(run.expectations, (expectation) => expectation.threshold)) {
    const met = ofThreshold.filter(({ is_met: isMet }) => isMet);
    if (listsMet && met.length > 0) lines.push({ text: `✓ ${threshold} (${subjectsText(met, run)})`, tone: 'good' });
    for (const expectation of ofThreshold) {
      if (!missed.includes(expectation)) continue;
      const node = worstNodeOf(expectation, run);
      const text = `${threshold} (${subjectsText([expectation], run)}${node === undefined ? '' : ` at ${node}`})`;
      lines.push(expectation.is_inconclusive ? { text: `? ${text}`, tone: 'doubtful' } : { text: `✗ ${text}`, tone: 'bad' });
    }
  }
  // The kind `run` is a scenario. A metric's `needs` says what a scenario must do to measure it.
  const unmeasured = run.kind === 'run' ? missed.flatMap((expectation) => unmeasuredMetrics(expectation, run)) : [];
  for (const { names, needs } of new Set(unmeasured))
    if (needs !== undefined) lines.push({ text: `\`${names[0]}\` needs ${needs}`, tone: 'doubtful' });
  // Without thresholds of the user, the list has only the checks that steps make themselves, such as the response of a `get`.
  const title = statedExpectations(run).length === 0 ? 'Checks of the steps' : 'Expectations';
  return lines.length === 0 ? [] : [{ kind: 'list', title, lines }];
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

/** Names a single subject with its value, and counts several. */
function subjectsText(expectations: readonly ExpectationResult[], run: Run): string {
  const [first, second] = expectations;
  if (first !== undefined && second === undefined) return `${first.step}: got ${gotText(first, run)}`;
  // A step of the kind `measure` is a row.
  const isSingleStep = (name: string): boolean => run.steps.some(({ step, kind }) => step === name && kind !== 'measure');
  const byNoun = Map.groupBy(expectations, ({ step }) => (isSingleStep(step) ? 'step' : 'row'));
  return [...byNoun].map(([noun, { length }]) => count(length, noun)).join(' and ');
}

export function expectationSection(result: Run): ReportSection {
  const blocks = statedExpectations(result).length === 0 ? [] : [tableBlock(expectationsTable(result), 'One row per expectation')];
  return { title: 'Expectations of each row', level: 'reference', blocks };
}
