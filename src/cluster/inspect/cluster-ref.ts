/**
 * Defines `Cluster`, the cluster that a command works on: one that kvctl has started, which has a state file, or a remote one. A remote
 * cluster is known only by the address of one node (--leader), and by what that node reports about the others. kvctl can send requests to
 * its nodes, but has no access to their processes, files and logs.
 *
 * The addresses that remote nodes use among themselves, such as the names of containers, may not work from here. So the node that the user
 * named keeps that address, unless the name stands for several nodes. Each other node is asked at the first of these:
 * 1. the address that the user gave with --node-url (`nodeUrls`),
 * 2. the address that the nodes publish for clients (PUBLIC_URLS),
 * 3. the address that the nodes use among themselves.
 */

import { KvctlError } from '../../lib/errors.ts';
import { type CommandsFor, suggest } from '../../lib/suggested-command.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { describeMemberChange, type MemberChange } from '../../store/api/members.ts';
import { protocolOf } from '../../store/api/protocol.ts';
import type { StoreName } from '../../store/api/store.ts';
import type { Access } from '../../store/client/handshake-agent.ts';
import { DEFAULT_TIMEOUT_MS, KvClient } from '../../store/client/kv-client.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { UserProject } from '../drivers/compose/user-project.ts';
import { stateName } from '../model/diagnosis.ts';
import { nameOption } from '../spec/names.ts';
import { specFailoverMs } from '../spec/spec.ts';
import type { ClusterState, NodeAddress } from '../state/cluster-state.ts';
import type { ProcessState } from '../state/observe.ts';
import { clusterPaths } from '../state/paths.ts';
import { readState } from '../state/state-file.ts';
import { isNodeOf } from './leader-rules.ts';

/** The options with which the user names a remote cluster. */
export interface RemoteAddress {
  /** URL of any node, preferably the leader. */
  readonly url: string;
  /** The cluster's token. Without it (null) administrative calls only work if the cluster has none. */
  readonly token: string | null;
  /** By node id, the URL at which a node is reached from here. */
  readonly nodeUrls: ReadonlyMap<string, string>;
  /** The options that a suggested command has to repeat; by default only --leader. */
  readonly option?: string;
}

export interface RemoteCluster {
  /** The URL that the user gave, because a remote cluster has no name here; or the project of Compose. */
  readonly name: string;
  readonly target: 'remote';
  readonly token: string | null;
  readonly store: StoreName;
  /** The protocol of the node `entry`. */
  readonly protocol: number;
  /** With the addresses at which they are reached from here. Their logs are not on this machine. */
  readonly nodes: readonly (NodeAddress & { readonly log: null })[];
  /** The id of the node at the URL that the user gave. */
  readonly entry: string;
  /** Identifies the cluster; null before its first start is complete. */
  readonly lineage: string | null;
  /** How long a leader may be silent before another node takes over; 0 without automatic failover. */
  readonly failoverMs: number;
  /** The options that select this cluster in a suggested command, like ` --leader http://…`. */
  readonly option: string;
  /** Set if the configuration names other nodes than `nodes`. */
  readonly memberChange?: MemberChange | undefined;
  /** Set for the containers of the Compose file in the current directory (compose-cluster.ts). */
  readonly compose?: UserProject;
}

/** The containers of `docker compose up`. kvctl starts and stops them, but never creates or removes one. */
export type ProjectCluster = RemoteCluster & { readonly compose: UserProject };

export function isOfProject(cluster: Cluster): cluster is ProjectCluster {
  return cluster.target === 'remote' && cluster.compose !== undefined;
}

/** Unless Docker reports its state, a node counts as running until it does not respond. */
export function remoteProcessOf({ compose }: RemoteCluster, id: string): ProcessState {
  if (compose === undefined) return 'running';
  const container = compose.containers.find((each) => each.id === id);
  return container === undefined || container.url === null ? 'stopped' : container.process;
}

/** A cluster that kvctl started or a remote one, for commands that only send requests to nodes. */
export type Cluster = ClusterState | RemoteCluster;

/** How long a remote node may take to answer, in ms. It may be far away, or behind a slow tunnel. */
export const REMOTE_RESPONSE_TIMEOUT_MS = 3_000;

/** Returns true if kvctl can tell a slow node from one that is paused or down. */
export function areProcessesKnown(cluster: Cluster): boolean {
  return cluster.target !== 'remote' || cluster.compose !== undefined;
}

/** Returns how long a command without --timeout waits for a node that counts as running, in ms. */
export function responseTimeoutOf(cluster: Cluster): number {
  return areProcessesKnown(cluster) ? DEFAULT_TIMEOUT_MS : REMOTE_RESPONSE_TIMEOUT_MS;
}

/** Asks the node at the URL for the other nodes. Throws `unreachable`, and `usage` if `nodeUrls` names an unknown node. */
export async function discoverCluster(
  { url, token, nodeUrls, option = ` --leader ${url}` }: RemoteAddress,
  timeoutMs?: number,
): Promise<RemoteCluster> {
  const answer = await fetchStatus(url, timeoutMs).catch((error: unknown) => {
    throw unreachable(
      error,
      (reason) =>
        `--leader: expected a node at ${url}, got ${reason}: check the address, or if that node is down, give the URL of another one`,
    );
  });
  const ids = answer.members.map(({ id }) => id);
  const unknownId = [...nodeUrls.keys()].find((id) => !ids.includes(id));
  if (unknownId !== undefined)
    throw new KvctlError('usage', `--node-url: expected nodes among ${ids.join(', ')}, got ${JSON.stringify(unknownId)}`);
  const urlOf = (member: NodeStatus['members'][number]) => nodeUrls.get(member.id) ?? member.public_url ?? member.url;
  const entry = answer.members.find(({ id }) => id === answer.node);
  const entryUrl = entry === undefined ? url : await chooseEntryUrl(url, urlOf(entry), answer);
  return {
    name: url,
    target: 'remote',
    token,
    store: answer.store,
    protocol: protocolOf(answer),
    nodes: answer.members.map((member) => ({ id: member.id, url: member === entry ? entryUrl : urlOf(member), log: null })),
    option,
    entry: answer.node,
    lineage: answer.lineage,
    memberChange: answer.member_change,
    failoverMs: answer.failover?.timeout_ms ?? 0,
  };
}

/**
 * Returns the address for further requests to the node that has responded at the user's URL. If that URL stands for several nodes, the
 * next request could reach another one, so the node's own address is used instead, provided that it works from here.
 */
async function chooseEntryUrl(givenUrl: string, ownUrl: string, status: NodeStatus): Promise<string> {
  if (!(await hasSeveralAddresses(givenUrl))) return givenUrl;
  return (await respondsAt(ownUrl, status)) ? ownUrl : givenUrl;
}

/** Returns true for a name like that of a headless service of Kubernetes, with which each connection may reach another node. */
async function hasSeveralAddresses(url: string): Promise<boolean> {
  const { lookup } = await import('node:dns/promises');
  const addresses = await lookup(new URL(url).hostname, { all: true }).catch(() => []);
  // One address for IPv4 and one for IPv6 still mean one node.
  const families = new Set(addresses.map(({ family }) => family));
  return addresses.length > families.size;
}

async function respondsAt(url: string, { lineage, node }: NodeStatus): Promise<boolean> {
  const answer = await fetchStatus(url).catch(() => null);
  return answer !== null && isNodeOf(lineage, node, answer);
}

/** Returns the status of that node. Throws `unreachable`, and `usage` if another node answers at its address. */
export async function fetchVerifiedStatus(cluster: RemoteCluster, id: string, timeoutMs = responseTimeoutOf(cluster)): Promise<NodeStatus> {
  const condition = remoteProcessOf(cluster, id);
  if (condition === 'stopped' || condition === 'paused') {
    const error = new KvctlError('unreachable', `${id} is ${stateName(condition)}`, { node: id });
    const kind = condition === 'paused' ? 'resume' : 'restart';
    throw error.shownAt(commandsFor(cluster), [[{ kind, nodes: [id] }]]);
  }
  const { url } = cluster.nodes.find((node) => node.id === id) as NodeAddress;
  const answer = await fetchStatus(url, timeoutMs).catch((error: unknown) => {
    throw unreachable(error, (reason) => `expected to reach ${id} at ${url}, got ${reason}: ${nodeUrlAdvice([id])}`);
  });
  if (isNodeOf(cluster.lineage, id, answer)) return answer;
  const found = answer.node === id ? `${id} of another cluster (lineage ${answer.lineage}, not ${cluster.lineage})` : answer.node;
  throw new KvctlError('usage', `expected ${id} at ${url}, got ${found}: ${nodeUrlAdvice([id])}`);
}

/** Returns the advice for nodes that are not reached at the addresses known for them. */
export function nodeUrlAdvice(ids: readonly string[]): string {
  return `say where ${ids.length === 1 ? 'it is' : 'they are'} reached from here by --node-url ${ids.map((id) => `${id}=URL`).join(',')}`;
}

/**
 * Returns the option that selects the cluster in a suggested command: ` -n lab`, ` --leader http://…`, or nothing for the default cluster.
 */
export function optionOf(cluster: Cluster): string {
  return cluster.target === 'remote' ? cluster.option : nameOption(cluster.name);
}

export function commandsFor(cluster: Cluster): CommandsFor {
  const option = optionOf(cluster);
  if (cluster.target !== 'remote') return { option, hasProcesses: true };
  const { compose, memberChange, nodes } = cluster;
  const commands = { option, hasProcesses: false, removedNodes: memberChange?.removed };
  if (compose === undefined) return commands;
  const misconfiguredNodes = compose.containers.filter(({ hasRefusedSetting }) => hasRefusedSetting).map(({ id }) => id);
  const nodesWithoutContainer = nodes.map(({ id }) => id).filter((id) => !compose.containers.some((container) => container.id === id));
  return { ...commands, compose: compose.command, misconfiguredNodes, nodesWithoutContainer };
}

/** Returns a warning if the configured members differ from the stored ones. kvctl itself never changes those of a cluster. */
export function memberWarnings(cluster: Cluster): string[] {
  if (cluster.target !== 'remote' || cluster.memberChange === undefined) return [];
  return [describeMemberChange(cluster.memberChange, cluster.compose?.command)];
}

/** Returns a sentence if WRITE_QUORUM of the containers differs from the quorum in force; otherwise null. */
export function describeUnusedQuorumVariable(cluster: Cluster, quorum: number | null): string | null {
  const configured = isOfProject(cluster) ? configuredQuorumOf(cluster.compose) : null;
  if (configured === null || quorum === null || configured === quorum) return null;
  const finding = `WRITE_QUORUM is ${configured}, but quorum ${quorum} is in force, because the variable applies only when its value changes`;
  return `${finding}: ${suggest(`quorum ${configured}`)} returns to it`;
}

/** Returns null if WRITE_QUORUM is not set, or if the running containers disagree. */
function configuredQuorumOf({ containers }: UserProject): number | null {
  const running = containers.filter(({ process }) => process === 'running');
  const values = new Set(running.map(({ environment }) => environment.get('WRITE_QUORUM')?.trim()));
  const [text = ''] = values;
  return values.size === 1 && /^\d+$/.test(text) ? Number(text) : null;
}

/** Returns what a client needs to recognise the nodes of the cluster. */
export function accessTo(cluster: Cluster): Access {
  const { token, protocol } = cluster;
  const isGateway = traitsOf(storeOf(cluster)).hasGateway;
  // A remote cluster has no state file, so the client gets no list of the nodes to expect.
  if (cluster.target === 'remote') {
    const stopped = cluster.nodes.filter(({ id }) => remoteProcessOf(cluster, id) === 'stopped');
    return { token, protocol, isGateway, stoppedUrls: stopped.map(({ url }) => url) };
  }
  return { token, protocol, isGateway, nodes: cluster.nodes.map(({ id, url }) => ({ id, url })) };
}

export function storeOf(cluster: Cluster): StoreName {
  return cluster.target === 'remote' ? cluster.store : cluster.spec.store;
}

/** Returns how long a leader may be silent before another node takes over by itself; 0 if only an operator changes the leader. */
export function failoverMsOf(cluster: Cluster): number {
  return cluster.target === 'remote' ? cluster.failoverMs : specFailoverMs(cluster.spec);
}

/** Returns the leader that the state file records. A failover does not update it. */
export function recordedLeaderOf(cluster: Cluster): string | null {
  return cluster.target === 'remote' ? null : (cluster.nodes.find(({ role }) => role === 'leader')?.id ?? null);
}

function fetchStatus(url: string, timeoutMs = REMOTE_RESPONSE_TIMEOUT_MS): Promise<NodeStatus> {
  return new KvClient({ timeoutMs }).status(url);
}

/** Adds the address and advice to a network error. Other errors are returned as they are, because they explain themselves. */
function unreachable(error: unknown, sentence: (reason: string) => string): unknown {
  if (!(error instanceof KvctlError) || error.detail.reason === undefined) return error;
  return new KvctlError('unreachable', { message: sentence(error.detail.reason), isDiagnosed: true }, error.detail, error);
}

/** Returns the cluster with its present processes, because nodes may have been restarted since it was read. */
export function reloadCluster(cluster: Cluster): Cluster {
  const state = cluster.target === 'remote' ? null : readState(clusterPaths(cluster.name));
  // Another token means that a new cluster has taken the name.
  return state?.token === cluster.token ? state : cluster;
}
