/**
 * Records in the state file what a run on a running cluster changes, until the run has restored it. So other commands can report
 * a run that was killed, and `kvctl bench --restore` can still restore the settings.
 *
 * Only the process of the run and these settings are recorded. bench/testbeds/cluster/open-cluster.ts restores them.
 */

import { isDeepStrictEqual } from 'node:util';
import { thisProcess } from '../../io/process.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { accessTo, type Cluster, optionOf } from '../inspect/cluster-ref.ts';
import { findLeader } from '../inspect/leader.ts';
import { decodeLinks, encodeLinks, type Settings } from '../spec/runtime-settings.ts';
import { type ClusterState, isRunAlive, type NodeAddress } from '../state/state-file.ts';
import { changeState, settingsInForce } from './change-settings.ts';

/** The settings of a cluster before a run. */
export interface SettingsBefore extends Pick<Settings, 'quorum' | 'links'> {
  readonly leader: NodeAddress;
  readonly seed: number;
}

/** How long a node may take to report its settings, in ms. */
const ANSWER_MS = 2_000;
/** How long to wait for another command that changes the cluster, in ms. */
const LOCK_TIMEOUT_MS = 10_000;

/**
 * Records what this process will restore. The record of another run that is not over stays, because the user's settings are those
 * before that run. The run continues if nothing can be recorded, for example on a full disk.
 */
export async function backUpSettings(cluster: Cluster, { leader, seed, quorum, links }: SettingsBefore): Promise<void> {
  const run = { ...thisProcess(), leader: leader.id, seed, quorum, links: encodeLinks(links) };
  await changeState(cluster, { timeoutMs: LOCK_TIMEOUT_MS }, (state) => (isRunAlive(state) ? state : { ...state, run }));
}

/** Removes the backup of this process, or of one that has ended. */
export async function dropSettingsBackup(cluster: Cluster): Promise<void> {
  const isOther = (state: ClusterState) => isRunAlive(state) && state.run?.pid !== process.pid;
  await changeState(cluster, { timeoutMs: LOCK_TIMEOUT_MS }, (state) => {
    const { run: _, ...others } = state;
    return isOther(state) ? state : others;
  });
}

/** Returns the settings before a run that was killed, or null if there was none. */
export function settingsBeforeKilled(cluster: Cluster): SettingsBefore | null {
  if (cluster.target === 'remote' || cluster.run === undefined || isRunAlive(cluster)) return null;
  const { leader: id, seed, quorum, links } = cluster.run;
  const leader = cluster.nodes.find((node) => node.id === id);
  return leader === undefined ? null : { leader, seed, quorum, links: decodeLinks(links) };
}

/**
 * Returns what a killed run has left, and the command that restores it. Returns null if there was no such run, if its settings
 * were changed back since, and if there is no leader to ask.
 */
export async function killedRunLeftovers(cluster: Cluster): Promise<{ readonly finding: string; readonly advice: string } | null> {
  const before = settingsBeforeKilled(cluster);
  if (before === null) return null;
  const now = await currentSettings(cluster).catch(() => null);
  if (now === null) return null;
  const isChanged = ({ id }: NodeAddress) => {
    const link = before.links.get(id);
    return link !== undefined && now.links.has(id) && !isDeepStrictEqual(link, now.links.get(id));
  };
  const nodes = cluster.nodes.filter(isChanged).map(({ id }) => id);
  const left = [
    ...(now.quorum === before.quorum ? [] : [`quorum ${now.quorum} instead of ${before.quorum}`]),
    ...(nodes.length === 0 ? [] : [`other delays to ${nodes.join(', ')}`]),
  ];
  if (left.length === 0) return null;
  return {
    finding: `a \`kvctl bench\` was killed and left ${left.join(' and ')}`,
    advice: `${suggest('bench --restore', optionOf(cluster))} restores the settings`,
  };
}

async function currentSettings(cluster: Cluster): Promise<Settings | null> {
  const { leader } = await findLeader(cluster, { timeoutMs: ANSWER_MS });
  const node = cluster.nodes.find(({ id }) => id === leader?.node);
  return node === undefined
    ? null
    : settingsInForce({ ...cluster, leader: node }, new KvClient({ ...accessTo(cluster), timeoutMs: ANSWER_MS }));
}
