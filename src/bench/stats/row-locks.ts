import type { Ms } from '../../lib/units.ts';
import { mean } from './statistics.ts';

/**
 * Returns how long these acknowledged writes waited on average for others of the same key; 0 without writes. The writes of a key commit
 * one after the other, so a write can have got its lock only when the previous one ended. The result is therefore below the mean latency.
 */
export function observedLockWait(writes: readonly { readonly key: string; readonly startMs: Ms; readonly endMs: Ms }[]): Ms {
  const freeAt = new Map<string, Ms>();
  const waits: Ms[] = [];
  for (const { key, startMs, endMs } of writes.toSorted((a, b) => a.endMs - b.endMs)) {
    waits.push(Math.max(0, (freeAt.get(key) ?? startMs) - startMs));
    freeAt.set(key, endMs);
  }
  return waits.length === 0 ? 0 : mean(waits);
}
