/**
 * Decides how often to poll the followers and how long to wait, from a few writes that were observed first. Pure.
 *
 * Polling faster than the servers can answer would slow down what is being measured, so the interval depends on how long a read takes. If
 * the delays are long, several writes are observed at the same time, as long as the interval stays short compared to the delays.
 */
import type { Ms } from '../../../lib/units.ts';

/** Times measured on the first few requests. */
export interface ProbeTimes {
  readonly followers: number;
  /** How long the read of a value takes on its own: the 25th percentile (not held up by anything), the median, and the 90th percentile. */
  readonly quickReadMs: Ms;
  readonly readMs: Ms;
  readonly slowReadMs: Ms;
  /** The longest time that any of the first writes took to arrive at a follower or to be answered. */
  readonly longestMs: Ms;
  /** True if concurrent writes were answered one after the other. */
  readonly isSerial: boolean;
}

export interface GradingPace extends Pick<ProbeTimes, 'readMs' | 'longestMs' | 'isSerial'> {
  /** Time between two reads of the same follower for one write. */
  readonly pollMs: Ms;
  /** How long a follower is observed after the write was answered. */
  readonly watchMs: Ms;
  /** How many writes are observed at the same time. */
  readonly concurrency: number;
  /** Two events that are further apart than this certainly happened at different times. */
  readonly marginMs: Ms;
  /** What the server and the network may add to a delay. */
  readonly overheadMs: Ms;
  /** How long to wait until all replication that is under way has ended. */
  readonly settleMs: Ms;
  /** How long a restarted node may take to show its data. */
  readonly catchUpMs: Ms;
  /** As `visibleDelay` returns it. */
  readonly visibleMs: Ms;
}

/** The shortest interval, in ms. Each read occupies a port for up to a minute, and there are only about 28,000. */
const MIN_POLL_MS = 2;
const POLLS_PER_DELAY = 12;
/** Delays of this size, in ms, are observed one write at a time, delays twice as long two at a time, and so on. */
const ONE_AT_A_TIME_MS = 80;
const MAX_CONCURRENCY = 8;
const MIN_MARGIN_MS = 5;
/**
 * How many reads fit between the arrivals at two followers, on average, for the checks to
 * tell them apart (test/extensions/programs/grader/timing-odds.slow.test.ts).
 */
const POLLS_PER_GAP = 1;
/** Most systems catch up within seconds; some look for missing data only every ten seconds. */
const CATCH_UP_MS = 15_000;
const ROUND_MS = [50, 100, 200, 300, 500, 1_000, 2_000, 3_000, 5_000];

export function choosePace({ followers, quickReadMs, readMs, slowReadMs, longestMs, isSerial }: ProbeTimes): GradingPace {
  const intervalMs = intervalFor(followers, quickReadMs);
  const concurrency = Math.floor(Math.min(longestMs / ONE_AT_A_TIME_MS, longestMs / POLLS_PER_DELAY / intervalMs, MAX_CONCURRENCY));
  // This uses the median and not the slow reads, because the checks tolerate an occasional slow read.
  const marginMs = Math.max(MIN_MARGIN_MS, 4 * readMs);
  return {
    pollMs: intervalMs * (isSerial ? 1 : Math.max(1, concurrency)),
    watchMs: 1.5 * longestMs + 100,
    concurrency: isSerial ? 1 : Math.max(1, concurrency),
    marginMs,
    overheadMs: Math.max(10, 0.1 * longestMs, 2 * marginMs, 3 * slowReadMs),
    settleMs: 5_000 + 5 * longestMs,
    catchUpMs: CATCH_UP_MS,
    longestMs,
    readMs,
    isSerial,
    visibleMs: visibleDelay(followers, quickReadMs),
  };
}

/**
 * Returns the shortest maximum, in ms, for which delays from 0 to this maximum can be told apart.
 * `quickReadMs` is how long a read takes that is not held up by anything.
 */
export function visibleDelay(followers: number, quickReadMs: Ms): Ms {
  const leastMs = POLLS_PER_GAP * (followers + 1) * (intervalFor(followers, quickReadMs) + quickReadMs);
  return ROUND_MS.find((ms) => ms >= leastMs) ?? Math.ceil(leastMs / 1_000) * 1_000;
}

/** Until a follower has the write, this keeps about one processor busy; a follower that has it is no longer asked. */
function intervalFor(followers: number, quickReadMs: Ms): Ms {
  return Math.max(MIN_POLL_MS, followers * quickReadMs);
}

/** Before anything was measured, servers count as slow, so that all waits are long. */
export const FIRST_PACE = choosePace({ followers: 1, quickReadMs: 2, readMs: 2, slowReadMs: 2, longestMs: 1_000, isSerial: true });
