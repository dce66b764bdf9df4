/**
 * Changes the write quorum, the simulated network and the leader of a running cluster.
 *
 * A *link* is the simulated connection to one node, with its delay and its loss of messages. The *spec* is the part of the state file that
 * has the options of `kvctl up`. During a benchmark, the field `run` of the state file has the backup.
 *
 * Invariant: quorum and network belong to the cluster, not to the node that leads it. The nodes, or their gateway, store the quorum. A
 * change of the network is made at the leader, sent to the other nodes, one of which may lead next, and recorded in the state
 * file for nodes that are restarted.
 *
 * A change during a benchmark is also recorded in the backup that the benchmark restores at its end (backup-store.ts).
 */

import { traitsOf } from '../../databases/traits.ts';
import { delaysByNode, formatDelaysByNode } from '../../lib/delay-plan.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { NetworkRequest, NetworkResponse, NodeStatus, PromoteRequest, PromoteResponse } from '../../store/api/api.ts';
import type { StoreName } from '../../store/api/store.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import { accessTo, type Cluster, storeOf } from '../inspect/cluster-ref.ts';
import { rethrowWithHint } from '../inspect/liveness.ts';
import { decodeLinks, encodeLinks, type RuntimeSettings, settingsWith, withLinks } from '../spec/runtime-settings.ts';
import { specDelays } from '../spec/spec.ts';
import { type ClusterState, type NodeAddress, type SettingsBackup, withLeader } from '../state/cluster-state.ts';
import { idsIn } from '../state/observe.ts';
import { loadState } from '../state/state-file.ts';
import { findBenchmark, updateBackup, withLockForChange } from './backup-store.ts';
import { changeState } from './change-state.ts';
import { correctVerdictOfOlderNode, forcedQuorumWarning, refuseReplacedLeader } from './promotion-checks.ts';
import { type SettingsPart, sendSettings } from './send-settings.ts';

/** The cluster, the node that gets the request for the change, and a client. */
export interface ChangeTarget {
  readonly cluster: Cluster;
  readonly client: KvClient;
  readonly node: { readonly id: string; readonly url: string };
  readonly signal: AbortSignal;
}

/** Timeout for sending a follower a change that the leader has made already. */
const FOLLOWER_TIMEOUT_MS = 2_000;

interface ChangedQuorum {
  readonly write_quorum: number;
  readonly previous: number;
}

interface ConfirmedQuorum {
  readonly quorum: number;
  /** The quorum before the change, as the leader reported it. The state file lacks a change that was made over HTTP. */
  readonly previous: number;
  readonly isForced: boolean;
}

/**
 * Returns the state after a leader has confirmed a quorum.
 *
 * A forced change does not wait until a majority has stored it. If quorum 3 is forced down to 1 on n1, the other nodes may still assume
 * 3, and call a promotion safe that loses writes of quorum 1. So the field `forced` records the leader and the lowest quorum that was
 * forced on it, for the warning of promotion-checks.ts.
 */
export function stateAfterQuorumChange(state: ClusterState, leader: string, { quorum, previous, isForced }: ConfirmedQuorum): ClusterState {
  const { forced: earlier, ...otherFields } = state;
  const changed: ClusterState = { ...otherFields, spec: { ...state.spec, quorum } };
  // After an unforced change, a majority has stored the earlier quorums, too, so the record is dropped.
  if (!isForced) return changed;

  // A forced change that does not lower the quorum adds no risk, but it does not end an earlier one either.
  if (quorum >= previous) return earlier === undefined ? changed : { ...changed, forced: earlier };
  // The record has room for one leader. The writes of an earlier leader were already kept or lost when the present one took over.
  const lowest = earlier?.leader === leader ? Math.min(earlier.quorum, quorum) : quorum;
  return { ...changed, forced: { leader, quorum: lowest } };
}

export interface RecordedChange {
  /** Null if the change was recorded in the state file; otherwise the consequence and the cause. */
  readonly warning: string | null;
}

interface ChangedNetwork extends RecordedChange {
  readonly answer: NetworkResponse;
}

/** Throws the node's error. If too few nodes respond, a hint is added to it. */
export async function changeQuorum(
  { cluster, client, node, signal }: ChangeTarget,
  quorum: number,
  isForced = false,
): Promise<ChangedQuorum> {
  const change = async (): Promise<ChangedQuorum> => {
    const answer = await client.setQuorum(node.url, quorum, isForced ? { force: true } : {});
    // `typed_quorums` lists the quorums that the user has set with `kvctl quorum` during the benchmark.
    await updateBackup(cluster, ({ typed_quorums: typed = [] }) => ({ quorum, typed_quorums: [...typed, quorum] }));
    // A failure to write the state file gives no warning here, because the nodes store the quorum themselves. Only the gateway of an
    // earlier version needs the quorum of the state file, after a restart.
    await changeState(cluster, { signal }, (state) =>
      stateAfterQuorumChange(state, node.id, { quorum, previous: answer.previous, isForced }),
    );
    return answer;
  };
  return withLockForChange(cluster, change, signal).catch((error: unknown) => rethrowWithHint(error, cluster, quorum));
}

/**
 * Sets the quorum for a measurement, and returns the previous one. A quorum that is not lower is forced, so it takes effect at
 * once even if most nodes are down. That is safe: a next leader that missed the change only assumes a lower quorum.
 * @param isForced true to force a lower quorum, too
 */
export async function setMeasuredQuorum(client: KvClient, leaderUrl: string, quorum: number, isForced = false): Promise<number> {
  const { write_quorum: before } = await client.status(leaderUrl);
  const isLower = before !== null && quorum < before;
  const options = isForced || !isLower ? { force: true } : {};
  const { previous } = await client.setQuorum(leaderUrl, quorum, options);
  return previous;
}

/**
 * On a database, the timeout of a promotion limits only the catch-up. The gateway also waits for silent nodes before it, and afterwards
 * for the old primary to stop and for the replicas to follow. Each of these steps has a limit of a few seconds.
 */
const GATEWAY_OVERRUN_MS = 30_000;

export interface Promoted {
  readonly response: PromoteResponse;
  readonly wasLeader: boolean;
  readonly warnings: readonly string[];
}

/** Makes the node the leader, with the quorum and the network that are in force. */
export async function promote({ cluster, client, node, signal }: ChangeTarget, request: PromoteRequest): Promise<Promoted> {
  const before = await client.status(node.url);
  await refuseReplacedLeader(cluster, before);
  const overrunMs = isDatabase(before.store) ? GATEWAY_OVERRUN_MS : 0;
  const received = await client.promote(node.url, request, overrunMs).catch(async (error: unknown) => {
    if (!(error instanceof KvctlError)) throw error;
    const { refineNextSteps } = await import('../inspect/advice.ts');
    throw await refineNextSteps(error, cluster);
  });
  // Only a leader that accepts writes has the phase `open`.
  const wasLeader = before.phase === 'open';
  // A response says whether the promotion may lose writes. kvctl's own node of an older version wrongly denies that in every dry run with
  // --force, so its verdict is computed again.
  const isVerdictReliable = wasLeader || isDatabase(before.store);
  const response = isVerdictReliable ? received : correctVerdictOfOlderNode(received, request);

  const promotion = { id: node.id, before, request, response };
  const recordingFailure = request.dry_run ? null : await recordPromotion(cluster, promotion, signal);
  const warnings = [forcedQuorumWarning(cluster, response), notRecordedWarning('the new leader could not be recorded', recordingFailure)];
  return { response, wasLeader, warnings: warnings.filter((warning) => warning !== null) };
}

interface CompletedPromotion {
  readonly id: string;
  /** The status of the node before its promotion. */
  readonly before: NodeStatus;
  readonly request: PromoteRequest;
  readonly response: PromoteResponse;
}

/** Updates the backup, the state file and the links of the new leader. Returns why the state file was not written; otherwise null. */
async function recordPromotion(cluster: Cluster, promotion: CompletedPromotion, signal: AbortSignal): Promise<string | null> {
  const { quorum } = promotion.request;
  if (quorum !== undefined) await withLockForChange(cluster, () => updateBackup(cluster, () => ({ quorum })));
  // A remote cluster has no state file.
  if (cluster.target === 'remote') return null;
  const failure = await changeState(cluster, { signal }, (state) => stateAfterPromotion(state, promotion));
  await sendLinksToNewLeader(cluster, promotion.id);
  return failure;
}

/** A promotion of the node that already leads can change only the quorum. */
function stateAfterPromotion(state: ClusterState, { id, before, request, response }: CompletedPromotion): ClusterState {
  const wasLeader = before.phase === 'open';
  const hasChangedNothing = wasLeader && response.write_quorum === before.write_quorum;
  if (hasChangedNothing) return withLeader(state, response.node);
  const confirmed = {
    quorum: request.quorum ?? state.spec.quorum,
    previous: before.write_quorum ?? state.spec.quorum,
    // At the node that already leads, `force` applies to the change of the quorum. At any other node, it permits an unsafe promotion.
    isForced: wasLeader && request.force === true,
  };
  return withLeader(stateAfterQuorumChange(state, id, confirmed), response.node);
}

/** The new leader has missed the changes that were made while it was paused or cut off. A benchmark sends its links itself. */
async function sendLinksToNewLeader(cluster: ClusterState, leader: string): Promise<void> {
  if (isDatabase(cluster.spec.store)) return;
  await withLockForChange(cluster, async () => {
    if (findBenchmark(cluster) === null) await sendSettingsOfStateFile(loadState(cluster.name), [leader], ['links']);
  });
}

/** Changes the network between the leader and its followers. */
export function changeNetwork({ cluster, client, node: leader, signal }: ChangeTarget, request: NetworkRequest): Promise<ChangedNetwork> {
  const change = async (): Promise<ChangedNetwork> => {
    const answer = await client.setNetwork(leader.url, request);
    await updateBackup(cluster, (backup) => backupAfterNetworkChange(backup, request));
    const failure = await changeState(cluster, { signal }, (state) => stateAfterNetworkChange(state, request, answer));
    await sendToFollowers(cluster, leader, (id) => requestForFollower(id, request, answer));
    return { answer, warning: notRecordedWarning('nodes that are started again will have the old network', failure) };
  };
  return withLockForChange(cluster, change, signal);
}

/** Changes the network at each follower that responds, because one of them may lead next. */
export async function sendToFollowers(cluster: Cluster, leader: NodeAddress, requestFor: (id: string) => NetworkRequest): Promise<void> {
  // A database has one process for all links.
  if (isDatabase(storeOf(cluster))) return;
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: FOLLOWER_TIMEOUT_MS });
  // Skip stopped nodes: another program may have their ports, and they get the settings when they are started or promoted.
  const observed = cluster.target === 'remote' ? [] : await observeNodes(cluster);
  const skipped = [leader.id, ...idsIn(observed, 'stopped')];
  const followers = cluster.nodes.filter(({ id }) => !skipped.includes(id));
  await Promise.allSettled(followers.map(({ id, url }) => client.setNetwork(url, requestFor(id))));
}

function backupAfterNetworkChange(backup: SettingsBackup, request: NetworkRequest): Partial<SettingsBackup> {
  const { links } = withLinks({ links: decodeLinks(backup.links) }, request.nodes ?? {});
  return { seed: request.seed ?? backup.seed, links: encodeLinks(links), network_changes: (backup.network_changes ?? 0) + 1 };
}

/**
 * Returns the state with a change of the network. The links come from three sources, of which the later overrides the earlier: the state
 * file, the links that the user had before the change, and the request.
 */
function stateAfterNetworkChange(state: ClusterState, request: NetworkRequest, ofLeader: NetworkResponse): ClusterState {
  // The leader may have links and a seed that it got over HTTP, and that the state file lacks. But during a benchmark it has those of
  // the benchmark, and a database reports a constant for each follower instead of a distribution.
  const userLinks = state.run?.links ?? (isDatabase(state.spec.store) ? {} : ofLeader.nodes);
  const userSeed = state.run?.seed ?? ofLeader.seed;
  const settings = withLinks(withLinks(recordedSettings(state), userLinks), request.nodes ?? {});
  const seed = request.seed ?? userSeed;
  return stateWithNetwork(state, settings, seed);
}

/**
 * Returns the request that repeats a change at a follower. It has the leader's links to all other followers, because this follower may
 * have missed earlier changes. A setting for all nodes (`*`) is passed on, so that it also applies to the follower's link to the leader.
 */
function requestForFollower(follower: string, request: NetworkRequest, ofLeader: NetworkResponse): NetworkRequest {
  const otherLinks = Object.entries(ofLeader.nodes).filter(([id]) => id !== follower);
  const nodes = Object.fromEntries(otherLinks.map(([id, { delay, loss }]) => [id, { delay, loss }]));
  const forAll = request.nodes?.['*'];
  return { ...request, nodes: forAll === undefined ? nodes : { '*': forAll, ...nodes } };
}

/** A database is reached through one gateway process, which has all links. */
function isDatabase(store: StoreName): boolean {
  return traitsOf(store).hasGateway;
}

/**
 * Sends restarted nodes the settings that their environment lacks. The environment of a container dates from its creation, and
 * none contains the loss of messages or cut links. The nodes have stored the quorum.
 */
export async function sendSettingsAfterStart(state: ClusterState, ids: readonly string[]): Promise<void> {
  const { spec, loss, cut } = state;
  const hasEnvironmentAllSettings = spec.target === 'local' && loss === undefined && cut === undefined;
  if (hasEnvironmentAllSettings) return;
  // A gateway that has started again has lost the links of all nodes.
  const receivers = isDatabase(spec.store) ? state.nodes.map(({ id }) => id) : ids;
  await sendSettingsOfStateFile(state, receivers, ['links', 'cuts']);
}

/** Sets the quorum of the spec, if another one is in force. */
export async function setSpecQuorum(state: ClusterState, leader: string): Promise<void> {
  const { spec, nodes } = state;
  const url = nodes.find(({ id }) => id === leader)?.url;
  if (url === undefined) return;
  const client = new KvClient(accessTo(state));
  if ((await client.status(url)).write_quorum !== spec.quorum) await client.setQuorum(url, spec.quorum);
}

/** Sends nodes that were unreachable the changes of `kvctl network` since the start of the cluster, because one of them may lead next. */
export async function sendMissedNetwork(state: ClusterState, ids: readonly string[]): Promise<void> {
  // The first `kvctl network` saves the original delay and seed in `asked`.
  const wasNetworkChanged = state.asked !== undefined;
  if (wasNetworkChanged && !isDatabase(state.spec.store)) await sendSettingsOfStateFile(state, ids, ['links']).catch(() => undefined);
}

/** Sends these nodes the settings and the seed of the state file. */
async function sendSettingsOfStateFile(state: ClusterState, ids: readonly string[], parts: readonly SettingsPart[]): Promise<void> {
  const { seed } = state.spec;
  const settings = recordedSettings(state);
  const client = new KvClient(accessTo(state));
  const send = async (node: NodeAddress) => {
    await sendSettings(client, node, settings, parts);
    // Setting the seed restarts the sequence of delays, even if the seed is the same.
    if ((await client.network(node.url)).seed !== seed) await client.setNetwork(node.url, { seed });
  };
  await Promise.all(state.nodes.filter(({ id }) => ids.includes(id)).map(send));
}

/** Returns the settings in force: the leader has the links to its followers, and a follower the one to the leader. */
export async function settingsInForce(
  { leader, nodes }: { readonly leader: NodeAddress; readonly nodes: readonly NodeAddress[] },
  client: KvClient,
): Promise<RuntimeSettings> {
  const followers = nodes.filter(({ id }) => id !== leader.id);
  const [{ write_quorum: quorum }, ofLeader, ofFollower] = await Promise.all([
    client.quorum(leader.url),
    client.network(leader.url),
    // One of them may be paused.
    Promise.any(followers.map(({ url }) => client.network(url))).catch(() => null),
  ]);
  return { ...settingsWith(quorum, new Map()), links: decodeLinks({ ...ofFollower?.nodes, ...ofLeader.nodes }) };
}

/** Returns the settings of the state file, for nodes that are started again. */
export function recordedSettings({ spec, nodes, loss = {}, cut = [] }: ClusterState): RuntimeSettings {
  const ids = nodes.map(({ id }) => id);
  const losses = Object.fromEntries(Object.entries(loss).map(([id, fraction]) => [id, { loss: fraction }]));
  const settings = withLinks(settingsWith(spec.quorum, delaysByNode(specDelays(spec), ids)), losses);
  return { ...settings, cut: new Map(cut.map((direction) => [direction, true])) };
}

function stateWithNetwork({ loss: _, ...state }: ClusterState, settings: RuntimeSettings, seed: number): ClusterState {
  const links = Object.entries(encodeLinks(settings.links));
  const delay = formatDelaysByNode(new Map(links.map(([id, link]) => [id, link.delay])));
  const lossy = links.filter(([, link]) => link.loss > 0);
  const changed: ClusterState = {
    ...state,
    // The first change saves the delay and the seed that `kvctl up` was given.
    asked: state.asked ?? { delay: state.spec.delay, seed: state.spec.seed },
    spec: { ...state.spec, delay, seed },
  };
  if (lossy.length > 0) changed.loss = Object.fromEntries(lossy.map(([id, link]) => [id, link.loss]));
  return changed;
}

function notRecordedWarning(consequence: string, failure: string | null): string | null {
  return failure === null ? null : `${consequence}; repeat this change later. The state file was not written: ${failure}`;
}
