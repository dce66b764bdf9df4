/**
 * Virtual time: what happens next, and when. Events of the same time happen in the order in which they were requested.
 *
 * Invariant: every time is a multiple of 1/1024 ms. A node's own clock is this time minus the time of its start, and floating-point numbers
 * subtract such multiples without a rounding error. Times are rounded up, so that a timer is never early.
 */
import TinyQueue from 'tinyqueue';
import type { Ms } from '../../lib/units.ts';

const STEPS_PER_MS = 1024;

interface Event {
  readonly at: Ms;
  readonly order: number;
  readonly run: () => void;
}

export class EventQueue {
  now: Ms = 0;
  #order = 0;
  readonly #events = new TinyQueue<Event>([], (a, b) => a.at - b.at || a.order - b.order);

  /** `at` in the past means now. */
  push(at: Ms, run: () => void): void {
    this.#events.push({ at: Math.max(this.now, onGrid(at)), order: this.#order++, run });
  }

  /** When the next event happens; Infinity if there is none. */
  get nextAt(): Ms {
    return this.#events.peek()?.at ?? Number.POSITIVE_INFINITY;
  }

  /** Lets the next event happen; false if there is none. */
  next(): boolean {
    const event = this.#events.pop();
    if (event === undefined) return false;
    this.now = event.at;
    event.run();
    return true;
  }
}

/** The time of the grid at or after `at`. */
export function onGrid(at: Ms): Ms {
  return Math.ceil(at * STEPS_PER_MS) / STEPS_PER_MS;
}
