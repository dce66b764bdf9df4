/**
 * Follows a write to the replicas by polling the server.
 *
 * A replica that hangs must not delay every write: after it has missed several in a row, `follow` no longer waits for it until it
 * is back.
 */
import { awakeNow } from '../../../io/suspension.ts';
import { sleep } from '../../../io/wait.ts';
import type { Ms } from '../../../lib/units.ts';
import { WRITE_MS } from '../engines/client-timeouts.ts';
import type { Lags } from './existing.ts';

/** Whether a replica has the write: the time that the server reports for it, or only that it has it. `gone`: it is not connected. */
export type Arrival = Ms | 'there' | 'not yet' | 'gone';

/** A shorter pause costs the server more. */
const POLL_MS = 2;
const MAX_MISSED = 3;

export class LagWatch {
  /** How many writes in a row each replica did not get in time. */
  readonly #missed = new Map<string, number>();

  /**
   * Returns when `count` replicas have the write. The result is null for a replica that is disconnected or takes longer than
   * `WRITE_MS`.
   */
  async follow(
    ids: readonly string[],
    arrivalAt: (id: string) => Arrival,
    poll: () => Promise<void>,
    signal: AbortSignal,
    count = ids.length,
  ): Promise<Lags> {
    const beganMs = awakeNow();
    const lags = new Map<string, Ms>();
    const gone = new Set<string>();
    const isAwaited = (id: string) => !lags.has(id) && !gone.has(id) && (this.#missed.get(id) ?? 0) < MAX_MISSED;
    // The times at which the last poll began and ended, counted from `beganMs`.
    let askedMs = 0;
    let nowMs = 0;
    do {
      if (nowMs > 0) await sleep(POLL_MS, signal);
      const absentAtMs = askedMs;
      askedMs = awakeNow() - beganMs;
      await poll();
      const previousPollMs = nowMs;
      nowMs = awakeNow() - beganMs;
      for (const id of ids) {
        const arrival = arrivalAt(id);
        if (arrival === 'gone') gone.add(id);
        if (arrival === 'gone' || arrival === 'not yet' || lags.has(id)) continue;
        // A reported time at which the write was still absent belongs to a later write. This one arrived between two polls.
        const hasReportedTime = arrival !== 'there' && arrival >= absentAtMs;
        lags.set(id, hasReportedTime ? arrival : (previousPollMs + nowMs) / 2);
      }
    } while (lags.size < count && ids.some(isAwaited) && nowMs < WRITE_MS && !signal.aborted);
    // If the wait ended because enough replicas had the write, the others have not missed it.
    const hasAwaitedAll = lags.size < count || count === ids.length;
    if (hasAwaitedAll) {
      for (const id of ids) this.#missed.set(id, lags.has(id) ? 0 : (this.#missed.get(id) ?? 0) + 1);
    }
    return new Map(ids.map((id) => [id, lags.get(id) ?? null]));
  }
}
