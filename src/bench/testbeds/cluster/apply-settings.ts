/** Sets the quorum and the network before a step that writes. These changes are no events of the run. */
import type { Action } from '../../../cluster/model/action.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { DataStep, MeasureStep, StaleStep } from '../../plan/plan.ts';
import { forcesQuorum, type StepContext } from './step-context.ts';

/** Brings back the values from before an earlier sweep, and sets the swept values of a row. */
export async function applySettings(context: StepContext, step: MeasureStep | StaleStep): Promise<void> {
  await applyAll(context, step.restores);
  if (step.kind !== 'measure') return;
  const { quorum, network } = step.set;
  if (quorum !== null) await setQuorum(context, quorum);
  if (network !== null) await context.control.settings.setNetwork(network);
}

/** A single write may be meant to find no leader. It is then sent without the settings, and the next step that writes restores them. */
export async function applySettingsIfLeading(context: StepContext, { restores, expect }: DataStep): Promise<void> {
  if (context.control.faults.unavailable.has(context.cluster.leader.id)) return;
  await applyAll(context, restores).catch((error: unknown) => {
    if (!(error instanceof KvctlError) || expect.kind !== 'error') throw error;
  });
}

async function applyAll(context: StepContext, actions: readonly Action[] = []): Promise<void> {
  for (const action of actions) {
    if (action.kind === 'quorum') await setQuorum(context, action.quorum);
    if (action.kind === 'network') await context.control.settings.setNetwork(action.change);
  }
}

async function setQuorum(context: StepContext, quorum: number): Promise<void> {
  const { cluster, control } = context;
  if (quorum !== control.settings.quorum) await cluster.requireRestorable();
  await control.settings.setQuorum(quorum, forcesQuorum(context, quorum));
}
