/**
 * The environment variables with which a node starts, as far as the core reads them. An operator may edit them between two starts: set another
 * WRITE_QUORUM, leave NODES out, or move the node to another address, which the other nodes' environments name only from their next start on.
 *
 * After the cluster's first start only the addresses count. Members and quorum are those that the nodes have stored.
 */

import type { ReplicaEnvironment } from '../../src/cluster/simulation/new-replica.ts';
import { Prng } from '../../src/lib/prng.ts';
import type { Member } from '../../src/store/core/record.ts';
import type { World } from './world.ts';

/**
 * @param members all nodes at their present addresses
 * @param life counts the node's starts; the first one has the settings of the world
 * @param needsNodes true if the node has no hard state, and may have to lead. Without NODES, n1 would found a cluster of one node.
 */
export function drawEnvironment(
  { seed, followers, quorum }: World,
  members: readonly Member[],
  { index, life, needsNodes }: { readonly index: number; readonly life: number; readonly needsNodes: boolean },
): ReplicaEnvironment {
  const self = members[index] as Member;
  if (life <= 1) return { quorum, members };
  const prng = new Prng(seed).fork(`environment:${self.id}:${life}`);
  const [other, isNamed, isMoved] = [prng.int(followers + 3), prng.int(4) > 0, prng.int(4) === 0];
  const moved = { ...self, url: isMoved ? `http://${self.id}-${life}` : self.url };
  return {
    quorum: other === followers + 2 ? null : other > followers ? quorum : other,
    members: isNamed || needsNodes ? members.with(index, moved) : [moved],
  };
}
