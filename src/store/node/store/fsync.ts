/**
 * Whether the stores of this process sync their files. Without syncs, data survive the end of the process, but not a power failure or a
 * crash of the operating system. Only the nodes of a temporary cluster turn them off.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { host } from '../../../io/host/host.ts';

const KEY = 'kvctl:fsync';

/** Call before a store is opened. Writer threads inherit the setting. */
export function disableFsync(): void {
  setEnvironmentData(KEY, false);
}

export function isFsyncEnabled(): boolean {
  return getEnvironmentData(KEY) !== false;
}

export async function syncDirectory(directory: string): Promise<void> {
  if (isFsyncEnabled()) await host.syncDirectory(directory);
}
