/** Detects a disk whose syncs slow the writes of a cluster, by the same limit as `kvctl doctor`. */

import { stateHome } from '../../../cluster/state/paths.ts';
import { measureFsyncMs, SLOW_FSYNC_MS } from '../../../io/fsync-time.ts';
import { host } from '../../../io/host/host.ts';
import { commandLine } from '../../../lib/suggested-command.ts';
import type { NodeStatus } from '../../../store/api/api.ts';
import type { StoreName } from '../../../store/api/store.ts';
import type { Caveat } from '../../analysis/caveats.ts';
import type { ClusterFacts } from '../../execute/recorder.ts';
import type { ExperimentCluster } from './open-cluster.ts';

/** The databases whose commits wait for a sync. They do not report its duration, so their disk is measured directly. */
const SYNCING_DATABASES: readonly StoreName[] = ['postgres', 'mariadb', 'etcd'];

/** Returns the caveat for a row whose overhead is too high; null unless the disk is known to be slow. Call it between two loads. */
export function detectSlowDisk(
  { store, place }: ExperimentCluster,
  statuses: readonly NodeStatus[],
  { followers, delay }: ClusterFacts,
): Caveat | null {
  if (SYNCING_DATABASES.includes(store)) return place === 'processes' && isHomeSlow() ? { code: 'slow_disk' } : null;
  // All nodes must agree, because a busy processor can delay every commit of the leader, which passes them to a thread.
  const commitsMs = statuses.flatMap(({ fsync, fastest_commit_ms: ms }) => (fsync === false ? [] : (ms ?? [])));
  if (store !== 'sqlite' || commitsMs.length === 0 || Math.min(...commitsMs) <= SLOW_FSYNC_MS) return null;
  return {
    code: 'slow_disk',
    command: commandLine(`bench --followers ${followers} --delay ${host.quoteForShell(delay)}`, ' -n temporary'),
  };
}

function isHomeSlow(): boolean {
  try {
    return measureFsyncMs(stateHome()) > SLOW_FSYNC_MS;
  } catch {
    // A full disk must not end the run here.
    return false;
  }
}
