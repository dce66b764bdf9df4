/**
 * A scenario can plan actions `during` a load. If the load has ended by the time an action is due, it shows nothing of that action. A late
 * fault makes the row unreliable (a caveat), and any other late action is only reported (a finding).
 */
import { describeAction, TRAITS } from '../../../cluster/model/action.ts';
import { formatMs, type Ms } from '../../../lib/units.ts';
import type { Caveat } from '../../analysis/rows/caveats.ts';
import { type Finding, findingAt, wholeStep } from '../../analysis/verdict/finding.ts';
import type { MeasureStep, TimedAction } from '../../plan/plan.ts';

/** Returns true for an action whose effect lasts until another action ends it, as a restart ends a kill. */
function isFault({ action }: TimedAction): boolean {
  return TRAITS[action.kind].endedBy.length > 0;
}

export function lateFaultCaveats(during: readonly TimedAction[], elapsedMs: Ms): Caveat[] {
  const late = during.filter((each) => each.atMs > elapsedMs && isFault(each));
  return late.map(({ atMs, action }) => ({ code: 'late_fault', action: describeAction(action), late_ms: atMs - elapsedMs }));
}

/** An action that is not a fault may come late on purpose, to repair the cluster. */
export function lateActionFindings({ step, during }: Pick<MeasureStep, 'step' | 'during'>, elapsedMs: Ms): Finding[] {
  const late = during.filter((each) => each.atMs > elapsedMs && !isFault(each));
  return late.map(({ atMs, action }) =>
    findingAt(wholeStep(step), 'unchecked', `the load had ended before "${describeAction(action)}" at ${formatMs(atMs)}`),
  );
}
