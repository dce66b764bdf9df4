/** What a kind of run contributes to its report, and the parts that all kinds share. */
import { count } from '../../../lib/text.ts';
import type { ExpectationResult, RunResult } from '../../analysis/result-schema.ts';
import { describeGot } from '../../analysis/run-verdict.ts';
import { metricsIn } from '../../analysis/threshold-metrics.ts';
import { type Block, type Headline, type Line, type ReportDocument, type Section, type Terms, tableBlock } from '../document.ts';
import type { ReportInput } from '../input.ts';
import { expectationsTable } from '../run-tables.ts';

export interface ReportKind {
  /** Stored with the result before anything is drawn, so it does not depend on the body. */
  readonly headline: Headline;
  readonly body: (input: ReportInput) => ReportBody;
}

export interface ReportBody
  extends Pick<ReportDocument, 'title' | 'summary' | 'sections' | 'circumstances'>,
    Partial<Pick<ReportDocument, 'parts' | 'headlineAt' | 'advice' | 'isAdviceAsked' | 'verdict' | 'fileCharts'>> {
  /** How the figures were measured. */
  readonly method: Terms;
}

const TARGETS: Readonly<Record<string, string>> = {
  local: 'temporary cluster',
  compose: 'temporary cluster in Compose',
  running: 'running cluster',
};

/** Returns the seed and the place of a cluster of kvctl. */
export function clusterCircumstances({ seed, target }: RunResult): string[] {
  return [`seed ${seed}`, TARGETS[target] ?? target];
}

export function clusterText({ followers, delay }: { readonly followers: number; readonly delay: string }): string {
  return `${count(followers, 'follower')}, delay ${delay} ms`;
}

/** Returns the expectations that are not met. After Ctrl-C, one without a value belongs to a step that did not run. */
export function missedExpectations({ expectations, verdict }: RunResult): ExpectationResult[] {
  return expectations.filter(({ is_met: isMet, got }) => !isMet && (got !== null || verdict !== 'interrupted'));
}

const UNCOUNTED_LOSS: Line = {
  text: "`lost` needs a running leader at the end of the load, any fault in the load's own `during`, and with a fault kvctl's own store",
  tone: 'doubtful',
};

/** Returns one line for each threshold that is met, and one for each row that misses one. */
export function expectationBlocks(result: RunResult): Block[] {
  const missed = new Set(missedExpectations(result));
  const isSingleStep = (name: string): boolean => result.steps.some(({ step, kind }) => step === name && kind !== 'measure');
  const lines = [...Map.groupBy(result.expectations, ({ threshold }) => threshold)].flatMap(([threshold, own]): Line[] => {
    const met = own.filter(({ is_met: isMet }) => isMet);
    const [only] = met;
    const byKind = Map.groupBy(met, ({ step }) => (isSingleStep(step) ? 'step' : 'row'));
    const counts = [...byKind].map(([noun, { length }]) => count(length, noun));
    const subject = met.length === 1 ? `${only?.step}: got ${describeGot(only?.got ?? null)}` : counts.join(' and ');
    return [
      ...(met.length === 0 ? [] : [{ text: `✓ ${threshold} (${subject})`, tone: 'good' } as const]),
      ...own
        .filter((each) => missed.has(each))
        .map(({ step, got, is_inconclusive: isInconclusive }): Line => {
          const text = `${threshold} (${step}: got ${describeGot(got)})`;
          return isInconclusive ? { text: `? ${text}`, tone: 'doubtful' } : { text: `✗ ${text}`, tone: 'bad' };
        }),
    ];
  });
  if (result.kind === 'run' && [...missed].some(({ threshold, got }) => got === null && metricsIn(threshold).includes('lost')))
    lines.push(UNCOUNTED_LOSS);
  return lines.length === 0 ? [] : [{ kind: 'list', title: 'Expectations', lines }];
}

export function expectationSection(result: RunResult): Section {
  const blocks = result.expectations.length === 0 ? [] : [tableBlock(expectationsTable(result), 'One row per expectation')];
  return { title: 'Expectations of each row', level: 'reference', blocks };
}
