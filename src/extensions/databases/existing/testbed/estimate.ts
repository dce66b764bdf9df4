/**
 * For an existing database: estimates the latency of a setting, such as "wait for 2 of these 3 replicas", from single writes and the time
 * that each replica took to store them. Where this method does not hold, the result is a reason instead of a latency. `npm run bench
 * existing` compares the estimates with real clients.
 *
 * `alwaysWaits` is set if the server makes even kvctl's own writes wait for replicas.
 */

import { NO_PERCENTILES } from '../../../../bench/analysis/rows/row-reliability.ts';
import type { RowValues } from '../../../../bench/analysis/schemas/result-schema.ts';
import { mean } from '../../../../bench/stats/statistics.ts';
import type { Ms } from '../../../../lib/units.ts';
import { latencyOf } from '../../../../store/client/sample.ts';
import type { Setting, SettingLatency } from '../../../../traits/advice/topology.ts';
import type { ExternalDatabase, FoundDatabase } from '../existing.ts';
import { ackLags, type ObservedWrite, waitFor } from './forecast-from-lag.ts';

export interface EstimateInput {
  readonly database: Pick<ExternalDatabase, 'doubtAbout'> & { readonly found: Pick<FoundDatabase, 'untimed' | 'alwaysWaits' | 'topology'> };
  readonly writes: readonly ObservedWrite[];
  /** True if the estimate is for a load with several writes at a time. */
  readonly isConcurrent: boolean;
}

/** A replica stalls if this many writes, and this fraction of all, took `ms` longer than the fastest. TCP repeats a packet after 200 ms. */
const STALL = { ms: 150, writes: 3, fraction: 0.02 };
/** A replica does not matter for a setting if the others alone take at most this many times as long. */
const MAX_SLOWDOWN = 1.1;

export function estimate(input: EstimateInput, { quorum, replicas }: Setting): SettingLatency {
  const { untimed, alwaysWaits, topology } = input.database.found;
  const writes = input.writes.filter((write) => write.sample.ok && Number.isFinite(waitAmong(replicas, write, quorum)));
  const timeoutMs = topology?.primary.timeout_ms ?? Number.POSITIVE_INFINITY;
  if (writes.some((write) => waitAmong(replicas, write, quorum) > timeoutMs)) {
    const reason = `replicas took longer than the timeout of ${timeoutMs / 1_000} s, after which commits succeed unprotected`;
    return { ...unknownLatency(reason), times_out: true };
  }
  if (untimed !== undefined && (quorum > 0 || alwaysWaits)) return unknownLatency(untimed);
  if (writes.length === 0) return unknownLatency('too few of these replicas acknowledged the writes');

  const meanLatencyWith = (ids: readonly string[]): Ms =>
    mean(writes.map((write) => latencyOf(write.sample) + waitAmong(ids, write, quorum)));
  const ms = meanLatencyWith(replicas);
  const doubts = replicas.map((id) => doubtAboutReplica(id, { ...input, writes }));
  const firstDoubt = doubts.find((doubt) => doubt !== undefined);
  if (firstDoubt === undefined) return { ms };
  // The times of some replicas are in doubt. The estimate still holds if the other replicas alone would give nearly the same latency.
  const trustedReplicas = replicas.filter((_, index) => doubts[index] === undefined);
  return meanLatencyWith(trustedReplicas) <= MAX_SLOWDOWN * ms ? { ms } : unknownLatency(firstDoubt);
}

function unknownLatency(reason: string): SettingLatency {
  return { ms: null, unknown_because: reason };
}

/** Returns how long the write would have waited for `quorum` of these replicas; Infinity if too few of them acknowledged it. */
function waitAmong(ids: readonly string[], write: ObservedWrite, quorum: number): Ms {
  const lags = new Map(ids.map((id) => [id, ackLags(write).get(id) ?? null]));
  return waitFor({ lags }, quorum) ?? Number.POSITIVE_INFINITY;
}

/** Returns why the times of this replica do not predict those of real commits; undefined if they do. */
function doubtAboutReplica(id: string, { database, writes, isConcurrent }: EstimateInput): string | undefined {
  const times: { lagMs: Ms; totalMs: Ms }[] = [];
  for (const write of writes) {
    const lagMs = ackLags(write).get(id) ?? null;
    if (lagMs !== null) times.push({ lagMs, totalMs: latencyOf(write.sample) + lagMs });
  }
  if (times.length === 0) return undefined;
  const shortestLagMs = times.map(({ lagMs }) => lagMs).reduce((a, b) => Math.min(a, b));
  // With PostgreSQL's `recovery_min_apply_delay` at 300 ms, a replica applies each write 300 ms after its commit began. The lag counts
  // from the end of the commit, so it is 299 ms after a commit of 1 ms, but 100 ms after a slow one of 200 ms. Beside that one short lag,
  // all others would look like stalls. So a stall must also show in the total of commit and lag, which is 300 ms in both cases.
  const shortestTotalMs = times.map(({ totalMs }) => totalMs).reduce((a, b) => Math.min(a, b));
  const stalls = times.filter(({ lagMs, totalMs }) => lagMs > shortestLagMs + STALL.ms && totalMs > shortestTotalMs + STALL.ms).length;
  // A stall holds up all writes behind it, so its effect on a mean depends on how many there are.
  const hasStalled = stalls >= Math.max(STALL.writes, STALL.fraction * times.length);
  const stalling = hasStalled ? `${id} stalled at times, so the mean depends on the pace of the writes` : undefined;
  return database.doubtAbout?.(id, shortestLagMs, isConcurrent) ?? stalling;
}

/** The fields of a row that do not follow from the latencies of its writes. A field that is not listed is left out of an untimed row. */
const UNTIMED_FIELDS = [
  ...(['row', 'quorum', 'quorum_from', 'delay', 'began_ms', 'ended_ms', 'leaders', 'not_set'] as const),
  ...(['requests', 'successes', 'fails', 'suspended_fails', 'fails_before_change', 'dropped', 'unreplicated'] as const),
  ...(['errors', 'server_messages', 'quorum_timeout', 'lost', 'lost_unprotected', 'lost_writes', 'reads', 'reads_by_node'] as const),
  ...(['parity_at_last_ack', 'parity_method', 'cut_off', 'may_be_away', 'settle_ms', 'reachable_settle_ms', 'lag'] as const),
  ...(['waited_for', 'reordering', 'replication_samples', 'replication_unacked'] as const),
  ...(['verdict', 'reasons', 'caveats', 'generator_busy', 'leader_busy', 'others_busy', 'still_ms'] as const),
] satisfies (keyof RowValues)[];

/** Returns the row with its numbers of requests, and without any value that follows from their times (`isUntimed`). */
export function withoutTimes(row: RowValues): RowValues {
  const kept = Object.fromEntries(UNTIMED_FIELDS.filter((field) => field in row).map((field) => [field, row[field]]));
  return {
    ...(kept as Pick<RowValues, (typeof UNTIMED_FIELDS)[number]>),
    ...NO_PERCENTILES,
    avg_latency_ms: null,
    max_latency_ms: null,
    ci95_ms: null,
    model_ms: null,
    floor_ms: null,
    overhead_ms: null,
    replication_ms: null,
    gap: null,
    writes_per_s: 0,
    thin: [],
  };
}
