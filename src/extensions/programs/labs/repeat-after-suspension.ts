/** A measurement of a user's program says nothing if kvctl was suspended during it. */

import { stillMsBetween } from '../../../io/suspension.ts';

/** Does the work again if the process was suspended during it. Returns or throws what the last attempt does. */
export async function repeatAfterSuspension<T>(work: () => Promise<T>): Promise<T> {
  const fromMs = performance.now();
  const first = work();
  await Promise.allSettled([first]);
  return stillMsBetween(fromMs) > 0 ? work() : first;
}
