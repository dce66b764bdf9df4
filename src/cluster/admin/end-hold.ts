/** Ends the hold of a database's followers, which `exec --hold` or `POST /admin/hold` has begun. */
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { accessTo, type Cluster, optionOf } from '../inspect/cluster-ref.ts';
import type { NodeAddress } from '../state/cluster-state.ts';

/** Returns false if there was no hold. */
export async function endHold(cluster: Cluster): Promise<boolean> {
  // One gateway serves all nodes, even those that are down.
  const { url } = cluster.nodes[0] as NodeAddress;
  try {
    const { was_held: wasHeld } = await new KvClient(accessTo(cluster)).endHold(url);
    return wasHeld;
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    // kvctl's own store and etcd have no holds.
    if (error.code === 'not_found') return false;
    if (error.code !== 'method_not_allowed') throw error;
    const option = optionOf(cluster);
    const advice = `${suggest('down', option)} and ${suggest('up', option)} restart it with its data`;
    throw new KvctlError('not_ready', `cluster "${cluster.name}" runs an earlier version of kvctl, which cannot end a hold: ${advice}`);
  }
}
