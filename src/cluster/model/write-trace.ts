/**
 * The trace of a write: when the leader stored it, and when each follower acknowledged it. Benchmarks and the dashboard compute replication
 * times from traces, and the latency that a write would have had with another quorum.
 */
import type { TraceItem } from '../../store/api/api.ts';

/**
 * One write as the leader recorded it (`GET /admin/trace`). All times are in ms since the admission of the write, on the clock of the
 * leader.
 */
export interface WriteTrace {
  /** Version of the write, `epoch.seq`. */
  readonly version: string;
  /** When the leader admitted the write, on its clock. This and the next one are absent for databases, and if they were not recorded. */
  readonly admittedAtMs?: number;
  /** When the leader acknowledged the write to the client; null if it did not. */
  readonly acknowledgedMs?: number | null;
  /** Number of followers that had to acknowledge the write: its write quorum. */
  readonly need: number;
  /** When the leader's own copy was durable; null if it was not yet. */
  readonly storedMs: number | null;
  /**
   * Replication to each follower, by its id. `delayMs` is the simulated delay, with simulated loss the first one; `ackedMs` is null if the
   * follower had not acknowledged the write when the trace was read.
   */
  readonly followers: Readonly<
    Record<string, { readonly delayMs: number; readonly sentMs: number | null; readonly ackedMs: number | null }>
  >;
}

export function toWriteTrace(item: TraceItem): WriteTrace {
  const followers = Object.entries(item.followers).map(
    ([id, { delay_ms, sent_ms, acked_ms }]) => [id, { delayMs: delay_ms, sentMs: sent_ms, ackedMs: acked_ms }] as const,
  );
  return {
    version: item.version,
    admittedAtMs: item.at_ms,
    acknowledgedMs: item.ended === 'ok' ? item.ended_ms : null,
    need: item.need,
    storedMs: item.stored_ms,
    followers: Object.fromEntries(followers),
  };
}

export interface ReplicationTimes {
  /** The time until the ack for each pair of a write and a follower, also for acks that came after the client was answered. */
  readonly ackedMs: readonly number[];
  /** Number of pairs without an ack. If it is not 0, `ackedMs` makes replication look faster than it was. */
  readonly unacked: number;
}

export function replicationTimes(trace: readonly WriteTrace[]): ReplicationTimes {
  const acks = trace.flatMap((write) => Object.values(write.followers).map((follower) => follower.ackedMs));
  const ackedMs = acks.filter((ms) => ms !== null);
  return { ackedMs, unacked: acks.length - ackedMs.length };
}

/**
 * Returns when this write could have been answered with write quorum k: as soon as the leader had stored it and k followers had
 * acknowledged it. Returns Infinity if that had not happened when the trace was read.
 */
export function responseTime(write: WriteTrace, k: number): number {
  const stored = write.storedMs ?? Number.POSITIVE_INFINITY;
  if (k === 0) return stored;
  const acks = Object.values(write.followers).map((follower) => follower.ackedMs ?? Number.POSITIVE_INFINITY);
  acks.sort((a, b) => a - b);
  return Math.max(stored, acks[k - 1] ?? Number.POSITIVE_INFINITY);
}
