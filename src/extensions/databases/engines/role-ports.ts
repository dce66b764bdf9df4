/** The ports by which an application reaches a database, whichever node leads. */

import { DEFAULT_BASE_PORT } from '../../../cluster/spec/spec.ts';
import type { ClusterState } from '../../../cluster/state/cluster-state.ts';

/**
 * Returns the ports that lead to the leader and to a follower of a database. They are the first two peer ports, which only etcd
 * needs itself. Without followers, there is only one.
 */
export function rolePortsOf({ nodes }: Pick<ClusterState, 'nodes'>): { readonly leader: number; readonly replica: number } {
  const leader = (nodes[0]?.port ?? DEFAULT_BASE_PORT) + 3 * nodes.length;
  return { leader, replica: nodes.length === 1 ? leader : leader + 1 };
}
