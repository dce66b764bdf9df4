/**
 * Detects that the position of a primary has gone backwards while its server ran, as after MariaDB's `RESET MASTER`. That begins a new
 * log, so the server gets a new incarnation, and is compared with the replicas as after a start.
 *
 * A rewind passes through three states:
 * 1. `sawPrimary` detects it. It is now *unrecorded*: the gateway's comparisons of the replicas are still those with the earlier log.
 * 2. opening.ts discards these comparisons, and calls `markRecorded`. From then on, the new log can be watched.
 * 3. The primary opens with the new log (`primaryOpened`), and the rewind is forgotten.
 */
import { UNKNOWN_POSITION } from '../engine.ts';
import type { Leadership } from './leadership.ts';

/** A log of the primary, and the highest position that it is known to have reached. */
export interface WatchedLog {
  readonly epoch: number;
  readonly incarnation: string;
  readonly highest: number;
}

export class RewindWatch {
  readonly #leadership: Leadership;
  #log: WatchedLog | null = null;
  /** Set from a rewind until the primary opens with its new log. */
  #logBeforeRewind: WatchedLog | null = null;
  #isRecorded = false;
  /** The number of rewinds of each node. It becomes part of the node's incarnation, as in `START+1`. */
  readonly #rewindCounts = new Map<number, number>();

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  /** The primary's present log; null until the primary has been compared with the replicas. */
  get log(): WatchedLog | null {
    return this.#ifCurrent(this.#log);
  }

  /** The highest position before a rewind; undefined once the primary has opened again. */
  get rewoundFrom(): number | undefined {
    return this.#ifCurrent(this.#logBeforeRewind)?.highest;
  }

  /** True from the detection of a rewind until opening.ts has discarded the comparisons with the earlier log (`markRecorded`). */
  get isUnrecorded(): boolean {
    return this.rewoundFrom !== undefined && !this.#isRecorded;
  }

  /**
   * Returns an identifier that changes with each start of the server, and with each rewind.
   * @param start the identifier that the server itself reports for its present start
   */
  incarnationOf(node: number, start: string): string {
    return this.#rewindCounts.has(node) ? `${start}+${this.#rewindCounts.get(node)}` : start;
  }

  /**
   * Begins to watch a log, or updates its highest position. While a rewind is unrecorded, the caller may still pass the log from before
   * that rewind, so no log begins to be watched then.
   */
  watch(log: WatchedLog): void {
    if (this.#isWatched(log)) this.recordPosition(log, log.highest);
    else if (!this.isUnrecorded) this.#log = log;
  }

  primaryOpened(incarnation: string, position: number): void {
    this.watch({ epoch: this.#leadership.roles.epoch, incarnation, highest: position });
    if (!this.isUnrecorded) this.#logBeforeRewind = null;
  }

  /**
   * Records a position of the primary. A position below the highest one is a rewind.
   * @param before the value of `log` before the primary was asked, because a later response may overtake this one
   */
  sawPrimary(before: WatchedLog, position: number): void {
    if (!this.#isWatched(before) || position === UNKNOWN_POSITION) return;
    this.recordPosition(before, position);
    if (position >= before.highest) return;
    const { primary } = this.#leadership.roles;
    this.#rewindCounts.set(primary, (this.#rewindCounts.get(primary) ?? 0) + 1);
    this.#logBeforeRewind = this.#log;
    this.#log = null;
    this.#isRecorded = false;
  }

  /** Records that the primary or a replica has reached a position in this log. */
  recordPosition(log: WatchedLog, position: number): void {
    if (this.#isWatched(log) && position > (this.#log as WatchedLog).highest) this.#log = { ...log, highest: position };
  }

  markRecorded(): void {
    this.#isRecorded = true;
  }

  #isWatched({ epoch, incarnation }: WatchedLog): boolean {
    return this.log?.epoch === epoch && this.log.incarnation === incarnation;
  }

  #ifCurrent(log: WatchedLog | null): WatchedLog | null {
    return log?.epoch === this.#leadership.roles.epoch ? log : null;
  }
}
