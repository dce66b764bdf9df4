/** Paces the attempts of a replica whose source keeps refusing it, because both servers log each one. */
import type { Ms } from '../../../lib/units.ts';

const FIRST_PAUSE_MS: Ms = 100;
const LONGEST_PAUSE_MS: Ms = 60_000;
/** A replica with writes that a promotion gave up may be refused twice before it starts over. */
const PERSISTENT_REFUSALS = 3;

export class Refusals {
  /** The last error of the replica. */
  error = '';
  /** Why its data could not be set aside at the last attempt; null if that did not fail. */
  whyNotKept: string | null = null;
  #situation = '';
  #count = 0;
  #retryAt: Ms = 0;

  /**
   * Records a refusal, and returns true if the next attempt is due.
   * @param situation changes whenever an attempt may have another result
   */
  mayRetry(situation: string, error: string): boolean {
    if (situation !== this.#situation) [this.#situation, this.#count, this.#retryAt, this.whyNotKept] = [situation, 0, 0, null];
    this.error = error;
    if (performance.now() < this.#retryAt) return false;
    this.#retryAt = performance.now() + Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** this.#count);
    this.#count += 1;
    return true;
  }

  /** Returns the situation in which the replica was refused again and again; null if there is none. */
  get persistentIn(): string | null {
    return this.#count >= PERSISTENT_REFUSALS ? this.#situation : null;
  }
}
