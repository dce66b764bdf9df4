/** The headline of a scenario: the step or the expectation that failed, or else what the scenario showed. */
import { count } from '../../../lib/text.ts';
import type { RunResult } from '../../analysis/result-schema.ts';
import { describeGot } from '../../analysis/run-verdict.ts';
import { type Headline, headlineFrom } from '../document.ts';
import { concludeSweep, explainStale, explainSteps } from '../explain/run.ts';
import { findingOf } from '../situations.ts';
import { missedExpectations } from './kind.ts';

export function scenarioHeadline(result: RunResult): Headline {
  const { shows, steps, expectations, verdict } = result;
  // An error leaves the expectations of later steps without values. Otherwise a step fails only by its own expectation.
  const missed =
    verdict === 'failed'
      ? []
      : missedExpectations(result)
          .filter((each) => !each.is_inconclusive)
          .slice(0, 1);
  const failures =
    missed.length === 0
      ? explainSteps(result)
      : missed.map(({ step, threshold, got }) => `Expectation not met: ${threshold} at ${step}, which got ${describeGot(got)}.`);
  if (failures.length > 0) return { ...headlineFrom([...failures, ...findingsOf(result)]), isBad: verdict !== 'interrupted' };
  const areAllMet = expectations.every((each) => !each.is_inconclusive);
  const found = shows !== undefined && areAllMet ? [shows] : findingsOf(result);
  if (found.length > 0 || steps.length === 0) return headlineFrom(found);
  return headlineFrom([
    `The scenario ran to its end${expectations.length === 0 || !areAllMet ? '' : `, and met ${count(expectations.length, 'expectation')}`}.`,
  ]);
}

const BY_IMPORTANCE = ['late', 'failover', 'limits', 'situation', 'changes'] as const;

/** Begins with what a benchmark would not show: the effect of a fault, or stale reads. */
function findingsOf(result: RunResult): readonly string[] {
  const { sweeps, stale_reads: stale } = result;
  const findings = sweeps.flatMap((sweep) => findingOf(result, sweep) ?? []);
  for (const kind of BY_IMPORTANCE) {
    const own = findings.filter((finding) => finding.kind === kind);
    if (own.length > 0) return [...own.map(({ text }) => text), ...(own.length === 1 ? (own[0]?.reasons ?? []) : [])];
  }
  if (stale.length > 0) return stale.map((reads) => `${stale.length === 1 ? '' : `Quorum ${reads.quorum}: `}${explainStale(reads)[0]}`);
  const disturbed = findings.map(({ text }) => text);
  const withSeveralRows = sweeps.filter(({ results }) => results.length > 1);
  const ofQuorums = withSeveralRows.filter(({ sweep }) => sweep.parameter === 'quorum');
  const swept = ofQuorums.length > 0 ? ofQuorums : withSeveralRows;
  const single = disturbed.length > 0 ? [] : sweeps.filter(({ results }) => results.length > 0);
  const concluded = swept.length > 0 ? swept : single;
  const conclusions = concluded.flatMap((sweep) => {
    const [conclusion, ...limits] = concludeSweep(result, sweep);
    return [concluded.length === 1 ? conclusion : `${sweep.name}: ${conclusion}`, ...limits];
  });
  return [...disturbed, ...conclusions];
}
