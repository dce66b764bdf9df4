/**
 * Reports the settings that a killed `kvctl bench` has left in a running cluster. Its watchdog usually restores them at once
 * (settings-lease.ts), but it may have been killed, too, or may have found no leader.
 */

import { sameProcess } from '../../io/process.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { type Cluster, optionOf } from '../inspect/cluster-ref.ts';
import type { SettingsBackup } from '../state/cluster-state.ts';
import { readBackup } from './backup-store.ts';

/** Returns the backup of a benchmark that was killed, or null if there was none. */
export function backupOfKilledRun(cluster: Cluster): SettingsBackup | null {
  const backup = readBackup(cluster);
  return backup === null || sameProcess(backup) !== null ? null : backup;
}

/** Returns the quorum that the user wants after a killed benchmark. If the benchmark has not set the one in force, the user has. */
export function usersQuorum(backup: SettingsBackup, inForce: number): number {
  return backup.benchmark_quorums.includes(inForce) ? backup.quorum : inForce;
}

/**
 * Returns what a killed run has left, and the command that restores it; null if it has left nothing.
 * @param quorum the quorum in force; null if it is unknown
 */
export function killedRunLeftovers(cluster: Cluster, quorum: number | null): { readonly finding: string; readonly advice: string } | null {
  const backup = backupOfKilledRun(cluster);
  if (backup === null) return null;
  const nodes = Object.keys(backup.overrides.links);
  const leftovers: string[] = [];
  if (quorum !== null && usersQuorum(backup, quorum) !== quorum) leftovers.push(`quorum ${quorum} instead of ${backup.quorum}`);
  if (nodes.length > 0) leftovers.push(`other delays to ${nodes.join(', ')}`);
  if (leftovers.length === 0) return null;
  return {
    finding: `an earlier \`kvctl bench\` left ${leftovers.join(' and ')}`,
    advice: `${suggest('bench --restore', optionOf(cluster))} restores the settings`,
  };
}
