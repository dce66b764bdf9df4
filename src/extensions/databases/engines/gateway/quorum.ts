/**
 * Remembers the lower quorums of the past. After a raise from 1 to 3, a write from before the raise may still be on only one replica, so a
 * promotion must assume quorum 1 until all nodes have these writes. That smallest quorum is called `kMin`, and decides whether a promotion
 * is safe (store/core/durability.ts). The quorums are kept in a file, because a replica can stay behind for longer than the gateway runs.
 */
import { QuorumHistory } from '../../../../store/core/durability.ts';
import type { Records } from './records.ts';

export interface WriteInFlight {
  /** The lowest quorum that the server may have had while the write waited. */
  lowest: number;
}

export class EarlierQuorums {
  /** The writes of the gateway that are under way. */
  readonly writesInFlight = new Set<WriteInFlight>();
  readonly #file: Records['quorums'];
  /** The quorums before each raise, each with the position of the log up to which writes may have it. */
  readonly #history: QuorumHistory<number>;
  #recent: number;
  #uses = 0;

  constructor(file: Records['quorums'], quorum: number) {
    this.#file = file;
    this.#recent = Math.min(file.value.recent, quorum);
    const isLaterPosition = (a: number, b: number): boolean => a > b;
    this.#history = new QuorumHistory(isLaterPosition, file.value.earlier);
  }

  /** The smallest quorum of the writes since the last recorded raise, including those that may still be accepted. */
  get recent(): number {
    return this.#recent;
  }

  /** The smallest quorum of the writes that some node may lack. */
  get kMin(): number {
    return Math.min(this.#recent, this.#history.smallest);
  }

  /** Returns the smallest quorum of the writes that a node at this position of the log may lack. */
  kMinAfter(position: number): number {
    return Math.min(this.#recent, this.#history.smallestAfter(position));
  }

  /**
   * The number of calls of `willUse`. A caller compares it before and after it reads the primary's position for `recordRaise`. If it has
   * changed, a write after that position may have a lower quorum.
   */
  get uses(): number {
    return this.#uses;
  }

  /** Records a quorum durably. Call it before a write can use that quorum. */
  willUse(quorum: number): void {
    this.#uses += 1;
    for (const write of this.writesInFlight) write.lowest = Math.min(write.lowest, quorum);
    this.#recent = Math.min(this.#recent, quorum);
    this.#save();
  }

  /** Records that all writes after this position have at least this quorum. */
  recordRaise(position: number, quorum: number): void {
    if (this.#recent >= quorum) return;
    this.#history.add(this.#recent, position);
    this.#recent = quorum;
    this.#save();
  }

  /** Records that every node has the log up to this position. */
  forgetThrough(position: number): void {
    const before = this.#history.smallest;
    this.#history.forget(position);
    if (this.#history.smallest !== before) this.#save();
  }

  #save(): void {
    this.#file.save({ recent: this.#recent, earlier: [...this.#history.entries] });
  }
}
