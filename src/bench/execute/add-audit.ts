/** Adds what became of the writes to the result of a run, and judges the thresholds on the account. */
import { boundOfLeft, lookupOf } from '../analysis/metrics/metric.ts';
import { LOSS_TOTAL_METRICS } from '../analysis/metrics/step-metrics.ts';
import { isUndecided, judge, type Threshold } from '../analysis/metrics/threshold.ts';
import type { ExpectationResult, LossTotal, Row } from '../analysis/schemas/result-schema.ts';
import { type Finding, WHOLE_RUN } from '../analysis/verdict/finding.ts';
import type { Unconcluded } from '../analysis/verdict/run-verdict.ts';
import { type Audit, isSettled, lossesByStep, totalLosses, withDoubts } from '../analysis/writes/loss-total.ts';
import type { ExperimentPlan } from '../plan/plan.ts';

interface Recorded {
  readonly result: Unconcluded;
  readonly findings: readonly Finding[];
}

export function withAudit({ result, findings }: Recorded, audit: Audit, plan: ExperimentPlan): Recorded {
  const losses = lossesByStep(audit);
  const account = totalLosses(audit, result.marks);
  const withLosses = (row: Row, index: number, rows: readonly Row[]): Row => {
    const endsLoad = rows[index + 1]?.load.name !== row.load.name;
    return endsLoad ? { ...row, lost_writes: losses.get(row.load.name) } : row;
  };
  const steps = result.steps.map((step) => {
    const contradiction = audit.contradictions.get(step.step);
    return contradiction === undefined ? step : { ...step, contradiction };
  });
  const thresholds = plan.expectations.filter(({ subject }) => subject === WHOLE_RUN);
  const isKnown = isSettled(audit) || account.lost > 0;
  const expectations = thresholds.map(({ threshold }) => judgeAccount(threshold, isKnown ? account : null));
  return {
    result: {
      ...result,
      sweeps: result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(withLosses) })),
      steps,
      expectations: [...result.expectations, ...expectations],
      ...((audit.isComplete || account.lost > 0) && { lost_writes: account }),
    },
    findings: withDoubts(findings, audit),
  };
}

/** @param account null if nothing is known about the number of lost writes */
function judgeAccount(threshold: Threshold, account: LossTotal | null): ExpectationResult {
  const subject = { step: WHOLE_RUN, threshold: threshold.text };
  if (account === null) return { ...subject, got: null, is_met: false };
  const lookup = lookupOf(LOSS_TOTAL_METRICS, account);
  const { got, isMet } = judge(threshold, lookup);
  const bound = boundOfLeft(threshold, LOSS_TOTAL_METRICS, account);
  const judged = bound === undefined ? { ...subject, got, is_met: isMet } : { ...subject, got: account.lost, is_met: isMet, bound };
  return isUndecided(threshold, lookup) ? { ...judged, is_undecided: true } : judged;
}
