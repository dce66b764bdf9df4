/**
 * Starts and removes the temporary clusters of `bench`, `run`, `chaos`, `exec` and `dashboard`.
 *
 * Invariant: a temporary cluster never starts on existing data, and is removed only while its state file names the same owner.
 */
import { randomBytes } from 'node:crypto';
import { thisProcess } from '../../io/process.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { ClusterSpec } from '../spec/spec.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { purgeOwned } from './down.ts';
import type { LaunchOptions, LifecycleOptions } from './options.ts';
import { up } from './up.ts';
import { startWatchdog } from './watchdog.ts';

export interface TemporaryCluster {
  readonly state: ClusterState;
  /** Removes the cluster with its data. Never throws, but returns a warning if the cluster remains. */
  remove(): Promise<string[]>;
}

interface TemporaryOptions extends Omit<LaunchOptions, 'owner' | 'home'> {
  /** True if the user can keep the cluster with `down` and `up`. */
  readonly canBeKept?: boolean;
  /** True to remove the logs of a start that has failed. */
  readonly discardsLogs?: boolean;
}

/** The process id shows in `kvctl ls` which command the cluster belongs to. */
export function temporaryName(command: string): string {
  return `${command}-${process.pid}-${randomBytes(2).toString('hex')}`;
}

/** Throws `cluster_differs` if the name is taken, and the other errors of `up`. At most the logs are left then. */
export async function startTemporary(spec: ClusterSpec, { canBeKept = false, ...options }: TemporaryOptions): Promise<TemporaryCluster> {
  const { dismiss: dismissWatchdog } = startWatchdog(['down', '--purge', '--name', spec.name]);
  const remove = (): Promise<string[]> => tryPurge(spec.name, options).finally(dismissWatchdog);
  try {
    // While an exclusive owner runs, the cluster stays temporary even if the user stops it and starts it again.
    const { state } = await up(spec, { ...options, owner: { ...thisProcess(), is_exclusive: !canBeKept } });
    return { state, remove };
  } catch (error) {
    // After a failed start, `up` has removed the data, but not the logs. They may show the cause, so they usually stay.
    if (options.signal?.aborted || options.discardsLogs) await remove();
    else await dismissWatchdog();
    throw error;
  }
}

async function tryPurge(name: string, { engines }: LifecycleOptions): Promise<string[]> {
  const command = suggest('down --purge', ` -n ${name}`);
  try {
    const isGone = await purgeOwned(name, thisProcess(), engines);
    return isGone ? [] : [`cluster "${name}" stays, because another command has started it: ${command} removes it`];
  } catch (error) {
    return [`could not remove the cluster "${name}": ${(error as Error).message}; try ${command}`];
  }
}
