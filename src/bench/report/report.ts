/**
 * Makes the document of a run: lets its kind build the body, and adds what every report has.
 *
 * The *kind* is the command that made the run, such as `chaos`. The stored field `answer` has two meanings: that of a run is its headline,
 * and that of a sweep is what each quorum costs and protects.
 */

import { type Run, withLoads } from '../analysis/loads.ts';
import type { RunResult } from '../analysis/schemas/result-schema.ts';
import { isScenario } from './classify.ts';
import { type Headline, type ReportDocument, type ReportSection, titledBlocks } from './document.ts';
import { explainRecommendation } from './explain/recommendation.ts';
import type { ReportInput } from './input.ts';
import { chaosReport } from './kinds/chaos.ts';
import { clusterReport } from './kinds/cluster.ts';
import { durabilityReport } from './kinds/durability.ts';
import type { ReportKind } from './kinds/kind.ts';
import type { RunKind } from './kinds/run-kind.ts';
import { withoutFailureCaveats } from './loads/verdict.ts';
import { referenceSections, startText } from './reference.ts';
import { differingSteps, fullParityTable, hasManyFollowers } from './tables/parity-table.ts';
import { uncheckedBlocks, violationHeadline } from './verdict.ts';

/** `kind` is that of an extension's run. */
export function documentOf(input: ReportInput, kind?: RunKind): ReportDocument {
  const result = prepareRun(input.result);
  const { headline, body } = reportForKind(result, kind);
  const content = body({ ...input, result });
  const { method, sections, circumstances, parts = [], headlineAt = 'end', advice = [], verdict = null, ...others } = content;
  // With many followers, the main parity table only sums them up. A section then has a column for each.
  const tableByFollower = hasManyFollowers(result) ? fullParityTable(result, differingSteps(result), true) : null;
  // `isWhole` makes a narrow terminal split the table instead of leaving out followers.
  const byFollower = titledBlocks(tableByFollower).map((block) => ({ ...block, isWhole: true }));
  const details: readonly ReportSection[] = [...sections, { title: 'Parity of each follower', level: 'detail', blocks: byFollower }];
  return {
    ...others,
    // Every summary ends with the list of what the run did not check.
    summary: [...others.summary, ...uncheckedBlocks(result)],
    headline,
    headlineAt,
    parts,
    advice,
    verdict,
    circumstances: [...new Set(circumstances), startText(input.startedAt)],
    sections: [...details.filter(({ blocks }) => blocks.length > 0), ...referenceSections(method, input, result)],
  };
}

export function headlineOf(result: RunResult, kind?: RunKind): Headline {
  return reportForKind(prepareRun(result), kind).headline;
}

/** Adds the headline, and each recommendation with its condition, for programs that read the result. */
export function withHeadline(result: RunResult, kind?: RunKind): RunResult {
  const { text: sentence, reason } = headlineOf(result, kind);
  const sweeps = result.sweeps.map((sweep) => {
    const { answer, results } = sweep;
    if (answer?.recommended == null) return sweep;
    const recommendation = result.facts?.recommendation ?? explainRecommendation(answer, results).text;
    return { ...sweep, answer: { ...answer, recommendation } };
  });
  return { ...result, sweeps, answer: { sentence, reason } };
}

/** Groups the rows into loads. In a scenario, writes that failed after an event do not make the mean of the whole load unreliable. */
export function prepareRun(result: RunResult): Run {
  return withLoads(isScenario(result) ? withoutFailureCaveats(result) : result);
}

function reportForKind(result: Run, kind: RunKind | undefined): ReportKind {
  if (kind !== undefined) return kind.report(result);
  const { chaos, durability } = result;
  if (chaos !== null) return violationFirst(result, chaosReport(result, chaos));
  return violationFirst(result, durability === null ? clusterReport(result) : durabilityReport(result, durability));
}

/** If the run found lost or wrong data (a violation), replaces the headline with that finding, and removes the recommendation. */
export function violationFirst({ verdict, reason }: RunResult, report: ReportKind): ReportKind {
  if (verdict !== 'violation') return report;
  return {
    headline: violationHeadline(reason),
    body: (input) => ({ ...report.body(input), headlineAt: 'verdict', advice: [] }),
  };
}
