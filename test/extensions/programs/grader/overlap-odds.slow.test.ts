/**
 * Applies the judge of concurrent writes to thousands of simulated leaders. A leader that handles one write at a time must be found, and
 * one that handles them concurrently must not be accused, even if its processor is busy.
 */
import { expect, test } from 'vitest';
import { judgeOverlap, type Overlap } from '../../../../src/extensions/programs/grader/inference/overlap.ts';
import type { AnsweredWrite } from '../../../../src/extensions/programs/grader/inference/timed-write.ts';
import { Prng } from '../../../../src/lib/prng.ts';

interface Leader {
  readonly isSerial: boolean;
  readonly followers: number;
  readonly quorum: number;
  readonly maxDelayMs: number;
  /** How long a write keeps the only processor busy, on average, in ms. The times are exponentially distributed, as on a shared machine. */
  readonly computingMs: number;
}

const RUNS = 1_000;
const PAIRS = 16;
const MARGIN_MS = 5;
const POLL_MS = 4;

/** Returns the share of leaders with this verdict. */
function share(verdict: Overlap, leader: Leader): number {
  const found = Array.from({ length: RUNS }, (_, seed) => {
    const prng = new Prng(seed);
    return judgeOverlap(
      Array.from({ length: PAIRS }, () => pairOf(leader, prng)),
      MARGIN_MS,
    );
  });
  return found.filter((each) => each === verdict).length / RUNS;
}

function pairOf({ isSerial, followers, quorum, maxDelayMs, computingMs }: Leader, prng: Prng): AnsweredWrite[] {
  let freeMs = 0;
  return [0, 1].map(() => {
    freeMs -= computingMs * Math.log(1 - prng.next());
    const sentMs = freeMs;
    const times = Array.from({ length: followers }, () => sentMs + maxDelayMs * prng.next()).sort((a, b) => a - b);
    const answerMs = times[quorum - 1] as number;
    if (isSerial) freeMs = answerMs;
    return { quorum, answerMs, arrivals: times.map((ms) => ({ afterMs: ms - POLL_MS, byMs: ms + POLL_MS * prng.next() })) };
  });
}

test.each([
  { followers: 3, quorum: 3, maxDelayMs: 100 },
  { followers: 5, quorum: 5, maxDelayMs: 100 },
  { followers: 5, quorum: 3, maxDelayMs: 100 },
])('quorum $quorum of $followers: one write at a time is found, and nothing else is taken for it', (servers) => {
  expect(share('one-at-a-time', { ...servers, isSerial: true, computingMs: 2 })).toBeGreaterThan(0.98);
  expect(share('together', { ...servers, isSerial: false, computingMs: 5 })).toBeGreaterThan(0.98);
  for (const computingMs of [1, 5, 20, 80, 300])
    expect(share('one-at-a-time', { ...servers, isSerial: false, computingMs }), `${computingMs} ms of computing`).toBeLessThan(0.01);
});

test.each([
  ['that waits for one follower', { followers: 5, quorum: 1, maxDelayMs: 100 }],
  ['without delays', { followers: 3, quorum: 3, maxDelayMs: 0 }],
])('a leader %s is not accused', (_what, servers) => {
  for (const isSerial of [true, false]) expect(share('one-at-a-time', { ...servers, isSerial, computingMs: 30 })).toBe(0);
});
