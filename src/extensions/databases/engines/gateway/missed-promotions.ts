/**
 * The nodes of a database without `rollsBack` that have not followed since a promotion, and which of them need a new copy of the data.
 *
 * Promotions make the logs a tree. For example, n4 is paused at position 120 of n1's log. If n2 is promoted at 100, n4 needs a copy. If n3
 * is promoted next, at 130 of n1's log, n4 can follow again. If n3 had followed n2 instead, n4 would still need a copy.
 */

/** The log of one primary. It continues its parent from the position of its promotion on. */
interface Log {
  readonly fork: { readonly parent: Log; readonly position: number } | null;
}

interface LastFollowed {
  readonly log: Log;
  readonly received: number;
}

export interface Fork {
  readonly oldPrimary: number;
  /** The node whose log the new primary continues, and the position from which on it does. */
  readonly source: number;
  readonly position: number;
}

export class MissedPromotions {
  #log: Log = { fork: null };
  readonly #nodes = new Map<number, LastFollowed>();
  /** These need a copy whatever their log has, because a primary cannot become a replica. */
  readonly #formerPrimaries = new Set<number>();

  get nodes(): number[] {
    return [...this.#nodes.keys()].sort((a, b) => a - b);
  }

  isFormerPrimary(node: number): boolean {
    return this.#formerPrimaries.has(node);
  }

  /** Returns true if the node was last seen with records that the present log does not continue. */
  hasGivenUpRecords(node: number): boolean {
    const followed = this.#nodes.get(node);
    if (followed === undefined || followed.log === this.#log) return false;
    for (let { fork } = this.#log; fork !== null; { fork } = fork.parent)
      if (fork.parent === followed.log) return followed.received > fork.position;
    return true;
  }

  /**
   * @param received by node: how far it had received its log when it was last seen
   * @param fork null if a promotion is only completed after an interruption
   */
  recordPromotion(primary: number, received: readonly number[], fork: Fork | null): void {
    for (const [node, position] of received.entries())
      if (!this.#nodes.has(node)) this.#nodes.set(node, { log: this.#log, received: position });
    if (fork !== null) {
      const { log: parent } = this.#nodes.get(fork.source) as LastFollowed;
      this.#log = { fork: { parent, position: fork.position } };
      this.#formerPrimaries.add(fork.oldPrimary);
    }
    this.recordFollowing(primary);
  }

  recordFollowing(node: number): void {
    this.#nodes.delete(node);
    this.#formerPrimaries.delete(node);
  }
}
