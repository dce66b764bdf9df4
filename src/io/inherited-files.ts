/**
 * Finds the files that kvctl inherited, which programs that outlive it must close.
 *
 * Scripts lock a file to run once at a time: `( flock -n 200 || exit; kvctl up ) 200> job.lock`. The lock ends when the last
 * process closes the file, so nodes that kept it would block the script until `kvctl down`. kvctl itself keeps it, because after
 * `exec kvctl bench` only kvctl holds the lock.
 */
import { readdirSync, readFileSync } from 'node:fs';

/** The flag of a file that is closed when its process starts another program, as Linux shows it. */
const O_CLOEXEC = 0o2000000;

/**
 * Returns the descriptors above 2 that a program started by this process would inherit. Node opens every file with O_CLOEXEC, so a file
 * without it was inherited. Returns none on macOS, where Node passes on only the files that `spawn` names.
 */
export function inheritedFiles(): number[] {
  if (process.platform !== 'linux') return [];
  const open = readdirSync('/proc/self/fd').map(Number);
  return open.filter((descriptor) => descriptor > 2 && isPassedOn(descriptor));
}

function isPassedOn(descriptor: number): boolean {
  try {
    const [, flags = ''] = /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8')) ?? [];
    return (Number.parseInt(flags, 8) & O_CLOEXEC) === 0;
  } catch {
    // The directory itself was read with a descriptor that is closed by now.
    return false;
  }
}
