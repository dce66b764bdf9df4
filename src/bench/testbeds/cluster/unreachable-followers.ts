/** Decides which followers a benchmark on a running cluster must do without. */
import type { NodeRow } from '../../../cluster/inspect/status.ts';
import type { ReplicaStatus } from '../../../store/api/api.ts';

/**
 * Returns the followers that the leader does not reach. The leader notices that a follower has ended only when its next message to that
 * follower fails. So right after `kvctl kill n3`, it may still report n3 as up, and the state of the process decides.
 */
export function unreachableFollowers(
  replicas: readonly Pick<ReplicaStatus, 'node' | 'is_up'>[],
  nodes: readonly Pick<NodeRow, 'node' | 'state'>[],
): string[] {
  const stopped = nodes.filter(({ state }) => state === 'stopped').map(({ node }) => node);
  return replicas.filter(({ node, is_up: isUp }) => !isUp || stopped.includes(node)).map(({ node }) => node);
}
