/**
 * Judges whether the delays follow the stated distribution. An arrival is a delay plus the overhead of the server and of the
 * observer, so the delay lies between `afterMs - overhead` and `byMs`.
 *
 * A Kolmogorov-Smirnov test decides. It fails only if no overhead and no inaccuracy of the observation can explain the distance,
 * and passes only if the distance is small for one constant overhead.
 *
 * Reliability (test/extensions/programs/grader/timing-odds.slow.test.ts): writes are counted and not arrivals, because a server's delays
 * may be shared. With n writes, a correct server fails with probability at most 2 exp(-2 * 2.3^2) = 5e-5. Delays of twice or half the
 * range, or constant ones, never pass.
 *
 * Source: the bound is that of Dvoretzky, Kiefer and Wolfowitz (1956) with Massart's constant.
 */

import { mean } from '../../../../bench/stats/statistics.ts';
import { cdfOf, type Distribution, formatDistribution, quantileOf } from '../../../../lib/distribution.ts';
import { isComplete, MIN_COMPLETE, middleOf, type TimedWrite, tooFew } from './timed-write.ts';

export type RangeVerdict =
  | { readonly kind: 'in-range'; readonly distance: number; readonly overheadMs: number }
  | { readonly kind: 'other'; readonly distance: number; readonly limit: number; readonly middle: readonly [lowMs: number, highMs: number] }
  | { readonly kind: 'unclear'; readonly why: string };

/**
 * To pass, a range must be wider than this number of reads of a follower. Fewer are enough to fail, because
 * another distribution may be far away from the stated one.
 */
const MIN_READS_TO_PASS = 5;
const MIN_READS_TO_FAIL = 3;
/** A timer may be off by one millisecond in either direction, in ms. */
const TIMER_MS = 1;
/** Reading only every few milliseconds causes distances up to this by itself. */
const PASS_DISTANCE = 0.15;
const SHIFTS = 25;

/** `overheadMs` is the most that a server and the network may add to a delay. */
export function judgeRange(writes: readonly TimedWrite[], stated: Distribution, overheadMs: number): RangeVerdict {
  const complete = writes.filter(isComplete);
  if (complete.length < MIN_COMPLETE) return tooFew(writes);
  const arrivals = complete.flatMap((write) => write.arrivals);
  const widthMs = mean(arrivals.map(({ afterMs, byMs }) => byMs - afterMs));
  const rangeMs = quantileOf(stated, 0.95) - quantileOf(stated, 0.05);
  const size = Math.max(rangeMs, quantileOf(stated, 0.5));
  const tooSmall: RangeVerdict = {
    kind: 'unclear',
    why: `delays of ${formatDistribution(stated)} ms are too short to be seen by reading every ${widthMs.toFixed(1)} ms`,
  };
  if (size < MIN_READS_TO_FAIL * widthMs) return tooSmall;
  const { certain, limit } = certainDistance(complete, stated, overheadMs);
  const middles = arrivals.map(middleOf).sort(ascending);
  if (certain > limit) {
    const at = (p: number) => middles[Math.floor(p * (middles.length - 1))] as number;
    return { kind: 'other', distance: certain, limit, middle: [at(0.05), at(0.95)] };
  }
  if (size < MIN_READS_TO_PASS * widthMs) return tooSmall;
  const toleranceMs = widthMs / 2 + TIMER_MS;
  const fits = Array.from({ length: SHIFTS + 1 }, (_, index) => (overheadMs * index) / SHIFTS).map((shiftMs) => ({
    overheadMs: shiftMs,
    distance: distanceOf(
      stated,
      middles.map((ms) => ms - shiftMs - toleranceMs),
      middles.map((ms) => ms - shiftMs + toleranceMs),
    ),
  }));
  const best = fits.reduce((a, b) => (b.distance < a.distance ? b : a));
  if (best.distance <= Math.max(PASS_DISTANCE, 1.5 / Math.sqrt(complete.length))) return { kind: 'in-range', ...best };
  return {
    kind: 'unclear',
    why: `the arrivals are neither clearly inside of the range nor clearly outside of it (distance ${best.distance.toFixed(2)})`,
  };
}

/** Returns true unless it is certain that the delays are not drawn from this distribution, however short they are. */
export function mayBeRange(writes: readonly TimedWrite[], stated: Distribution, overheadMs: number): boolean {
  const { certain, limit } = certainDistance(writes.filter(isComplete), stated, overheadMs);
  return certain <= limit;
}

/** Returns the distance that no overhead and no inaccuracy of the observation can explain, and the most that chance may make of it. */
function certainDistance(
  complete: readonly TimedWrite[],
  stated: Distribution,
  overheadMs: number,
): { readonly certain: number; readonly limit: number } {
  const arrivals = complete.flatMap((write) => write.arrivals);
  const lows = arrivals.map(({ afterMs }) => afterMs - overheadMs - TIMER_MS).sort(ascending);
  const highs = arrivals.map(({ byMs }) => byMs + TIMER_MS).sort(ascending);
  return { certain: distanceOf(stated, lows, highs), limit: 2.3 / Math.sqrt(complete.length) };
}

/**
 * Returns the largest distance between the stated distribution and what the bounds allow. Both
 * lists are sorted in ascending order, independently.
 */
function distanceOf(stated: Distribution, lows: readonly number[], highs: readonly number[]): number {
  const n = lows.length;
  let most = 0;
  for (let index = 0; index < n; index++) {
    // At this point at most (index + 1) / n of the delays can be over, and just before it at most index / n.
    most = Math.max(most, cdfBefore(stated, lows[index] as number) - index / n);
    // At this point at least (index + 1) / n of the delays must be over.
    most = Math.max(most, (index + 1) / n - cdfOf(stated, highs[index] as number));
  }
  return most;
}

/** Returns P(delay < x), which differs from P(delay <= x) where a constant delay jumps. */
function cdfBefore(stated: Distribution, x: number): number {
  return cdfOf(stated, x - 1e-9);
}

function ascending(a: number, b: number): number {
  return a - b;
}
