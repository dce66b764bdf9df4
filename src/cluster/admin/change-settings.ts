/**
 * Changes the write quorum, the simulated network and the leader of a running cluster.
 *
 * Invariant: quorum and network belong to the cluster, not to the node that leads it. The nodes store the quorum themselves. A
 * change of the network is made at the leader, sent to the other nodes, one of which may lead next, and recorded in the state
 * file for nodes that are restarted.
 */

import { traitsOf } from '../../databases/traits.ts';
import { delaysByNode, formatDelaysByNode } from '../../lib/delay-plan.ts';
import type { NetworkRequest, NetworkResponse, PromoteRequest, PromoteResponse } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import { accessTo, type Cluster, storeOf } from '../inspect/cluster-ref.ts';
import { rethrowWithHint } from '../inspect/liveness.ts';
import { linksFrom, networkAt, type Settings, settingsWith, withLinks } from '../spec/runtime-settings.ts';
import { type LockOptions, withLock } from '../state/lock.ts';
import { clusterPaths } from '../state/paths.ts';
import { type ClusterState, loadState, type NodeAddress, withLeader, writeState } from '../state/state-file.ts';

/** The cluster, the node that the change is made at, and a client for both. */
export interface ChangedAt {
  readonly cluster: Cluster;
  readonly client: KvClient;
  readonly node: { readonly id: string; readonly url: string };
  readonly signal: AbortSignal;
}

/** How long a change that has succeeded waits for another command's lock before it gives up noting it, in ms. */
const NOTE_MS = 1_000;
/** How long a node may take to be told of a change that another one has made already, in ms. */
const TELL_MS = 2_000;

/**
 * Throws like the node. If too few nodes answer, the error says what helps.
 * @returns `isKept` false if a database will start with the old quorum, because the new one could not be recorded. Nodes of kvctl
 * store it themselves.
 */
export async function changeQuorum(
  { cluster, client, node, signal }: ChangedAt,
  quorum: number,
  isForced = false,
): Promise<{ readonly write_quorum: number; readonly previous: number; readonly isKept: boolean }> {
  const answer = await client
    .setQuorum(node.url, quorum, isForced ? { force: true } : {})
    .catch((error: unknown) => rethrowWithHint(error, cluster, quorum));
  const isNoted = await changeState(cluster, { signal }, (state) => ({
    ...state,
    spec: { ...state.spec, quorum },
    ...(state.run === undefined ? {} : { run: { ...state.run, quorum } }),
  }));
  return { ...answer, isKept: isNoted || !traitsOf(storeOf(cluster)).hasGateway };
}

/**
 * Sets the quorum for a measurement, and returns the previous one. Unless it is lower, it takes effect at once, even if most
 * nodes are down. The next leader may not know it, which loses nothing.
 */
export async function setMeasuredQuorum(client: KvClient, leaderUrl: string, quorum: number): Promise<number> {
  const { write_quorum: before } = await client.status(leaderUrl);
  const isLower = before !== null && quorum < before;
  return (await client.setQuorum(leaderUrl, quorum, isLower ? {} : { force: true })).previous;
}

/** Makes the node the leader, with the quorum and the network that are in force. */
export async function promote({ cluster, client, node, signal }: ChangedAt, request: PromoteRequest): Promise<PromoteResponse> {
  const answer = await client.promote(node.url, request);
  if (request.dry_run || cluster.target === 'remote') return answer;
  await changeState(cluster, { signal }, (state) =>
    withLeader({ ...state, spec: { ...state.spec, quorum: answer.write_quorum } }, answer.node),
  );
  // It was told of each change, unless it was paused or cut off then.
  if (!traitsOf(cluster.spec.store).hasGateway) await tellNetwork(loadState(cluster.name), [node.id]);
  return answer;
}

/**
 * Changes the network between the leader and its followers.
 * @returns `isKept` false if it could not be noted, so that nodes that are started again return to the old one
 */
export async function changeNetwork(
  { cluster, client, node: leader, signal }: ChangedAt,
  request: NetworkRequest,
): Promise<{ readonly answer: NetworkResponse; readonly isKept: boolean }> {
  const answer = await client.setNetwork(leader.url, request);
  const isOfDatabase = traitsOf(storeOf(cluster)).hasGateway;
  const isKept = await changeState(cluster, { signal }, (state) => {
    // The leader may have settings that it got over HTTP. A database reports a constant for each follower instead of a distribution.
    const others = state.run?.links ?? (isOfDatabase ? {} : answer.nodes);
    const settings = withLinks(withLinks(recorded(state), others), request.nodes ?? {});
    const seed = request.seed ?? state.run?.seed ?? answer.seed;
    const run = state.run === undefined ? {} : { run: { ...state.run, seed, links: Object.fromEntries(settings.links) } };
    return { ...withNetwork(state, settings, seed), ...run };
  });
  // A database has one process for all links.
  if (isOfDatabase) return { answer, isKept };
  const told = new KvClient({ ...accessTo(cluster), timeoutMs: TELL_MS });
  const tell = ({ id, url }: Cluster['nodes'][number]) => {
    // They get the leader's whole network, because they may have missed earlier changes. Settings for all nodes apply to the
    // leader, too.
    const { [id]: _, ...links } = answer.nodes;
    const nodes = Object.entries(links).map(([other, { delay, loss }]) => [other, { delay, loss }] as const);
    const forAll = request.nodes?.['*'];
    return told.setNetwork(url, { ...request, nodes: { ...(forAll === undefined ? {} : { '*': forAll }), ...Object.fromEntries(nodes) } });
  };
  // A node that is down gets the settings when it is started, or promoted. Another program may have its port.
  const down =
    cluster.target === 'remote' ? [] : (await observeNodes(cluster)).flatMap(({ node, state }) => (state === 'stopped' ? node.id : []));
  await Promise.allSettled(cluster.nodes.filter(({ id }) => id !== leader.id && !down.includes(id)).map(tell));
  return { answer, isKept };
}

/**
 * Sends restarted nodes the settings that their environment lacks. The environment of a container dates from its creation, and
 * none contains the loss of messages or cut links. The nodes have stored the quorum.
 */
export async function pushSettings(state: ClusterState, ids: readonly string[], leader: string): Promise<void> {
  const { spec, loss, cut } = state;
  const isKnown = spec.target === 'local' && loss === undefined && cut === undefined;
  // One process has all links of a database.
  if (!isKnown) await tellNetwork(state, traitsOf(spec.store).hasGateway ? [leader] : ids, true);
}

/** Sets the quorum of the spec, if another one is in force. A database is started with it. */
export async function pushQuorum(state: ClusterState, leader: string): Promise<void> {
  const { spec, nodes } = state;
  const url = nodes.find(({ id }) => id === leader)?.url;
  if (url === undefined || traitsOf(spec.store).hasGateway) return;
  const client = new KvClient(accessTo(state));
  if ((await client.status(url)).write_quorum !== spec.quorum) await client.setQuorum(url, spec.quorum);
}

/** Sends nodes that were unreachable the changes of `kvctl network` since the start of the cluster, because one of them may lead next. */
export async function reapplySettings(state: ClusterState, ids: readonly string[]): Promise<void> {
  if (state.asked !== undefined && !traitsOf(state.spec.store).hasGateway) await tellNetwork(state, ids).catch(() => undefined);
}

async function tellNetwork(state: ClusterState, ids: readonly string[], hasCuts = false): Promise<void> {
  const { nodes, spec } = state;
  const settings = recorded(state);
  const client = new KvClient(accessTo(state));
  const tell = async ({ id, url }: ClusterState['nodes'][number]) => {
    const { seed } = await client.setNetwork(url, { nodes: hasCuts ? networkAt(settings, id) : linksFrom(settings, id) });
    // Setting it begins all delays again, also if it is the same.
    if (seed !== spec.seed) await client.setNetwork(url, { seed: spec.seed });
  };
  await Promise.all(nodes.filter(({ id }) => ids.includes(id)).map(tell));
}

/** Returns the settings in force: the leader has the links to its followers, and a follower the one to the leader. */
export async function settingsInForce(
  { leader, nodes }: { readonly leader: NodeAddress; readonly nodes: readonly NodeAddress[] },
  client: KvClient,
): Promise<Settings> {
  const followers = nodes.filter(({ id }) => id !== leader.id);
  const [{ write_quorum: quorum }, own, theirs] = await Promise.all([
    client.quorum(leader.url),
    client.network(leader.url),
    // One of them may be paused.
    Promise.any(followers.map(({ url }) => client.network(url))).catch(() => null),
  ]);
  const links = Object.entries({ ...theirs?.nodes, ...own.nodes }).map(([id, { delay, loss }]) => [id, { delay, loss }] as const);
  return { ...settingsWith(quorum, []), links: new Map(links) };
}

/** Returns the settings of the state file, for nodes that are started again. */
export function recorded({ spec, nodes, loss = {}, cut = [] }: ClusterState): Settings {
  const ids = nodes.map(({ id }) => id);
  const losses = Object.fromEntries(Object.entries(loss).map(([id, share]) => [id, { loss: share }]));
  return { ...withLinks(settingsWith(spec.quorum, delaysByNode(spec.delay, ids)), losses), cut: new Map(cut.map((way) => [way, true])) };
}

function withNetwork({ loss: _, ...state }: ClusterState, settings: Settings, seed: number): ClusterState {
  const links = [...settings.links];
  const delay = formatDelaysByNode(new Map(links.map(([id, link]) => [id, link.delay])));
  const lossy = links.flatMap(([id, { loss }]) => (loss > 0 ? [[id, loss] as const] : []));
  return {
    ...state,
    asked: state.asked ?? { delay: state.spec.delay, seed: state.spec.seed },
    spec: { ...state.spec, delay, seed },
    ...(lossy.length === 0 ? {} : { loss: Object.fromEntries(lossy) }),
  };
}

/**
 * Changes the state file. Returns false if that fails: on a full disk, or if another command holds the lock for longer than
 * `timeoutMs`. The next start then uses the old setting.
 */
export async function changeState(
  cluster: Cluster,
  options: Pick<LockOptions, 'signal' | 'timeoutMs'>,
  change: (state: ClusterState) => ClusterState,
): Promise<boolean> {
  if (cluster.target === 'remote') return true;
  const paths = clusterPaths(cluster.name);
  try {
    await withLock(paths.lock, { doing: 'kvctl', timeoutMs: NOTE_MS, ...options }, async () => {
      writeState(paths, change(loadState(cluster.name)));
    });
    return true;
  } catch {
    return false;
  }
}
