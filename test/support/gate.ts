/** Makes a follower lag without a race: a test holds its link, acts, observes, and releases it. */

/**
 * A delay in ms that outlasts every test. Heartbeats still pass, so the follower stays up and only its writes are held. The same value
 * holds a disk. On a database, `POST /catch-up` releases the writes. If a test of kvctl's own store needs them later, it uses
 * `partition` and `heal`, or `whileFrozen`.
 */
export const HELD = '3600000';

/** Stops a process while `act` runs, so that it stores and acknowledges nothing before `act` has ended. */
export async function whileFrozen<T>({ pid }: { readonly pid: number }, act: () => Promise<T>): Promise<T> {
  process.kill(pid, 'SIGSTOP');
  try {
    return await act();
  } finally {
    process.kill(pid, 'SIGCONT');
  }
}
