/** Makes a follower lag without a race: a test holds its link, acts, observes, and releases it. */
import { findProcess } from '../../src/io/process.ts';
import { until } from '../cluster/sandbox.ts';

/**
 * A delay in ms that outlasts every test. Heartbeats still pass, so the follower stays up and only its writes are held. The same value
 * holds a disk. On a database, `POST /catch-up` releases the writes. If a test of kvctl's own store needs them later, it uses
 * `partition` and `heal`, or `whileFrozen`.
 */
export const HELD = '3600000';

/** Returns when the process has stopped or ended. After SIGSTOP its threads go on until the one that takes the signal gets a processor. */
export async function freeze(pid: number): Promise<void> {
  process.kill(pid, 'SIGSTOP');
  await until(`process ${pid} stops`, () => findProcess(pid)?.isPaused !== false);
}

/** Stops a process while `act` runs, so that it stores and acknowledges nothing before `act` has ended. */
export async function whileFrozen<T>({ pid }: { readonly pid: number }, act: () => Promise<T>): Promise<T> {
  try {
    await freeze(pid);
    return await act();
  } finally {
    process.kill(pid, 'SIGCONT');
  }
}
