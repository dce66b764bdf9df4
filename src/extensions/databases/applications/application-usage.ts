/**
 * Detects mistakes in the tests that `kvctl exec` runs against a database, such as a test that never connects to the replica. The gateway
 * counts the connections to each address and the calls of `POST /catch-up`, and this file reads those counts.
 *
 * `kvctl exec` gives the tests two URLs: DATABASE_URL leads to the primary, and REPLICA_DATABASE_URL to a replica. A test calls `POST
 * /catch-up` to let the replicas apply the writes that they still lack.
 */

import { observeNodes } from '../../../cluster/drivers/select-driver.ts';
import { accessTo } from '../../../cluster/inspect/cluster-ref.ts';
import type { ClusterState, NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { lacksGateway } from '../../../cluster/state/observe.ts';
import type { Ms } from '../../../lib/units.ts';
import { isEngine } from '../../../store/api/store.ts';
import { KvClient } from '../../../store/client/kv-client.ts';
import { accessOf } from '../engines/access.ts';

const RESPONSE_MS: Ms = 2_000;

/** The connections that were made to the two URLs since the gateway started. Those to a node's own address bypass the gateway. */
export interface ConnectionCounts {
  readonly leader: number;
  readonly replica: number;
}

/** Returns null if the counts are not known. The application may have stopped some nodes, so any node may answer. */
export function countConnections(state: ClusterState): Promise<ConnectionCounts | null> {
  // Applications reach kvctl's own store and etcd by HTTP, and not through the ports at which the gateway counts.
  if (accessOf(state.spec.store) === null) return Promise.resolve(null);
  const client = clientFor(state);
  return Promise.any(state.nodes.map(({ url }) => client.roleConnections(url))).catch(() => null);
}

/**
 * Returns the first of the two URLs that a command should have used, and did not. Returns null if there is none, or if the counts are not
 * known.
 *
 * @param state the state from before the command, in which a process that was replaced counts as stopped
 * @param before the counts from before the command, which include the connections of kvctl
 */
export async function unusedAddress(
  state: ClusterState,
  before: ConnectionCounts | null,
): Promise<'DATABASE_URL' | 'REPLICA_DATABASE_URL' | null> {
  // If the command has restarted the gateway, the counts have begun again.
  if (before === null || lacksGateway(state)) return null;
  const after = await countConnections(state);
  if (after?.leader === before.leader) return 'DATABASE_URL';
  return after?.replica === before.replica && (await needsReplicaUrl(state)) ? 'REPLICA_DATABASE_URL' : null;
}

/**
 * Returns true if the test should have used REPLICA_DATABASE_URL: the cluster has one replica, no promotion has happened, and no node is
 * stopped. A test with several replicas or with an outage uses the addresses of the nodes instead, and a test of a promotion may use no
 * replica.
 */
async function needsReplicaUrl(state: ClusterState): Promise<boolean> {
  const [leader, ...replicas] = state.nodes;
  if (leader === undefined || replicas.length !== 1) return false;
  const health = await clientFor(state)
    .health(leader.url)
    .catch(() => null);
  // The first epoch is 1, and each promotion begins a new one.
  if (health?.epoch !== 1) return false;
  const nodes = await observeNodes(state).catch(() => null);
  return nodes?.every((node) => node.state !== 'stopped') ?? false;
}

/** Returns true if it is known that calls of `POST /catch-up` have released writes at the same time. */
export async function haveCatchUpsOverlapped(state: ClusterState, node: NodeAddress): Promise<boolean> {
  if (!isEngine(state.spec.store)) return false;
  const calls = await clientFor(state)
    .catchUps(node.url)
    .catch(() => null);
  return calls !== null && calls.overlapping > 0;
}

function clientFor(state: ClusterState): KvClient {
  return new KvClient({ ...accessTo(state), timeoutMs: RESPONSE_MS });
}
