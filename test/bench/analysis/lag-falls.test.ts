import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { LagSample } from '../../../src/bench/analysis/followers/lag.ts';
import { withFalls } from '../../../src/bench/analysis/followers/lag-falls.ts';
import type { TracedWrite } from '../../../src/bench/analysis/followers/proven-lag.ts';

/** A write every 100 ms from 0 to 2,900 ms. */
function writesWith(confirmedMs: (writtenMs: number, index: number) => number | null): TracedWrite[] {
  return Array.from({ length: 30 }, (_, index) => ({ node: 'n2', writtenMs: 100 * index, confirmedMs: confirmedMs(100 * index, index) }));
}

/** The definition: the age of the oldest write that the follower lacks. */
function lagAt(atMs: number, writes: readonly TracedWrite[]): number {
  return Math.max(0, ...writes.map(({ writtenMs, confirmedMs }) => ((confirmedMs ?? Infinity) > atMs ? atMs - writtenMs : 0)));
}

const pollsOf = (timesMs: readonly number[], writes: readonly TracedWrite[]): LagSample[] =>
  timesMs.map((atMs) => ({ node: 'n2', atMs, lagMs: lagAt(atMs, writes) }));
const fallsOf = (polls: readonly LagSample[], writes: readonly TracedWrite[]) =>
  withFalls(polls, writes).flatMap(({ falls = [] }) => falls);

/** The follower is cut off from 1 s to 2 s, and gets its backlog in two batches. */
const HEALED = writesWith((ms) => (ms < 1_000 || ms > 2_000 ? ms + 20 : ms < 1_500 ? 2_030 : 2_040));
const POLLS = pollsOf([1_950, 2_450], HEALED);

test('a backlog that arrives in batches is one fall, at its first confirmation', () => {
  expect(fallsOf(POLLS, HEALED)).toEqual([{ atMs: 2_030, fromLagMs: 1_030, toLagMs: 0 }]);
});

test('a fall does not precede a poll that was dated late', () => {
  expect(fallsOf(POLLS.with(0, { node: 'n2', atMs: 2_035, lagMs: 1_025 }), HEALED)).toMatchObject([{ atMs: 2_035 }]);
});

test.each([
  ['has no writes, as for a database', []],
  ['lacks the confirmation of a write of the backlog', HEALED.with(12, { node: 'n2', writtenMs: 1_200, confirmedMs: null })],
  ['lacks the oldest writes of the backlog', HEALED.slice(14)],
  ['is that of another follower', HEALED.map((write) => ({ ...write, node: 'n3' }))],
])('a fall stays undated if the trace %s', (_, writes) => {
  expect(fallsOf(POLLS, writes)).toEqual([]);
});

test('with any delays, a lag that fell between two polls comes down only at confirmations', async () => {
  const delays = fc.array(fc.integer({ min: 2, max: 1_500 }), { minLength: 30, maxLength: 30 });
  await fc.assert(
    fc.property(delays, fc.integer({ min: 100, max: 500 }), (delaysMs, intervalMs) => {
      const writes = writesWith((ms, index) => ms + delaysMs[index]!);
      const timesMs = Array.from({ length: 20 }, (_, index) => 0.5 + index * intervalMs);
      const samples = withFalls(pollsOf(timesMs, writes), writes);
      for (const [index, { lagMs, falls = [] }] of samples.entries()) {
        const beforeMs = samples[index - 1]?.lagMs ?? 0;
        expect(falls.at(-1)?.toLagMs ?? beforeMs).toBeLessThanOrEqual(lagMs!);
        for (const { atMs, fromLagMs, toLagMs } of falls) {
          expect(fromLagMs).toBe(lagAt(atMs - 0.5, writes) + 0.5);
          const soonAfter = Array.from({ length: 51 }, (_, ms) => lagAt(atMs + ms, writes));
          expect(toLagMs).toBe(Math.min(...soonAfter.filter((ms) => ms >= toLagMs)));
          expect(toLagMs).toBeLessThan(fromLagMs);
        }
      }
    }),
    { numRuns: 30 },
  );
});
