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

type StateChange = (state: ClusterState) => ClusterState;

export interface StateWriter {
  /** Returns why the state file was not written; otherwise null. */
  readonly write: (change: StateChange) => string | null;
  /** Null if the lock is held. */
  readonly lockError: unknown;
}

/**
 * Changes the state file, and returns null. If that fails, it returns the error's message: on a full disk, for example, or if another
 * command holds the lock for longer than `timeoutMs`. The next start then uses the old setting.
 */
export async function changeState(cluster: Cluster, options: RecordOptions, change: StateChange): Promise<string | null> {
  if (cluster.target === 'remote') return null;
  return withStateWriter(cluster, options, async ({ write }) => write(change));
}

/** Runs `work` once, under the lock of the state file. If the lock cannot be taken, `work` runs without it, and cannot write. */
export async function withStateWriter<T>(
  { name }: ClusterState,
  { home, ...options }: RecordOptions,
  work: (writer: StateWriter) => Promise<T>,
): Promise<T> {
  const paths = clusterPaths(name, home);
  const write = (change: StateChange): string | null => {
    try {
      writeState(paths, change(loadState(name, home)));
      return null;
    } catch (error) {
      return messageOf(error);
    }
  };
  let hasBegun = false;
  try {
    return await withLock(paths.lock, { doing: 'kvctl', timeoutMs: RECORD_TIMEOUT_MS, ...options }, () => {
      hasBegun = true;
      return work({ write, lockError: null });
    });
  } catch (lockError) {
    if (hasBegun) throw lockError;
    return work({ write: () => messageOf(lockError), lockError });
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
