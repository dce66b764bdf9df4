/** Turns a threshold of a plan and the measured data into the result that summary.json stores. */
import { boundSideOfMetric, lookupOf, type Metric } from '../analysis/metrics/metric.ts';
import { ROW_METRICS } from '../analysis/metrics/row-metrics.ts';
import { isUndecided, judge, measuredSide, termNamed, termsIn } from '../analysis/metrics/threshold.ts';
import type { ExpectationResult } from '../analysis/schemas/result-schema.ts';
import type { Expectation, ExperimentPlan } from '../plan/plan.ts';

/** The result is *undecided* if kvctl knows only a bound of the value, and the true value may meet the threshold. */
export function judgeThreshold<Data>({ subject, threshold }: Expectation, metrics: readonly Metric<Data>[], data: Data): ExpectationResult {
  const lookup = lookupOf(metrics, data);
  const { got, isMet } = judge(threshold, lookup);
  const bound = got === null ? undefined : boundSideOfMetric(threshold, metrics, data);
  // `judge` words a lower bound as `>3`, which would be wrong for a count of at least 3. So the count is stored, with `bound` beside it.
  const side = measuredSide(threshold.comparison);
  const count = side.type === 'Identifier' && termNamed(metrics, side.name)?.covers === 'lost_writes' ? lookup(side.name, null) : null;
  const isCountBound = bound !== undefined && typeof count === 'object' && count !== null && 'atLeast' in count;
  return {
    step: subject,
    threshold: threshold.text,
    got: isCountBound ? count.atLeast : got,
    is_met: isMet,
    ...(bound !== undefined && { bound }),
    ...(isUndecided(threshold, lookup) && { is_undecided: true }),
  };
}

export function unmeasured({ subject, threshold }: Expectation): ExpectationResult {
  return { step: subject, threshold: threshold.text, got: null, is_met: false };
}

/** Returns true if the threshold names the metric `lost` of a load. */
export function isAboutLost({ threshold }: Expectation): boolean {
  return termsIn(threshold.text, ROW_METRICS).some(({ covers }) => covers === 'lost_writes');
}

export function hasThresholdOnLost({ expectations }: ExperimentPlan): boolean {
  return expectations.some(isAboutLost);
}
