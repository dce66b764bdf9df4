/** What a kind of run contributes to its report, and the parts that all kinds share. */
import type { Run } from '../../analysis/loads.ts';
import type { RunResult } from '../../analysis/schemas/result-schema.ts';
import { statedExpectations } from '../../analysis/verdict/step-checks.ts';
import { type Headline, type ReportDocument, type ReportSection, type Terms, tableBlock } from '../document.ts';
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

export function expectationSection(result: Run): ReportSection {
  const blocks = statedExpectations(result).length === 0 ? [] : [tableBlock(expectationsTable(result), 'One row per expectation')];
  return { title: 'Expectations of each row', level: 'reference', blocks };
}
