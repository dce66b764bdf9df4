/** Writes a growing number to one key 20 times a second, as pt-heartbeat does. The value at a replica then shows its true lag. */
import { sleep } from '../../../../../src/io/wait.ts';
import type { Ms } from '../../../../../src/lib/units.ts';
import { until } from '../../../../cluster/sandbox.ts';

export const BEAT_MS: Ms = 50;

export type Range = readonly [low: number, high: number];

export class Heartbeat {
  /** By the number of the beat. */
  readonly #beats: { readonly sentAt: Ms; doneAt: Ms }[] = [];
  #running: Promise<void> = Promise.resolve();
  #isOn = false;

  get lastSent(): number {
    return this.#beats.length - 1;
  }

  async start(write: (beat: number) => Promise<unknown>): Promise<void> {
    await this.stop();
    this.#isOn = true;
    this.#running = this.#run(write);
  }

  stop(): Promise<void> {
    this.#isOn = false;
    return this.#running;
  }

  async awaitBeats(count: number): Promise<void> {
    const goal = this.lastSent + count;
    await Promise.race([this.#running, until(`beat ${goal} is sent`, () => this.lastSent >= goal || !this.#isOn)]);
  }

  /** Returns the possible lags of a replica whose last beat was within `applied`, at some time within `times`. */
  lagOf([fewest, most]: Range, [from, to]: Range): { readonly count: Range; readonly age: Range } {
    const certain = this.#beats.slice(most + 1).filter(({ doneAt }) => doneAt <= from);
    const possible = this.#beats.slice(fewest + 1).filter(({ sentAt }) => sentAt <= to);
    return { count: [certain.length, possible.length], age: [from - (certain[0]?.doneAt ?? from), to - (possible[0]?.sentAt ?? to)] };
  }

  async #run(write: (beat: number) => Promise<unknown>): Promise<void> {
    while (this.#isOn) {
      const beat = { sentAt: performance.now(), doneAt: Number.POSITIVE_INFINITY };
      await write(this.#beats.push(beat) - 1);
      beat.doneAt = performance.now();
      await sleep(Math.max(0, beat.sentAt + BEAT_MS - beat.doneAt));
    }
  }
}
