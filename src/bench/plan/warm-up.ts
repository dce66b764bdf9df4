/**
 * Plans the initial warm-up: writes before the first step that are not measured. Without them, the first row is slower than the
 * others, because code is not yet compiled and pages of the store are not yet allocated (`npm run bench warm-up`).
 */

import { traitsOf } from '../../databases/traits.ts';
import { count } from '../../lib/text.ts';
import type { MeasuredStore } from '../../store/api/store.ts';
import { type ClusterExperiment, storeOfCluster } from './plan.ts';

export interface WarmUpPlan {
  readonly writes: number;
  /** True if the delays stay as they are, as on a cluster that other clients use. Otherwise they are shortened meanwhile. */
  readonly keepsDelays: boolean;
}

export const DEFAULT_WARM_UP_WRITES = { temporary: 1_500, withDelays: 2_000, existingDatabase: 5 } as const;

/** Returns the warm-up of a cluster that kvctl has started. `store` is that of the plan's first cluster by default. */
export function warmUpOf({ testbed, steps, initialWarmUp }: ClusterExperiment, store: MeasuredStore = storeOfCluster(testbed)): WarmUpPlan {
  // A cluster that other clients use must keep its delays even if this process is killed.
  const keepsDelays = testbed.kind === 'running' || traitsOf(store).hasGateway;
  const measuresTime = steps.some(({ kind }) => kind === 'measure' || kind === 'stale-reads');
  const byDefault = measuresTime ? DEFAULT_WARM_UP_WRITES[keepsDelays ? 'withDelays' : 'temporary'] : 0;
  return { writes: initialWarmUp ?? byDefault, keepsDelays };
}

/** Returns the line of a printed plan. */
export function describeWarmUp(plan: ClusterExperiment): string {
  const stores = plan.steps.flatMap((step) => (step.kind === 'cluster' ? [step.store] : []));
  const sizes = [...new Set([undefined, ...stores].map((store) => warmUpOf(plan, store).writes))].sort((a, b) => a - b);
  const most = sizes.pop() ?? 0;
  if (most === 0) return 'warm-up   none';
  const amount = [...sizes, count(most, 'unmeasured write')].join(' or ');
  return `warm-up   ${amount}${stores.length === 0 ? '' : ' per cluster'} (--initial-warmup 0 turns it off)`;
}
