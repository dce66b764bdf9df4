/** Makes the part of a result that only a run on an existing database has, from its writes. */

import type { Topology } from '../../../databases/advice/topology.ts';
import type { ExternalDatabase } from '../../../databases/existing.ts';
import { traitsOf } from '../../../databases/traits.ts';
import { Prng } from '../../../lib/prng.ts';
import { percentile } from '../../../lib/quantile.ts';
import type { Ms } from '../../../lib/units.ts';
import { latencyOf, type Sample } from '../../../store/client/sample.ts';
import { forecast, heldAt, type ObservedWrite } from '../../measure/forecast-from-lag.ts';
import type { DatabaseResult } from '../../measure/result-schema.ts';
import { LAB_LOAD } from '../../plan/load.ts';
import { keyOf } from '../../plan/mix.ts';
import { lockWait } from '../../stats/row-locks.ts';
import { summarise } from '../../stats/statistics.ts';
import type { DatabasePlan } from './plan.ts';

export type Level = DatabaseResult['commit_levels'][number];

/** Enough for the mean of the model with row locks. */
const LOCKED_WRITES = 2_000;

export function levelOf(level: string, samples: readonly Sample[]): Level {
  const latency = latencies(samples);
  return {
    level,
    requests: samples.length,
    successes: latency?.n ?? 0,
    avg_latency_ms: latency?.mean ?? null,
    ci95_ms: latency?.ci95 === undefined || latency.ci95 === null ? null : [...latency.ci95],
    median_latency_ms: latency?.median ?? null,
    p95_latency_ms: latency?.p95 ?? null,
  };
}

interface Findings {
  readonly noted: readonly ObservedWrite[];
  readonly levels: readonly Level[];
  /** The ids of the replicas that did not apply a write of the run in time. */
  readonly notApplying: readonly string[];
}

export function databaseResult(
  plan: DatabasePlan,
  { found, stages, unreplicated }: ExternalDatabase,
  { noted, levels, notApplying }: Findings,
): DatabaseResult {
  const { address, version, replicas, limits, outage, risk, waitsFor } = found;
  const quorums = plan.steps.filter(({ method }) => method !== 'level').map(({ quorum }) => quorum);
  const held = quorums.filter((quorum) => quorum > 0).map((quorum) => ({ quorum, shares: heldAt(noted, quorum) }));
  // Redis lists a replica that has stopped responding as online for a minute.
  const isSilent = (id: string): boolean =>
    found.engine === 'redis' && noted.length > 0 && noted.every(({ lags }) => lags.get(id) === null);
  const silent = replicas.map(({ id }) => id).filter(isSilent);
  const obstacle = unreplicated === undefined ? {} : { obstacle: unreplicated };
  return {
    address,
    version,
    replicas: replicas.map(({ id, name, state }) => {
      const lags = sorted(noted.flatMap(({ lags }) => lags.get(id) ?? []));
      const { written = [], replayed = [] } = stages?.get(id) ?? {};
      return {
        id,
        name,
        state: notApplying.includes(id) ? `${state}, not applying` : state,
        noted: lags.length,
        lag_ms: lags.length === 0 ? null : { median: percentile(lags, 50), p95: percentile(lags, 95) },
        ...(written.length === 0 ? {} : { received_ms: percentile(sorted(written), 50) }),
        ...(replayed.length === 0 || notApplying.includes(id) ? {} : { replayed_ms: percentile(sorted(replayed), 50) }),
        held: held.flatMap(({ quorum, shares }) => (shares.has(id) ? [{ quorum, share: shares.get(id) ?? 0 }] : [])),
      };
    }),
    ...(found.topology === undefined ? {} : { topology: { ...completed(found.topology, plan, notApplying, silent), ...obstacle } }),
    forecast: plan.steps.filter(({ method }) => method === 'forecast').map(({ quorum }) => quorum),
    // Runs of an older kvctl have it, which changed the setting of the server to compare.
    compared: [],
    ...(traitsOf(found.engine).locksRows ? rowLocks(plan, noted, quorums) : {}),
    commit_levels: [...levels],
    limits: [...limits],
    ...(outage === null ? {} : { outage }),
    ...(risk === null ? {} : { risk }),
    ...(waitsFor === null ? {} : { waits_for: waitsFor }),
  };
}

/** Adds the zones that the user gave, and what only writes can show. */
function completed(
  { primary, replicas, ...others }: Topology,
  { zones = {} }: DatabasePlan,
  notApplying: readonly string[],
  silent: readonly string[],
): Topology {
  const placed = (id: string): { readonly zone?: string } => (zones[id] === undefined ? {} : { zone: zones[id] });
  return {
    ...others,
    primary: { ...primary, ...placed('n1') },
    replicas: replicas.map((replica) => ({
      ...replica,
      ...placed(replica.id),
      condition: notApplying.includes(replica.id) ? 'not applying' : replica.condition,
      ...(silent.includes(replica.id) ? { is_silent: true } : {}),
    })),
  };
}

/** A benchmark with one write at a time meets no row lock, and the load of an application does. */
function rowLocks(plan: DatabasePlan, noted: readonly ObservedWrite[], quorums: readonly number[]): Pick<DatabaseResult, 'row_locks'> {
  const load = plan.steps[0]?.load ?? LAB_LOAD;
  const writers = Math.max(load.concurrency, LAB_LOAD.concurrency);
  const prng = new Prng(plan.seed).fork('load').fork('keys');
  const keys = Array.from({ length: LOCKED_WRITES }, (_, index) => keyOf(index, load.keys, prng));
  const waits = quorums.flatMap((quorum) => {
    const latency = latencies(forecast(noted, quorum));
    return latency === null ? [] : [{ quorum, wait_ms: lockWait({ keys, inFlight: writers, writeMs: latency.mean }) }];
  });
  return waits.length === 0 ? {} : { row_locks: { writers, keys: load.keys, waits } };
}

function latencies(samples: readonly Sample[]) {
  return summarise(samples.filter(({ ok }) => ok).map(latencyOf));
}

function sorted(times: readonly Ms[]): Float64Array {
  return Float64Array.from(times).sort();
}
