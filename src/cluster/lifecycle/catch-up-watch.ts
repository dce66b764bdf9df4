/** Follows how many writes the followers lack while they catch up, to tell a long catch-up from one that has stalled. */
import { count } from '../../lib/text.ts';
import type { ReplicaStatus } from '../../store/api/api.ts';

export class CatchUpWatch {
  readonly #lags = new Map<string, { readonly least: number; readonly most: number }>();

  /**
   * Records the lags, and returns true if a follower has made progress: its lag is lower than ever before. A follower that keeps
   * restarting, or that is slower than the clients write, never reaches a new low.
   */
  observe(replicas: readonly ReplicaStatus[]): boolean {
    let hasProgressed = false;
    for (const { node, lag_records: lag } of replicas.filter(isCatchingUp)) {
      const { least, most } = this.#lags.get(node) ?? { least: lag, most: lag };
      hasProgressed ||= lag < least;
      this.#lags.set(node, { least: Math.min(least, lag), most: Math.max(most, lag) });
    }
    return hasProgressed;
  }

  /** Returns a text like `is 1200 of 5000 writes behind`; null if the follower does not catch up, or its lag is unknown. */
  describe(replica: ReplicaStatus): string | null {
    if (!isCatchingUp(replica)) return null;
    const most = Math.max(replica.lag_records, this.#lags.get(replica.node)?.most ?? 0);
    return `is ${replica.lag_records} of ${count(most, 'write')} behind`;
  }
}

function isCatchingUp(replica: ReplicaStatus): replica is ReplicaStatus & { readonly lag_records: number } {
  return replica.link === 'catch-up' && replica.is_up && replica.stuck === undefined && (replica.lag_records ?? 0) > 0;
}
