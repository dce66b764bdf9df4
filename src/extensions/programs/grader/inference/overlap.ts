/**
 * Judges whether a leader handles only one write at a time, from pairs of writes that were sent at the same moment.
 *
 * Such a leader sends the second write to no follower before it has answered the first. A concurrent leader usually has sent it
 * to some follower by then, because the first answer waits for the slowest follower of the quorum. This holds only if the leader
 * mostly waits: if it computes longer, or waits for a single follower, the result is unclear.
 *
 * Reliability (test/extensions/programs/grader/overlap-odds.slow.test.ts): with 16 pairs and a quorum of all followers, 99 % of the leaders
 * that take one write at a time are found. Of the others, fewer than 1 in 100 are accused, however long they compute.
 */
import { percentile } from '../../../../lib/quantile.ts';
import { medianOf } from './robust-stats.ts';
import type { AnsweredWrite } from './timed-write.ts';

export type Overlap = 'together' | 'one-at-a-time' | 'unclear';

/** One or two pairs could look as if they were handled together because a process stalled. */
const MIN_TOGETHER = 3;

/** Events that are less than `marginMs` apart may have happened in the other order. */
export function judgeOverlap(pairs: readonly (readonly AnsweredWrite[])[], marginMs: number): Overlap {
  const seen = pairs.map((pair) => {
    const [first, second] = pair.toSorted((a, b) => a.answerMs - b.answerMs) as [AnsweredWrite, AnsweredWrite];
    return { arrivedMs: firstArrival(first), answeredMs: first.answerMs, secondMs: firstArrival(second) };
  });
  const together = seen.filter(({ answeredMs, secondMs }) => secondMs < answeredMs - marginMs).length;
  if (together >= MIN_TOGETHER) return 'together';
  const waitingMs = medianOf(seen.map(({ arrivedMs, answeredMs }) => answeredMs - arrivedMs));
  const quickMs = percentile(Float64Array.from(seen, ({ arrivedMs }) => arrivedMs).sort(), 25);
  return together === 0 && waitingMs >= 2 * marginMs && quickMs <= waitingMs ? 'one-at-a-time' : 'unclear';
}

function firstArrival({ arrivals }: AnsweredWrite): number {
  return Math.min(...arrivals.map(({ byMs }) => byMs));
}
