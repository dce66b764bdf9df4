/** Names the follower that makes a write quorum expensive. */
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import { type DelayPlan, delaysOf, recordedDelays } from '../../../lib/delay-plan.ts';
import { meanOf } from '../../../lib/distribution.ts';
import type { BenchCluster, Row } from '../schemas/result-schema.ts';

/** A follower is named as the slow one if its mean delay is at least this many times that of the next faster one. */
const FAR_BEHIND = 1.5;

/**
 * Returns the follower that a quorum waits for in addition to those of the next lower one. Null unless its delay is far from all
 * others, because then it is another one for each write.
 * @param ids the followers
 */
export function slowFollower(quorum: number, delay: DelayPlan, ids: readonly string[]): string | null {
  const means = delaysOf(delay, ids).map(meanOf);
  if (means.length !== ids.length) return null;
  const order = ids.map((id, i) => ({ id, ms: means[i] as number })).sort((a, b) => a.ms - b.ms);
  const [before, own, after] = [order[quorum - 2], order[quorum - 1], order[quorum]];
  const isRemote = (near: { ms: number } | undefined, far: { ms: number } | undefined) =>
    near === undefined || far === undefined || far.ms > FAR_BEHIND * near.ms;
  return own !== undefined && isRemote(before, own) && isRemote(own, after) ? own.id : null;
}

/** A quorum counts as waiting for one follower if that follower completed it for at least this share of the writes. */
const USUALLY = 0.9;

/** Returns the follower whose acknowledgement usually completed the quorum; null if it was not usually the same one. */
export function awaitedFollower(trace: readonly WriteTrace[], quorum: number): string | null {
  const times = new Map<string, number>();
  for (const { followers } of trace) {
    const acks = Object.entries(followers).flatMap(([id, { ackedMs }]) => (ackedMs === null ? [] : [{ id, ackedMs }]));
    const last = acks.sort((a, b) => a.ackedMs - b.ackedMs)[quorum - 1];
    if (last !== undefined) times.set(last.id, (times.get(last.id) ?? 0) + 1);
  }
  return [...times].find(([, completed]) => completed >= USUALLY * trace.length)?.[0] ?? null;
}

/** Returns the slow follower by the delays, unless the trace of the row shows that its writes did not wait for that one. */
export function observedSlowFollower({ quorum, delay, waited_for: observed }: Row, ids: readonly string[]): string | null {
  const expected = slowFollower(quorum, recordedDelays(delay), ids);
  return observed === undefined || observed === expected ? expected : null;
}

export function followerIds({ nodes, leader }: Pick<BenchCluster, 'nodes' | 'leader'>): readonly string[] {
  return nodes.map(({ id }) => id).filter((id) => id !== leader);
}
