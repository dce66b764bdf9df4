/** Ends the hold of a database's followers, which `exec --hold` or `POST /admin/hold` has begun. */
import { KvctlError } from '../../lib/errors.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { accessTo, type Cluster } from '../inspect/cluster-ref.ts';
import type { NodeAddress } from '../state/cluster-state.ts';

/** Returns false if there was no hold. */
export async function endHold(cluster: Cluster): Promise<boolean> {
  // One gateway serves all nodes, even those that are down.
  const { url } = cluster.nodes[0] as NodeAddress;
  try {
    const { was_held: wasHeld } = await new KvClient(accessTo(cluster)).endHold(url);
    return wasHeld;
  } catch (error) {
    // kvctl's own store and etcd have no holds.
    if (error instanceof KvctlError && error.code === 'not_found') return false;
    throw error;
  }
}
