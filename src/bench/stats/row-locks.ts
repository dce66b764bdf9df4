/**
 * What row locks cost. PostgreSQL locks a row until the commit of its write has returned, and a commit that waits for k standbys returns
 * after the k-th smallest delay. Writes of the same key therefore wait for each other, however many standbys answer how fast.
 */
import TinyQueue from 'tinyqueue';
import type { Ms } from '../../lib/units.ts';
import { mean } from './statistics.ts';

export interface LockedLoad {
  /** The key of each write, in the order in which the writes were sent. */
  readonly keys: readonly string[];
  /** The number of clients. Each sends its next write when it has the response to its previous write. */
  readonly inFlight: number;
  /** How long a write takes if it does not wait for a lock. */
  readonly writeMs: Ms;
}

/** Returns how long a write waits on average for others of the same key, by a simulation of this load; 0 without writes. */
export function lockWait({ keys, inFlight, writeMs }: LockedLoad): Ms {
  /** When each client may send its next write. */
  const clients = new TinyQueue<Ms>(Array.from({ length: inFlight }, () => 0));
  const freeAt = new Map<string, Ms>();
  const waits = keys.map((key) => {
    // The client that had its answer first sends the next write.
    const sentAt = clients.pop() ?? 0;
    const lockedAt = Math.max(sentAt, freeAt.get(key) ?? 0);
    freeAt.set(key, lockedAt + writeMs);
    clients.push(lockedAt + writeMs);
    return lockedAt - sentAt;
  });
  return waits.length === 0 ? 0 : mean(waits);
}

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
