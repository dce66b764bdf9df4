/** What follows from a load. Which ones are refused is in scenario/golden/plan-scenario/mistakes.txt, and their descriptions in plans.txt. */
import { expect, test } from 'vitest';
import {
  connectionsOf,
  durationOf,
  expectedLoadMs,
  isOpenLoop,
  LAB_LOAD,
  type LoadOptions,
  totalWrites,
} from '../../../src/bench/plan/load.ts';

const load = (more: Partial<LoadOptions>): LoadOptions => ({ ...LAB_LOAD, ...more });
const RAMP = [
  { durationMs: 2000, target: 20 },
  { durationMs: 1000, target: 0 },
];
const RATE = { executor: 'constant-arrival-rate', writes: null, durationMs: 4000, rate: 50 } as const;

test.each<[Partial<LoadOptions>, boolean, number | null, number | null, number, number]>([
  [{}, false, null, 100, 10, 1000],
  [{ concurrency: 1 }, false, null, 100, 1, 10_000],
  // The processor time of the writes limits a load with many requests in flight.
  [{ writes: 100_000, concurrency: 1_000 }, false, null, 100_000, 1_000, 20_000],
  [{ durationMs: 300 }, false, 300, 100, 10, 400],
  [{ executor: 'per-vu-iterations', writes: 5 }, false, null, 50, 10, 500],
  [{ executor: 'constant-vus', writes: null, durationMs: 4000 }, false, 4000, null, 10, 4100],
  [{ executor: 'ramping-vus', writes: null, stages: RAMP }, false, 3000, null, 20, 3100],
  // 50 requests per second that take 100 ms need 5 connections, but at least `concurrency` are opened, and not thousands ahead.
  [RATE, true, 4000, null, 10, 4100],
  [{ ...RATE, rate: 1000 }, true, 4000, null, 100, 4100],
  [{ ...RATE, rate: 1e6 }, true, 4000, null, 500, 4100],
  [{ ...RATE, writes: 20, durationMs: null, readShare: 0.5 }, true, null, 20, 10, 900],
  [{ executor: 'ramping-arrival-rate', writes: null, stages: [{ durationMs: 1, target: 300 }] }, true, 1, null, 30, 101],
])('%j: loop, end, writes, connections and expected time', (more, isOpen, duration, writes, connections, expectedMs) => {
  const each = load(more);
  const figures = [isOpenLoop(each), durationOf(each), totalWrites(each), connectionsOf(each, 100), expectedLoadMs(each, 100)];
  expect(figures).toEqual([isOpen, duration, writes, connections, expectedMs]);
});
