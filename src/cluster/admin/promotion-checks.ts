/** What a command adds to the verdict of a node on its promotion, because the node cannot detect it. */
import { KvctlError } from '../../lib/errors.ts';
import type { NodeStatus, PromoteRequest, PromoteResponse } from '../../store/api/api.ts';
import { type Cluster, commandsFor } from '../inspect/cluster-ref.ts';
import { findLeader } from '../inspect/leader.ts';
import { isReplaced, newestOf } from '../inspect/leader-rules.ts';
import type { ClusterState } from '../state/cluster-state.ts';

/** Throws `not_leader` for a leader that was cut off and replaced. It would report that it leads already. */
export async function refuseReplacedLeader(cluster: Cluster, candidate: NodeStatus): Promise<void> {
  if (candidate.phase !== 'open') return;
  const { answers } = await findLeader(cluster);
  if (!isReplaced(candidate, answers)) return;
  const { node } = candidate;
  const leader = newestOf(answers)?.leader ?? null;
  const error = new KvctlError('not_leader', `${node} is cut off from ${leader}, which has replaced it as the leader`, { leader });
  const steps = [
    { kind: 'heal', nodes: [] },
    { kind: 'promote', nodes: [node], isForced: false, isLastLeader: true },
  ] as const;
  throw error.shownAt(commandsFor(cluster), [steps]);
}

interface ConfirmedQuorum {
  readonly quorum: number;
  /** As the leader reported it. The state lacks a change that was made over HTTP. */
  readonly previous: number;
  readonly isForced: boolean;
}

/** Returns the state after a leader has confirmed a quorum. After an unforced change, a majority has stored the earlier quorums, too. */
export function withQuorum(
  { forced, ...state }: ClusterState,
  leader: string,
  { quorum, previous, isForced }: ConfirmedQuorum,
): ClusterState {
  const changed = { ...state, spec: { ...state.spec, quorum } };
  if (!isForced) return changed;
  if (quorum >= previous) return { ...changed, ...(forced && { forced }) };
  const lowest = forced?.leader === leader ? Math.min(forced.quorum, quorum) : quorum;
  return { ...changed, forced: { leader, quorum: lowest } };
}

/** Returns a warning if a safe verdict does not cover the writes of a forced quorum; otherwise null. */
export function forcedQuorumWarning(cluster: Cluster, response: PromoteResponse): string | null {
  if (cluster.target === 'remote' || cluster.forced === undefined || response.forced) return null;
  const { leader, quorum } = cluster.forced;
  if (!response.missing.includes(leader) || quorum >= response.lossless_for_quorum) return null;
  return `quorum ${quorum} was forced on ${leader}: writes that ${leader} acknowledged with that quorum may be lost`;
}

/** A node of an older kvctl calls every forced dry run safe. The other members of its response show the verdict. */
export function withVerdictOfOlderNode(response: PromoteResponse, { dry_run: isDryRun, force, gather }: PromoteRequest): PromoteResponse {
  const isUnsafe = gather === 'none' || response.lossless_for_quorum > (response.k_min ?? Number.POSITIVE_INFINITY);
  return isDryRun && force && isUnsafe ? { ...response, forced: true } : response;
}
