/**
 * Stops a cluster, and removes its data on request. Both work on a full disk.
 *
 * Invariant: data that a process has open are never removed, whichever machine that process runs on.
 */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { removePath } from '../../io/private-files.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { driverOf } from '../drivers/select-driver.ts';
import type { ClusterSpec } from '../spec/spec.ts';
import { holderOf, withLock } from '../state/lock.ts';
import { type ClusterPaths, clusterPaths, requirePrivateHome } from '../state/paths.ts';
import { type ClusterState, nodeIdsOf, readCopy, readState, withoutProcesses, writeState } from '../state/state-file.ts';
import type { LifecycleOptions } from './options.ts';
import { requireNoOrphans } from './orphans.ts';
import { stopNodes } from './stop-nodes.ts';

export interface DownOutcome {
  /** Ids of the nodes that were running. */
  readonly ended: readonly string[];
  readonly isPurged: boolean;
  /** Where the cluster keeps its data; null if no such cluster was known. */
  readonly store: ClusterSpec['store'] | null;
}

/**
 * Stops all nodes, paused ones too: SIGTERM, then SIGKILL after 10 s. Returns when all processes are gone and their ports free.
 * Stopping a cluster that does not exist is not an error.
 */
export async function down(name: string, options: LifecycleOptions & { purge?: boolean } = {}): Promise<DownOutcome> {
  const paths = clusterPaths(name, options.home);
  // Check this first: to another user, the directory would seem not to exist.
  requirePrivateHome(paths.home);
  const isPurged = options.purge === true && existsSync(paths.directory);
  if (!existsSync(paths.directory)) return { ended: [], isPurged, store: null };
  return withLock(paths.lock, { ...options, doing: 'kvctl down' }, async () => {
    const copy = isPurged ? readCopy(paths) : null;
    if (copy !== null) {
      // The processes and containers that its state file names are those of the original.
      removeClusterDirectory(paths);
      return { ended: [], isPurged, store: copy.state.spec.store };
    }
    const state = readState(paths);
    const hasStateFile = existsSync(paths.stateFile);
    const ended = state === null ? [] : await stopNodes(state, nodeIdsOf(state), options);
    if (state !== null) await (await driverOf(state)).release(state, paths, isPurged);
    // Without the state file, the nodes were found in its backup copy. An older kvctl may have started others without updating that.
    if (!hasStateFile) requireNoOrphans(paths, { purge: isPurged, isRecorded: state !== null });
    if (isPurged) removeClusterDirectory(paths);
    else if (state !== null) recordStop(state, paths);
    return { ended, isPurged, store: state?.spec.store ?? null };
  });
}

/** Removes a cluster that was made for this process, with its data. Returns sentences about what could not be removed. */
export async function removeTemporary(name: string): Promise<string[]> {
  try {
    await down(name, { purge: true });
    return [];
  } catch (error) {
    return [
      `could not remove the cluster "${name}": ` +
        `${error instanceof Error ? error.message : String(error)}; try ${suggest('down --purge', ` -n ${name}`)}`,
    ];
  }
}

/**
 * Records that the nodes were told to end and did not crash. If the disk is too full, the old pids stay in the file, which does no harm.
 */
function recordStop(state: ClusterState, paths: ClusterPaths): void {
  try {
    writeState(paths, withoutProcesses(state));
  } catch {}
}

/** Removes the cluster's directory, even if the state file is missing. Throws `node_failed` if a process still uses the data. */
function removeClusterDirectory({ directory, dataRoot }: ClusterPaths): void {
  for (const id of existsSync(dataRoot) ? readdirSync(dataRoot) : []) {
    const holder = holderOf(join(dataRoot, id));
    if (holder === null) continue;
    throw new KvctlError('node_failed', `process ${holder} uses the data of ${id}: end that process first`);
  }
  removePath(directory);
}
