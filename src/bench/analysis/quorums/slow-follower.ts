/** Names the follower that makes a write quorum expensive. */
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import { type DelayPlan, delaysOf, recordedDelays } from '../../../lib/delay-plan.ts';
import { meanOf } from '../../../lib/distribution.ts';
import type { BenchCluster, Row } from '../schemas/result-schema.ts';

/** A follower is named as the slow one if its mean delay is at least this many times that of the next faster one. */
const MIN_DELAY_RATIO = 1.5;

/**
 * Returns the follower that a quorum waits for in addition to those of the next lower one. With delays of 10, 20 and 200 ms, quorum 3
 * waits for the third follower. Returns null if its delay is close to that of another follower, because the two then take turns.
 * @param ids the followers
 */
export function slowFollower(quorum: number, delay: DelayPlan, ids: readonly string[]): string | null {
  const means = delaysOf(delay, ids).map(meanOf);
  // `delaysOf` leaves out the followers whose delay is unknown, and without it the followers cannot be ranked.
  if (means.length !== ids.length) return null;
  const order = ids.map((id, i) => ({ id, ms: means[i] as number })).sort((a, b) => a.ms - b.ms);
  const awaited = order[quorum - 1];
  if (awaited === undefined) return null;
  const faster = order[quorum - 2];
  const slower = order[quorum];
  const isFarFromFaster = faster === undefined || awaited.ms > MIN_DELAY_RATIO * faster.ms;
  const isFarFromSlower = slower === undefined || slower.ms > MIN_DELAY_RATIO * awaited.ms;
  return isFarFromFaster && isFarFromSlower ? awaited.id : null;
}

/** A quorum counts as waiting for one follower if that follower completed it for at least this fraction of the writes. */
const MIN_COMPLETED_FRACTION = 0.9;

/** Returns the follower whose acknowledgement usually completed the quorum; null if it was not usually the same one. */
export function awaitedFollower(trace: readonly WriteTrace[], quorum: number): string | null {
  const completions = new Map<string, number>();
  for (const { followers } of trace) {
    const acks = Object.entries(followers).flatMap(([id, { ackedMs }]) => (ackedMs === null ? [] : [{ id, ackedMs }]));
    const last = acks.sort((a, b) => a.ackedMs - b.ackedMs)[quorum - 1];
    if (last !== undefined) completions.set(last.id, (completions.get(last.id) ?? 0) + 1);
  }
  for (const [follower, completed] of completions) {
    if (completed >= MIN_COMPLETED_FRACTION * trace.length) return follower;
  }
  return null;
}

/** Returns the slow follower by the delays, unless the trace of the row shows that its writes did not wait for that one. */
export function observedSlowFollower({ quorum, delay, waited_for: observed }: Row, ids: readonly string[]): string | null {
  const expected = slowFollower(quorum, recordedDelays(delay), ids);
  // `observed` is absent if the row has no trace, and null if no single follower usually completed the quorum.
  return observed === undefined || observed === expected ? expected : null;
}

export function followerIds({ nodes, leader }: Pick<BenchCluster, 'nodes' | 'leader'>): readonly string[] {
  return nodes.map(({ id }) => id).filter((id) => id !== leader);
}
