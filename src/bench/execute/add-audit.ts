/**
 * Adds the lost writes to the result of a scenario, and judges the thresholds on `lost_total`. A later step can lose the writes of an
 * earlier one, so these counts come from the audit of the whole run (write-audit.ts), and not from the single steps.
 */
import { boundSideOfMetric, lookupOf } from '../analysis/metrics/metric.ts';
import { LOSS_TOTAL_METRICS } from '../analysis/metrics/step-metrics.ts';
import { isUndecided, judge, type Threshold } from '../analysis/metrics/threshold.ts';
import type { ExpectationResult, LossTotal, Row } from '../analysis/schemas/result-schema.ts';
import { type Finding, WHOLE_RUN } from '../analysis/verdict/finding.ts';
import type { Unconcluded } from '../analysis/verdict/run-verdict.ts';
import { type Audit, isSettled, lossesByStep, otherLossFindings, totalLosses, withDoubts } from '../analysis/writes/loss-total.ts';
import type { ExperimentPlan } from '../plan/plan.ts';

interface ResultWithFindings {
  readonly result: Unconcluded;
  readonly findings: readonly Finding[];
}

export function withAudit({ result, findings }: ResultWithFindings, audit: Audit, plan: ExperimentPlan): ResultWithFindings {
  const losses = lossesByStep(audit);
  const total = totalLosses(audit, result.marks);
  const withLosses = (row: Row, index: number, rows: readonly Row[]): Row => {
    // A split load has several rows, and only the last one gets the count.
    const endsLoad = rows[index + 1]?.load.name !== row.load.name;
    return endsLoad ? { ...row, lost_writes: losses.get(row.load.name) } : row;
  };
  // A `get` step that has missed an acknowledged write gets the reason, such as `lost` or `stale`.
  const steps = result.steps.map((step) => {
    const contradiction = audit.contradictions.get(step.step);
    return contradiction === undefined ? step : { ...step, contradiction };
  });
  const thresholds = plan.expectations.filter(({ subject }) => subject === WHOLE_RUN);
  // The audit is *complete* once all steps have ended. It is *settled* if, in addition, kvctl could read the leader at the end. Only a
  // settled audit can show that nothing was lost, so until then a count of 0 meets no threshold. A count above 0 can be judged at any
  // time, because it is a lower bound.
  const isKnown = isSettled(audit) || total.lost > 0;
  const expectations = thresholds.map(({ threshold }) => judgeTotal(threshold, isKnown ? total : null));
  return {
    result: {
      ...result,
      sweeps: result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(withLosses) })),
      steps,
      expectations: [...result.expectations, ...expectations],
      // The counts are stored for every complete audit, even if it is not settled.
      ...((audit.isComplete || total.lost > 0) && { lost_writes: total }),
    },
    findings: [...withDoubts(findings, audit), ...otherLossFindings(audit)],
  };
}

/** @param total null if nothing is known about the number of lost writes */
function judgeTotal(threshold: Threshold, total: LossTotal | null): ExpectationResult {
  const subject = { step: WHOLE_RUN, threshold: threshold.text };
  if (total === null) return { ...subject, got: null, is_met: false };
  const lookup = lookupOf(LOSS_TOTAL_METRICS, total);
  const { got, isMet } = judge(threshold, lookup);
  const bound = boundSideOfMetric(threshold, LOSS_TOTAL_METRICS, total);
  // If the count is only a lower bound, `got` is a text like `>2`. The result then stores the plain count instead, and `bound` beside it.
  const judged = bound === undefined ? { ...subject, got, is_met: isMet } : { ...subject, got: total.lost, is_met: isMet, bound };
  return isUndecided(threshold, lookup) ? { ...judged, is_undecided: true } : judged;
}
