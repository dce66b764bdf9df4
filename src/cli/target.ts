/**
 * Finds the nodes of the selected cluster (select-cluster.ts). A cluster of this machine is read from its state file, one elsewhere from the node
 * that --leader names, and that of the Compose file from Docker. The leader is looked up each time, because it may have changed.
 */

import { observeNodes } from '../cluster/drivers/select-driver.ts';
import type { OperatedCluster } from '../cluster/faults/node-control.ts';
import {
  accessTo,
  type Cluster,
  commandsFor,
  discoverCluster,
  failoverMsOf,
  fetchVerifiedStatus,
  memberWarnings,
  type RemoteCluster,
  responseTimeoutOf,
} from '../cluster/inspect/cluster-ref.ts';
import type { NeededNodes } from '../cluster/inspect/compose-cluster.ts';
import { type LeaderQuery, requireLeader, waitForLeader } from '../cluster/inspect/leader.ts';
import { askNodes, type LeaderSearch, mostAdvancedOf } from '../cluster/inspect/leader-rules.ts';
import { requireProtocol } from '../cluster/inspect/other-protocol.ts';
import { refreshProject } from '../cluster/inspect/project-cluster.ts';
import { resolveNodes } from '../cluster/inspect/resolve-nodes.ts';
import { describeTooFewFollowers } from '../cluster/model/quorum-limit.ts';
import { namesRole, selectNodes } from '../cluster/spec/selector.ts';
import { loadState, noClusterError } from '../cluster/state/state-file.ts';
import { KvctlError } from '../lib/errors.ts';
import { setCurrentCluster } from '../lib/suggested-command.ts';
import { KvClient } from '../store/client/kv-client.ts';
import type { Context } from './context.ts';
import { usage } from './options/parsers.ts';
import { type Selection, selectCluster } from './select-cluster.ts';

const POLL_MS = 100;
/** On a busy machine, a node may need this long from its decision to lead until it accepts writes. */
const TAKEOVER_MS = 3_000;

export interface TargetNode {
  readonly cluster: Cluster;
  readonly client: KvClient;
  readonly node: Cluster['nodes'][number];
}

interface Wanted {
  /** By default `clusterOf` the command. */
  readonly cluster?: Cluster;
  /** Selects one node; by default the leader. */
  readonly selector?: string | undefined;
  /** What an error about the selector names; by default `--node`. */
  readonly selectedBy?: string;
  /** The containers of Compose to wait for while they start; by default the selected node. */
  readonly needs?: NeededNodes;
  /** The timeout of each step of the search, and then of each call of the client. By default, each has its own limit. */
  readonly timeoutMs?: number | undefined;
  /** How long to wait for a failover; by default `timeoutMs`, or else as long as another node may need to take over. */
  readonly failoverWaitMs?: number | undefined;
  /** Returns the command line that reads the same from this node, for a command that can read from any. */
  readonly readFrom?: (id: string) => string;
}

interface ClusterQuery extends Pick<Wanted, 'timeoutMs' | 'needs'> {
  /** True if the command has a result for containers of which none runs. */
  readonly acceptsStopped?: boolean;
}

/** Returns the selected cluster, for a command that sends requests to nodes. Throws `no_cluster`, and the errors of `discover`. */
export async function clusterOf(context: Context, query: ClusterQuery = {}): Promise<Cluster> {
  const selection = await selectCluster(context);
  const running = await openRunning(context, selection, query);
  if (running !== null) return running;
  if (selection.kind !== 'stopped' && selection.kind !== 'containers') throw noClusterError(context.clusterName);
  const { noContainerRunsError, useContainers, warnOfMissedContainers } = await import('./compose-target.ts');
  await warnOfMissedContainers(context);
  if (selection.kind !== 'containers') return selection.state;
  // The containers may have ended while the command waited for them.
  const cluster = await refreshProject(useContainers(context, selection.projects));
  if (query.acceptsStopped) return cluster;
  throw await noContainerRunsError(cluster.compose);
}

/**
 * Returns the selected cluster, for a command that kills, pauses or starts nodes. It waits for containers only to find their leader.
 * Throws `no_cluster`.
 */
export async function operatedClusterOf(context: Context, selector: string): Promise<OperatedCluster> {
  const selection = await selectCluster(context);
  let cluster: OperatedCluster;
  if (selection.kind === 'running' || selection.kind === 'stopped') cluster = selection.state;
  else if (selection.kind === 'containers') {
    const { connectToContainers, noContainerRunsError, useContainers } = await import('./compose-target.ts');
    const recorded = useContainers(context, selection.projects);
    const connected = namesRole(selector) ? await connectToContainers(context, selection.projects) : recorded;
    if (connected === null) throw await noContainerRunsError(recorded.compose);
    cluster = connected;
  } else throw noClusterError(context.clusterName);
  context.usedCluster = cluster;
  return cluster;
}

/** Returns the running cluster of a selection, after its containers have started; null if none runs. */
export async function openRunning(
  context: Context,
  selection: Selection,
  { timeoutMs, needs }: ClusterQuery = {},
): Promise<Cluster | null> {
  if (selection.kind === 'running') return selection.state;
  let cluster: RemoteCluster | null = null;
  if (selection.kind === 'remote') cluster = await discoverCluster(selection.address, timeoutMs);
  if (selection.kind === 'containers') {
    const { connectToContainers } = await import('./compose-target.ts');
    cluster = await connectToContainers(context, selection.projects, { timeoutMs, needs });
  }
  if (cluster === null) return null;
  setCurrentCluster(commandsFor(cluster));
  if (!context.acceptsAnyProtocol) requireProtocol(cluster);
  context.usedCluster = cluster;
  return cluster;
}

/**
 * Returns the cluster, one of its nodes, and a client for it. Throws `no_cluster`; `node_failed` if there is no leader or the
 * node does not run; `usage` if the selector does not mean exactly one node; `unreachable` for a node elsewhere.
 */
export async function targetNodeOf(context: Context, wanted: Wanted = {}): Promise<TargetNode> {
  const { selector = 'leader', timeoutMs, readFrom, needs = neededFor(selector) } = wanted;
  const cluster = wanted.cluster ?? (await clusterOf(context, { timeoutMs, needs }));
  warnOfMemberChange(context, cluster);
  let node: TargetNode['node'];
  try {
    node = selector === 'leader' ? await leaderNode(context, cluster, wanted) : await selectedNode(cluster, selector, wanted.selectedBy);
  } catch (error) {
    if (readFrom === undefined) throw error;
    throw await withFollower(error, cluster, readFrom);
  }
  // The leader has just responded.
  if (selector !== 'leader') await requireReachable(cluster, node.id);
  return { cluster, node, client: clientOf(cluster, timeoutMs) };
}

/** Returns a node's refusal of a quorum with the name of the cluster, which the node lacks. Returns other errors as they are. */
export function withClusterOfQuorum<Thrown>(error: Thrown, { name, nodes }: Cluster, quorum: number | undefined): Thrown | KvctlError {
  const followers = nodes.length - 1;
  if (!(error instanceof KvctlError) || error.code !== 'invalid_quorum' || quorum === undefined || quorum <= followers) return error;
  return new KvctlError(error.code, describeTooFewFollowers(name, followers, quorum), error.detail, error);
}

export function warnOfMemberChange({ out }: Context, cluster: Cluster): void {
  for (const warning of memberWarnings(cluster)) out.once('warn', warning);
}

export function neededFor(selector: string): NeededNodes {
  return selector === 'leader' ? 'leader' : { node: selector };
}

async function leaderNode(context: Context, cluster: Cluster, { timeoutMs, failoverWaitMs }: Wanted): Promise<TargetNode['node']> {
  const leadership = await awaitFailover(context, cluster, timeoutMs, failoverWaitMs);
  const id = await requireLeader(cluster, leadership);
  const node = onlyNode(cluster, [id], 'leader');
  if (cluster.target === 'remote' && cluster.compose === undefined && id !== cluster.entry)
    context.out.note(`${cluster.entry} at ${cluster.name} does not lead: asking ${id} at ${node.url}`);
  return node;
}

async function selectedNode(cluster: Cluster, selector: string, selectedBy = '--node'): Promise<TargetNode['node']> {
  const known = cluster.nodes.map(({ id }) => id);
  // The message of `resolveNodes` would offer lists of nodes.
  if (!selectNodes(selector, known, null).ok)
    throw usage(`${selectedBy}: expected one of ${known.join(', ')} or leader, got ${JSON.stringify(selector)}`);
  const ids = await resolveNodes(cluster, selector);
  return onlyNode(cluster, ids, selector, selectedBy);
}

function onlyNode({ nodes }: Cluster, ids: readonly string[], selector: string, selectedBy = '--node'): TargetNode['node'] {
  const node = nodes.find(({ id }) => id === ids[0]);
  if (ids.length === 1 && node !== undefined) return node;
  throw usage(`${selectedBy}: expected one node, got ${JSON.stringify(selector)}, which is ${ids.join(', ') || 'none'}`);
}

async function requireReachable(cluster: Cluster, id: string): Promise<void> {
  if (cluster.target === 'remote') {
    if (id !== cluster.entry) await fetchVerifiedStatus(cluster, id);
    return;
  }
  const { requireRunning } = await import('../cluster/inspect/liveness.ts');
  const observed = await observeNodes(cluster);
  const onThisMachine = observed.filter(({ node, state }) => node.id === id && state !== 'elsewhere');
  requireRunning(cluster.name, onThisMachine, observed);
}

function clientOf(cluster: Cluster, timeoutMs: number | undefined): KvClient {
  const access = accessTo(cluster);
  return new KvClient(timeoutMs === undefined ? access : { ...access, timeoutMs });
}

/** Waits for a slow leader, or for an automatic failover that is under way, and says so. */
export function awaitFailover(context: Context, cluster: Cluster, timeoutMs?: number, withinMs = timeoutMs): Promise<LeaderSearch> {
  return waitForLeader(cluster, {
    during: 'failover',
    withinMs: withinMs ?? failoverTimeoutMs(cluster),
    timeoutMs,
    everyMs: POLL_MS,
    ...interactiveQuery(context),
    reload: () => (cluster.target === 'remote' ? cluster : loadState(cluster.name)),
    onWait: () => context.out.note('no leader: waiting for the failover'),
  });
}

/** Names the nodes that the search for the leader waits for, and lets Ctrl-C end it. */
export function interactiveQuery({ out, signal }: Context): LeaderQuery {
  return { signal, onRetry: (nodes) => out.once('note', `waiting for a response from ${nodes.join(', ')}`) };
}

/** Returns how long a failover may take. An election starts after at most two election timeouts. */
export function failoverTimeoutMs(cluster: Cluster): number {
  return 2 * failoverMsOf(cluster) + TAKEOVER_MS;
}

/** Without a leader nothing can be written, but any node that runs can be read: adds the command for that to the error. */
async function withFollower(error: unknown, cluster: Cluster, readFrom: (id: string) => string): Promise<unknown> {
  if (!(error instanceof KvctlError) || error.code !== 'node_failed' || cluster.target === 'remote') return error;
  const silent = [error.detail.missing].flat();
  const observed = await observeNodes(cluster);
  const running = observed.filter(({ node, state }) => state === 'running' && !silent.includes(node.id)).map(({ node }) => node);
  const best = mostAdvancedOf(await askNodes(running, { timeoutMs: responseTimeoutOf(cluster) }));
  if (best === null) return error;
  const afterwards = `followers can still be read: \`${readFrom(best.node)}\``;
  const text = {
    message: `${error.message}; ${afterwards}`,
    finding: error.finding,
    next: error.next,
    outline: { ...error.outline, afterwards },
  };
  return new KvctlError(error.code, text, error.detail, error);
}

/** Returns one group of ids per selector. Throws the errors of resolveNodes. */
export function resolveGroups(cluster: Cluster, selectors: readonly string[]): Promise<string[][]> {
  return Promise.all(selectors.map((selector) => resolveNodes(cluster, selector)));
}
