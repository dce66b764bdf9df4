/** Predicts what the row locks of an existing database cost a load (bench/stats/row-locks.ts). */
import TinyQueue from 'tinyqueue';
import { mean } from '../../../../bench/stats/statistics.ts';
import type { Ms } from '../../../../lib/units.ts';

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
