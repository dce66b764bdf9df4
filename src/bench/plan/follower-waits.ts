/**
 * Decides after which rows of a scenario kvctl waits for the followers. A step finds the cluster as the row before it has left it, so that
 * a fault can lose the writes that are still on their way. kvctl waits only in two cases:
 * - Only changes of the settings lie between the row and the next one, or the end of the run. Rows are independent measurements.
 * - A threshold of the row is about the time after the load, such as `parity==match`.
 */
import { type Distribution, quantileOf } from '../../lib/distribution.ts';
import type { Ms } from '../../lib/units.ts';
import { ROW_METRICS } from '../analysis/metrics/row-metrics.ts';
import { termsIn } from '../analysis/metrics/threshold.ts';
import { traitsOfStep } from '../analysis/step-kinds.ts';
import { type Expectation, type MeasureStep, nameSegment, type StaleStep, type Step } from './plan.ts';

/** How long a follower may take to catch up in addition to its simulated delay. */
const SETTLE_MS = 10_000;

/** Returns how long to wait at most for the replicas to become equal. */
export function settleTimeoutMs(delays: ReadonlyMap<string, Distribution>): Ms {
  return SETTLE_MS + longestDelayMs(delays);
}

/** A distribution may have no maximum, so the delay that only 1 message in 10,000 exceeds counts as the longest. */
export function longestDelayMs(delays: ReadonlyMap<string, Distribution>): Ms {
  return Math.max(0, ...[...delays.values()].map((distribution) => quantileOf(distribution, 0.9999)));
}

/** Marks the rows after which kvctl does not wait, and connects each row with a `parity` step that directly follows it. */
export function withFollowerWaits(steps: readonly Step[], expectations: readonly Expectation[]): Step[] {
  const needingWait = expectations.filter(({ threshold }) => termsIn(threshold.text, ROW_METRICS).some(({ needsWait }) => needsWait));
  const subjects = new Set(needingWait.map(({ subject }) => subject));
  return steps.map((step, index): Step => {
    if (step.kind === 'parity' && steps[index - 1]?.kind === 'measure') return { ...step, followsRow: true };
    if (!isRow(step)) return step;
    const later = steps.slice(index + 1);
    const nextOther = later.find((each) => !standsBetweenRows(each));
    const waits = nextOther === undefined || isRow(nextOther) || subjectsOf(step).some((subject) => subjects.has(subject));
    if (step.kind === 'stale-reads') return waits ? step : { ...step, skipsWait: true };

    const [next] = later;
    const row = next?.kind === 'parity' ? { ...step, parityWithinMs: next.withinMs } : step;
    return waits ? row : { ...row, skipsWait: true, expectedMs: step.expectedMs - (step.catchUpMs ?? 0) };
  });
}

export function waitsForFollowers(step: Step): boolean {
  return isRow(step) && !step.skipsWait;
}

function standsBetweenRows(step: Step): boolean {
  const { changes, preparesRow } = traitsOfStep(step);
  return changes === 'settings' || preparesRow;
}

function isRow(step: Step): step is MeasureStep | StaleStep {
  return traitsOfStep(step).writes === 'rows';
}

/** Returns the names by which thresholds refer to a load, or to its segments. */
function subjectsOf(step: MeasureStep | StaleStep): string[] {
  if (step.kind === 'stale-reads') return [];
  const startsMs = step.isSplit ? [0, ...step.during.map(({ atMs }) => atMs)] : [];
  return [step.step, ...startsMs.map((fromMs) => nameSegment(step.step, fromMs).row)];
}
