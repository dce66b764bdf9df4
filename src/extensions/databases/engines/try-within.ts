import { SYSTEM_TIME, within } from '../../../io/wait.ts';
import type { Ms } from '../../../lib/units.ts';

/** Like `within`, but also returns null if the work fails. */
export function tryWithin<T>(timeoutMs: Ms, work: Promise<T>, time = SYSTEM_TIME): Promise<T | null> {
  return within(timeoutMs, work, time).catch(() => null);
}
