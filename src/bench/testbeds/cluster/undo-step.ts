/**
 * Undoes the actions of a row, so that the next row of the sweep begins in the same condition. The data stay.
 *
 * The stages are those of plan/condition.ts. First all nodes are brought back, then the leader and the quorum are restored, and last
 * the faults that the row began with are injected again.
 */
import { describeAction } from '../../../cluster/model/action.ts';
import { type ClusterCondition, FAULT_STAGES, LEADER_STAGES, REPAIR_STAGES, type RestoreStage } from '../../plan/condition.ts';
import { settleTimeoutMs } from '../../plan/follower-waits.ts';
import { readWhenInSync } from './row-parity.ts';
import { perform, type StepContext } from './step-context.ts';

/** A node that has diverged from its primary counts as down, because it also needs a restart. */
export function conditionOf({ cluster, control: { settings, faults } }: StepContext): ClusterCondition {
  const unavailable = [...faults.unableToFollow].map((id) => [id, faults.isPaused(id) ? 'paused' : 'down'] as const);
  return { settings: settings.current, leader: cluster.leader.id, unavailable: new Map(unavailable) };
}

/** Returns the actions that were needed, for people. Throws the error of an action that fails. */
export async function runUndoStep(context: StepContext, wanted: ClusterCondition): Promise<string> {
  const { control, signal } = context;
  const performed: string[] = [];
  const run = async (stages: readonly RestoreStage[]): Promise<void> => {
    for (const stage of stages) {
      for (const action of stage(conditionOf(context), wanted)) {
        signal.throwIfAborted();
        context.progress({ phase: 'acting', text: describeAction(action) });
        await perform(context, action);
        performed.push(describeAction(action));
      }
    }
  };
  const previousLeader = context.cluster.leader.id;
  await run(REPAIR_STAGES);
  await control.leadership.ensureLeader();
  performed.push(...control.leadership.describeChange(previousLeader));
  await run(LEADER_STAGES);
  // Only the wait matters here, and not the reading. The delays determine its timeout.
  const delaysByNode = new Map([...wanted.settings.links].map(([id, { delay }]) => [id, delay]));
  await readWhenInSync(context, settleTimeoutMs(delaysByNode, context.cluster.replayDelayMs));
  await run(FAULT_STAGES);
  return performed.join('; ') || 'nothing was left to undo';
}
