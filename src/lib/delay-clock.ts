/**
 * The clock of the simulated delays. It stands still while the network is frozen, so that each message keeps the rest of its delay. A
 * message with a delay of 500 ms that has waited for 200 ms when a freeze begins leaves 300 ms after the end of the freeze.
 */
import type { Ms } from './units.ts';

export interface Freeze {
  readonly fromMs: Ms;
  /** Infinity until the network runs again. */
  readonly untilMs: Ms;
}

/** Returns for how long the network was frozen between two times. */
export function frozenMsBetween(freezes: readonly Freeze[], fromMs: Ms, untilMs: Ms): Ms {
  return freezes.reduce((sum, freeze) => sum + Math.max(0, Math.min(freeze.untilMs, untilMs) - Math.max(freeze.fromMs, fromMs)), 0);
}

/** The arguments `now` and `at` are real times. */
export class DelayClock {
  readonly #freezes: Freeze[] = [];
  #frozenSince: Ms | null = null;
  /** The duration of all freezes that have ended. */
  #frozenMs: Ms = 0;

  get isFrozen(): boolean {
    return this.#frozenSince !== null;
  }

  /** Returns how long the present freeze has lasted; null if the clock runs. */
  frozenFor(now: Ms): Ms | null {
    return this.#frozenSince === null ? null : now - this.#frozenSince;
  }

  setFrozen(isFrozen: boolean, now: Ms): void {
    if (isFrozen === this.isFrozen) return;
    if (isFrozen) this.#freezes.push({ fromMs: now, untilMs: Number.POSITIVE_INFINITY });
    else {
      const { fromMs } = this.#freezes.pop() as Freeze;
      this.#freezes.push({ fromMs, untilMs: now });
      this.#frozenMs += now - fromMs;
    }
    this.#frozenSince = isFrozen ? now : null;
  }

  /** Returns the time that this clock shows. */
  read(now: Ms): Ms {
    return (this.#frozenSince ?? now) - this.#frozenMs;
  }

  /** Returns the real time at which this clock will show `time`; Infinity while it is frozen. */
  realTimeOf(time: Ms): Ms {
    return this.isFrozen ? Number.POSITIVE_INFINITY : time + this.#frozenMs;
  }

  /** Moves the time of a write forward by the freezes since then, so that its age, and with it the lag, leaves them out. */
  skipFreezes(at: Ms, now: Ms): Ms {
    return at + frozenMsBetween(this.#freezes, at, now);
  }
}

/** What the status of a cluster says during a freeze, and the error of a write that times out. */
export const FROZEN_NETWORK = 'the network is frozen: no write reaches a follower until the leader gets DELETE /admin/freeze';
