/**
 * Refuses a plan that this system cannot execute to its end, before anything starts.
 *
 * For example, not every system can pause a process. A `cluster` step replaces the cluster, and so may need another driver.
 */
import { requireDriver } from '../../cluster/drivers/select-driver.ts';
import { hasEffect } from '../../cluster/model/action.ts';
import { requireFeature } from '../../io/host/features.ts';
import type { ExperimentPlan } from '../plan/plan.ts';

/** Throws `usage`. */
export function requireHostSupport({ testbed, steps }: ExperimentPlan): void {
  if (testbed.kind !== 'temporary') return;
  requireDriver(testbed.spec);
  for (const step of steps) {
    if (step.kind === 'cluster') requireDriver({ ...testbed.spec, store: step.store });
    const actions = step.kind === 'measure' ? step.during.map(({ action }) => action) : [step];
    if (actions.some((action) => hasEffect(action, 'pauses'))) requireFeature('pause', 'a scenario with pause');
    if (step.kind === 'chaos' && step.schedule.episodes.some(({ fault }) => hasEffect(fault.begin, 'pauses')))
      requireFeature('pause', 'the fault pause', 'choose others with --faults');
  }
}
