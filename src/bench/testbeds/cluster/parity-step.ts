/**
 * The step `parity` of a scenario, which compares all replicas with the leader.
 *
 * If the step directly follows a load, its time counts from the last response of that load. The load has then made the comparison already,
 * as its own final one (row-parity.ts), so that the trace and the lag of its row cover the wait.
 */
import type { ParityRow } from '../../../cluster/model/parity-schema.ts';
import { tryCheckParity } from '../../../cluster/parity/check-parity.ts';
import { formatMs, type Ms } from '../../../lib/units.ts';
import type { StepOutcome } from '../../execute/execute-plan.ts';
import type { ParityStep } from '../../plan/plan.ts';
import type { StepContext } from './step-context.ts';

export interface StepComparison {
  readonly rows: readonly ParityRow[];
  /** The time of the run that the rows describe. */
  readonly atMs: Ms;
  /** Present if the followers were first seen in sync after the time of the step was over: how long after the last response. */
  readonly lateMs?: Ms;
}

/**
 * With `withinMs`, the replicas must become equal within that time. Without it, the step only records their state.
 * @param ofLastRow the comparison that the last load has made for a step that follows it
 */
export async function runParityStep(context: StepContext, step: ParityStep, ofLastRow: StepComparison | null): Promise<StepOutcome> {
  const { recorder } = context;
  const { rows, atMs, lateMs } = step.followsRow && ofLastRow !== null ? ofLastRow : await compare(context, step);
  recorder.recordParity(step.step, atMs, rows);
  const unequal = rows.filter(({ status }) => status !== 'match').map(({ node, status }) => `${node} ${status}`);
  const late = lateMs === undefined ? [] : [`in sync only after ${formatMs(lateMs)}`];
  const problems = [...unequal, ...late].join(', ');
  if (step.withinMs !== null) recorder.recordExpectation(step.step, 'parity==match', problems || 'match', problems === '');
  const ofEqual = rows.length === 0 ? 'nothing was compared: the cluster has no followers' : 'all replicas match';
  return { isMet: step.withinMs === null || problems === '', detail: problems || ofEqual };
}

async function compare({ cluster, signal, control, progress, nowMs }: StepContext, { withinMs }: ParityStep): Promise<StepComparison> {
  progress({ phase: 'settling', text: 'comparing the replicas' });
  // `gone` names the nodes that a fault keeps from catching up, so that they are not waited for.
  const { rows } = await tryCheckParity(cluster, { withinMs: withinMs ?? 0, signal, gone: control.faults.unableToFollow });
  return { rows, atMs: nowMs() };
}
