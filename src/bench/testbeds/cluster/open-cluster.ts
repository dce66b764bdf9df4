/**
 * Opens the cluster on which an experiment runs, and restores it afterwards. A cluster that was started for the experiment is removed
 * with its data; one that was running before gets back its quorum, its delays and its seed.
 *
 * The caller that opens a cluster must close it, however the experiment ends.
 * If opening fails, everything that was started is removed first.
 */

import { setMeasuredQuorum, settingsInForce } from '../../../cluster/admin/change-settings.ts';
import type { ControlledCluster } from '../../../cluster/admin/controlled-cluster.ts';
import { backUpSettings, dropSettingsBackup, type SettingsBefore, settingsBeforeKilled } from '../../../cluster/admin/settings-backup.ts';
import { seldomUsedPort } from '../../../cluster/drivers/ports.ts';
import { observeNodes } from '../../../cluster/drivers/select-driver.ts';
import { accessTo, areProcessesKnown, type Cluster, failoverMsOf, optionOf, storeOf } from '../../../cluster/inspect/cluster-ref.ts';
import { findLeader, type LeaderQuery, noResponseError, requireLeader } from '../../../cluster/inspect/leader.ts';
import { recoveryHints, rethrowWithHint } from '../../../cluster/inspect/liveness.ts';
import type { LaunchOptions } from '../../../cluster/lifecycle/options.ts';
import { startTemporary } from '../../../cluster/lifecycle/temporary.ts';
import { decodeLinks, encodeLinks, linksFrom } from '../../../cluster/spec/runtime-settings.ts';
import type { ClusterSpec } from '../../../cluster/spec/spec.ts';
import type { NodeAddress } from '../../../cluster/state/state-file.ts';
import { traitsOf } from '../../../databases/traits.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { majorityOf } from '../../../lib/majority.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import type { NetworkRequest, NetworkResponse } from '../../../store/api/api.ts';
import { KvClient } from '../../../store/client/kv-client.ts';
import type { ClusterView } from '../../plan/plan.ts';
import { newPrefix, removeBenchmarkKeys } from './benchmark-keys.ts';

/** How long a node may take to report its settings, in ms. */
const RESPONSE_TIMEOUT_MS = 5_000;

export interface ExperimentCluster extends ControlledCluster {
  readonly client: KvClient;
  /** How the nodes run on this machine; `unknown` for those of --leader. */
  readonly place: 'processes' | 'containers' | 'unknown';
  /**
   * True if another node may lead at any time, because others use the cluster, too, or because its nodes replace a leader by themselves.
   */
  readonly mayChangeLeader: boolean;
  readonly followers: readonly NodeAddress[];
  /** The beginning of the names of all keys that a load writes. */
  readonly keyPrefix: string;
  /**
   * Call before raising the quorum. Throws `node_failed`, with a remedy, if too few nodes are up to lower it again afterwards. Never throws
   * for a temporary cluster, because its quorum is not restored.
   */
  requireRestorable(): Promise<void>;
  /**
   * Removes a temporary cluster, or restores the settings of one that was running before. Never throws, but returns a message for each
   * setting that it could not restore, and for each that another client changed.
   * @param lastApplied the settings that the run applied last; null if it changed none
   */
  close(lastApplied: RunSettings | null): Promise<string[]>;
}

/** The quorum, the delays and losses, and the seed of a cluster. */
export interface RunSettings {
  readonly quorum: number;
  readonly network: NetworkResponse;
}

export interface OpenOptions extends Pick<LaunchOptions, 'entry' | 'waitTimeoutMs' | 'onStep'> {
  readonly signal: AbortSignal;
}

/** Starts a cluster for the experiment. Throws what `up` throws; then nothing is left except the logs that the error names. */
export async function startTemporaryCluster(spec: ClusterSpec, options: OpenOptions): Promise<ExperimentCluster> {
  const { state, remove } = await startTemporary(spec, { ...options, firstPort: seldomUsedPort() });
  const { entry, waitTimeoutMs } = options;
  const nodes = state.nodes.map(({ id, url }) => ({ id, url }));
  const access = accessTo(state);
  return withFollowers({
    name: spec.name,
    access,
    store: spec.store,
    place: placeOf(state),
    mayChangeLeader: failoverMsOf(state) > 0,
    entry,
    waitTimeoutMs,
    client: new KvClient(access),
    nodes,
    leader: nodes[0] as NodeAddress,
    keyPrefix: '',
    requireRestorable: async () => undefined,
    close: remove,
  });
}

/** Opens a cluster that is already running, and backs up its settings before anything changes them. Throws like viewRunningCluster. */
export async function openRunningCluster(cluster: Cluster): Promise<ExperimentCluster> {
  const access = accessTo(cluster);
  const client = new KvClient(access);
  const initialLeader = await requireOpenLeader(cluster);
  const before: SettingsBefore = {
    leader: initialLeader,
    seed: (await client.network(initialLeader.url)).seed,
    // If all followers are paused, none of them reports its link to the leader.
    ...(await settingsInForce({ ...cluster, leader: initialLeader }, new KvClient({ ...access, timeoutMs: RESPONSE_TIMEOUT_MS }))),
  };
  await backUpSettings(cluster, before);
  const opened: ExperimentCluster = withFollowers({
    name: cluster.name,
    access,
    store: storeOf(cluster),
    place: placeOf(cluster),
    isRemote: cluster.target === 'remote',
    mayChangeLeader: true,
    client,
    nodes: cluster.nodes.map(({ id, url }) => ({ id, url })),
    leader: initialLeader,
    keyPrefix: newPrefix(),
    requireRestorable: () => requireMajority(cluster, client, opened.leader, before.quorum),
    close: async (lastApplied) => {
      // The run has changed no settings, so the backup is not needed.
      if (lastApplied === null) await dropSettingsBackup(cluster);
      const leader = await requireOpenLeader(cluster).catch(() => opened.leader);
      // Delete the keys first: deletes draw random delays, and would advance the sequence that restoring the seed resets.
      const cleanupErrors = await removeBenchmarkKeys({ client, leader, store: opened.store }, opened.keyPrefix);
      const warnings = lastApplied === null ? [] : await restoreSettings({ cluster, client, leader }, before, lastApplied);
      await client.close();
      return [...cleanupErrors, ...warnings];
    },
  });
  return opened;
}

/**
 * Restores what a killed run left on the cluster. Returns null if there was none, else a message for
 * each setting that could not be restored. Throws `not_ready` if no leader accepts writes.
 */
export async function restoreAfterKilled(cluster: Cluster): Promise<string[] | null> {
  const before = settingsBeforeKilled(cluster);
  if (before === null) return null;
  const client = new KvClient(accessTo(cluster));
  try {
    const leader = await requireOpenLeader(cluster);
    return [
      ...(await restoreSettings({ cluster, client, leader }, before, null)),
      ...(await removeBenchmarkKeys({ client, leader, store: storeOf(cluster) })),
    ];
  } finally {
    await client.close();
  }
}

/** A lower quorum takes effect only when a majority of the nodes has persisted it. Databases need no majority for that. */
async function requireMajority(cluster: Cluster, client: KvClient, leader: NodeAddress, quorum: number): Promise<void> {
  if (traitsOf(storeOf(cluster)).hasGateway) return;
  const { replicas } = await client.replicaStatus(leader.url);
  const responding = 1 + replicas.filter(({ is_up }) => is_up).length;
  const majority = majorityOf(cluster.nodes.length);
  if (responding >= majority) return;
  const hints = cluster.target === 'remote' ? [] : recoveryHints(cluster.name, await observeNodes(cluster));
  // Suggest measuring the current quorum only if enough followers are up for it.
  const remedies = [...hints, ...(quorum < responding ? [`measure only the quorum that it has, with \`--quorums ${quorum}\``] : [])];
  const found = `expected ${majority} of ${cluster.nodes.length} nodes to answer, but only ${responding} answered`;
  const reason = 'with fewer than that a quorum that was raised cannot be lowered again';
  throw new KvctlError('node_failed', `${found}, and ${reason}: ${remedies.join(', or ')}`);
}

function placeOf(cluster: Cluster): ExperimentCluster['place'] {
  if (cluster.target === 'local') return 'processes';
  return areProcessesKnown(cluster) ? 'containers' : 'unknown';
}

/** Adds `followers`, which changes whenever another node becomes the leader. */
function withFollowers(parts: Omit<ExperimentCluster, 'followers'>): ExperimentCluster {
  return {
    ...parts,
    get followers() {
      return this.nodes.filter(({ id }) => id !== this.leader.id);
    },
  };
}

/**
 * Returns what a plan needs to know about a running cluster. Throws `not_ready` if no leader accepts writes, and for a remote cluster
 * whatever requireLeader throws.
 */
export async function viewRunningCluster(cluster: Cluster, query?: LeaderQuery): Promise<ClusterView> {
  const client = new KvClient(accessTo(cluster));
  const leader = await requireOpenLeader(cluster, query);
  const [network, { replicas }] = await Promise.all([client.network(leader.url), client.replicaStatus(leader.url)]);
  const nodes = cluster.nodes.map(({ id, url }) => ({ id, url }));
  const links = decodeLinks(network.nodes);
  const followers = nodes.filter(({ id }) => id !== leader.id).map(({ id }) => ({ id, link: links.get(id) }));
  return {
    name: cluster.name,
    store: storeOf(cluster),
    seed: network.seed,
    nodes,
    leader: leader.id,
    delays: new Map(followers.map(({ id, link }) => [id, link?.delay ?? { kind: 'constant', value: 0 }])),
    loss: Math.max(0, ...followers.map(({ link }) => link?.loss ?? 0)),
    unreachable: replicas.filter(({ is_up: isUp }) => !isUp).map(({ node }) => node),
  };
}

async function requireOpenLeader(cluster: Cluster, query?: LeaderQuery): Promise<NodeAddress> {
  const found = await findLeader(cluster, query);
  const { leader } = found;
  const node = cluster.nodes.find(({ id }) => id === leader?.node);
  if (leader?.phase === 'open' && node !== undefined) return { id: node.id, url: node.url };
  if (cluster.target === 'remote') await requireLeader(cluster, found);
  if (found.timedOut !== undefined) throw noResponseError(cluster, 'not_ready', found.timedOut);
  const what = leader === null ? 'there is no leader' : `${leader.node} does not accept writes yet`;
  const status = `${suggest('status', optionOf(cluster))} shows why`;
  const advice =
    cluster.target === 'remote' ? status : `${status}, ${suggest('down', optionOf(cluster))} lets bench use a temporary cluster`;
  throw new KvctlError('not_ready', `cluster "${cluster.name}" runs, but ${what}: ${advice}`);
}

/** A cluster, and where its settings are changed. */
interface ClusterWithLeader {
  readonly cluster: Cluster;
  readonly client: KvClient;
  readonly leader: NodeAddress;
}

/**
 * Restores the quorum, the delays and the seed, and returns warnings. A setting whose value differs from `lastApplied` was changed by
 * another client during the run, and is left alone.
 * @param lastApplied what the run has set last; null if that is not known, and everything is to be restored
 */
async function restoreSettings(
  { cluster, client, leader }: ClusterWithLeader,
  before: SettingsBefore,
  lastApplied: RunSettings | null,
): Promise<string[]> {
  const warnings: string[] = [];
  let isRestored = true;
  const attempt = async (what: string, work: () => Promise<unknown>, remedy = '') => {
    try {
      await work();
    } catch (error) {
      isRestored = false;
      warnings.push(`could not restore ${what} (${error instanceof Error ? error.message : String(error)})${remedy}`);
    }
  };
  const restoreQuorum = async () => {
    const { write_quorum: current } = await client.quorum(leader.url);
    if (current === before.quorum) return;
    if (lastApplied !== null && current !== lastApplied.quorum) {
      warnings.push(`another client set quorum ${current} during the run, so it stays`);
      return;
    }
    await setMeasuredQuorum(client, leader.url, before.quorum).catch((error: unknown) => rethrowWithHint(error, cluster, before.quorum));
  };
  // A node that is promoted after the leader died keeps the quorum of the experiment.
  const remedy = `; once a node leads, type ${suggest(`quorum ${before.quorum}`, optionOf(cluster))}`;
  await attempt(`quorum ${before.quorum}`, restoreQuorum, remedy);
  const restoreNetwork = async () => {
    const current = await client.network(leader.url);
    // After a failover, the new leader has a link to the old one, for which `lastApplied` has no entry. Such a link counts as unchanged.
    const unchangedLinks = Object.keys(current.nodes).filter((id) =>
      isSameLink(current.nodes[id], lastApplied?.network.nodes[id] ?? current.nodes[id]),
    );
    const nodes = encodeLinks(new Map([...before.links].filter(([id]) => unchangedLinks.includes(id))));
    const isSeedUnchanged = lastApplied === null || current.seed === lastApplied.network.seed;
    await client.setNetwork(leader.url, isSeedUnchanged ? { seed: before.seed, nodes } : { nodes });
    if (unchangedLinks.length < Object.keys(current.nodes).length)
      warnings.push('another client changed delays during the run, so they stay');
  };
  await attempt(`the network of seed ${before.seed}`, restoreNetwork);
  // After a failover, the initial leader still has the delays of the run. Restore them there too, because it may lead again.
  const { seed, leader: initialLeader } = before;
  if (leader.id !== initialLeader.id)
    await client.setNetwork(initialLeader.url, { seed, nodes: linksFrom(before, initialLeader.id) }).catch(() => undefined);
  // After a failure the backup is kept, so that later commands can report the settings that were not restored.
  if (isRestored) await dropSettingsBackup(cluster);
  return warnings;
}

type Link = NetworkResponse['nodes'][string];

function isSameLink(a: Link | undefined, b: Link | undefined): boolean {
  return a?.delay === b?.delay && a?.loss === b?.loss;
}

/**
 * Returns the seed, the delays and the losses. Partitions are left out: an experiment on a running cluster makes none, so any change of
 * them was made by another user.
 */
export function withoutPartitions(network: NetworkResponse): NetworkRequest {
  const nodes = Object.entries(network.nodes).map(([id, { delay, loss }]) => [id, { delay, loss }] as const);
  return { seed: network.seed, nodes: Object.fromEntries(nodes) };
}
