/**
 * Estimates the latency of a setting from single writes, or says why that is not possible. It never corrects a figure: where the method
 * does not hold, there is none. `npm run bench existing` compares the estimates with real clients.
 */

import type { Setting, SettingLatency } from '../../../databases/advice/topology.ts';
import type { ExternalDatabase, FoundDatabase } from '../../../databases/existing.ts';
import type { Ms } from '../../../lib/units.ts';
import { latencyOf } from '../../../store/client/sample.ts';
import { ackLags, type ObservedWrite, waitFor } from '../../analysis/quorums/forecast-from-lag.ts';
import { NO_PERCENTILES } from '../../analysis/rows/row-reliability.ts';
import type { RowValues } from '../../analysis/schemas/result-schema.ts';
import { mean } from '../../stats/statistics.ts';

export interface EstimateInput {
  readonly database: Pick<ExternalDatabase, 'doubtAbout'> & { readonly found: Pick<FoundDatabase, 'untimed' | 'alwaysWaits' | 'topology'> };
  readonly writes: readonly ObservedWrite[];
  /** True if the estimate is for a load with several writes at a time. */
  readonly isConcurrent: boolean;
}

/** A replica stalls if this many writes, and this share of all, took `ms` longer than the fastest. TCP repeats a packet after 200 ms. */
const STALL = { ms: 150, writes: 3, share: 0.02 };
/** A replica does not matter for a setting if the others alone are at most this much slower. */
const SAME = 1.1;

export function estimate({ database, writes: all, isConcurrent }: EstimateInput, { quorum, replicas }: Setting): SettingLatency {
  const { untimed, alwaysWaits, topology } = database.found;
  const unknown = (reason: string): SettingLatency => ({ ms: null, unknown_because: reason });
  const waitAmong = (ids: readonly string[], write: ObservedWrite): Ms =>
    waitFor({ lags: new Map(ids.map((id) => [id, ackLags(write).get(id) ?? null])) }, quorum) ?? Number.POSITIVE_INFINITY;
  const writes = all.filter((write) => write.sample.ok && Number.isFinite(waitAmong(replicas, write)));
  const meanAmong = (ids: readonly string[]): Ms => mean(writes.map((write) => latencyOf(write.sample) + waitAmong(ids, write)));

  const timeoutMs = topology?.primary.timeout_ms ?? Number.POSITIVE_INFINITY;
  if (writes.some((write) => waitAmong(replicas, write) > timeoutMs))
    return {
      ...unknown(`replicas took longer than the timeout of ${timeoutMs / 1_000} s, after which commits succeed unprotected`),
      times_out: true,
    };
  if (untimed !== undefined && (quorum > 0 || alwaysWaits)) return unknown(untimed);
  if (writes.length === 0) return unknown('too few of these replicas acknowledged the writes');

  const doubts = replicas.map((id) => {
    const times = writes.flatMap((write) => {
      const lagMs = ackLags(write).get(id) ?? null;
      return lagMs === null ? [] : { lagMs, totalMs: latencyOf(write.sample) + lagMs };
    });
    if (times.length === 0) return undefined;
    const shortestMs = times.map(({ lagMs }) => lagMs).reduce((a, b) => Math.min(a, b));
    // An apply delay runs while the primary flushes. So a slow flush shortens one lag, and the others are no stalls.
    const shortestTotalMs = times.map(({ totalMs }) => totalMs).reduce((a, b) => Math.min(a, b));
    const stalls = times.filter(({ lagMs, totalMs }) => lagMs > shortestMs + STALL.ms && totalMs > shortestTotalMs + STALL.ms).length;
    // A stall holds up all writes behind it, so its share of a mean depends on how many there are.
    const hasStalled = stalls >= Math.max(STALL.writes, STALL.share * times.length);
    const stalling = hasStalled ? `${id} stalled at times, so the mean depends on the pace of the writes` : undefined;
    return database.doubtAbout?.(id, shortestMs, isConcurrent) ?? stalling;
  });
  const ms = meanAmong(replicas);
  const doubt = doubts.find((each) => each !== undefined);
  return doubt === undefined || meanAmong(replicas.filter((_, index) => doubts[index] === undefined)) <= SAME * ms
    ? { ms }
    : unknown(doubt);
}

/** Returns the row with its numbers of requests, and without any figure that follows from their times (`isUntimed`). */
export function withoutTimes({ batch_ci95_ms: _interval, is_ramp_down: _isRampDown, ...row }: RowValues): RowValues {
  return {
    ...row,
    ...NO_PERCENTILES,
    ...{
      avg_latency_ms: null,
      max_latency_ms: null,
      ci95_ms: null,
      model_ms: null,
      floor_ms: null,
      overhead_ms: null,
      replication_ms: null,
    },
    ...{ gap: null, writes_per_s: 0, thin: [] },
  };
}
