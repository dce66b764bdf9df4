/**
 * The checks that `kvctl promote` makes in addition to those of the node. A node judges its own promotion, but it cannot detect that it was
 * replaced while it was cut off, or that a lower quorum was forced on the old leader.
 */
import { KvctlError } from '../../lib/errors.ts';
import type { NodeStatus, PromoteResponse } from '../../store/api/api.ts';
import { type Cluster, commandsFor } from '../inspect/cluster-ref.ts';
import { findLeader } from '../inspect/leader.ts';
import { isReplaced, newestOf } from '../inspect/leader-rules.ts';

/** Throws `not_leader` if the candidate is an old leader that was cut off and replaced. Such a node would respond that it leads already. */
export async function refuseReplacedLeader(cluster: Cluster, candidate: NodeStatus): Promise<void> {
  // Only a node that believes itself to be the leader, and accepts writes, has the phase `open`.
  if (candidate.phase !== 'open') return;
  const { answers } = await findLeader(cluster);
  if (!isReplaced(candidate, answers)) return;
  const { node } = candidate;
  const leader = newestOf(answers)?.leader ?? null;
  const error = new KvctlError('not_leader', `${node} is cut off from ${leader}, which has replaced it as the leader`, { leader });
  // The next steps are to heal the partition and to promote the node. With `isLastLeader`, the advice reads "make n1 lead again".
  const steps = [
    { kind: 'heal', nodes: [] },
    { kind: 'promote', nodes: [node], isForced: false, isLastLeader: true },
  ] as const;
  throw error.shownAt(commandsFor(cluster), [steps]);
}

/**
 * Returns a warning if a promotion that the node calls safe may still lose writes; otherwise null.
 *
 * For example, `kvctl quorum 1 --force` has lowered the quorum from 3 while n1 was cut off from most nodes, and n1 is now down. The
 * candidate never learned of quorum 1, so it has only checked that no write of quorum 3 is lost. The state file has the forced quorum.
 */
export function forcedQuorumWarning(cluster: Cluster, response: PromoteResponse): string | null {
  if (cluster.target === 'remote' || cluster.forced === undefined || response.forced) return null;
  const { leader, quorum } = cluster.forced;
  const hasOldLeaderResponded = !response.missing.includes(leader);
  // `lossless_for_quorum` is the smallest quorum whose writes the candidate certainly has.
  const isQuorumCovered = quorum >= response.lossless_for_quorum;
  if (hasOldLeaderResponded || isQuorumCovered) return null;
  return `quorum ${quorum} was forced on ${leader}: writes that ${leader} acknowledged with that quorum may be lost`;
}
