/**
 * Stops a cluster, and removes its data on request. Both work on a full disk.
 *
 * Invariant: data that a process has open are never removed, whichever machine that process runs on.
 */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ProcessIdentity } from '../../io/host/types.ts';
import { removePath } from '../../io/private-files.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Engines } from '../drivers/engines.ts';
import { driverOf } from '../drivers/select-driver.ts';
import { isLink, linkedPaths } from '../inspect/data-files.ts';
import type { ClusterSpec } from '../spec/spec.ts';
import { type ClusterState, nodeIdsOf, withoutProcesses } from '../state/cluster-state.ts';
import { findDataHolder, withLock } from '../state/lock.ts';
import { type ClusterPaths, clusterPaths, requirePrivateHome } from '../state/paths.ts';
import { readCopy, readState, writeState } from '../state/state-file.ts';
import type { LifecycleOptions } from './options.ts';
import { requireNoOrphans } from './orphans.ts';
import { stopNodes } from './stop-nodes.ts';

export interface DownOutcome {
  /** Ids of the nodes that were running. */
  readonly ended: readonly string[];
  /**
   * True if the data were deleted. It is false after a purge, too, if the data are behind a symbolic link, which a purge does not follow.
   */
  readonly isPurged: boolean;
  /** True if a purge has found none of the cluster's volumes. Another container engine may have them. */
  readonly lackedVolumes?: boolean;
  /** What a purge has not deleted, because the cluster's directory only had a link to it. */
  readonly leftPaths: readonly string[];
  /** Where the cluster keeps its data; null if no such cluster was known. */
  readonly store: ClusterSpec['store'] | null;
}

/**
 * Stops all nodes, paused ones too: SIGTERM, then SIGKILL after 10 s. Returns when all processes are gone and their ports free.
 * Stopping a cluster that does not exist is not an error.
 */
export async function down(name: string, options: LifecycleOptions & { purge?: boolean }): Promise<DownOutcome> {
  const paths = clusterPaths(name, options.home);
  // Check this first: to another user, the directory would seem not to exist.
  requirePrivateHome(paths.home);
  if (!existsSync(paths.directory)) return { ended: [], isPurged: false, leftPaths: [], store: null };
  const shouldPurge = options.purge === true;
  return withLock(paths.lock, { ...options, doing: 'kvctl down' }, () => stopCluster(paths, shouldPurge, options));
}

/** Stops and removes a temporary cluster. Returns false, and changes nothing, if it does not belong to this owner. */
export async function purgeOwned(name: string, owner: ProcessIdentity, engines: Engines): Promise<boolean> {
  const paths = clusterPaths(name);
  if (!existsSync(paths.directory)) return true;
  return withLock(paths.lock, { doing: 'kvctl down' }, async () => {
    const state = readState(paths);
    const isOwned = state?.owner?.pid === owner.pid && state.owner.start_time === owner.start_time;
    // A start that has failed may leave only the logs. No state file names an owner then, and there are no data to lose.
    const hasOnlyLogs = state === null && !existsSync(paths.dataRoot);
    if (!isOwned && !hasOnlyLogs) return false;
    await stopCluster(paths, true, { purge: true, engines });
    return true;
  });
}

async function stopCluster(
  paths: ClusterPaths,
  shouldPurge: boolean,
  options: LifecycleOptions & { purge?: boolean },
): Promise<DownOutcome> {
  const copy = shouldPurge ? readCopy(paths) : null;
  if (copy !== null) {
    // The directory is a copy of another cluster's directory. The processes and containers that its state file names are those of the
    // original, so they are not stopped.
    return { ended: [], ...removeClusterDirectory(paths), store: copy.state.spec.store };
  }
  const state = readState(paths);
  const hasStateFile = existsSync(paths.stateFile);
  const ended = state === null ? [] : await stopNodes(state, nodeIdsOf(state), options);
  // If a node was running, this container engine has the cluster. Otherwise another engine may have its volumes.
  const lackedVolumes = shouldPurge && state !== null && ended.length === 0 && (await lacksVolumes(state, paths, options.engines));
  if (state !== null) {
    const driver = await driverOf(state, options.engines);
    await driver.release(state, paths, shouldPurge);
  }
  // Orphans are nodes that run although no state file names them. Without the state file, the nodes above were read from its spare copy,
  // which is written second and can lack a node that was started since.
  if (!hasStateFile) requireNoOrphans(paths, { purge: shouldPurge, isRecorded: state !== null });
  const removal = shouldPurge ? removeClusterDirectory(paths) : { isPurged: false, leftPaths: [] };
  if (!shouldPurge && state !== null) recordStop(state, paths);
  return { ended, ...removal, lackedVolumes, store: state?.spec.store ?? null };
}

async function lacksVolumes(state: ClusterState, paths: ClusterPaths, engines: Engines): Promise<boolean> {
  if (state.target === 'local' || state.spec.store === 'memory') return false;
  const driver = await driverOf(state, engines);
  return !(await driver.hasData(state, paths));
}

/**
 * Records that the nodes were told to end and did not crash. If the disk is too full, the old pids stay in the file, which is safe.
 */
function recordStop(state: ClusterState, paths: ClusterPaths): void {
  try {
    writeState(paths, withoutProcesses(state));
  } catch {}
}

/**
 * Removes the cluster's directory, even if the state file is missing. It follows no link, and returns their targets. Throws
 * `node_failed` if a process still uses the data.
 */
function removeClusterDirectory({ directory, dataRoot }: ClusterPaths): Pick<DownOutcome, 'isPurged' | 'leftPaths'> {
  for (const id of existsSync(dataRoot) ? readdirSync(dataRoot) : []) {
    const holder = findDataHolder(join(dataRoot, id));
    if (holder === null) continue;
    throw new KvctlError('node_failed', `process ${holder} uses the data of ${id}: end that process first`);
  }
  const leftPaths = linkedPaths(directory);
  // A link in the data directory leaves data behind only if its target is outside the cluster's directory, too.
  const leavesData = isLink(directory) || linkedPaths(dataRoot).some((path) => leftPaths.includes(path));
  // The state file goes last, so that it still names the owner if this fails. If the directory is a link, only the link is removed.
  if (!isLink(directory)) removePath(dataRoot);
  removePath(directory);
  return { isPurged: !leavesData, leftPaths };
}
