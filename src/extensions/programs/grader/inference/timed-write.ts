/**
 * One write as it was observed from outside: when it was answered, and when each follower began to show it.
 *
 * The exact moment at which a follower receives a write cannot be seen from outside, but polling gives bounds: a read sent at
 * `afterMs` did not show the write, and one that ended at `byMs` did. All judgements use these bounds, so slow reads or a busy
 * processor make the result less certain but never wrong.
 */

import type { ArrivalWindow, WatchedArrivals } from '../../labs/api/watch-arrivals.ts';

/** All times are in ms since the write was sent. */
export interface TimedWrite extends Pick<WatchedArrivals, 'answerMs' | 'arrivals'> {
  /** The write quorum in force; null if it is not known. */
  readonly quorum: number | null;
}

export type AnsweredWrite = TimedWrite & { readonly answerMs: number };

export function isAnswered(write: TimedWrite): write is AnsweredWrite {
  return write.answerMs !== null;
}

export function isComplete(write: TimedWrite): boolean {
  return write.arrivals.every(({ byMs }) => Number.isFinite(byMs));
}

/** The least number of writes that must have been seen at every follower for a judgement of the delays. */
export const MIN_COMPLETE = 20;

export function tooFew(writes: readonly TimedWrite[]): { readonly kind: 'unclear'; readonly why: string } {
  const complete = writes.filter(isComplete).length;
  return { kind: 'unclear', why: `only ${complete} of ${writes.length} writes were seen at every follower, which is too few to tell` };
}

/**
 * Returns a lower bound for the time of the k-th arrival: 0 for k = 0, and Infinity if there are fewer.
 * Sorting bounds gives bounds for the sorted values.
 */
export function kthAfter(write: TimedWrite, k: number): number {
  return kth(write, k, 'afterMs');
}

/** Returns an upper bound for the time of the k-th arrival. */
export function kthBy(write: TimedWrite, k: number): number {
  return kth(write, k, 'byMs');
}

/** Returns how many followers had the write when it was answered, at least and at most. */
export function ranksAtResponse(write: AnsweredWrite): { readonly least: number; readonly most: number } {
  const count = (isSo: (arrival: ArrivalWindow) => boolean) => write.arrivals.filter(isSo).length;
  return { least: count(({ byMs }) => byMs <= write.answerMs), most: count(({ afterMs }) => afterMs < write.answerMs) };
}

/** Returns the middle of the bounds, for statistics that need a single number; NaN if the write was never seen. */
export function middleOf({ afterMs, byMs }: ArrivalWindow): number {
  return Number.isFinite(byMs) ? (afterMs + byMs) / 2 : Number.NaN;
}

function kth({ arrivals }: TimedWrite, k: number, bound: keyof ArrivalWindow): number {
  if (k === 0) return 0;
  return arrivals.map((arrival) => arrival[bound]).sort((a, b) => a - b)[k - 1] ?? Infinity;
}
