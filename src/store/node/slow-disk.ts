/**
 * Slows down the disk of a node, for experiments: a random delay precedes every durable write, both commits and promises. The
 * event loop continues, so other requests are answered as before. This also works in memory. store/disk-fault.ts simulates disks
 * that fail.
 *
 * Invariant: no write begins before its delay is over, unless the delays are changed. A waiting write then begins at once.
 */
import { sleepUntil } from '../../io/clock.ts';
import { type Distribution, quantileOf } from '../../lib/distribution.ts';
import type { Prng } from '../../lib/prng.ts';

/** The longest time that a timer can wait, 24 days. Long tails can have delays that are longer. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export class SlowDisk {
  readonly #draws: Prng;
  #delay: Distribution | null = null;
  #changed = new AbortController();

  constructor(draws: Prng) {
    this.#draws = draws;
  }

  /** Returns by how much writes are delayed, or null if they are not. */
  get delay(): Distribution | null {
    return this.#delay;
  }

  set(delay: Distribution | null): void {
    this.#delay = delay;
    this.#changed.abort();
    this.#changed = new AbortController();
  }

  /** Does a durable write when its delay is over. */
  write<T>(work: () => Promise<T>): Promise<T> {
    if (this.#delay === null) return work();
    const delayMs = Math.min(quantileOf(this.#delay, this.#draws.next()), MAX_TIMER_MS);
    return sleepUntil(performance.now() + delayMs, this.#changed.signal).then(work);
  }
}
