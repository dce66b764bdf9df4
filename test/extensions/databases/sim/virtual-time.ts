/** Virtual time for code that uses promises. Between two timers, all promises that can settle do so. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { EventQueue } from '../../../../src/cluster/simulation/event-queue.ts';
import type { Time } from '../../../../src/io/wait.ts';
import type { Ms } from '../../../../src/lib/units.ts';

export class VirtualTime implements Time {
  readonly #events = new EventQueue();
  #hasFired = false;

  now(): Ms {
    return this.#events.now;
  }

  after(ms: Ms, run: () => void): () => void {
    let isWanted = true;
    this.#events.push(this.now() + ms, () => {
      this.#hasFired = isWanted;
      if (isWanted) run();
    });
    return () => {
      isWanted = false;
    };
  }

  delay(ms: Ms): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  /** Returns the time of a process, whose timers end with it. */
  whileAlive(isAlive: () => boolean): Time {
    const after: Time['after'] = (ms, run) => this.after(ms, () => isAlive() && run());
    return { now: () => this.now(), after, delay: (ms) => new Promise((resolve) => after(ms, resolve)) };
  }

  /** Advances the time until the work has settled. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => {
      isSettled = true;
    });
    for (await nextTurn(); !isSettled; ) {
      if (!this.#events.next()) throw new Error('the work waits, but no timer is left');
      if (this.#hasFired) await nextTurn();
    }
    return work;
  }
}
