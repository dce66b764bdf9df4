/**
 * A clock and timer that are precise enough for simulated delays. Node's own timers have steps of 1 ms, and are late or up to 1 ms early.
 *
 * For a precise time, the clock sleeps until shortly before it, and then lets the event loop turn without sleeping. Other work goes on, and
 * the call comes at most one turn late and never early. Less urgent times, such as heartbeats, use an ordinary timer.
 *
 * Where timers end only at the ticks of the system, as every 15.6 ms on Windows, the event loop turns for the whole last tick. Delays are
 * then just as precise, but a leader under load occupies one processor.
 */

import type { Ms } from '../lib/units.ts';
import { clearAlarm, notePreciseWait, setAlarm } from './alarm.ts';
import { host } from './host/host.ts';

/** A timer of n ms ends between n - 1 and n + LATE_MS later, because libuv counts whole ms from a time that it has cached. */
const LATE_MS = 0.2;

/** A turn of the event loop without any work takes about 0.01 ms. A turn that is longer than this has done some work. */
const EMPTY_TURN_MS = 0.03;

/** How long before the time an ordinary timer wakes this process. After a long sleep, processor and caches need some tenths of a ms. */
const AWAKE_MS = 2;

/** How much earlier than the time the alarm is set, so that it is seldom late. For the rest the event loop turns. */
const EARLY_MS = 0.3;

const spun = { totalMs: 0, until: 0 };

/** Returns `spunMs` for all clocks of this process. A turn in which several of them wait counts once. */
export function totalSpunMs(): Ms {
  return spun.totalMs;
}

export class Clock {
  #timer: NodeJS.Timeout | null = null;
  #spinning: NodeJS.Immediate | null = null;
  #at: Ms = Number.POSITIVE_INFINITY;
  #isPrecise = false;
  readonly #tickMs: Ms;
  #wake: () => void;
  #spunAt: Ms = 0;
  #spunMs: Ms = 0;

  readonly #ring = (): void => {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#approach(this.#at);
  };

  constructor(wake: () => void, tickMs: Ms = host.timerTickMs) {
    this.#tickMs = tickMs;
    this.#wake = wake;
  }

  /** Returns the monotonic time in ms, with a resolution of about a microsecond. */
  now(): Ms {
    return performance.now();
  }

  /**
   * Calls `wake` once, at `preciseAt` or a little after `laxAt`, whichever is first, and never early. A new call replaces the previous one.
   */
  arm(preciseAt: Ms, laxAt: Ms): void {
    const at = Math.min(preciseAt, laxAt);
    // An ordinary timer for `laxAt` must not sleep past `preciseAt`.
    const isPrecise = preciseAt <= laxAt + (this.#tickMs > 0 ? this.#tickMs + AWAKE_MS : 0);
    if (at === this.#at && isPrecise === this.#isPrecise) return;
    this.disarm();
    if (at === Number.POSITIVE_INFINITY) return;
    this.#at = at;
    this.#isPrecise = isPrecise;
    if (isPrecise && this.#tickMs === 0) notePreciseWait();
    if (isPrecise) this.#approach(at);
    else this.#sleep(at);
  }

  /**
   * Returns how long the event loop has turned without work to wait for a precise
   * time. The operating system counts this as CPU time, but the node was idle.
   */
  get spunMs(): Ms {
    return this.#spunMs;
  }

  disarm(): void {
    clearAlarm(this.#ring);
    if (this.#timer !== null) clearTimeout(this.#timer);
    if (this.#spinning !== null) clearImmediate(this.#spinning);
    this.#timer = null;
    this.#spinning = null;
    this.#at = Number.POSITIVE_INFINITY;
  }

  /** A timer may end up to 1 ms early. The clock then sleeps again. */
  #sleep(at: Ms): void {
    const left = Math.max(1, Math.ceil(at - this.now()));
    this.#timer = setTimeout(() => (this.now() < at ? this.#sleep(at) : this.#fire()), left);
  }

  #approach(at: Ms): void {
    const left = at - this.now() - this.#tickMs;
    const again = () => this.#approach(at);
    clearAlarm(this.#ring);
    if (left >= 1 + AWAKE_MS) this.#timer = setTimeout(again, Math.floor(left - AWAKE_MS));
    // The thread of the alarm would also wake only at a tick.
    else if (this.#tickMs > 0) this.#spin(at);
    // The timer is for an alarm that is late, or whose thread has ended.
    else if (left > EARLY_MS && setAlarm(this.#ring, at - EARLY_MS)) this.#timer = setTimeout(again, Math.ceil(left));
    // Without an alarm, the event loop turns for the rest, 0.7 ms on average.
    else if (left >= 1 + LATE_MS) this.#timer = setTimeout(again, Math.floor(left - LATE_MS));
    else this.#spin(at);
  }

  #spin(at: Ms): void {
    this.#spunAt = this.now();
    this.#spinning = setImmediate(() => {
      const now = this.now();
      const turnMs = now - this.#spunAt;
      if (turnMs < EMPTY_TURN_MS) {
        this.#spunMs += turnMs;
        spun.totalMs += Math.min(turnMs, now - spun.until);
        spun.until = now;
      }
      if (now < at) this.#spin(at);
      else this.#fire();
    });
  }

  #fire(): void {
    this.#timer = null;
    this.#spinning = null;
    this.#at = Number.POSITIVE_INFINITY;
    this.#wake();
  }
}

/**
 * Resolves at `at` of `performance.now()` or a little later, with the time for which the event loop turned without work. An abort
 * ends it early.
 */
export function sleepUntil(at: Ms, signal: AbortSignal): Promise<Ms> {
  return new Promise((resolve) => {
    const end = () => {
      clock.disarm();
      signal.removeEventListener('abort', end);
      resolve(clock.spunMs);
    };
    const clock = new Clock(end);
    if (signal.aborted) end();
    signal.addEventListener('abort', end);
    if (!signal.aborted) clock.arm(at, Number.POSITIVE_INFINITY);
  });
}
