/**
 * Opens the cluster on which an experiment runs, and restores it afterwards. A cluster that was started for the experiment is removed
 * with its data; one that was running before gets back its quorum, its delays and its seed, and keeps the keys.
 *
 * The caller that opens a cluster must close it, however the experiment ends.
 * If opening fails, everything that was started is removed first.
 */

import { type AtLeader, type ClusterWithLeader, createAtLeader } from '../../../cluster/admin/at-leader.ts';
import { ownStateOf } from '../../../cluster/admin/backup-store.ts';
import type { ControlledCluster } from '../../../cluster/admin/controlled-cluster.ts';
import { SettingsLease, waitForOtherBenchmark } from '../../../cluster/admin/settings-lease.ts';
import type { Connector, Engines } from '../../../cluster/drivers/engines.ts';
import { seldomUsedPort } from '../../../cluster/drivers/ports.ts';
import { recoveryOf } from '../../../cluster/inspect/advice.ts';
import {
  accessTo,
  areProcessesKnown,
  type Cluster,
  commandsFor,
  failoverMsOf,
  optionOf,
  storeOf,
} from '../../../cluster/inspect/cluster-ref.ts';
import { withDiagnosis } from '../../../cluster/inspect/diagnosed-error.ts';
import type { LeaderQuery } from '../../../cluster/inspect/leader.ts';
import { settingsOf } from '../../../cluster/inspect/read-settings.ts';
import { clusterStatus } from '../../../cluster/inspect/status.ts';
import type { LaunchOptions } from '../../../cluster/lifecycle/options.ts';
import { startTemporary } from '../../../cluster/lifecycle/temporary.ts';
import { startWatchdog, type Watchdog } from '../../../cluster/lifecycle/watchdog.ts';
import { hasRemedy } from '../../../cluster/model/diagnosis.ts';
import { canRestoreQuorum } from '../../../cluster/model/quorum-limit.ts';
import { decodeLinks } from '../../../cluster/spec/runtime-settings.ts';
import type { ClusterSpec } from '../../../cluster/spec/spec.ts';
import type { NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { majorityOf } from '../../../lib/majority.ts';
import { formatPlans } from '../../../lib/next-step-text.ts';
import type { SettingPlace } from '../../../lib/setting-advice.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import type { NetworkRequest, NetworkResponse } from '../../../store/api/api.ts';
import { DEFAULT_TIMEOUT_MS, KvClient } from '../../../store/client/kv-client.ts';
import { replayDelayMs } from '../../../traits/database-settings.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { quorumTimeoutMs } from '../../analysis/quorums/quorum-timeout.ts';
import type { ClusterView } from '../../plan/plan.ts';
import { clientTimeoutMs, connectorOf } from '../../workload/connect.ts';
import { unreachableFollowers } from './away-nodes.ts';
import { ownPrefix } from './benchmark-keys.ts';

export interface ExperimentCluster extends ControlledCluster {
  readonly client: KvClient;
  readonly connector: Connector;
  /** How the nodes run on this machine; `unknown` for a remote cluster, which the user has named with --leader. */
  readonly place: 'processes' | 'containers' | 'unknown';
  /**
   * True if another node may lead at any time, because others use the cluster, too, or because its nodes replace a leader by themselves.
   */
  readonly mayChangeLeader: boolean;
  /** The timeout of an automatic failover; 0 if it is off. */
  readonly failoverMs: number;
  /** How long the leader lets a write wait for its quorum. */
  readonly quorumTimeoutMs: number;
  readonly replayDelayMs: number;
  readonly followers: readonly NodeAddress[];
  /** The state of a running cluster when the run began; absent for a temporary cluster. */
  readonly found?: Cluster;
  /** The beginning of the names of all keys that a load writes. */
  readonly keyPrefix: string;
  /**
   * Call before raising the quorum. Throws `node_failed`, with a remedy, if too few nodes are up to lower it again afterwards. Never throws
   * for a temporary cluster, because its quorum is not restored.
   */
  requireRestorable(): Promise<void>;
  /**
   * Removes a temporary cluster, or restores the settings of one that was running before. Never throws, but returns a message for each
   * setting that it could not restore.
   */
  close(): Promise<string[]>;
}

export interface OpenOptions extends Pick<LaunchOptions, 'engines' | 'entry' | 'waitTimeoutMs' | 'onStep'> {
  readonly signal: AbortSignal;
}

/** Starts a cluster for the experiment. Throws what `up` throws; then nothing is left except the logs that the error names. */
export async function startTemporaryCluster(spec: ClusterSpec, options: OpenOptions): Promise<ExperimentCluster> {
  const { state, remove } = await startTemporary(spec, { ...options, firstPort: seldomUsedPort() });
  const { engines, entry, waitTimeoutMs } = options;
  const nodes = state.nodes.map(({ id, url }) => ({ id, url }));
  const access = accessTo(state);
  const timeoutMs = quorumTimeoutMs(spec.settings);
  return withFollowers({
    name: spec.name,
    access,
    store: spec.store,
    place: whereNodesRun(state),
    mayChangeLeader: failoverMsOf(state) > 0,
    failoverMs: failoverMsOf(state),
    replayDelayMs: replayDelayMs(spec.settings),
    quorumTimeoutMs: timeoutMs,
    engines,
    entry,
    waitTimeoutMs,
    client: clientFor(access, timeoutMs),
    nodes,
    leader: nodes[0] as NodeAddress,
    keyPrefix: '',
    requireRestorable: async () => undefined,
    close: remove,
  });
}

/** Opens a cluster that is already running, when no other benchmark uses it. Throws like viewRunningCluster. */
export async function openRunningCluster(
  cluster: Cluster,
  { engines, signal }: { readonly engines: Engines; readonly signal: AbortSignal },
  onWait: (text: string) => void,
): Promise<ExperimentCluster> {
  await waitForOtherBenchmark(cluster, signal, onWait);
  const atLeader = createAtLeader(cluster);
  // `atLeader` finds the leader, and calls a function with it.
  const initial = await atLeader(async (target) => target);
  const { changed_settings: changed = {} } = await atLeader(({ client, leader }) => client.status(leader.url));
  const timeoutMs = quorumTimeoutMs(changed);
  const watchdog = watchSettings(initial);
  // The lease reserves the cluster for this benchmark, and saves the settings that its release restores.
  let lease: SettingsLease | null = null;
  try {
    lease = await SettingsLease.acquire(cluster, atLeader, watchdog.identity);
  } finally {
    if (lease === null) await watchdog.dismiss();
  }
  // Another benchmark has taken the cluster since the wait.
  if (lease === null) return openRunningCluster(cluster, { engines, signal }, onWait);
  const access = accessTo(initial.cluster);
  const client = clientFor(access, timeoutMs);
  // The status also has a delay of the replay that was set by hand.
  const status = traitsOf(storeOf(cluster)).hasGateway ? await client.status(initial.leader.url).catch(() => null) : null;
  return withFollowers({
    name: cluster.name,
    access,
    store: storeOf(cluster),
    place: whereNodesRun(cluster),
    isRemote: cluster.target === 'remote',
    mayChangeLeader: true,
    engines,
    failoverMs: failoverMsOf(cluster),
    replayDelayMs: replayDelayMs(status?.engine?.settings),
    quorumTimeoutMs: timeoutMs,
    client,
    nodes: cluster.nodes.map(({ id, url }) => ({ id, url })),
    leader: initial.leader,
    keyPrefix: ownPrefix(),
    requireRestorable: () => atLeader((target) => requireMajority(target, lease.backup.quorum)),
    found: initial.cluster,
    lease,
    close: async () => {
      const warnings = (await lacksLeader(cluster, atLeader)) ? [adviseRestore(cluster, lease)] : await lease.release();
      await Promise.all([client.close(), watchdog.dismiss()]);
      return warnings;
    },
  });
}

/** Starts the process that restores the settings if the benchmark is killed. */
function watchSettings({ cluster, leader }: ClusterWithLeader): Watchdog {
  const state = ownStateOf(cluster);
  if (state !== null) return startWatchdog(['bench', '--restore', '--name', state.name]);
  return startWatchdog(['bench', '--restore'], {
    KVCTL_LEADER: leader.url,
    KVCTL_NODE_URLS: cluster.nodes.map(({ id, url }) => `${id}=${url}`).join(','),
    KVCTL_TOKEN: cluster.token ?? undefined,
  });
}

/** Returns true if the cluster has no leader until the user acts, so that its settings cannot be restored. */
async function lacksLeader(cluster: Cluster, atLeader: AtLeader): Promise<boolean> {
  try {
    await atLeader(({ client, leader }) => client.quorum(leader.url));
    return false;
  } catch (error) {
    const explained = error instanceof KvctlError ? await withDiagnosis(error, cluster) : null;
    return explained?.isDiagnosed === true && hasRemedy(explained);
  }
}

/** Says how to undo what a benchmark has left in a cluster without a leader. */
function adviseRestore(cluster: Cluster, lease: SettingsLease): string {
  const option = optionOf(cluster);
  const { quorum } = lease.backup;
  if (lease.isStored && ownStateOf(cluster) !== null)
    return `once a node leads, ${suggest('bench --restore', option)} restores quorum ${quorum} and the network`;
  return `once a node leads, restore the quorum with ${suggest(`quorum ${quorum}`, option)}, and check ${suggest('network', option)}`;
}

/** Throws `node_failed` if too few nodes are up to restore `originalQuorum`, the quorum that the cluster had before the benchmark. */
async function requireMajority({ cluster, client, leader }: ClusterWithLeader, originalQuorum: number): Promise<void> {
  const nodeCount = cluster.nodes.length;
  const { replicas } = await client.replicaStatus(leader.url);
  const unreached = replicas.filter(({ is_up: isUp }) => !isUp).length;
  if (canRestoreQuorum(storeOf(cluster), nodeCount, unreached)) return;
  const reached = nodeCount - unreached;
  const recovery = formatPlans([recoveryOf(cluster, await clusterStatus(cluster))], commandsFor(cluster));
  // Measuring only the original quorum changes no quorum, but needs enough followers. `reached` includes the leader.
  const canMeasureOriginal = originalQuorum < reached;
  const remedies = [recovery, canMeasureOriginal ? `measure only the quorum that it has, with \`--quorums ${originalQuorum}\`` : ''];
  const finding = `restoring the quorum after the benchmark needs ${majorityOf(nodeCount)} of ${nodeCount} nodes, and only ${reached} can take part`;
  const message = `${finding}: ${remedies.filter((text) => text !== '').join(', or ')}`;
  // A majority can be more than a write needs, so only a missing leader replaces this cause.
  throw new KvctlError('node_failed', { message, outline: { lacks: 'leader' } });
}

/** The steps `put` and `del` use this client, too. */
function clientFor(access: ExperimentCluster['access'], quorumTimeout: number): KvClient {
  return new KvClient({ ...access, timeoutMs: clientTimeoutMs(DEFAULT_TIMEOUT_MS, quorumTimeout) });
}

function whereNodesRun(cluster: Cluster): ExperimentCluster['place'] {
  if (cluster.target === 'local') return 'processes';
  return areProcessesKnown(cluster) ? 'containers' : 'unknown';
}

/** Adds the connector, and `followers`, which changes whenever another node becomes the leader. */
async function withFollowers(parts: Omit<ExperimentCluster, 'followers' | 'connector'>): Promise<ExperimentCluster> {
  const cluster: ExperimentCluster = {
    ...parts,
    connector: await connectorOf(parts, parts.engines, parts.quorumTimeoutMs),
    get followers() {
      return this.nodes.filter(({ id }) => id !== this.leader.id);
    },
  };
  return cluster;
}

/**
 * Returns what a plan needs to know about a running cluster. Throws `not_ready` if no leader accepts writes, and for a remote cluster
 * whatever requireLeader throws.
 */
export async function viewRunningCluster(cluster: Cluster, query?: LeaderQuery): Promise<ClusterView> {
  const atLeader = createAtLeader(cluster, query);
  return atLeader(readView);
}

async function readView({ cluster, client, leader }: ClusterWithLeader): Promise<ClusterView> {
  const [network, { replicas }, status] = await Promise.all([
    client.network(leader.url),
    client.replicaStatus(leader.url),
    clusterStatus(cluster),
  ]);
  const nodes = cluster.nodes.map(({ id, url }) => ({ id, url }));
  const links = decodeLinks(network.nodes);
  const followers = nodes.filter(({ id }) => id !== leader.id).map(({ id }) => ({ id, link: links.get(id) }));
  const recovery = formatPlans([recoveryOf(cluster, status)], commandsFor(cluster));
  return {
    name: cluster.name,
    store: storeOf(cluster),
    seed: network.seed,
    nodes,
    leader: leader.id,
    delays: new Map(followers.map(({ id, link }) => [id, link?.delay ?? { kind: 'constant', value: 0 }])),
    settings: settingsOf(status, network),
    unreachable: unreachableFollowers(replicas, status.nodes),
    settingPlace: settingPlaceOf(cluster),
    ...(recovery !== '' && { recovery }),
  };
}

function settingPlaceOf(cluster: Cluster): SettingPlace {
  const { option, compose } = commandsFor(cluster);
  return cluster.target === 'remote' ? { kind: 'external', compose } : { kind: 'running', store: cluster.spec.store, option };
}

/**
 * Returns the seed, the delays and the losses. Partitions are left out: an experiment on a running cluster makes none, so any change of
 * them was made by another user.
 */
export function withoutPartitions(network: NetworkResponse): NetworkRequest {
  const nodes = Object.entries(network.nodes).map(([id, { delay, loss }]) => [id, { delay, loss }] as const);
  return { seed: network.seed, nodes: Object.fromEntries(nodes) };
}
