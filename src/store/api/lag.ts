/** The lag of a follower (core/progress.ts) in the members of the HTTP API, and how its readers interpret them. */
import type { Ms } from '../../lib/units.ts';
import type { Lag } from '../core/progress.ts';
import type { ReplicaStatus } from './api.ts';

type LagMembers = Pick<ReplicaStatus, 'is_up' | 'silent_ms' | 'lag_records' | 'is_behind' | 'lag_ms'>;

export function lagMembers({ isUp, silentMs, isInSync, lagRecords, lagMs }: Lag): LagMembers {
  const isUncounted = isInSync === false && lagRecords === null;
  return { is_up: isUp, silent_ms: silentMs, lag_records: lagRecords, ...(isUncounted && { is_behind: true }), lag_ms: lagMs };
}

/** Returns the age of the oldest missing write; null if the follower's position is unknown. `lag_ms` then says for how long. */
export function knownLagMs({ lag_records: writes, is_behind: isBehind, lag_ms: ms }: LagMembers): Ms | null {
  return writes === null && !isBehind ? null : ms;
}

/** Returns true if the follower is up, and gets each write after its delay, without a catch-up before it. */
export function isStreaming({ is_up: isUp, link }: Pick<ReplicaStatus, 'is_up' | 'link'>): boolean {
  return isUp && link === 'stream';
}
