/**
 * Plans the initial warm-up: writes before the first step that are not measured. Without them, the first row is slower than the
 * others, because code is not yet compiled and pages of the store are not yet allocated (`npm run bench warm-up`).
 *
 * The same writes have a second job if a row reads: they *fill* its keys, so that its reads find values. A sweep of the value size refills
 * the keys before each row, so that the reads find values of that row's size. rehearsal.ts plans a second part of the warm-up.
 */

import { count } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { traitsOf } from '../../traits/traits.ts';
import { traitsOfStep } from '../analysis/step-kinds.ts';
import { LAB_LOAD, type LoadOptions } from './load.ts';
import {
  type ClusterExperiment,
  type ExperimentPlan,
  isOnCluster,
  type MeasureStep,
  type RebuildStep,
  rowsOf,
  type Step,
  storeOfCluster,
} from './plan.ts';
import { describeEarlyEnd, maxWritesOf, planCompilingAhead, planRehearsal, type Rehearsal } from './rehearsal.ts';

export interface WarmUpPlan {
  readonly writes: number;
  /** The writes have the value size of this load. They also use its keys, unless they fill keys for reads. */
  readonly load: LoadOptions;
  /** The writes take this many keys in turn, so that reads find values; 0 if no row reads. */
  readonly filledKeys: number;
  /** True if the delays stay as they are, as on a cluster that other clients use. Otherwise they are shortened meanwhile. */
  readonly keepsDelays: boolean;
  /** Follows the writes. */
  readonly rehearsal: Rehearsal | null;
  /** The most writes of both parts together. */
  readonly maxWrites: number;
}

/** The writes before a row that reads in a sweep of the value size. They give the filled keys values of the row's size. */
export interface Refill {
  /** 0 if the warm-up is off. */
  readonly keys: number;
  readonly valueBytes: number;
  /** True if the keys may have values of another size without these writes. */
  readonly followsOtherSize: boolean;
}

export const DEFAULT_WARM_UP_WRITES = { temporary: 1_500, withDelays: 2_000, existingDatabase: 5 } as const;
/** Large values get fewer writes, because their time goes into copying bytes, which a warm-up does not make faster. */
const MAX_DEFAULT_BYTES = 16 * 2 ** 20;
/** The default warm-up grows up to these limits to fill the keys. */
const MAX_FILL = { keys: 1_500, bytes: 256 * 2 ** 20 } as const;

/** Returns the warm-up of the plan's first cluster, or of the cluster that the step `rebuild` starts. */
export function warmUpOf(plan: ClusterExperiment, rebuild: RebuildStep | null = null): WarmUpPlan {
  const { testbed, initialWarmUp } = plan;
  // Other clients may use a running cluster, so it must keep its delays even if this process is killed. A database (`hasGateway`) keeps its
  // delays, too.
  const keepsDelays = testbed.kind === 'running' || traitsOf(rebuild?.store ?? storeOfCluster(testbed)).hasGateway;
  const rows = rowsOfCluster(plan, rebuild);
  // Reads need values of the size of this cluster's first row. Without reads, every cluster warms up as the first one does.
  const [firstRow] = rows.some(readsRandomKeys) ? rows : rowsOf(plan);
  const load = firstRow?.load ?? LAB_LOAD;
  const filledKeys = countFilledKeys(plan, rows, load);
  // The same writes warm up and fill, so the larger of the two numbers is enough for both jobs.
  const coldWrites = initialWarmUp ?? Math.max(defaultWarmingWrites(plan, load, keepsDelays), filledKeys);
  // A cluster that an earlier run has warmed up still needs the keys filled, because each run begins by deleting them.
  const writes = plan.isWarm ? filledKeys : coldWrites;
  // A rehearsal is a part of the default warm-up, so a user who has chosen the number of writes gets none.
  const mayRehearse = !keepsDelays && initialWarmUp === undefined;
  const ahead = mayRehearse ? planCompilingAhead(stepsOfCluster(plan, rebuild), load, writes) : null;
  if (ahead !== null) return { writes: writes - maxWritesOf(ahead), load, filledKeys, keepsDelays, rehearsal: ahead, maxWrites: writes };
  const rehearsal = mayRehearse ? planRehearsal(rows, load.keys) : null;
  return { writes, load, filledKeys, keepsDelays, rehearsal, maxWrites: writes + (rehearsal === null ? 0 : maxWritesOf(rehearsal)) };
}

/** Returns the writes that the warm-up makes however fast the nodes are. */
export function certainWritesOf({ writes, rehearsal, maxWrites }: WarmUpPlan): number {
  return rehearsal?.compilesAhead ? maxWrites : writes;
}

/** Returns how many writes warm up a cluster by default, apart from filling its keys. A plan that measures no time needs none. */
function defaultWarmingWrites({ steps }: ClusterExperiment, { valueBytes }: LoadOptions, keepsDelays: boolean): number {
  const measuresTime = steps.some((step) => traitsOfStep(step).writes === 'rows');
  if (!measuresTime) return 0;
  const usualWrites = keepsDelays ? DEFAULT_WARM_UP_WRITES.withDelays : DEFAULT_WARM_UP_WRITES.temporary;
  return Math.min(usualWrites, Math.ceil(MAX_DEFAULT_BYTES / valueBytes));
}

/**
 * Returns how many keys the warm-up fills. In a sweep of 16 bytes and 1 MiB, only 256 keys of 1 MiB fit into the limit. Both rows then get
 * 256 filled keys, so that the order of the sweep does not decide which reads find a value.
 */
function countFilledKeys(plan: ClusterExperiment, rows: readonly MeasureStep[], warmUpLoad: LoadOptions): number {
  const { initialWarmUp } = plan;
  const readKeys = Math.max(0, ...rows.filter(readsRandomKeys).map(({ load }) => load.keys));
  const refillSizes = rows.filter((row) => needsRefill(plan, row)).map(({ load }) => load.valueBytes);
  // If the user has chosen the number of warm-up writes, only the refills count against the limit on bytes.
  const sizes = initialWarmUp === undefined ? [warmUpLoad.valueBytes, ...refillSizes] : refillSizes;
  // Without any size above 0, the division gives Infinity, so the bytes set no limit.
  const fittingKeys = Math.floor(MAX_FILL.bytes / Math.max(0, ...sizes));
  return Math.min(readKeys, initialWarmUp ?? MAX_FILL.keys, fittingKeys);
}

/** A read of `read_after` finds the value of its own write, and so needs no filled keys. */
function readsRandomKeys({ load }: MeasureStep): boolean {
  return load.readShare > 0;
}

/** Returns true if the row reads, and its step sweeps the value size. `fixed` has the other parameters of a step that sweeps several. */
function needsRefill({ sweeps }: ClusterExperiment, row: MeasureStep): boolean {
  const sweep = row.sweep === null ? undefined : sweeps[row.sweep];
  return readsRandomKeys(row) && (sweep?.parameter === 'value_bytes' || sweep?.fixed?.value_bytes !== undefined);
}

/** What the keys need so that the reads of a row find its values. */
export interface Filling {
  readonly refill: Refill | null;
  /** The number of filled keys, if the row reads more keys than the default warm-up can fill. */
  readonly limitedTo: number | undefined;
}

export function fillingOf(plan: ClusterExperiment, row: MeasureStep): Filling {
  const earlierSteps = plan.steps.slice(0, plan.steps.indexOf(row));
  const rebuild = earlierSteps.findLast((step) => step.kind === 'cluster') ?? null;
  const { filledKeys } = warmUpOf(plan, rebuild);
  const { keys, valueBytes } = row.load;
  const isLimited = readsRandomKeys(row) && plan.initialWarmUp === undefined && filledKeys < keys;
  const limitedTo = isLimited ? filledKeys : undefined;
  if (!needsRefill(plan, row)) return { refill: null, limitedTo };
  const rows = rowsOfCluster(plan, rebuild);
  const followsOtherSize = rows.slice(0, rows.indexOf(row)).some(({ load }) => load.valueBytes !== valueBytes);
  return { refill: { keys: Math.min(keys, filledKeys), valueBytes, followsOtherSize }, limitedTo };
}

/** Returns the plan of a run that follows a measured one. Only a running cluster stays warm, because other testbeds begin anew. */
export function afterEarlierRun(plan: ExperimentPlan): ExperimentPlan {
  const staysWarm = isOnCluster(plan) && plan.testbed.kind === 'running' && warmUpOf(plan).writes > 0;
  return staysWarm ? { ...plan, isWarm: true } : plan;
}

function describeLaterRuns(plan: ClusterExperiment, runs: number): string {
  if (runs === 1) return '';
  if (plan.testbed.kind !== 'running') return ' in each run';
  const { writes } = warmUpOf({ ...plan, isWarm: true });
  return writes === 0 ? ' in run 1' : ` in run 1, then ${writes} per run`;
}

/**
 * Returns the steps that run on the cluster that `rebuild` starts, or with null on the first one. A step of the kind `cluster` replaces it.
 */
function stepsOfCluster({ steps }: ClusterExperiment, rebuild: RebuildStep | null): readonly Step[] {
  const rebuildIndex = rebuild === null ? -1 : steps.findIndex(({ step }) => step === rebuild.step);
  const later = steps.slice(rebuildIndex + 1);
  const next = later.findIndex(({ kind }) => kind === 'cluster');
  return next === -1 ? later : later.slice(0, next);
}

function rowsOfCluster(plan: ClusterExperiment, rebuild: RebuildStep | null): readonly MeasureStep[] {
  return rowsOf({ steps: stepsOfCluster(plan, rebuild) });
}

function warmUpsOf(plan: ClusterExperiment): WarmUpPlan[] {
  return [null, ...plan.steps.filter((step) => step.kind === 'cluster')].map((rebuild) => warmUpOf(plan, rebuild));
}

/** The planner's estimate lacks this time, because it depends on `--initial-warmup`. */
export function expectedRehearsalMs(plan: ClusterExperiment): Ms {
  const rehearsals = warmUpsOf(plan).flatMap(({ rehearsal }) => rehearsal ?? []);
  return rehearsals
    .filter(({ compilesAhead }) => !compilesAhead)
    .reduce((sum, { round, maxRounds }) => sum + maxRounds * round.expectedMs, 0);
}

/** Returns the title of the first warm-up in the progress of a run; none if it has no writes. */
export function warmUpTitles(plan: ClusterExperiment): string[] {
  const { maxWrites, rehearsal } = warmUpOf(plan);
  return maxWrites === 0 ? [] : [`warm-up: ${describeEarlyEnd([rehearsal])}${count(maxWrites, 'write')}`];
}

/** Returns the line of a printed plan. */
export function describeWarmUp(plan: ClusterExperiment, runs = 1): string {
  const warmUps = warmUpsOf(plan);
  // Clusters may get different numbers of writes. Only the largest number gets the noun, as in `1500 or 2000 unmeasured writes`.
  const sizes = [...new Set(warmUps.map(({ maxWrites }) => maxWrites))].sort((a, b) => a - b);
  const most = sizes.pop() ?? 0;
  if (most === 0) return 'warm-up   none';
  const condition = describeEarlyEnd(warmUps.map(({ rehearsal }) => rehearsal));
  const amount = [...sizes, count(most, 'unmeasured write')].join(' or ');
  const scope = warmUps.length === 1 ? '' : ' per cluster';
  const refills = rowsOf(plan).some((row) => needsRefill(plan, row)) ? ', and the keys again in each value size' : '';
  return `warm-up   ${condition}${amount}${scope}${describeLaterRuns(plan, runs)}${refills} (--initial-warmup 0 turns it off)`;
}
