/**
 * Reports the settings that a killed `kvctl bench` has left in a running cluster. A benchmark changes the quorum and the delays, and
 * restores them from a backup at its end (backup-store.ts). If it is killed, the backup remains, and differs from the settings in force.
 */

import { sameProcess } from '../../io/process.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { NetworkResponse } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { accessTo, type Cluster, optionOf } from '../inspect/cluster-ref.ts';
import { findLeader } from '../inspect/leader.ts';
import { NO_OVERRIDES, peersWithOtherConditions, planNetworkUpdate, rowInForce } from '../spec/network-update.ts';
import type { SettingsBackup } from '../state/cluster-state.ts';
import { readBackup, readOwnState } from './backup-store.ts';
import { recordOf } from './network-store.ts';
import { shapeOf } from './update-network.ts';

/** How long a node may take to report its settings, in ms. */
const ANSWER_MS = 2_000;

/** Returns the backup of a benchmark that was killed, or null if there was none. */
export function backupOfKilledRun(cluster: Cluster): SettingsBackup | null {
  const backup = readBackup(cluster);
  if (backup === null) return null;
  // A backup names the process of its benchmark.
  const isStillRunning = sameProcess(backup) !== null;
  return isStillRunning ? null : backup;
}

/**
 * Returns what a killed run has left, and the command that restores it. Returns null if there was no such run, if its settings
 * were changed back since, and if there is no leader to ask.
 */
export async function killedRunLeftovers(cluster: Cluster): Promise<{ readonly finding: string; readonly advice: string } | null> {
  const before = backupOfKilledRun(cluster);
  if (before === null) return null;
  const now = await currentSettings(cluster).catch(() => null);
  if (now === null) return null;
  const shape = shapeOf(cluster);
  const reports = { ...shape, leader: now.leader, byNode: new Map([[now.leader, now.network]]) };
  // This only plans an update, which takes the user's changes over HTTP into the table. They are not the benchmark's.
  const { record } = planNetworkUpdate(recordOf({ state: readOwnState(cluster), backup: before }, reports), reports, {});
  const usersRow = rowInForce({ ...record, overrides: NO_OVERRIDES }, now.leader, shape.ids);
  const nodes = peersWithOtherConditions(usersRow, now.network);
  const leftovers: string[] = [];
  if (now.quorum !== before.quorum) leftovers.push(`quorum ${now.quorum} instead of ${before.quorum}`);
  if (nodes.length > 0) leftovers.push(`other delays to ${nodes.join(', ')}`);
  if (leftovers.length === 0) return null;
  return {
    finding: `an earlier \`kvctl bench\` left ${leftovers.join(' and ')}`,
    advice: `${suggest('bench --restore', optionOf(cluster))} restores the settings`,
  };
}

interface LeaderSettings {
  readonly leader: string;
  readonly quorum: number;
  readonly network: NetworkResponse;
}

async function currentSettings(cluster: Cluster): Promise<LeaderSettings | null> {
  const { leader } = await findLeader(cluster, { timeoutMs: ANSWER_MS });
  const node = cluster.nodes.find(({ id }) => id === leader?.node);
  if (node === undefined) return null;
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: ANSWER_MS });
  const [{ write_quorum: quorum }, network] = await Promise.all([client.quorum(node.url), client.network(node.url)]);
  return { leader: node.id, quorum, network };
}
