/**
 * Builds `database`, the part of a result that only a run on an existing database has: its replicas, their lags, and the estimated latency
 * of each setting. It runs once, after the last step.
 *
 * The `review` is the check at the end of the run whether the replicas still replicate.
 */

import type { Row, RunResult } from '../../../../bench/analysis/schemas/result-schema.ts';
import { LAB_LOAD } from '../../../../bench/plan/load.ts';
import { keyOf } from '../../../../bench/plan/mix.ts';
import { summarise } from '../../../../bench/stats/statistics.ts';
import { Prng } from '../../../../lib/prng.ts';
import { percentile } from '../../../../lib/quantile.ts';
import type { Ms } from '../../../../lib/units.ts';
import { latencyOf, type Sample } from '../../../../store/client/sample.ts';
import { settingsOf } from '../../../../traits/advice/advise.ts';
import type { Setting, SettingLatency, Topology, TopologyReplica } from '../../../../traits/advice/topology.ts';
import { traitsOf } from '../../../../traits/traits.ts';
import type { ExternalDatabase, Review } from '../existing.ts';
import type { DatabaseResult } from '../schema.ts';
import { remarksOf } from './describe-plan.ts';
import { type EstimateInput, estimate, withoutTimes } from './estimate.ts';
import { storedFractionsAt } from './forecast-from-lag.ts';
import { lockWait } from './lock-wait.ts';
import type { DatabasePlan } from './plan.ts';

export type CommitLevelResult = DatabaseResult['commit_levels'][number];

/** The number of writes that `rowLocks` simulates, which is enough for a stable mean. */
const LOCKED_WRITES = 2_000;

/** @param untimed why the times of these commits are left out */
export function summarizeLevel(level: string, samples: readonly Sample[], untimed?: string): CommitLevelResult {
  const successes = samples.filter(({ ok }) => ok);
  const latency = summarise(untimed === undefined ? successes.map(latencyOf) : []);
  return {
    level,
    requests: samples.length,
    successes: successes.length,
    ...(untimed !== undefined && { unknown_because: untimed }),
    avg_latency_ms: latency?.mean ?? null,
    ci95_ms: latency?.ci95 == null ? null : [...latency.ci95],
    median_latency_ms: latency?.median ?? null,
    p95_latency_ms: latency?.p95 ?? null,
  };
}

interface DatabaseObservations extends EstimateInput {
  readonly database: ExternalDatabase;
  readonly levels: readonly CommitLevelResult[];
  /** The latency of each quorum, if a write waits for the fastest of all replicas. Its `ms` is null if the latency is unknown. */
  readonly rows: ReadonlyMap<number, SettingLatency>;
  /** The ids of the replicas that stored the last write for which kvctl waited at all replicas. Null if it waited for none, as on etcd. */
  readonly storing: readonly string[] | null;
  /** What no longer replicated when the run ended (`stopped`), and the replicas that no longer stored or applied writes. */
  readonly review: Review;
}

/** Adds the database to the result, and removes the estimates that do not hold. */
export function withDatabase(result: RunResult, plan: DatabasePlan, observed: DatabaseObservations): RunResult {
  const { rows, review, storing } = observed;
  const database = databaseResult(plan, observed);
  // If kvctl has never waited for all replicas, only the review can show that a replica does not work.
  const storingReplicas = storing ?? database.replicas.map(({ id }) => id);
  const isWorking = (id: string): boolean => !review.stopped.some((stopped) => stopped.id === id) && !review.notStoring?.includes(id);
  const workingReplicas = storingReplicas.filter(isWorking).length;
  const revised = (row: Row): Row => {
    const isEstimateWithheld = rows.get(row.quorum)?.ms === null;
    const values = isEstimateWithheld ? withoutTimes(row) : row;
    // This many replicas may fail before writes stop: with 3 working replicas at quorum 1, that is 2.
    const mayBeAway = Math.max(0, workingReplicas - row.quorum);
    // The result of `withoutTimes` lacks `value`, `load` and `conditions`, so they are taken from the row again.
    return { ...values, value: row.value, load: row.load, conditions: row.conditions, may_be_away: mayBeAway };
  };
  const sweeps = result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(revised) }));
  return { ...result, sweeps, database };
}

/** The order of the fields is that of `summary.json`. */
function databaseResult(plan: DatabasePlan, observed: DatabaseObservations): DatabaseResult {
  const { found } = observed.database;
  // A step with the method `level` measures a commit level, and not a quorum.
  const quorums = plan.steps.filter(({ method }) => method !== 'level').map(({ quorum }) => quorum);
  let result: DatabaseResult = {
    address: found.address,
    version: found.version,
    replicas: summarizeReplicas(observed, quorums),
    ...topologyFields(plan, observed, quorums),
    forecast: plan.steps.filter(({ method }) => method === 'forecast').map(({ quorum }) => quorum),
    // Measuring a forecast quorum would require changing the setting of the server.
    compared: [],
    ...(traitsOf(found.engine).locksRows ? rowLocks(plan, observed.rows) : {}),
    commit_levels: [...observed.levels],
    limits: [...remarksOf(found, plan)],
  };
  if (found.outage !== null) result = { ...result, outage: found.outage };
  if (found.risk !== null) result = { ...result, risk: found.risk };
  if (found.waitsFor !== null) result = { ...result, waits_for: found.waitsFor };
  return result;
}

type ReplicaResult = DatabaseResult['replicas'][number];

function summarizeReplicas({ database, writes, review, storing }: DatabaseObservations, quorums: readonly number[]): ReplicaResult[] {
  // Some servers show only whether a replica has a write, and not since when.
  const isTimed = database.found.untimed === undefined;
  const timedWrites = isTimed ? writes : [];
  const stages = isTimed ? database.stages : undefined;
  // For each quorum and each replica: the fraction of the writes that the replica had stored when they were acknowledged.
  const heldByQuorum = quorums
    .filter((quorum) => quorum > 0)
    .map((quorum) => ({ quorum, fractions: storedFractionsAt(timedWrites, quorum) }));
  return database.found.replicas.map(({ id, name, state }) => {
    // The state "not applying" is for a replica that still stores writes, but does not apply them.
    const isNotApplying = review.notApplying?.includes(id) && storing?.includes(id);
    const lags = sorted(timedWrites.map((write) => write.lags.get(id)).filter((ms) => ms != null));
    let replica: ReplicaResult = {
      id,
      name,
      state: isNotApplying ? `${state}, not applying` : state,
      noted: writes.filter((write) => write.lags.get(id) != null).length,
      lag_ms: lags.length === 0 ? null : { median: percentile(lags, 50), p95: percentile(lags, 95) },
    };
    // `stages` has the times until the replica had received a write (`written`), and until it had applied the write (`replayed`).
    const { written = [], replayed = [] } = stages?.get(id) ?? {};
    if (written.length > 0) replica = { ...replica, received_ms: percentile(sorted(written), 50) };
    if (replayed.length > 0 && !isNotApplying) replica = { ...replica, replayed_ms: percentile(sorted(replayed), 50) };
    const known = heldByQuorum.filter(({ fractions }) => fractions.has(id));
    return { ...replica, held: known.map(({ quorum, fractions }) => ({ quorum, share: fractions.get(id) ?? 0 })) };
  });
}

/** Settings are estimated only for a server that has one setting for all commits (`present`). */
function topologyFields(
  plan: DatabasePlan,
  observed: DatabaseObservations,
  quorums: readonly number[],
): Pick<DatabaseResult, 'topology' | 'estimates'> {
  const { found } = observed.database;
  if (found.topology === undefined) return {};
  const topology = completeTopology(found.topology, plan, observed);
  if (topology.present === undefined) return { topology };
  const settings = settingsOf(traitsOf(found.engine), topology, quorums);
  return { topology, estimates: estimateSettings(settings, observed) };
}

function estimateSettings(settings: readonly Setting[], observed: DatabaseObservations): NonNullable<DatabaseResult['estimates']> {
  const { database, rows, isConcurrent } = observed;
  const latencyOfSetting = (setting: Setting): SettingLatency => {
    const namesAllReplicas = database.found.replicas.every(({ id }) => setting.replicas.includes(id));
    // A row waits for the fastest of all replicas. So it also gives the latency of a setting that names all replicas, or waits for none.
    const row = setting.quorum === 0 || namesAllReplicas ? rows.get(setting.quorum) : undefined;
    if (row !== undefined) return row;
    // Any other setting is estimated for one write at a time, which does not hold for a load with concurrent writes.
    const ofSingleWrite = estimate(observed, setting);
    return isConcurrent && ofSingleWrite.ms !== null
      ? { ms: null, unknown_because: 'this setting is estimated only for one write at a time' }
      : ofSingleWrite;
  };
  return settings.map((setting) => ({ quorum: setting.quorum, replicas: [...setting.replicas], ...latencyOfSetting(setting) }));
}

/** Adds the zones that the user gave, and what only writes can show: a server lists a replica as connected long after it has stopped. */
function completeTopology(
  { primary, replicas, ...others }: Topology,
  { zones = {} }: DatabasePlan,
  { database, storing, review }: DatabaseObservations,
): Topology {
  const zoneField = (id: string): { readonly zone?: string } => (zones[id] === undefined ? {} : { zone: zones[id] });
  const isSilent = (id: string): boolean => {
    // kvctl times its writes only at the replicas of `found`. For any other receiver of the log, only the review shows whether it stores.
    const isTimedByKvctl = database.found.replicas.some((each) => each.id === id);
    if (!isTimedByKvctl) return review.notStoring?.includes(id) ?? false;
    return storing !== null && !storing.includes(id);
  };
  const observedState = (id: string): Partial<TopologyReplica> => {
    if (review.stopped.some((each) => each.id === id)) return { condition: 'not connected' };
    if (isSilent(id)) return { is_silent: true };
    return review.notApplying?.includes(id) ? { condition: 'not applying' } : {};
  };
  return {
    ...others,
    primary: { ...primary, ...zoneField('n1') },
    replicas: replicas.map((replica) => ({ ...replica, ...zoneField(replica.id), ...observedState(replica.id) })),
    ...(database.unreplicated === undefined ? {} : { obstacle: database.unreplicated }),
  };
}

/**
 * Estimates how long concurrent writers would wait for row locks. A benchmark with one write at a time meets none, but an application
 * does.
 */
function rowLocks(plan: DatabasePlan, rows: DatabaseObservations['rows']): Pick<DatabaseResult, 'row_locks'> {
  // `LAB_LOAD` is the load that the course's lab prescribes: 10 clients on 10 keys.
  const load = plan.steps[0]?.load ?? LAB_LOAD;
  const writers = Math.max(plan.writers, LAB_LOAD.concurrency);
  const prng = new Prng(plan.seed).fork('load').fork('keys');
  const keys = Array.from({ length: LOCKED_WRITES }, (_, index) => keyOf(index, load.keys, prng));
  const waits = [...rows].flatMap(([quorum, { ms }]) =>
    ms === null ? [] : [{ quorum, wait_ms: lockWait({ keys, inFlight: writers, writeMs: ms }) }],
  );
  return rows.size === 0 ? {} : { row_locks: { writers, keys: load.keys, waits } };
}

function sorted(times: readonly Ms[]): Float64Array {
  return Float64Array.from(times).sort();
}
