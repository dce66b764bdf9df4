/**
 * Finds the replicas that have lost writes and have not received them again, for example after `restart --purge`. Such a replica
 * responds, but does not prove that the writes which it acknowledged are there.
 */

export interface Observation {
  /** The position up to which the node has received the log. */
  readonly received: number;
  readonly isPrimary: boolean;
  /** True if the node itself reports that it may have discarded a part of the log. */
  readonly hasDiscarded: boolean;
}

export class RefillWatch {
  readonly #last = new Map<number, number>();
  /** By node: the position that it must reach. Null until the primary has been observed after the loss. */
  readonly #goals = new Map<number, number | null>();

  /** Returns true if the node may lack writes that it has acknowledged. */
  observe(node: number, { received, isPrimary, hasDiscarded }: Observation): boolean {
    const hasLost = hasDiscarded || received < (this.#last.get(node) ?? 0);
    this.#last.set(node, received);
    if (isPrimary) {
      this.#goals.delete(node);
      for (const [replica, goal] of this.#goals) this.#goals.set(replica, Math.min(goal ?? received, received));
    } else if (hasLost) this.#goals.set(node, null);
    else if (received >= (this.#goals.get(node) ?? Number.POSITIVE_INFINITY)) this.#goals.delete(node);
    return this.#goals.has(node);
  }
}
