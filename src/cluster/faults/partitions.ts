/**
 * Cuts and opens the connections between nodes, in any cluster: nodes are told whose messages to drop, or containers are taken off their
 * network. Repeating it is not an error.
 *
 * A partition is set at both nodes of a pair if both can be reached. One would be enough, because a node drops messages in both
 * directions, but set at both it survives the restart of either. The same holds for partitions in one direction.
 *
 * To *open* a link is to end its cut. A node is *away* if it cannot receive a request, because it is stopped, paused or off its network. A
 * *remote* cluster, also called a cluster elsewhere, is one that kvctl has not started, so it has no state file.
 */

import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { recordedSettings } from '../admin/change-settings.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import {
  accessTo,
  type Cluster,
  fetchVerifiedStatus,
  nodeUrlAdvice,
  REMOTE_RESPONSE_TIMEOUT_MS,
  type RemoteCluster,
} from '../inspect/cluster-ref.ts';
import { requireRunning } from '../inspect/liveness.ts';
import type { LifecycleOptions } from '../lifecycle/options.ts';
import { nameOption } from '../spec/names.ts';
import { type CutChange, cutsAt, type NodePair, pairsOf, type RuntimeSettings, withCuts } from '../spec/runtime-settings.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { lacksGateway, type ObservedNode } from '../state/observe.ts';
import { type ClusterPaths, clusterPaths } from '../state/paths.ts';
import { writeState } from '../state/state-file.ts';
import { type FaultOutcome, stoppedOf, withNodesLocked } from './process-faults.ts';

export type NetworkConnection = 'connected' | 'disconnected';

export interface PartitionOutcome {
  /** Nodes that can no longer talk to each other, or after `heal` can again. */
  readonly pairs: readonly NodePair[];
  /** Nodes that could not be told because they are paused, off the network or out of reach. Their partners were told. */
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
export function disconnect(
  name: string,
  ids: readonly string[],
  options: LifecycleOptions = {},
): Promise<FaultOutcome<NetworkConnection>[]> {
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
  options: LifecycleOptions & { readonly change?: Exclude<CutChange, 'open'> } = {},
): Promise<PartitionOutcome> {
  return setLinks(cluster, groups, options.change ?? 'cut', options);
}

/**
 * Undoes `partition` for the same groups, or for all pairs if there are none. Nodes that
 * `disconnect` took off the network are put back first.
 */
export async function heal(
  cluster: Cluster,
  groups: readonly (readonly string[])[],
  options: LifecycleOptions = {},
): Promise<PartitionOutcome> {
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
    const directions: string[] = [];
    for (const [other, { is_partitioned: isCut, one_way: oneWay }] of Object.entries(network.nodes)) {
      if (isCut || oneWay === 'out') directions.push(`${id} ${other}`);
      if (isCut || oneWay === 'in') directions.push(`${other} ${id}`);
    }
    return directions;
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

/** Returns true if the node cannot receive a request: it is stopped, paused or off its network. */
function isAway(item: ObservedNode): boolean {
  return item.state !== 'running' || connectionOf(item) === 'disconnected';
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
  // `links` has only the links of these pairs, so the nodes keep the cuts of all other links.
  const links = withCuts({ cut: new Map() }, change, pairs);
  if (cluster.target === 'remote') {
    const unreached = await findUnreachedNodes(cluster, affected, pairs, change);
    await sendCuts(cluster, without(affected, unreached), links, REMOTE_RESPONSE_TIMEOUT_MS);
    return { pairs, unreached, reconnected: [] };
  }
  const doing = change === 'open' ? 'kvctl heal' : 'kvctl partition';
  return withNodesLocked(cluster.name, ids, { ...options, doing }, async ({ state, observed }) => {
    const away = findAwayNodes(state, observed, groups.flat());
    // The gateway of a database has the links of all nodes, so it also takes the request for a node that is away.
    const hasRunningGateway = state.gateway !== undefined && !lacksGateway(state);
    const skipped = hasRunningGateway ? [] : away.filter((id) => affected.includes(id));
    await sendCuts(state, without(affected, skipped), links, CALL_MS);
    recordCuts(clusterPaths(cluster.name, options.home), state, pairs, change);
    // A stopped node is not reported as unreached, because it gets the cuts at its next start. A paused node keeps its old cuts.
    const stopped = stoppedOf(observed).map(({ node }) => node.id);
    return { pairs, unreached: without(skipped, stopped), reconnected: [] };
  });
}

/** Records the cut links in the state file, for nodes that are started again. */
function recordCuts(paths: ClusterPaths, state: ClusterState, pairs: readonly NodePair[], change: CutChange): void {
  const { cut: _, ...otherFields } = state;
  // `kvctl partition` replaces what was cut between these nodes before.
  const healed = withCuts(recordedSettings(state), 'open', pairs);
  const changed = withCuts(healed, change, pairs);
  const cut = [...changed.cut].filter(([, isCut]) => isCut).map(([direction]) => direction);
  try {
    writeState(paths, cut.length === 0 ? otherFields : { ...otherFields, cut });
  } catch {
    // On a full disk, a restarted node begins without its cuts. The nodes at the other ends still enforce them.
  }
}

function without(ids: readonly string[], excluded: readonly string[]): string[] {
  return ids.filter((id) => !excluded.includes(id));
}

/** Tells the nodes with these ids which of their links are cut. */
async function sendCuts(cluster: Cluster, ids: readonly string[], links: Pick<RuntimeSettings, 'cut'>, timeoutMs: number): Promise<void> {
  const client = new KvClient({ ...accessTo(cluster), timeoutMs });
  const told = cluster.nodes.filter(({ id }) => ids.includes(id));
  await Promise.all(told.map(({ id, url }) => client.setNetwork(url, { nodes: cutsAt(links, id) })));
}

/** Returns the nodes that cannot receive a request. Throws `node_failed` if the user has named one of them. */
function findAwayNodes({ name }: ClusterState, observed: readonly ObservedNode[], named: readonly string[]): string[] {
  const wanted = observed.filter(({ node }) => named.includes(node.id));
  requireRunning(name, wanted, observed);
  const away = observed.filter(isAway).map(({ node }) => node.id);
  // All named nodes run at this point, so a named node that is away must be off its network.
  const disconnected = named.filter((id) => away.includes(id));
  if (disconnected.length > 0) throw offNetworkError(name, disconnected);
  return away;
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
