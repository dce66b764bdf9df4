/**
 * Follows the last acknowledged write of a step until the leader is replaced, and then decides whether the crash came too late for it.
 * With a delay of 500 ms and 20 writes/s, a crash at quorum 0 loses 10 writes. If the network runs for 100 ms before the freeze, it loses 8.
 *
 * The *sources* of a new leader are the node itself, and the followers from which it gathers. A write survives if it has reached one.
 */
import { type Distribution, quantileOf } from '../../../lib/distribution.ts';
import type { Ms } from '../../../lib/units.ts';
import type { LateCrash } from '../late-crash.ts';

/** The fraction of a delay for which the network may run. It saves about the same fraction of the writes. */
const MAX_RUNNING_FRACTION = 0.1;

export interface SentWrite {
  /** The number of followers that it has waited for. */
  readonly quorum: number;
  readonly latencyMs: Ms;
  /** The time that its own step gives the followers, because it reads the write that much later. */
  readonly givenMs: Ms;
  /** The delays of the followers that could receive it. */
  readonly delays: ReadonlyMap<string, Distribution>;
}

/** A step after the write, at its beginning. */
export interface LaterStep {
  readonly title: string;
  readonly isFrozen: boolean;
  /** The time that the step gives the followers: 0 if it waits for none of them, and infinite if it waits until they respond. */
  readonly givenMs: Ms;
  /** How long the network has run since the write. */
  readonly ranMs: Ms;
  readonly canReceive: (follower: string) => boolean;
}

interface Follower {
  readonly id: string;
  readonly delay: Distribution;
  /** The time that the file has given it, while it could receive the write. */
  givenMs: Ms;
  /** Of the steps at whose beginning it could receive the write, the first one in which the network ran, or else the last one. */
  lastStep: LaterStep | null;
}

/** Some distributions have no longest delay, so this fraction of the delays stands for all. */
const NEARLY_ALL = 0.999;

function hadTime({ delay, givenMs }: Follower): boolean {
  return quantileOf(delay, NEARLY_ALL) <= givenMs;
}

/** The shortest delay of `0-1000` is 0, so the median stands for the delay. */
function negligibleMs({ delay }: Follower): Ms {
  return MAX_RUNNING_FRACTION * quantileOf(delay, 0.5);
}

export class LastWrite {
  readonly #write: SentWrite;
  readonly #followers: readonly Follower[];

  constructor(write: SentWrite) {
    this.#write = write;
    this.#followers = [...write.delays].map(([id, delay]) => ({ id, delay, givenMs: write.givenMs, lastStep: null }));
  }

  /** True if no later crash can come too late for this write. */
  get hadTime(): boolean {
    return this.#followers.every(hadTime);
  }

  beforeStep(step: LaterStep): void {
    for (const follower of this.#followers.filter(({ id }) => step.canReceive(id))) {
      if (follower.lastStep?.isFrozen ?? true) follower.lastStep = step;
      follower.givenMs += step.givenMs;
    }
  }

  /**
   * Returns why the count of the write's step may be too low. The cause `slow_write` holds only if that count turns out to be 0, because at
   * quorum 0 a timely crash loses at least the last write.
   */
  lateCrash(isSource: (follower: string) => boolean): LateCrash | undefined {
    const { quorum, latencyMs, givenMs } = this.#write;
    const sources = this.#followers.filter(({ id }) => isSource(id));
    const [nearest] = sources.toSorted((a, b) => quantileOf(a.delay, 0.5) - quantileOf(b.delay, 0.5));
    if (!nearest?.lastStep || sources.some(hadTime)) return undefined;
    // The write can be lost only if its whole quorum can consist of other followers that are faster than every source.
    const atSourceMs = Math.min(...sources.map(({ delay }) => quantileOf(delay, 1)));
    const faster = this.#followers.filter(({ id, delay }) => !isSource(id) && quantileOf(delay, 0) < atSourceMs);
    if (faster.length < quorum) return undefined;
    const { title: fault, ranMs } = nearest.lastStep;
    if (ranMs - givenMs > negligibleMs(nearest)) return { fault, cause: 'network_ran', ms: ranMs };
    const mayHaveArrived = sources.some((source) => source.givenMs >= Math.max(negligibleMs(source), quantileOf(source.delay, 0)));
    return quorum === 0 && !mayHaveArrived ? { fault, cause: 'slow_write', ms: latencyMs } : undefined;
  }
}
