/** Follows the followers while they catch up, to tell a long catch-up from one that has stalled. */
import { count } from '../../lib/text.ts';
import type { ReplicaStatus } from '../../store/api/api.ts';

/** The positions in the log of a database's replica. */
interface Replay {
  readonly lowest: number;
  /** The highest position since the lowest one. */
  readonly highest: number;
  /** Where the leader's log ended when the replica was first seen. */
  readonly goal: number;
}

export class CatchUpWatch {
  readonly #lags = new Map<string, { readonly least: number; readonly most: number }>();
  readonly #replays = new Map<string, Replay>();

  /** Records what the leader reports, and returns true if a follower has made progress. */
  observe(replicas: readonly ReplicaStatus[]): boolean {
    const progress = replicas.flatMap((replica) => [this.#observeLag(replica), this.#observePosition(replica)]);
    return progress.includes(true);
  }

  /** Returns a text like `is 1200 of 5000 writes behind`; null if the follower does not catch up, or its lag is unknown. */
  describe(replica: ReplicaStatus): string | null {
    if (!isCatchingUp(replica)) return null;
    const most = Math.max(replica.lag_records, this.#lags.get(replica.node)?.most ?? 0);
    return `is ${replica.lag_records} of ${count(most, 'write')} behind`;
  }

  /**
   * Returns true if the lag is lower than ever before. A follower that keeps restarting, or that is slower than the clients write, never
   * reaches a new low.
   */
  #observeLag(replica: ReplicaStatus): boolean {
    if (!isCatchingUp(replica)) return false;
    const { node, lag_records: lag } = replica;
    const { least, most } = this.#lags.get(node) ?? { least: lag, most: lag };
    this.#lags.set(node, { least: Math.min(least, lag), most: Math.max(most, lag) });
    return lag < least;
  }

  /**
   * Returns true if a database's replica, whose lag may have no count, is further in the log than before. Nothing after its goal counts,
   * because a log can grow forever while the replica waits for something else.
   */
  #observePosition({ node, log_positions: positions }: ReplicaStatus): boolean {
    if (positions === undefined) return false;
    const { replica: position, leader } = positions;
    const { lowest, highest, goal } = this.#replays.get(node) ?? { lowest: position, highest: position, goal: leader };
    // A former primary may be emptied, and then applies the log from its beginning.
    const isEmptied = position < lowest;
    this.#replays.set(node, { lowest: Math.min(lowest, position), highest: isEmptied ? position : Math.max(highest, position), goal });
    return position > highest && highest < goal;
  }
}

function isCatchingUp(replica: ReplicaStatus): replica is ReplicaStatus & { readonly lag_records: number } {
  return replica.link === 'catch-up' && replica.is_up && replica.stuck === undefined && (replica.lag_records ?? 0) > 0;
}
