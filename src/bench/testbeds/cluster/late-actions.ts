/**
 * A scenario can plan actions `during` a load. If the load has ended too early, it shows nothing of an action. A missed fault makes the
 * row unreliable (a caveat), and any other late action is only reported (a finding).
 */
import { describeAction, isFault } from '../../../cluster/model/action.ts';
import { formatMs, type Ms } from '../../../lib/units.ts';
import type { Caveat } from '../../analysis/rows/caveats.ts';
import { type Finding, findingAt, wholeStep } from '../../analysis/verdict/finding.ts';
import type { MeasureStep } from '../../plan/plan.ts';
import type { TimedLoad } from './timed-load.ts';

/**
 * A fault is missed if it was done after the last response, and no request failed after it began. Docker may need a second to confirm a
 * kill, so a load that has ended before that can still have met it.
 */
export function lateFaultCaveats({ done, samples, elapsedMs }: Pick<TimedLoad, 'done' | 'samples' | 'elapsedMs'>): Caveat[] {
  const hasFailureAfter = (atMs: Ms): boolean => samples.some(({ ok, endMs }) => !ok && endMs >= atMs);
  const missed = done.filter(({ action, atMs, doneMs }) => isFault(action) && doneMs > elapsedMs && !hasFailureAfter(atMs));
  return missed.map(({ action, doneMs }) => ({ code: 'late_fault', action: describeAction(action), late_ms: doneMs - elapsedMs }));
}

/** An action that is not a fault may come late on purpose, to repair the cluster. */
export function lateActionFindings({ step, during }: Pick<MeasureStep, 'step' | 'during'>, elapsedMs: Ms): Finding[] {
  const late = during.filter(({ atMs, action }) => atMs > elapsedMs && !isFault(action));
  return late.map(({ atMs, action }) =>
    findingAt(wholeStep(step), 'unchecked', `the load had ended before "${describeAction(action)}" at ${formatMs(atMs)}`),
  );
}
