/**
 * Cuts and opens the connections between nodes, in any cluster: nodes are told whose messages to drop, or containers are taken off their
 * network. Repeating it is not an error.
 *
 * A partition is set at both nodes of a pair if both can be reached. One would be enough, because a node drops messages in both
 * directions, but set at both it survives the restart of either. The same holds for partitions in one direction.
 *
 * To *open* a link is to end its cut.
 */

import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { NO_ONE_WAY_CUT, traitsOf } from '../../traits/traits.ts';
import { ownStateOf } from '../admin/backup-store.ts';
import { sendRemoteCuts } from '../admin/remote-network.ts';
import { updateNetwork } from '../admin/update-network.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import {
  accessTo,
  type Cluster,
  fetchVerifiedStatus,
  nodeUrlAdvice,
  REMOTE_RESPONSE_TIMEOUT_MS,
  type RemoteCluster,
  storeOf,
} from '../inspect/cluster-ref.ts';
import { requireRunning } from '../inspect/liveness.ts';
import type { LifecycleOptions } from '../lifecycle/options.ts';
import { nameOption } from '../spec/names.ts';
import { type NetworkTable, tableOf, withTable } from '../spec/network-table.ts';
import { type CutChange, cutDirections, type NodePair, pairsOf, withCuts } from '../spec/runtime-settings.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { isAway, type ObservedNode } from '../state/observe.ts';
import { type FaultOutcome, stoppedOf, withNodesLocked } from './process-faults.ts';

export type NetworkConnection = 'connected' | 'disconnected';

export interface PartitionOutcome {
  /** Nodes that can no longer talk to each other, or after `heal` can again. */
  readonly pairs: readonly NodePair[];
  /** Nodes that run, but could not be told, for example because they are paused. With a state file, a later command tells them. */
  readonly unreached: readonly string[];
  /** Nodes that `heal` put back on the network. */
  readonly reconnected: readonly string[];
}

/**
 * Time limit of a call to a node of this machine, in ms. The first administrative
 * call loads code, which takes a busy machine a second or two.
 */
const CALL_MS = 5_000;

/**
 * Takes nodes off their network, as if a cable were pulled: clients cannot reach them either. Throws `usage` if the nodes are processes.
 */
export function disconnect(name: string, ids: readonly string[], options: LifecycleOptions): Promise<FaultOutcome<NetworkConnection>[]> {
  return withNodesLocked(name, ids, { ...options, doing: 'kvctl partition' }, async ({ driver, state, observed, all }) => {
    requireRunning(name, stoppedOf(observed), all);
    await driver.setConnected(state, observed, false);
    return observed.map((item) => ({ node: item.node.id, before: connectionOf(item), after: 'disconnected' }));
  });
}

/**
 * Cuts the connection between every two nodes of different groups. A single group is cut off from all other nodes. Nodes in no
 * group keep their connections. Throws `usage` for a node in two groups; `node_failed` if a named node does not run; and for a
 * cluster elsewhere `unreachable`, before anything is changed, if neither node of a pair can be reached.
 */
export function partition(
  cluster: Cluster,
  groups: readonly (readonly string[])[],
  options: LifecycleOptions & { readonly change?: Exclude<CutChange, 'open'> },
): Promise<PartitionOutcome> {
  return setLinks(cluster, groups, options.change ?? 'cut', options);
}

/**
 * Undoes `partition` for the same groups, or for all pairs if there are none. Nodes that
 * `disconnect` took off the network are put back first.
 */
export async function heal(cluster: Cluster, groups: readonly (readonly string[])[], options: LifecycleOptions): Promise<PartitionOutcome> {
  const ids = groups.length === 0 ? cluster.nodes.map(({ id }) => id) : groups.flat();
  const reconnected = cluster.target === 'remote' ? [] : await reconnect(cluster.name, ids, options);
  return { ...(await setLinks(cluster, groups, 'open', options)), reconnected };
}

/**
 * Returns the directions in which messages are dropped, like `n1 n2`. The nodes report them, and the state file has those of the nodes
 * that cannot be asked.
 */
export async function readCuts(cluster: Cluster): Promise<ReadonlySet<string>> {
  const isRemote = cluster.target === 'remote';
  const away = isRemote ? [] : (await observeNodes(cluster)).filter(isAway).map(({ node }) => node.id);
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: isRemote ? REMOTE_RESPONSE_TIMEOUT_MS : CALL_MS });
  const reports = cluster.nodes.map(async ({ id, url }): Promise<string[]> => {
    const network = away.includes(id) ? null : await client.network(url).catch(() => null);
    if (network === null) {
      const recorded = isRemote ? [] : (cluster.cut ?? []);
      return recorded.filter((direction) => direction.split(' ').includes(id));
    }
    return cutDirections(id, network);
  });
  return new Set((await Promise.all(reports)).flat());
}

/** Puts nodes back on their network. Returns those that were off it. */
function reconnect(name: string, ids: readonly string[], options: LifecycleOptions): Promise<string[]> {
  return withNodesLocked(name, ids, { ...options, doing: 'kvctl heal' }, async ({ driver, state, observed }) => {
    const disconnected = observed.filter((item) => item.state !== 'stopped' && connectionOf(item) === 'disconnected');
    if (disconnected.length > 0) await driver.setConnected(state, disconnected, true);
    return disconnected.map(({ node }) => node.id);
  });
}

function connectionOf({ container }: ObservedNode): NetworkConnection {
  return container?.isConnected === false ? 'disconnected' : 'connected';
}

async function setLinks(
  cluster: Cluster,
  groups: readonly (readonly string[])[],
  change: CutChange,
  options: LifecycleOptions,
): Promise<PartitionOutcome> {
  const ids = cluster.nodes.map(({ id }) => id);
  const pairs = pairsOf(ids, groups);
  const affected = ids.filter((id) => pairs.some((pair) => pair.includes(id)));
  if (change === 'one-way' && traitsOf(storeOf(cluster)).hasGateway) throw new KvctlError('bad_request', NO_ONE_WAY_CUT);
  // A partition replaces what was cut between its nodes before.
  const applyTo = <Table extends Pick<NetworkTable, 'cut'>>(table: Table): Table => withCuts(withCuts(table, 'open', pairs), change, pairs);
  const own = ownStateOf(cluster);
  if (own === null) {
    const unreached = await findUnreachedNodes(cluster as RemoteCluster, affected, pairs, change);
    const reached = affected.filter((id) => !unreached.includes(id));
    await sendRemoteCuts(cluster, applyTo({ cut: new Map() }), reached);
    return { pairs, unreached, reconnected: [] };
  }
  const doing = change === 'open' ? 'kvctl heal' : 'kvctl partition';
  await withNodesLocked(own.name, groups.flat(), { ...options, doing }, async ({ observed, all }) =>
    requireReachable(own.name, observed, all),
  );
  const record = (state: ClusterState): ClusterState => {
    const changed = withTable(state, applyTo(tableOf(state)), state.spec.seed);
    // Starts are listed to accept the cuts that they have found, so the list ends with the last cut.
    return changed.cut === undefined ? { ...changed, starting: undefined } : changed;
  };
  const { state } = await updateNetwork(own, record, options);
  return { pairs, unreached: affected.filter((id) => state.behind?.includes(id)), reconnected: [] };
}

/** Throws `node_failed` unless the nodes that the user has named run, and are on their network. */
function requireReachable(name: string, named: readonly ObservedNode[], all: readonly ObservedNode[]): void {
  requireRunning(name, named, all);
  const disconnected = named.filter(isAway).map(({ node }) => node.id);
  if (disconnected.length > 0) throw offNetworkError(name, disconnected);
}

/** Returns the nodes elsewhere that do not respond. Throws `unreachable` if both nodes of a pair are among them. */
async function findUnreachedNodes(
  cluster: RemoteCluster,
  affected: readonly string[],
  pairs: readonly NodePair[],
  change: CutChange,
): Promise<string[]> {
  const reached = await Promise.all(affected.map((id) => isReached(cluster, id)));
  const unreached = affected.filter((_, index) => !reached[index]);
  const unreachablePair = pairs.find((pair) => pair.every((id) => unreached.includes(id)));
  if (unreachablePair === undefined) return unreached;
  const purpose = `whose link is to be ${change === 'open' ? 'healed' : 'cut'}`;
  const what = `expected to reach ${unreachablePair.join(' or ')}, ${purpose}, but neither answers`;
  throw new KvctlError('unreachable', `${what}: ${nodeUrlAdvice(unreachablePair)}`, { nodes: unreachablePair });
}

/** Returns whether the node responds. Throws other errors, for example if another node responds at its address. */
async function isReached(cluster: RemoteCluster, id: string): Promise<boolean> {
  try {
    await fetchVerifiedStatus(cluster, id);
    return true;
  } catch (error) {
    if (error instanceof KvctlError && error.code === 'unreachable') return false;
    throw error;
  }
}

function offNetworkError(name: string, ids: readonly string[]): KvctlError {
  const what = `cannot change the connections of ${ids.join(', ')}, which ${ids.length === 1 ? 'is' : 'are'} off the network`;
  const remedy = `reconnect with ${suggest(`heal ${ids.join(',')}`, nameOption(name))}`;
  return new KvctlError('node_failed', `${what}: ${remedy}`, { nodes: ids });
}
