/**
 * Makes the document of a run: classifies it, lets its kind build the body, and adds what every report has.
 *
 * The *kind* is the command that made the run, such as `chaos`. The stored field `answer` has two meanings: that of a run is its headline,
 * and that of a sweep is what each quorum costs and protects.
 */

import { type Run, withLoads } from '../analysis/loads.ts';
import type { RunResult } from '../analysis/schemas/result-schema.ts';
import { classify, isScenario } from './classify.ts';
import { type Headline, type ReportDocument, type ReportSection, titledBlocks } from './document.ts';
import { explainRecommendation } from './explain/recommendation.ts';
import type { ReportInput } from './input.ts';
import { chaosReport } from './kinds/chaos.ts';
import { clusterReport } from './kinds/cluster.ts';
import { databaseReport } from './kinds/database.ts';
import { durabilityReport } from './kinds/durability.ts';
import type { ReportKind } from './kinds/kind.ts';
import { programReport } from './kinds/program.ts';
import { withoutFailureCaveats } from './loads/verdict.ts';
import { referenceSections, startText } from './reference.ts';
import { hasManyFollowers, parityTable } from './tables/parity-table.ts';
import { uncheckedBlocks, violationHeadline } from './verdict.ts';

export function documentOf(input: ReportInput): ReportDocument {
  const result = prepareRun(input.result);
  const { headline, body } = reportForKind(result);
  const content = body({ ...input, result });
  const { method, sections, circumstances, parts = [], headlineAt = 'end', advice = [], verdict = null, ...others } = content;
  // With many followers, the main parity table only sums them up. A section then has a column for each.
  const tableByFollower = hasManyFollowers(result) ? parityTable(result, true) : null;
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

export function headlineOf(result: RunResult): Headline {
  return reportForKind(prepareRun(result)).headline;
}

/** Adds the headline, and each recommendation with its condition, for programs that read the result. */
export function withHeadline(result: RunResult): RunResult {
  const { text: sentence, reason } = headlineOf(result);
  const sweeps = result.sweeps.map((sweep) => {
    const { answer, results } = sweep;
    if (answer?.recommended == null) return sweep;
    const recommendation =
      result.database === undefined ? explainRecommendation(answer, results).text : 'kvctl recommends no setting for an existing database.';
    return { ...sweep, answer: { ...answer, recommendation } };
  });
  return { ...result, sweeps, answer: { sentence, reason } };
}

/** Groups the rows into loads. In a scenario, writes that failed after an event do not make the mean of the whole load unreliable. */
function prepareRun(result: RunResult): Run {
  return withLoads(isScenario(result) ? withoutFailureCaveats(result) : result);
}

function reportForKind(result: Run): ReportKind {
  const run = classify(result);
  switch (run.kind) {
    case 'cluster':
      return violationFirst(result, clusterReport(result));
    case 'chaos':
      return violationFirst(result, chaosReport(result, run.chaos));
    case 'durability':
      return violationFirst(result, durabilityReport(result, run.durability));
    case 'database':
      return violationFirst(result, databaseReport(result, run.database));
    // Its headline already explains replicas that differ.
    case 'program':
      return programReport(result, run.lab);
  }
}

/** If the run found lost or wrong data (a violation), replaces the headline with that finding, and removes the recommendation. */
function violationFirst({ verdict, reason }: RunResult, report: ReportKind): ReportKind {
  if (verdict !== 'violation') return report;
  return {
    headline: violationHeadline(reason),
    body: (input) => ({ ...report.body(input), headlineAt: 'verdict', advice: [] }),
  };
}
