/**
 * The rows of a series (`bench --runs`) in CSV, NDJSON and JSON. Programs read columns by their position, so a new field goes to the end.
 *
 * The `spread` of a `PooledRow` also lists the mean latency of each run. The parity counts the followers that were in sync with the leader.
 */

import { greatestLag, lagBound } from '../../analysis/followers/lag.ts';
import { staleBound } from '../../analysis/followers/staleness.ts';
import { withLoads } from '../../analysis/loads.ts';
import type { PooledRow, PooledRuns } from '../../analysis/pool-runs.ts';
import type { Interval } from '../../stats/confidence-intervals.ts';
import { parityOfRuns, type RepeatedParity } from '../tables/parity-table.ts';

/** A value that is unknown or does not apply is null. docs/run-files.md describes the fields. */
export type SeriesRow = {
  readonly row: string;
  readonly mean_ms: number | null;
  readonly ci95_ms: Interval | null;
  readonly lowest_ms: number | null;
  readonly highest_ms: number | null;
  readonly inconclusive: number;
  readonly runs: number;
  readonly runs_left_out: number;
  readonly ci95_low_ms: number | null;
  readonly ci95_high_ms: number | null;
  readonly model_ms: number | null;
  readonly row_locks_ms: number | null;
  readonly requests: number;
  readonly successes: number;
  readonly fails: number;
  readonly unreplicated: number | null;
  /** The failed writes by the code of their error. */
  readonly errors: Readonly<Record<string, number>> | null;
  readonly reads_requests: number;
  readonly reads_successes: number;
  readonly reads_fails: number;
  readonly reads_avg_latency_ms: number | null;
  readonly reads_stale: number | null;
  readonly stale_share: number | null;
  readonly stale_share_ci95_low: number | null;
  readonly stale_share_ci95_high: number | null;
  readonly lag_max_ms: number | null;
  readonly lower_bounds: string;
  readonly followers: number | null;
  readonly fewest_in_sync: number | null;
  readonly most_in_sync: number | null;
  readonly runs_compared: number | null;
  readonly runs_ended_in_sync: number | null;
  readonly reasons: string;
};

/** An item of `spread` in JSON. */
export interface Spread extends SeriesRow {
  readonly means_ms: readonly number[];
}

export function seriesSpread({ rows, results }: PooledRuns): Spread[] {
  const parity = parityOfRuns(results.flatMap((result) => withLoads(result).loads));
  return rows.map((row) => ({ ...seriesRow(row, parity.get(row.name)), means_ms: row.meansMs }));
}

export function seriesRows(pooled: PooledRuns): SeriesRow[] {
  return seriesSpread(pooled).map(({ means_ms: _, ...row }) => row);
}

function seriesRow(pooled: PooledRow, parity: RepeatedParity | undefined): SeriesRow {
  // `row` has the values of a sweep. It is undefined for a level of PostgreSQL's `synchronous_commit`, which belongs to no sweep.
  const { name, meansMs, writes, row, staleInterval } = pooled;
  const hasMeans = meansMs.length > 0;
  const reads = row?.reads;
  const lag = greatestLag(row?.lag);
  // The names of the fields that are only lower bounds. An `unjudged` read missed a write that may have been lost, so it may be stale too.
  const bounded: (keyof SeriesRow)[] = [];
  if (staleBound(reads?.unjudged) !== null) bounded.push('reads_stale', 'stale_share');
  if (lagBound(lag) !== null) bounded.push('lag_max_ms');
  return {
    row: name,
    mean_ms: writes.avg_latency_ms,
    ci95_ms: writes.ci95_ms,
    lowest_ms: hasMeans ? Math.min(...meansMs) : null,
    highest_ms: hasMeans ? Math.max(...meansMs) : null,
    inconclusive: pooled.inconclusiveRuns,
    runs: meansMs.length,
    runs_left_out: pooled.leftOutRuns,
    ci95_low_ms: writes.ci95_ms?.[0] ?? null,
    ci95_high_ms: writes.ci95_ms?.[1] ?? null,
    model_ms: row?.model_ms ?? null,
    row_locks_ms: row?.row_locks_ms ?? null,
    requests: writes.requests,
    successes: writes.successes,
    fails: writes.fails,
    unreplicated: row?.unreplicated ?? null,
    errors: row?.errors ?? null,
    ...readFields(reads),
    stale_share_ci95_low: staleInterval?.[0] ?? null,
    stale_share_ci95_high: staleInterval?.[1] ?? null,
    lag_max_ms: lag?.max_ms ?? null,
    lower_bounds: bounded.join(' '),
    ...parityFields(parity),
    reasons: [...new Set(row?.reasons)].join('; '),
  };
}

function readFields(reads: NonNullable<PooledRow['row']>['reads'] | undefined) {
  return {
    reads_requests: reads?.requests ?? 0,
    reads_successes: reads?.successes ?? 0,
    reads_fails: reads?.fails ?? 0,
    reads_avg_latency_ms: reads?.avg_latency_ms ?? null,
    reads_stale: reads?.stale ?? null,
    stale_share: reads?.stale === undefined ? null : reads.stale / reads.successes,
  } satisfies Partial<SeriesRow>;
}

function parityFields(parity: RepeatedParity | undefined) {
  return {
    followers: parity?.followers ?? null,
    fewest_in_sync: parity?.fewestInSync ?? null,
    most_in_sync: parity?.mostInSync ?? null,
    runs_compared: parity?.comparedRuns ?? null,
    runs_ended_in_sync: parity?.runsEndedInSync ?? null,
  } satisfies Partial<SeriesRow>;
}
