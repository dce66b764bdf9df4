/**
 * Keeps `kvctl run lab-4 --set expect.all=…` working. Users wrote such thresholds when the scenario `lab-4` had only its first sweep.
 *
 * The second sweep sends fewer writes, one at a time, so its counts, its rate and its latencies are lower by design. A user's `all`
 * therefore does not apply a lower limit to it, such as `mean>100`, or a limit on the amount of writes, such as `n==100`. All other
 * limits, such as `ok==n`, apply to both sweeps.
 */
import { ROW_METRICS } from '../analysis/metrics/row-metrics.ts';
import { judge, namesIn, type Threshold, termsIn } from '../analysis/metrics/threshold.ts';

/** The metrics of the amount of writes: all writes, the successful ones, and the writes per second. */
const AMOUNTS = ['n', 'ok', 'rate'];

/** Returns true if a threshold that `--set` gives to `all` does not apply to the step. */
export function isExemptFromAll(scenario: string, step: string, threshold: Threshold): boolean {
  const isAppended = scenario === 'lab-4' && step === 'one-at-a-time';
  if (!isAppended) return false;
  if (isMetWithoutFailures(threshold)) return false;
  const { left, operator } = threshold.comparison;
  // In `100<mean`, the limit stands on the left. A side is a limit if it has only numbers and `model`, the predicted latency.
  const isLimitOnLeft = namesIn(left).every((name) => name === 'model');
  const isLowerLimit = operator.startsWith(isLimitOnLeft ? '<' : '>');
  const limitsAmount = termsIn(threshold.text, ROW_METRICS).some(({ names }) => AMOUNTS.includes(names[0]));
  return isLowerLimit || limitsAmount;
}

/** Returns true for a limit like `failed<n*0.01`, which a small and a large load both meet if no write fails. */
function isMetWithoutFailures(threshold: Threshold): boolean {
  return [1, Number.MAX_SAFE_INTEGER].every((writes) => {
    const counts: Readonly<Record<string, number>> = { n: writes, ok: writes, failed: 0 };
    return judge(threshold, (name) => counts[name] ?? null).isMet;
  });
}
