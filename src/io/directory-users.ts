/** Finds the processes that use a directory, like fuser(1). */
import { readdirSync, readlinkSync, realpathSync } from 'node:fs';
import { sep } from 'node:path';

/**
 * Returns the other processes that have a file below the directory open, as far as this user may see them. Returns null on systems
 * other than Linux.
 */
export function processesUsing(directory: string): number[] | null {
  if (process.platform !== 'linux') return null;
  const prefix = `${realpathSync(directory)}${sep}`;
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid);
  return pids.filter((pid) => openFilesOf(pid).some((file) => file.startsWith(prefix))).map(Number);
}

function openFilesOf(pid: string): string[] {
  const descriptors = orNone(() => readdirSync(`/proc/${pid}/fd`));
  return descriptors.flatMap((descriptor) => orNone(() => [readlinkSync(`/proc/${pid}/fd/${descriptor}`)]));
}

/** A process may end or close a file meanwhile, or belong to another user. */
function orNone(read: () => string[]): string[] {
  try {
    return read();
  } catch {
    return [];
  }
}
