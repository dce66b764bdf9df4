/**
 * Infers how a leader sends writes to its followers. Each common strategy predicts a curve of latency by quorum from the simulated delays.
 * A strategy is reported only if its curve fits clearly better than the others, and the single writes do not contradict it.
 *
 * The leader is that of the user's own program, whose code kvctl does not know.
 */

import { expectedKth } from '../../../bench/stats/order-statistic.ts';
import { mean, meanInterval95 } from '../../../bench/stats/statistics.ts';
import type { LabResult } from '../../../extensions/programs/schema.ts';
import { type Distribution, meanOf } from '../../../lib/distribution.ts';

/**
 * What a write waits for.
 * - `quorum`: as many followers as the quorum says, and all receive it at once
 * - `one fewer`: the same with one follower fewer, because the leader counts itself
 * - `all`: all followers, whatever the quorum is
 * - `none`: no follower
 * - `same followers`: as many as the quorum says, but always the same ones instead of the fastest
 * - `one first`: a certain follower, and then the rest of the quorum, for which the others receive it at once
 * - `in turn`: the quorum, and a follower receives the write only when the one before has acknowledged it
 * - `all in turn`: the same for all followers, whatever the quorum is
 */
export type FanOutStrategy = 'quorum' | 'one fewer' | 'all' | 'none' | 'same followers' | 'one first' | 'in turn' | 'all in turn';

export interface FanOut {
  /** The strategy. */
  readonly way: FanOutStrategy;
  /** True if the leader handles one write at a time. */
  readonly isQueued: boolean;
}

export interface MeasuredMean {
  readonly quorum: number;
  readonly meanMs: number;
  /** True if the machine was busy before this load. */
  readonly isBusy: boolean;
}

export type SingleWrites = NonNullable<LabResult['single_writes']>;

export interface FanOutEvidence {
  readonly means: readonly MeasuredMean[];
  /** The distribution of the delay of each follower; empty if the delays are unknown. */
  readonly delays: readonly Distribution[];
  /** The number of concurrent writes of the loads. */
  readonly inFlight: number;
  /** Null if the run did not make these writes. */
  readonly single: SingleWrites | null;
}

const STRATEGIES: readonly FanOutStrategy[] = [
  'quorum',
  'one fewer',
  'all',
  'none',
  'same followers',
  'one first',
  'in turn',
  'all in turn',
];

/** With fewer rows, several strategies fit if the program itself takes some time. */
export const MIN_ROWS = 3;

/**
 * The *distance* of a row is its measured latency minus the predicted wait, as a fraction of the mean delay, or of half the predicted wait
 * if that is longer. The *misfit* of a strategy is its largest distance after a constant overhead is subtracted; see `misfitOf`.
 */
interface Tolerance {
  /** A strategy fits if its misfit is at most this. */
  readonly misfit: number;
  /** The largest constant overhead of a write that is subtracted before the comparison. */
  readonly overhead: number;
}

const IDLE_TOLERANCE: Tolerance = { misfit: 0.25, overhead: 0.3 };
const BUSY_TOLERANCE: Tolerance = { misfit: 0.55, overhead: 0.7 };
/** The fraction of the subtracted overhead that is added to the misfit, so that a strategy that needs less of it is preferred. */
const OVERHEAD_WEIGHT = 0.5;
/** By how much the misfit of all other strategies must be larger. */
const MIN_MISFIT_MARGIN = 0.1;
/**
 * Single writes are clearly faster than the load if they take at most `fraction` of its latency, and save at least `savedDelays` times the
 * mean delay. With a mean delay of 100 ms and a load at 300 ms, they must take at most 200 ms.
 */
const SINGLE_WRITE_SPEEDUP = { fraction: 2 / 3, savedDelays: 0.3 };
/** With fewer acknowledged single writes, they count as not made. */
const MIN_SINGLE_WRITES = 5;

/** Returns null if the latencies fit no strategy, or several. */
export function inferFanOut(evidence: FanOutEvidence): FanOut | null {
  const { means, single } = evidence;
  // The wider tolerance for a busy machine could accept a wrong curve. It is used only if there are single writes to check the result.
  const mayBeDisturbed = usableSingleWrites(single).length > 0 && means.some(({ isBusy }) => isBusy);
  const best = mayBeDisturbed ? (bestFit(evidence, BUSY_TOLERANCE) ?? fitWithoutOneRow(evidence)) : bestFit(evidence, IDLE_TOLERANCE);
  return best !== null && isConsistent(best, evidence) ? best : null;
}

/** Returns the mean latency that a strategy predicts. */
export function predictedLatencyMs({ way: strategy, isQueued }: FanOut, { delays, inFlight }: FanOutEvidence, quorum: number): number {
  return (isQueued ? inFlight : 1) * predictedWaitMs(strategy, delays, quorum);
}

export function meanDelayOf({ delays }: Pick<FanOutEvidence, 'delays'>): number {
  return mean(delays.map(meanOf));
}

/** The mean latency of one quorum with a single client, and under load. */
export interface Queueing {
  readonly quorum: number;
  readonly singleMs: number;
  readonly loadedMs: number;
  readonly isBusy: boolean;
}

/** Returns null unless single writes were clearly faster than those of the load. */
export function detectQueueing(evidence: FanOutEvidence): Queueing | null {
  const { single, means } = evidence;
  const latencies = usableSingleWrites(single).map(({ latency_ms: ms }) => ms);
  const row = means.find(({ quorum }) => quorum === single?.quorum);
  const [, upperBoundMs] = meanInterval95(latencies) ?? [];
  if (row === undefined || upperBoundMs === undefined) return null;
  const isFaster =
    upperBoundMs <= SINGLE_WRITE_SPEEDUP.fraction * row.meanMs &&
    row.meanMs - upperBoundMs >= SINGLE_WRITE_SPEEDUP.savedDelays * meanDelayOf(evidence);
  return isFaster ? { quorum: row.quorum, singleMs: mean(latencies), loadedMs: row.meanMs, isBusy: row.isBusy } : null;
}

/** Returns for each acknowledged single write the followers that had it; writes with a follower that could not be read are left out. */
export function holdersOf(single: SingleWrites | null): (readonly string[])[] {
  const holders = usableSingleWrites(single).flatMap(({ stored_on: nodes }) => (nodes === null ? [] : [nodes]));
  return holders.length < MIN_SINGLE_WRITES ? [] : holders;
}

/** Returns the followers that had every write of `holdersOf`. */
export function constantHoldersOf(single: SingleWrites | null): string[] {
  const holders = holdersOf(single);
  return (holders[0] ?? []).filter((node) => holders.every((nodes) => nodes.includes(node)));
}

/** Returns the acknowledged single writes, or none if they are too few to count as evidence. */
function usableSingleWrites(single: SingleWrites | null): SingleWrites['writes'] {
  const acknowledged = single?.writes.filter(({ ok }) => ok) ?? [];
  return acknowledged.length < MIN_SINGLE_WRITES ? [] : acknowledged;
}

function bestFit(evidence: FanOutEvidence, tolerance: Tolerance): FanOut | null {
  const { means, delays, inFlight } = evidence;
  const meanDelayMs = meanDelayOf(evidence);
  if (means.length < MIN_ROWS || !(meanDelayMs > 0)) return null;
  const fitOf = (strategy: FanOutStrategy, isQueued: boolean) => {
    const distances = means.map(({ quorum, meanMs }) => {
      const waitMs = predictedWaitMs(strategy, delays, quorum);
      // If the leader handles one write at a time, the latency also includes the waits of the other writes in flight.
      const measuredWaitMs = isQueued ? meanMs / inFlight : meanMs;
      return (measuredWaitMs - waitMs) / Math.max(meanDelayMs, waitMs / 2);
    });
    return { fanOut: { way: strategy, isQueued }, misfit: misfitOf(distances, tolerance) };
  };
  // A queue shows only if several writes are in flight. It does not show with `none` either, because a leader that waits for no follower
  // needs almost no time, even for one write after the other.
  const queued = STRATEGIES.filter((strategy) => inFlight > 1 && strategy !== 'none');
  const fits = [...STRATEGIES.map((strategy) => fitOf(strategy, false)), ...queued.map((strategy) => fitOf(strategy, true))];
  // The curve of the strategy `same followers` lies between the curves of other strategies, so as a close second it could keep each of them
  // from fitting clearly best. It therefore leaves the comparison if the single writes contradict it.
  const isRuledOut = (fanOut: FanOut): boolean => fanOut.way === 'same followers' && !isConsistent(fanOut, evidence);
  const rivals = fits.filter(({ fanOut }) => !isRuledOut(fanOut));
  const [best, next] = rivals.sort((a, b) => a.misfit - b.misfit);
  if (best === undefined || next === undefined) return null;
  const fitsWell = best.misfit <= tolerance.misfit;
  const isClearlyBest = next.misfit > best.misfit + MIN_MISFIT_MARGIN;
  return fitsWell && isClearlyBest ? best.fanOut : null;
}

/** A busy machine can slow down a single load by any amount. Returns the strategy that fits the other rows, if there is exactly one. */
function fitWithoutOneRow(evidence: FanOutEvidence): FanOut | null {
  const found: FanOut[] = [];
  for (const row of evidence.means.filter(({ isBusy }) => isBusy)) {
    const otherRows = evidence.means.filter((other) => other !== row);
    const fanOut = bestFit({ ...evidence, means: otherRows }, IDLE_TOLERANCE);
    if (fanOut === null) continue;
    // A busy machine explains the omitted row only if that row was slower than the strategy predicts.
    const isSlowerThanPredicted = row.meanMs > predictedLatencyMs(fanOut, evidence, row.quorum);
    if (isSlowerThanPredicted) found.push(fanOut);
  }
  const [first = null] = found;
  return found.every(({ way: strategy, isQueued }) => strategy === first?.way && isQueued === first.isQueued) ? first : null;
}

/** Returns false if the single writes contradict a strategy. */
function isConsistent(fanOut: FanOut, evidence: FanOutEvidence): boolean {
  return fitsQueueing(fanOut, evidence) && fitsHolders(fanOut.way, evidence);
}

/** A leader that handles one write at a time is faster for single writes than under load, and any other leader is not. */
function fitsQueueing({ way: strategy, isQueued }: FanOut, evidence: FanOutEvidence): boolean {
  const { single, delays } = evidence;
  const queueing = detectQueueing(evidence);
  // On a busy machine, a load is slower than single writes whatever the leader does.
  if (!isQueued) return queueing === null || queueing.isBusy;
  // Single writes can contradict a queue only if there are enough of them, and if they wait for a follower at all.
  if (single === null || usableSingleWrites(single).length === 0) return true;
  const waitsForFollower = predictedWaitMs(strategy, delays, single.quorum) > 0;
  if (!waitsForFollower) return true;
  return queueing !== null;
}

/** The *holders* of a single write are the followers that had it. They are read after the acknowledgement, so there may be more by then. */
function fitsHolders(strategy: FanOutStrategy, { single, delays }: FanOutEvidence): boolean {
  const holders = holdersOf(single);
  // The latencies of `one first` and `same followers` are close to those of a slow leader that waits for its quorum. So without known
  // holders, these two strategies are never reported.
  if (single === null || holders.length === 0) return strategy !== 'one first' && strategy !== 'same followers';
  const minHolders = Math.min(...holders.map(({ length }) => length));
  const constantHolders = constantHoldersOf(single).length;
  switch (strategy) {
    case 'quorum':
      return minHolders >= single.quorum;
    case 'one fewer':
      return minHolders === single.quorum - 1;
    case 'none':
      return minHolders < single.quorum;
    case 'all':
    case 'all in turn':
      return minHolders === delays.length;
    case 'same followers':
      return constantHolders >= single.quorum && constantHolders < delays.length;
    case 'one first':
      // Only at quorum 1 does a write wait for the fixed follower alone, so that the holders set it apart from the others.
      return single.quorum === 1 && constantHolders >= 1 && minHolders < delays.length;
    case 'in turn':
      return constantHolders >= single.quorum;
  }
}

/** Returns the mean time that a write waits for its followers. */
function predictedWaitMs(strategy: FanOutStrategy, delays: readonly Distribution[], quorum: number): number {
  const meanMs = meanDelayOf({ delays });
  switch (strategy) {
    case 'quorum':
      return expectedKth(delays, quorum);
    case 'one fewer':
      return expectedKth(delays, Math.max(0, quorum - 1));
    case 'all':
      return expectedKth(delays, delays.length);
    case 'none':
      return 0;
    case 'same followers':
      return expectedKth(delays.slice(0, quorum), quorum);
    case 'one first':
      return meanMs + expectedKth(delays.slice(1), Math.max(0, quorum - 1));
    case 'in turn':
      return quorum * meanMs;
    case 'all in turn':
      return delays.length * meanMs;
  }
}

/** Returns the largest residual after a constant overhead is subtracted from all rows, plus a penalty for that overhead. */
function misfitOf(distances: readonly number[], tolerance: Tolerance): number {
  // Subtracting the middle of the distances leaves the smallest residual. An overhead cannot be negative, or exceed the tolerance.
  const middle = (Math.min(...distances) + Math.max(...distances)) / 2;
  const overhead = Math.min(tolerance.overhead, Math.max(0, middle));
  return Math.max(...distances.map((distance) => Math.abs(distance - overhead))) + OVERHEAD_WEIGHT * overhead;
}
