/** Says what becomes of a cluster with failover without its leader: whether another node takes over by itself. */

import { observeNodes } from '../drivers/select-driver.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { failoverMsOf } from './cluster-ref.ts';
import { explainMissingMajority } from './leader-rules.ts';
import { openLeader } from './preconditions.ts';

/**
 * Call it before these nodes are taken away.
 * @returns a sentence, or null if the leader stays, or if only an operator replaces it
 */
export async function successionWithout(state: ClusterState, away: readonly string[]): Promise<string | null> {
  const timeoutMs = failoverMsOf(state);
  const leader = timeoutMs === 0 ? null : await openLeader(state);
  if (leader === null || !away.includes(leader.node)) return null;
  const observed = await observeNodes(state);
  const left = observed.filter(({ node, state: condition }) => condition === 'running' && !away.includes(node.id)).length;
  const few = explainMissingMajority(left, leader.k_min ?? leader.write_quorum, state.nodes.length - 1);
  if (few === null) return `another node takes over by itself within about ${(2 * timeoutMs) / 1000} s`;
  return `no other node takes over by itself: ${few}`;
}

/** Returns a sentence if writes cannot go on without the leader, although the cluster has failover; null if they can. */
export function failoverWarning(quorum: number, followers: number): string | null {
  if (followers < 2) return 'no node can take over by itself: that needs a majority without the leader, so at least two followers';
  if (quorum === 0)
    return 'no node can take over by itself: with quorum 0 an acknowledged write may be only on the leader; use a quorum of at least 1';
  if (quorum < followers) return null;
  return (
    `after a failover, writes fail until the old leader is back, because they need ${quorum} followers: ` +
    `use a quorum of at most ${followers - 1}`
  );
}
