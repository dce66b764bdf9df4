/** The times of an event. The playground uses this file, so it imports only types, and no schema of summary.json. */
import type { Ms } from '../../lib/units.ts';
import type { RunEvent } from './schemas/result-schema.ts';

/** Returns when an event began. For a failover, that is the time at which kvctl detected it. */
export function beginningOf({ began_ms: beganMs, at_ms: atMs }: RunEvent): Ms {
  return beganMs ?? atMs;
}
