/**
 * Changes the table of a running cluster's network, and sends the whole table to every process that runs. `network`, `partition`, `heal`,
 * `resume` and a benchmark all do that here. spec/network-update.ts has the rules.
 */
import { traitsOf } from '../../databases/traits.ts';
import type { Ms } from '../../lib/units.ts';
import type { NetworkResponse } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import { accessTo, type Cluster, storeOf } from '../inspect/cluster-ref.ts';
import { type ClusterShape, conditionsOf, type NetworkRecord, planNetworkUpdate, type TableChange } from '../spec/network-update.ts';
import type { NetworkRow, NodeAddress, SettingsBackup } from '../state/cluster-state.ts';
import { isAway, lacksGateway } from '../state/observe.ts';
import { LOCK_TIMEOUT_MS, readBackup, readOwnState, writeBackup } from './backup-store.ts';
import { type RecordOptions, type StateWriter, withStateWriter } from './change-state.ts';
import { backupFieldsOf, recordOf, withRecord } from './network-store.ts';
import { readNetworks, sendTable } from './send-table.ts';

/** The timeout of a request to a node of this machine. Its first administrative request loads code, which takes a busy machine a while. */
const LOCAL_TIMEOUT_MS: Ms = 5_000;
/** The timeout of a request to a node of a remote cluster that the change can do without. Such a node may not be reachable from here. */
const REMOTE_TIMEOUT_MS: Ms = 2_000;

export interface UpdateOptions extends Pick<RecordOptions, 'signal' | 'home'> {
  /** If given, the delays, losses and seed that a user has set at this node over HTTP move into the table. */
  readonly leader?: string;
  /** The nodes without which the change fails. Its error is then thrown, and nothing is recorded. */
  readonly required?: readonly string[];
  /** The backup of the calling benchmark, for the case that it could not be stored. */
  readonly backup?: SettingsBackup;
  /** How long to wait for the lock of the state file. By default, longer than another command holds it. */
  readonly recordWithinMs?: Ms;
}

export interface UpdatedNetwork {
  readonly record: NetworkRecord;
  /** Null if no benchmark uses the cluster, and none was killed. */
  readonly backup: SettingsBackup | null;
  /** Of the nodes that have the table now. */
  readonly responses: ReadonlyMap<string, NetworkResponse>;
  /** Why the state file was not written; otherwise null. */
  readonly failure: string | null;
}

/**
 * Holds the lock of the state file from reading the table to recording it, so that no node starts with a table that is being replaced.
 * The caller holds the lock of the settings (backup-store.ts) if the backup may change: with delays, losses or the seed, and in a cluster
 * without a state file.
 */
export async function updateNetwork(cluster: Cluster, change: TableChange, options: UpdateOptions = {}): Promise<UpdatedNetwork> {
  const { recordWithinMs = LOCK_TIMEOUT_MS, signal, home } = options;
  const state = readOwnState(cluster, home);
  if (state === null) return sendAndRecord(cluster, change, options, null);
  return withStateWriter(state, { signal, home, timeoutMs: recordWithinMs }, (writer) => {
    if (writer.lockError !== null && (change.cuts !== undefined || signal?.aborted)) throw writer.lockError;
    return sendAndRecord(cluster, change, options, writer);
  });
}

/** @param writer null if the cluster has no state file */
async function sendAndRecord(
  cluster: Cluster,
  change: TableChange,
  options: UpdateOptions,
  writer: StateWriter | null,
): Promise<UpdatedNetwork> {
  const { leader = null, required = [], home } = options;
  const state = readOwnState(cluster, home);
  const backup = (state === null ? readBackup(cluster) : state.run) ?? options.backup ?? null;
  const clientFor = (id: string): KvClient => {
    const isOptionalRemote = cluster.target === 'remote' && !required.includes(id);
    return new KvClient({ ...accessTo(cluster), timeoutMs: isOptionalRemote ? REMOTE_TIMEOUT_MS : LOCAL_TIMEOUT_MS });
  };
  const asked = await nodesToAsk(cluster.target === 'remote' ? cluster : (state ?? cluster), required);
  const reports = { ...shapeOf(cluster), leader, byNode: await readNetworks(clientFor, asked, required) };

  const update = planNetworkUpdate(recordOf({ state, backup }, reports), reports, change);
  const changes = update.isSetByUser ? { network_changes: (backup?.network_changes ?? 0) + 1 } : {};
  const changedBackup = backup && { ...backup, ...backupFieldsOf(update.record), ...changes };
  const write = async (record: NetworkRecord): Promise<string | null> => {
    if (state !== null && writer !== null) return writer.write((current) => withRecord(current, record, changedBackup));
    if (changedBackup !== null) await writeBackup(cluster, changedBackup);
    return null;
  };
  // The command that holds the lock may be changing the cuts, so they are not sent without it.
  const maySendCuts = writer === null || writer.lockError === null;
  const rowFor = (id: string): NetworkRow => {
    const row = update.rows.get(id) as NetworkRow;
    return maySendCuts ? row : conditionsOf(row);
  };
  // If a benchmark were killed between sending its overrides and recording them, they would count as the user's.
  if (typeof change.benchmark === 'object') await write(update.record);
  const receivers = asked.filter(({ id }) => update.rows.has(id));
  const responses = await sendTable(clientFor, receivers, rowFor, required);

  const behind = Object.entries(update.record.behind).filter(([id]) => !responses.has(id));
  const record = { ...update.record, behind: Object.fromEntries(behind) };
  const failure = await write(record);
  return { record, backup: changedBackup, responses, failure };
}

/** Sends the table again if one of these nodes has missed it, for example because a signal from outside kvctl had paused the node. */
export async function sendTableIfBehind(cluster: Cluster, ids: readonly string[], { signal, home }: UpdateOptions): Promise<void> {
  const state = readOwnState(cluster, home);
  const isBehind = ids.some((id) => state?.behind?.[id] !== undefined);
  if (isBehind) await updateNetwork(cluster, {}, { signal, home });
}

export function shapeOf(cluster: Cluster): ClusterShape {
  return { ids: cluster.nodes.map(({ id }) => id), hasGateway: traitsOf(storeOf(cluster)).hasGateway };
}

/** Leaves out the nodes that are away: a request would wait until its timeout, or reach another program that has taken the port. */
async function nodesToAsk(cluster: Cluster, required: readonly string[]): Promise<readonly NodeAddress[]> {
  if (cluster.target === 'remote') return cluster.nodes;
  // The gateway of a database has the links of all nodes, so it also takes the request for a node that is away.
  if (cluster.gateway !== undefined) return cluster.nodes.filter(({ id }) => !lacksGateway(cluster) || required.includes(id));
  const observed = await observeNodes(cluster);
  return observed.filter((item) => !isAway(item) || required.includes(item.node.id)).map(({ node }) => node);
}
