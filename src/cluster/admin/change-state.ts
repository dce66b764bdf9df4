/** Records a change of a running cluster in its state file. */
import type { Cluster } from '../inspect/cluster-ref.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { type LockOptions, withLock } from '../state/lock.ts';
import { clusterPaths } from '../state/paths.ts';
import { loadState, writeState } from '../state/state-file.ts';

/** A change that has succeeded waits this long for the lock of the state file. After that it is not recorded. */
export const RECORD_TIMEOUT_MS = 1_000;

export interface RecordOptions extends Pick<LockOptions, 'signal' | 'timeoutMs'> {
  /** The state directory, if it is not the usual one. */
  readonly home?: string | undefined;
}

/**
 * Changes the state file, and returns null. If that fails, it returns the error's message: on a full disk, for example, or if another
 * command holds the lock for longer than `timeoutMs`. The next start then uses the old setting.
 */
export async function changeState(
  cluster: Cluster,
  { home, ...options }: RecordOptions,
  change: (state: ClusterState) => ClusterState,
): Promise<string | null> {
  if (cluster.target === 'remote') return null;
  const paths = clusterPaths(cluster.name, home);
  try {
    await withLock(paths.lock, { doing: 'kvctl', timeoutMs: RECORD_TIMEOUT_MS, ...options }, async () => {
      writeState(paths, change(loadState(cluster.name, home)));
    });
    return null;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
