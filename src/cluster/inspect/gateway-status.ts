/** Asks the gateway of a database for its status. Any node reports the changed settings of all. */
import type { Ms } from '../../lib/units.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import type { ClusterState } from '../state/cluster-state.ts';

const STATUS_TIMEOUT_MS: Ms = 2_000;

/**
 * Returns the first status that arrives. One is enough, because each node's status lists the settings that were changed outside kvctl on
 * all nodes. Returns null for a cluster without a gateway, and if no node responds.
 */
export async function readGatewayStatus({ gateway, nodes }: ClusterState): Promise<NodeStatus | null> {
  if (gateway === undefined) return null;
  const { askNodes } = await import('./leader-rules.ts');
  const isOneEnough = (): boolean => true;
  const [status = null] = await askNodes(nodes, { timeoutMs: STATUS_TIMEOUT_MS }, isOneEnough);
  return status;
}
