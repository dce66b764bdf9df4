/**
 * Judges, from when each follower received the writes, whether the leader sends a write to all followers at the same
 * time, and whether each follower has a delay of its own.
 *
 * - If the leader sends to one follower after the other, the order of arrival is always the same, and each follower is late by as much as
 *   the one before it: between their times there is a slope of 1. If it sends to all at once, the order changes from write to write; or,
 *   if one follower is always slower, its time does not depend on the others' (a slope of 0).
 *   Both slopes need delays that vary. With constant delays, the two leaders look the same from outside.
 * - If each follower has one delay for all writes, its arrivals hardly differ between writes, and much from those of others.
 * - If all followers share one delay, the arrivals differ much between writes and hardly between followers.
 *
 * A leader that sends one after the other in a random order is not recognised here, but the sums of its
 * delays are outside of a stated range (delay-range.ts).
 *
 * Reliability (test/extensions/programs/grader/timing-odds.slow.test.ts): by chance, the order is the same in all n writes that show one
 * with probability 2^(1-n), which is 6e-5 for MIN_ORDERED. For slopes of independent delays to reach MAX_SLOPE takes more than four
 * standard errors.
 */

import { mean } from '../../../../bench/stats/statistics.ts';
import { medianOf, quartileRangeOf, slopeOf } from './robust-stats.ts';
import { isComplete, kthAfter, kthBy, MIN_COMPLETE, middleOf, type TimedWrite, tooFew } from './timed-write.ts';

export type Sending =
  | { readonly kind: 'together'; readonly why: string }
  | { readonly kind: 'one-by-one'; readonly order: readonly number[]; readonly of: number }
  /** The order never changes, and the times vary too little to show why. */
  | { readonly kind: 'same-order'; readonly order: readonly number[] }
  | { readonly kind: 'unclear'; readonly why: string };

export type Delays =
  | { readonly kind: 'own' }
  | { readonly kind: 'fixed'; readonly delaysMs: readonly number[]; readonly acrossWritesMs: number }
  | { readonly kind: 'shared'; readonly acrossWritesMs: number; readonly acrossFollowersMs: number }
  | { readonly kind: 'unclear'; readonly why: string };

/** The least number of writes in which two neighbouring followers clearly received it one after the other. */
const MIN_ORDERED = 15;
/** The order of two followers counts as changing if it was reversed at least so often. */
const MIN_REVERSED = 2;
/** If all arrivals are within this share of the first follower's time, the write cannot have been sent to one after the other. */
const CLOSE_SHARE = 0.35;
const MIN_SLOPE = 0.65;
const MAX_SLOPE = 0.35;
/**
 * The spread between followers divided by the spread between writes: 0 for a shared delay, and about 1
 * for own delays (1.0 for two followers, 1.4 for five).
 */
const SHARED_RATIO = 0.25;
const OWN_RATIO = 0.55;
/** If the first and the last arrival are certainly further apart than this share of the last follower's time, they had different delays. */
const APART_SHARE = 0.3;

/** The followers' usual times must be this many times further apart than one follower's times are for these to be called fixed. */
const FIXED_RATIO = 5;
/** If one follower is the first in more than this share of the writes, its delay is not random for each write. */
const MAX_FIRST_SHARE = 0.8;

export function judgeSending(writes: readonly TimedWrite[]): Sending {
  const complete = writes.filter(isComplete);
  const followers = complete[0]?.arrivals.length ?? 0;
  if (complete.length < MIN_COMPLETE) return tooFew(writes);
  const order = orderOf(complete, followers);
  const neighbours = order.slice(1).map((later, index) => pairOf(complete, order[index] as number, later));
  const isChanging = (pair: Pair) => pair.reversed >= MIN_REVERSED && pair.ordered + pair.reversed >= MIN_ORDERED;
  if (neighbours.every(isChanging))
    return { kind: 'together', why: 'the followers get the writes in an order that changes from write to write' };
  const first = medianOf(complete.map(({ arrivals }) => Math.min(...arrivals.map(middleOf))));
  const spread = medianOf(
    complete.map(({ arrivals }) => Math.max(...arrivals.map(({ byMs }) => byMs)) - Math.min(...arrivals.map(({ afterMs }) => afterMs))),
  );
  if (spread <= CLOSE_SHARE * first)
    return { kind: 'together', why: `all followers have a write within ${spread.toFixed(0)} ms of each other` };
  const fixed = neighbours.filter((pair) => pair.reversed === 0 && pair.ordered >= MIN_ORDERED);
  const slope = medianOf(fixed.map((pair) => pair.slope));
  if (fixed.length === neighbours.length) {
    const varying = fixed.filter(({ hasRandomGap }) => hasRandomGap);
    if (varying.length <= fixed.length / 2) return { kind: 'same-order', order };
    if (slope >= MIN_SLOPE) return { kind: 'one-by-one', order, of: complete.length };
  }
  // Some followers always come in the same order, but the later one's time does not depend
  // on the earlier one's: they are just slow and fast.
  const isIndependent = (pair: Pair) =>
    pair.ordered >= MIN_ORDERED && pair.slope <= MAX_SLOPE && (pair.hasRandomStart || neighbours.some(isChanging));
  if (neighbours.every((pair) => isChanging(pair) || isIndependent(pair)))
    return { kind: 'together', why: "no follower's time depends on another's" };
  if (fixed.length === neighbours.length) return { kind: 'same-order', order };
  return { kind: 'unclear', why: 'the followers get the writes too close together to see an order' };
}

export function judgeDelays(writes: readonly TimedWrite[]): Delays {
  const complete = writes.filter(isComplete);
  const followers = complete[0]?.arrivals.length ?? 0;
  if (complete.length < MIN_COMPLETE) return tooFew(writes);
  const rows = complete.map(({ arrivals }) => arrivals.map(middleOf));
  const widths = complete.flatMap(({ arrivals }) => arrivals.map(({ afterMs, byMs }) => byMs - afterMs));
  const widthMs = medianOf(widths);
  const byFollower = Array.from({ length: followers }, (_, follower) => rows.map((row) => row[follower]!));
  const usualMs = byFollower.map(medianOf);
  const ownSpreadMs = Math.max(...byFollower.map(quartileRangeOf));
  if (Math.max(...usualMs) - Math.min(...usualMs) >= FIXED_RATIO * Math.max(ownSpreadMs, widthMs))
    return { kind: 'fixed', delaysMs: usualMs, acrossWritesMs: ownSpreadMs };
  const centres = rows.map(medianOf);
  // A constant difference between two followers is not random, so it is subtracted first.
  const offsets = Array.from({ length: followers }, (_, follower) => medianOf(rows.map((row, index) => row[follower]! - centres[index]!)));
  const residuals = rows.flatMap((row, index) => row.map((value, follower) => value - centres[index]! - offsets[follower]!));
  const acrossWritesMs = quartileRangeOf(centres);
  const acrossFollowersMs = quartileRangeOf(residuals);
  // Arrivals that are known only to within a width w have an interquartile range of about w / 2
  // for that reason alone, and more if something stalls.
  if (acrossWritesMs < 2 * widthMs && acrossFollowersMs < 1.2 * widthMs) {
    // Even then the first arrival is often certainly long before the last one, which a shared delay cannot explain, and at another
    // follower each time, which fixed delays cannot.
    const apartMs = APART_SHARE * medianOf(complete.map((write) => kthBy(write, followers)));
    const apart = complete.filter((write) => kthAfter(write, followers) - kthBy(write, 1) >= apartMs);
    const firsts = apart.map(({ arrivals }) => arrivals.findIndex(({ byMs }) => byMs === Math.min(...arrivals.map((each) => each.byMs))));
    const mostFirsts = Math.max(
      0,
      ...Map.groupBy(firsts, (first) => first)
        .values()
        .map(({ length }) => length),
    );
    if (apart.length >= complete.length / 3 && mostFirsts <= MAX_FIRST_SHARE * apart.length) return { kind: 'own' };
    return {
      kind: 'unclear',
      why:
        `the delays differ by ${Math.max(acrossWritesMs, acrossFollowersMs).toFixed(1)} ms, ` +
        `and a follower can be read only every ${widthMs.toFixed(1)} ms`,
    };
  }
  const ratio = acrossFollowersMs / acrossWritesMs;
  // On a machine that stalls, everything seems to come at one moment. Then a few widths are much larger than the median.
  const isSteady = mean(widths) < acrossWritesMs / 2;
  if (ratio <= SHARED_RATIO && isSteady) return { kind: 'shared', acrossWritesMs, acrossFollowersMs };
  if (ratio >= OWN_RATIO) return { kind: 'own' };
  return {
    kind: 'unclear',
    why: 'something common to all followers (a busy machine, perhaps) hides whether they have delays of their own',
  };
}

interface Pair {
  /** The number of writes that certainly reached the first of the two first, and of those that certainly reached it second. */
  readonly ordered: number;
  readonly reversed: number;
  readonly slope: number;
  /** True if the time between the two arrivals varies by more than the observation explains. */
  readonly hasRandomGap: boolean;
  /** The same for the first arrival. Otherwise the slope is near 0 however the leader sends. */
  readonly hasRandomStart: boolean;
}

function pairOf(complete: readonly TimedWrite[], earlier: number, later: number): Pair {
  const pairs = complete.map(({ arrivals }) => [arrivals[earlier]!, arrivals[later]!] as const);
  const widths = pairs.flat().map(({ afterMs, byMs }) => byMs - afterMs);
  const gaps = pairs.map(([a, b]) => middleOf(b) - middleOf(a));
  const leastMs = medianOf(gaps) / FIXED_RATIO;
  return {
    hasRandomGap: quartileRangeOf(gaps) >= Math.max(leastMs, medianOf(widths)),
    hasRandomStart: quartileRangeOf(pairs.map(([a]) => middleOf(a))) >= Math.max(leastMs, 2 * mean(widths)),
    ordered: pairs.filter(([a, b]) => a.byMs <= b.afterMs).length,
    reversed: pairs.filter(([a, b]) => b.byMs <= a.afterMs).length,
    slope: slopeOf(pairs.map(([a, b]) => [middleOf(a), middleOf(b)])),
  };
}

function orderOf(complete: readonly TimedWrite[], followers: number): number[] {
  const usual = Array.from({ length: followers }, (_, follower) => medianOf(complete.map(({ arrivals }) => middleOf(arrivals[follower]!))));
  return usual.map((_, follower) => follower).sort((a, b) => usual[a]! - usual[b]!);
}
