/** Detects a disk whose syncs slow the writes of a cluster, by the same limit as `kvctl doctor`. */

import { stateHome } from '../../../cluster/state/paths.ts';
import { measureFsyncMs, SLOW_FSYNC_MS } from '../../../io/fsync-time.ts';
import { host } from '../../../io/host/host.ts';
import { environmentOf } from '../../../io/installation.ts';
import { commandLine } from '../../../lib/suggested-command.ts';
import type { NodeStatus } from '../../../store/api/api.ts';
import { traitsOf, waitsForDriveOn } from '../../../traits/traits.ts';
import type { SlowDisk } from '../../analysis/rows/row-reliability.ts';
import type { ClusterFacts } from '../../execute/recorder.ts';
import type { ExperimentCluster } from './open-cluster.ts';

/** Returns null unless the disk is known to be slow. Call it between two loads. */
export function detectSlowDisk(
  { store, place }: ExperimentCluster,
  statuses: readonly NodeStatus[],
  { followers, delay }: ClusterFacts,
): SlowDisk | null {
  // A slow disk matters only if this store, on this operating system, waits for the drive in each write.
  if (!waitsForDriveOn(store, environmentOf()['system'])) return null;
  // A database does not report the duration of its syncs, so kvctl measures the disk of its state directory. Only nodes that run as
  // processes on this machine are known to keep their data there.
  if (traitsOf(store).hasGateway) return place === 'processes' ? detectSlowHome() : null;
  // The disk counts as slow only if the fastest commit of all nodes is slow. The leader alone would prove nothing: it passes its commits to
  // a thread, so a busy processor can delay every one of them.
  const syncing = statuses.filter(({ fsync }) => fsync !== false);
  const commitsMs = syncing.map((status) => status.fastest_commit_ms).filter((ms) => ms != null);
  const syncMs = Math.min(...commitsMs);
  if (commitsMs.length === 0 || syncMs <= SLOW_FSYNC_MS) return null;
  // The caveat suggests this command, which measures the same followers and delays on a temporary cluster. That cluster skips the syncs.
  const command = commandLine(`bench --followers ${followers} --delay ${host.quoteForShell(delay)}`, ' -n temporary');
  return { syncMs, caveat: { code: 'slow_disk', command } };
}

/** Measures an fsync in kvctl's state directory. */
function detectSlowHome(): SlowDisk | null {
  try {
    const syncMs = measureFsyncMs(stateHome());
    return syncMs > SLOW_FSYNC_MS ? { syncMs, caveat: { code: 'slow_disk' } } : null;
  } catch {
    // A full disk must not end the run here.
    return null;
  }
}
