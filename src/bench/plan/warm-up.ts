/**
 * Plans the initial warm-up: writes before the first step that are not measured. Without them, the first row is slower than the
 * others, because code is not yet compiled and pages of the store are not yet allocated (`npm run bench warm-up`).
 */

import { traitsOf } from '../../databases/traits.ts';
import { count } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { LAB_LOAD, type LoadOptions } from './load.ts';
import { type ClusterExperiment, type MeasureStep, type RebuildStep, rowsOf, storeOfCluster } from './plan.ts';
import { describeEnd, planRehearsal, type Rehearsal, ROUND_WRITES } from './rehearsal.ts';

export interface WarmUpPlan {
  readonly writes: number;
  /** The load whose keys and values they have. */
  readonly load: LoadOptions;
  /** True if the delays stay as they are, as on a cluster that other clients use. Otherwise they are shortened meanwhile. */
  readonly keepsDelays: boolean;
  /** Follows the writes. */
  readonly rehearsal: Rehearsal | null;
  /** The most writes of both parts together. */
  readonly maxWrites: number;
}

export const DEFAULT_WARM_UP_WRITES = { temporary: 1_500, withDelays: 2_000, existingDatabase: 5 } as const;
/** Large values get fewer writes, because their time goes into copying bytes, which a warm-up does not make faster. */
const MAX_DEFAULT_BYTES = 16 * 2 ** 20;

/** Returns the warm-up of the plan's first cluster, or of the cluster that the step `rebuild` starts. */
export function warmUpOf(plan: ClusterExperiment, rebuild: RebuildStep | null = null): WarmUpPlan {
  const { testbed, steps, initialWarmUp } = plan;
  // A cluster that other clients use must keep its delays even if this process is killed.
  const keepsDelays = testbed.kind === 'running' || traitsOf(rebuild?.store ?? storeOfCluster(testbed)).hasGateway;
  const measuresTime = steps.some(({ kind }) => kind === 'measure' || kind === 'stale-reads');
  const byDefault = measuresTime ? DEFAULT_WARM_UP_WRITES[keepsDelays ? 'withDelays' : 'temporary'] : 0;
  const load = rowsOf(plan)[0]?.load ?? LAB_LOAD;
  const writes = initialWarmUp ?? Math.min(byDefault, Math.ceil(MAX_DEFAULT_BYTES / load.valueBytes));
  const rehearsal = keepsDelays || initialWarmUp !== undefined ? null : planRehearsal(rowsOfCluster(plan, rebuild), load.keys);
  return { writes, load, keepsDelays, rehearsal, maxWrites: writes + (rehearsal?.maxRounds ?? 0) * ROUND_WRITES };
}

function rowsOfCluster({ steps }: ClusterExperiment, rebuild: RebuildStep | null): readonly MeasureStep[] {
  const later = steps.slice(steps.findIndex(({ step }) => step === rebuild?.step) + 1);
  const next = later.findIndex(({ kind }) => kind === 'cluster');
  return rowsOf({ steps: next === -1 ? later : later.slice(0, next) });
}

function warmUpsOf(plan: ClusterExperiment): WarmUpPlan[] {
  return [null, ...plan.steps.filter((step) => step.kind === 'cluster')].map((rebuild) => warmUpOf(plan, rebuild));
}

/** The planner's estimate lacks this time, because it depends on `--initial-warmup`. */
export function expectedRehearsalMs(plan: ClusterExperiment): Ms {
  const rehearsals = warmUpsOf(plan).flatMap(({ rehearsal }) => rehearsal ?? []);
  return rehearsals.reduce((sum, { round, maxRounds }) => sum + maxRounds * round.expectedMs, 0);
}

/** Returns the title of the first warm-up in the progress of a run; none if it has no writes. */
export function warmUpTitles(plan: ClusterExperiment): string[] {
  const { maxWrites, rehearsal } = warmUpOf(plan);
  return maxWrites === 0 ? [] : [`warm-up: ${describeEnd([rehearsal])}${count(maxWrites, 'write')}`];
}

/** Returns the line of a printed plan. */
export function describeWarmUp(plan: ClusterExperiment): string {
  const warmUps = warmUpsOf(plan);
  const sizes = [...new Set(warmUps.map(({ maxWrites }) => maxWrites))].sort((a, b) => a - b);
  const most = sizes.pop() ?? 0;
  if (most === 0) return 'warm-up   none';
  const condition = describeEnd(warmUps.map(({ rehearsal }) => rehearsal));
  const amount = [...sizes, count(most, 'unmeasured write')].join(' or ');
  const scope = warmUps.length === 1 ? '' : ' per cluster';
  return `warm-up   ${condition}${amount}${scope} (--initial-warmup 0 turns it off)`;
}
