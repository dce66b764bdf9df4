/**
 * Decides which values of a benchmark can be trusted. An unreliable mean makes its row `inconclusive`, with caveats that say why. A
 * percentile of too few values is marked in its cell, and neighbouring quorums whose means cannot be distinguished are listed.
 */
import { percentileRank } from '../../../lib/quantile.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Phase, ReadResult, Row } from '../schemas/result-schema.ts';
import { type Caveat, type Reliability, reliabilityOf } from './caveats.ts';

/**
 * Smallest ratio of the time that a write waits for its quorum to the time that software and machine need for a request. Below it, more
 * than a sixth of the mean latency comes from the machine.
 */
const MIN_WAIT_PER_OVERHEAD = 5;
/** Largest fraction of busy time. Above it requests queue for the event loop, and latency depends on the load more than on the quorum. */
const MAX_BUSY = 0.8;
/** The machine counts as busy if other programs use more than this fraction of its processors. */
const BUSY_MACHINE_FRACTION = 0.2;
/** A busy machine delays the load generator by some ms, or some hundred; a longer pause means that kvctl was suspended. */
const SUSPENSION_MS = 1_000;
/** A slow disk counts as the cause of a high overhead only if the syncs of a write take this fraction of the overhead. */
const MIN_SYNC_FRACTION = 0.5;
/** A write waits for the sync that is under way when it arrives, and then for its own. */
const SYNCS_PER_WRITE = 2;
/** Largest fraction of failed writes. The writes that wait longest fail first, so with more the mean of the others is too low. */
export const MAX_FAILED_SHARE = 0.01;

type JudgedRow = Pick<
  Row,
  | 'quorum'
  | 'requests'
  | 'successes'
  | 'fails'
  | 'dropped'
  | 'model_ms'
  | 'overhead_ms'
  | 'row_locks_ms'
  | 'generator_busy'
  | 'leader_busy'
  | 'others_busy'
  | 'still_ms'
> & {
  /** The mean number of writes in flight; null for an open loop, which has no clients. */
  readonly inFlight?: number | null;
  readonly plansOnlyReads?: boolean;
  /** True if a read succeeded. */
  readonly hasReads?: boolean;
};

/** A disk that is slow by the limit of `kvctl doctor`. */
export interface SlowDisk {
  readonly syncMs: Ms;
  readonly caveat: Caveat;
}

/** @param outsideCaveats what the row's values do not show, such as a change by another client during the load */
export function judgeRow(row: JudgedRow, outsideCaveats: readonly Caveat[] = [], slowDisk: SlowDisk | null = null): Reliability {
  const wasSuspended = (row.still_ms ?? 0) > SUSPENSION_MS;
  const caveats = [...outsideCaveats];
  // That every write fails is a clear result, unless kvctl was suspended. run-verdict.ts decides whether the scenario expects it.
  if (row.requests > 0 && row.successes === 0) {
    if (wasSuspended) caveats.push({ code: 'generator_stalled' });
    else if (row.hasReads && hadBusyMachine(row)) caveats.push({ code: 'machine_busy' });
    return reliabilityOf(caveats);
  }
  if (row.requests === 0 && !row.plansOnlyReads) caveats.push({ code: 'no_writes' });
  if (row.successes > 0 && row.fails > MAX_FAILED_SHARE * row.requests) caveats.push({ code: 'failed_writes' });
  if (row.dropped > 0) caveats.push({ code: 'dropped_requests' });
  return reliabilityOf([...caveats, ...overloadCaveats(row, wasSuspended, slowDisk)]);
}

/**
 * A suspension of kvctl or a busy machine slows everything, and so explains a high overhead, a busy generator and a busy leader. These
 * three symptoms therefore get their own caveats only if neither cause is present. A slow disk is named in either case.
 */
function overloadCaveats(row: JudgedRow, wasSuspended: boolean, slowDisk: SlowDisk | null): Caveat[] {
  const overhead = overheadOf(row);
  // Quorum 0 waits for no follower, so on an idle machine its overhead is the result that was asked for.
  const isOverheadHigh = overhead !== null && !overhead.isSmall && row.quorum > 0;
  const isGeneratorBusy = row.generator_busy > MAX_BUSY;
  const isLeaderBusy = (row.leader_busy ?? 0) > MAX_BUSY;
  const isDiskCause = isOverheadHigh && slowDisk !== null && SYNCS_PER_WRITE * slowDisk.syncMs >= MIN_SYNC_FRACTION * overhead.ms;
  const diskCaveats = isDiskCause ? [slowDisk.caveat] : [];
  if (wasSuspended) return [{ code: 'generator_stalled' }, ...diskCaveats];
  if (hadBusyMachine(row)) {
    // Only a measured overhead can show that the other programs did no harm.
    const isUnaffected = overhead?.isSmall === true && !isGeneratorBusy && !isLeaderBusy;
    return isUnaffected ? [] : [{ code: 'machine_busy' }, ...diskCaveats];
  }

  const caveats = [...diskCaveats];
  if (isOverheadHigh && !isDiskCause) {
    // Writes queue at a busy generator or leader only if several are in flight. A single client does not wait for another client.
    const isQueued = (isGeneratorBusy || isLeaderBusy) && (row.inFlight ?? 0) > 1;
    caveats.push(isQueued ? { code: 'short_delays', is_queued: true } : { code: 'short_delays' });
  }
  if (isGeneratorBusy) caveats.push({ code: 'generator_busy' });
  if (isLeaderBusy) caveats.push({ code: 'leader_busy' });
  return caveats;
}

/** Returns false also if it is unknown what other programs did. */
export function hadBusyMachine({ others_busy: othersBusy }: Pick<Row, 'others_busy'>): boolean {
  return (othersBusy ?? 0) > BUSY_MACHINE_FRACTION;
}

/**
 * Returns the mean overhead of a write; null if it or the wait for the followers is unknown, as with a fault or lost messages. For example,
 * an overhead of 3 ms is small if the delays predict a wait of at least 15 ms.
 */
function overheadOf(row: JudgedRow): { readonly ms: Ms; readonly isSmall: boolean } | null {
  const { model_ms: modelMs, overhead_ms: overhead, row_locks_ms: locksMs = 0 } = row;
  if (overhead === null || modelMs === null) return null;
  // Waiting for a lock does not count as a cost of the machine: it grows with the delays.
  const ms = overhead.mean - locksMs;
  return { ms, isSmall: modelMs >= MIN_WAIT_PER_OVERHEAD * ms };
}

/** Marks the mean of a phase by the same ratio as that of a row. `overheadMs` is the mean overhead of a write of its load. */
export function judgePhase(phase: Phase, overheadMs: number): Phase {
  if (phase.mean_ms === null || phase.quorum === 0) return phase;
  const waitMs = phase.mean_ms - overheadMs;
  return waitMs < MIN_WAIT_PER_OVERHEAD * overheadMs ? { ...phase, is_unreliable: true } : phase;
}

/** The percentiles of the latencies of writes and of reads, by their fields in a row. */
export const LATENCY_PERCENTILES = {
  median_latency_ms: 50,
  p95_latency_ms: 95,
  p99_latency_ms: 99,
  p999_latency_ms: 99.9,
} as const satisfies Readonly<Record<Exclude<keyof ReadResult & `${string}_latency_ms`, 'avg_latency_ms'>, number>>;

type PercentileField = keyof typeof LATENCY_PERCENTILES;

/** The percentiles of a row that has none. */
export const NO_PERCENTILES = Object.fromEntries(Object.keys(LATENCY_PERCENTILES).map((field) => [field, null])) as Readonly<
  Record<PercentileField, null>
>;

/** Returns true if less than one of the `n` values is expected above this percentile, so that it is practically the maximum. */
export function isThinPercentile(percentile: number, n: number): boolean {
  return n > 0 && percentileRank(n, percentile) === n;
}

/** Returns the fields whose percentile rests on too few of the `n` values. */
export function thinFields(percentiles: Readonly<Record<string, number>>, n = 0): string[] {
  return Object.keys(percentiles).filter((field) => isThinPercentile(percentiles[field] as number, n));
}

/**
 * Returns the pairs of neighbouring quorums whose confidence intervals of the mean overlap. This is cautious: all rows draw the same
 * delays, so a comparison write by write would find more differences.
 */
export function overlappingQuorums(rows: readonly Pick<Row, 'quorum' | 'ci95_ms' | 'batch_ci95_ms'>[]): (readonly [number, number])[] {
  const known = rows.flatMap((row) => {
    // If the latencies correlate, `ci95_ms` is null, and the row has only the interval of ten batches of its writes.
    const interval = row.batch_ci95_ms ?? row.ci95_ms;
    return interval === null ? [] : [{ quorum: row.quorum, ci95_ms: interval }];
  });
  known.sort((a, b) => a.quorum - b.quorum);
  return known.flatMap((row, i) => {
    const next = known[i + 1];
    if (next === undefined) return [];
    const areApart = row.ci95_ms[1] < next.ci95_ms[0] || next.ci95_ms[1] < row.ci95_ms[0];
    return areApart ? [] : [[row.quorum, next.quorum] as const];
  });
}
