/** Makes the part of a result that only a run on an existing database has, from its writes. */

import { settingsOf } from '../../../databases/advice/advise.ts';
import type { Setting, SettingLatency, Topology, TopologyReplica } from '../../../databases/advice/topology.ts';
import type { ExternalDatabase, Review } from '../../../databases/existing.ts';
import { traitsOf } from '../../../databases/traits.ts';
import { Prng } from '../../../lib/prng.ts';
import { percentile } from '../../../lib/quantile.ts';
import type { Ms } from '../../../lib/units.ts';
import { latencyOf, type Sample } from '../../../store/client/sample.ts';
import { heldAt } from '../../analysis/quorums/forecast-from-lag.ts';
import type { DatabaseResult, Row, RunResult } from '../../analysis/schemas/result-schema.ts';
import { LAB_LOAD } from '../../plan/load.ts';
import { keyOf } from '../../plan/mix.ts';
import { lockWait } from '../../stats/row-locks.ts';
import { summarise } from '../../stats/statistics.ts';
import { type EstimateInput, estimate, withoutTimes } from './estimate.ts';
import { type DatabasePlan, remarksOf } from './plan.ts';

export type CommitLevelResult = DatabaseResult['commit_levels'][number];

/** Enough for the mean of the model with row locks. */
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
    ci95_ms: latency?.ci95 === undefined || latency.ci95 === null ? null : [...latency.ci95],
    median_latency_ms: latency?.median ?? null,
    p95_latency_ms: latency?.p95 ?? null,
  };
}

interface Observed extends EstimateInput {
  readonly database: ExternalDatabase;
  readonly levels: readonly CommitLevelResult[];
  /** By quorum, for the fastest of all replicas. */
  readonly rows: ReadonlyMap<number, SettingLatency>;
  /** The ids of the replicas that had the last write which was followed to all of them. Null if none was, as on etcd. */
  readonly storing: readonly string[] | null;
  readonly review: Review;
}

/** Adds the database to the result, and removes the estimates that do not hold. */
export function withDatabase(result: RunResult, plan: DatabasePlan, observed: Observed): RunResult {
  const { rows, review, storing } = observed;
  const database = databaseResult(plan, observed);
  const candidates = storing ?? database.replicas.map(({ id }) => id);
  const spares = candidates.filter((id) => !review.stopped.some((each) => each.id === id) && !review.notStoring?.includes(id)).length;
  const revised = (row: Row): Row => ({
    ...(rows.get(row.quorum)?.ms === null ? withoutTimes(row) : row),
    value: row.value,
    load: row.load,
    conditions: row.conditions,
    may_be_away: Math.max(0, spares - row.quorum),
  });
  const sweeps = result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(revised) }));
  return { ...result, sweeps, database };
}

function databaseResult(plan: DatabasePlan, observed: Observed): DatabaseResult {
  const { database, writes, levels, rows } = observed;
  const { address, version, replicas, outage, risk, waitsFor, untimed, engine } = database.found;
  const [timed, stages] = untimed === undefined ? [writes, database.stages] : [[], undefined];
  const quorums = plan.steps.filter(({ method }) => method !== 'level').map(({ quorum }) => quorum);
  const held = quorums.filter((quorum) => quorum > 0).map((quorum) => ({ quorum, shares: heldAt(timed, quorum) }));
  const topology = database.found.topology && completed(database.found.topology, plan, observed);
  const notApplying = (observed.review.notApplying ?? []).filter((id) => observed.storing?.includes(id));
  return {
    address,
    version,
    replicas: replicas.map(({ id, name, state }) => {
      const lags = sorted(timed.flatMap(({ lags }) => lags.get(id) ?? []));
      const { written = [], replayed = [] } = stages?.get(id) ?? {};
      return {
        id,
        name,
        state: notApplying.includes(id) ? `${state}, not applying` : state,
        noted: writes.filter((write) => write.lags.get(id) != null).length,
        lag_ms: lags.length === 0 ? null : { median: percentile(lags, 50), p95: percentile(lags, 95) },
        ...(written.length === 0 ? {} : { received_ms: percentile(sorted(written), 50) }),
        ...(replayed.length === 0 || notApplying.includes(id) ? {} : { replayed_ms: percentile(sorted(replayed), 50) }),
        held: held.flatMap(({ quorum, shares }) => (shares.has(id) ? [{ quorum, share: shares.get(id) ?? 0 }] : [])),
      };
    }),
    ...(topology === undefined ? {} : { topology }),
    ...(topology?.present === undefined ? {} : { estimates: estimatesOf(settingsOf(traitsOf(engine), topology, quorums), observed) }),
    forecast: plan.steps.filter(({ method }) => method === 'forecast').map(({ quorum }) => quorum),
    // Runs of an older kvctl have it, which changed the setting of the server to compare.
    compared: [],
    ...(traitsOf(engine).locksRows ? rowLocks(plan, rows) : {}),
    commit_levels: [...levels],
    limits: [...remarksOf(database.found, plan)],
    ...(outage === null ? {} : { outage }),
    ...(risk === null ? {} : { risk }),
    ...(waitsFor === null ? {} : { waits_for: waitsFor }),
  };
}

function estimatesOf(settings: readonly Setting[], observed: Observed): NonNullable<DatabaseResult['estimates']> {
  const { database, rows, isConcurrent } = observed;
  const latencyOfSetting = (setting: Setting): SettingLatency => {
    const isOfAll = database.found.replicas.every(({ id }) => setting.replicas.includes(id));
    const row = setting.quorum === 0 || isOfAll ? rows.get(setting.quorum) : undefined;
    if (row !== undefined) return row;
    const single = estimate(observed, setting);
    return isConcurrent && single.ms !== null
      ? { ms: null, unknown_because: 'this setting is estimated only for one write at a time' }
      : single;
  };
  return settings.map((setting) => ({ quorum: setting.quorum, replicas: [...setting.replicas], ...latencyOfSetting(setting) }));
}

/** Adds the zones that the user gave, and what only writes can show: a server lists a replica as connected long after it has stopped. */
function completed(
  { primary, replicas, ...others }: Topology,
  { zones = {} }: DatabasePlan,
  { database, storing, review }: Observed,
): Topology {
  const placed = (id: string): { readonly zone?: string } => (zones[id] === undefined ? {} : { zone: zones[id] });
  const stateOf = (id: string): Partial<TopologyReplica> => {
    if (review.stopped.some((each) => each.id === id)) return { condition: 'not connected' };
    const isFollowed = database.found.replicas.some((each) => each.id === id);
    if (isFollowed ? storing !== null && !storing.includes(id) : review.notStoring?.includes(id)) return { is_silent: true };
    return review.notApplying?.includes(id) ? { condition: 'not applying' } : {};
  };
  return {
    ...others,
    primary: { ...primary, ...placed('n1') },
    replicas: replicas.map((replica) => ({ ...replica, ...placed(replica.id), ...stateOf(replica.id) })),
    ...(database.unreplicated === undefined ? {} : { obstacle: database.unreplicated }),
  };
}

/** A benchmark with one write at a time meets no row lock, and the load of an application does. */
function rowLocks(plan: DatabasePlan, rows: Observed['rows']): Pick<DatabaseResult, 'row_locks'> {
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
