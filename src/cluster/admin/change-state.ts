/** Records a change of a running cluster in its state file. */
import type { Cluster } from '../inspect/cluster-ref.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { type LockOptions, withLock } from '../state/lock.ts';
import { clusterPaths } from '../state/paths.ts';
import { loadState, writeState } from '../state/state-file.ts';

/** A change that has succeeded waits this long for the lock of the state file. After that it is not recorded. */
const RECORD_TIMEOUT_MS = 1_000;

/**
 * Changes the state file, and returns null. If that fails, it returns the error's message: on a full disk, for example, or if another
 * command holds the lock for longer than `timeoutMs`. The next start then uses the old setting.
 */
export async function changeState(
  cluster: Cluster,
  options: Pick<LockOptions, 'signal' | 'timeoutMs'>,
  change: (state: ClusterState) => ClusterState,
): Promise<string | null> {
  if (cluster.target === 'remote') return null;
  const paths = clusterPaths(cluster.name);
  const write = async (): Promise<null> => {
    writeState(paths, change(loadState(cluster.name)));
    return null;
  };
  return withLock(paths.lock, { doing: 'kvctl', timeoutMs: RECORD_TIMEOUT_MS, ...options }, write).catch(({ message }: Error) => message);
}
