/**
 * The settings of a cluster as conditions of a measurement (analysis/conditions.ts): those that the user has given, and the defaults of
 * a database that decide a result of this run.
 */

import { TRAITS } from '../../cluster/model/action.ts';
import type { ClusterSpec } from '../../cluster/spec/spec.ts';
import { electionTimeoutMs, settingIn } from '../../traits/database-settings.ts';
import { traitsOf } from '../../traits/traits.ts';
import { type Conditions, settingOfParameter } from '../analysis/conditions.ts';
import { clusterConditions, type DescribedCluster, settingsCondition } from '../analysis/rows/row-conditions.ts';
import { AT_LEADER } from '../analysis/schemas/sweep-schema.ts';
import { hasReads } from '../plan/load.ts';
import { clusterAfter, type ExperimentPlan, type Step } from '../plan/plan.ts';

/** Returns the store and its settings, for a result that has no other record of its cluster. */
export function storeConditions(facts: DescribedCluster, plan: ExperimentPlan, step: Step): Conditions {
  return { store: clusterConditions(facts).store, ...settingConditions(plan, step) };
}

/** Returns none unless the plan runs on a cluster of kvctl. A setting that the step sweeps is a condition of its own. */
export function settingConditions(plan: ExperimentPlan, step: Step): Conditions {
  const cluster = clusterOf(plan, step);
  if (cluster === null) return {};
  const { databaseSettings, successor } = traitsOf(cluster.store);
  const settings = { ...cluster.settings };
  if (databaseSettings.includes('synchronous_commit') && plan.steps.some(readsAtFollower))
    settings['synchronous_commit'] = settingIn(settings, 'synchronous_commit');
  const namesElection = successor === 'elected' && ('FAILOVER_MS' in settings || plan.steps.some(hasFault));
  const failover = namesElection ? { failover: `${electionTimeoutMs(settings) / 1000} s` } : {};
  const swept: Record<string, string | null> = {};
  for (const parameter of sweptParameters(plan, step)) {
    const name = settingOfParameter(parameter);
    if (name === null) continue;
    swept[parameter] = settings[name] ?? null;
    delete settings[name];
  }
  return { ...failover, ...swept, settings: settingsCondition(settings) };
}

/** Returns the cluster on which the step runs. */
function clusterOf({ testbed, steps }: ExperimentPlan, step: Step): Pick<ClusterSpec, 'store' | 'settings'> | null {
  if (testbed.kind === 'running') return { store: testbed.view.store, settings: testbed.view.settings.changed };
  if (testbed.kind !== 'temporary') return null;
  const index = steps.findIndex((each) => each.step === step.step);
  const rebuild = steps.slice(0, index).findLast((each) => each.kind === 'cluster');
  return rebuild === undefined ? testbed.spec : clusterAfter(testbed.spec, rebuild);
}

function sweptParameters({ sweeps }: ExperimentPlan, step: Step): string[] {
  const sweep = step.kind === 'measure' && step.sweep !== null ? sweeps[step.sweep] : undefined;
  return sweep === undefined ? [] : [...Object.keys(sweep.fixed ?? {}), sweep.parameter];
}

function readsAtFollower(step: Step): boolean {
  return step.kind === 'stale-reads' || (step.kind === 'measure' && hasReads(step.load) && step.load.readFrom !== AT_LEADER);
}

function hasFault(step: Step): boolean {
  const during = step.kind === 'measure' ? [...step.during.map(({ action }) => action), step.kills] : [];
  const actions = 'action' in step ? [step.action] : during;
  return actions.some((action) => action !== undefined && TRAITS[action.kind].endedBy.length + TRAITS[action.kind].effects.length > 0);
}
