/**
 * Finds the replicas that may lack writes which they have acknowledged. A server that starts may have an older copy of its data, or none,
 * and cannot detect that. So it is complete, and counts for a promotion, only when it has reached its *goal*: the position that the primary
 * had after that start.
 */
import type { Records } from './records.ts';

type ReplicaGoal = Records['refills']['value'][number];

export class RefillWatch {
  readonly #file: Records['refills'];

  constructor(file: Records['refills']) {
    this.#file = file;
  }

  /** Returns true if the node has all writes that it has ever acknowledged. */
  isComplete(node: number, incarnation: string): boolean {
    return this.#entryOf(node, incarnation)?.isComplete === true;
  }

  /** Returns the position that the node must reach; null if the primary has not been observed for that. */
  goalOf(node: number, incarnation: string): number | null {
    return this.#entryOf(node, incarnation)?.goal ?? null;
  }

  record(entry: ReplicaGoal): void {
    this.#save([...this.#file.value.filter(({ node }) => node !== entry.node), entry]);
  }

  /** Records that the node discards a part of its log. */
  forget(node: number): void {
    this.#save(this.#file.value.filter((entry) => entry.node !== node));
  }

  /**
   * Records that a primary begins to take writes, and so is complete. The replicas that have not reached their goals need new ones, because
   * this primary may have a shorter log than the one before.
   */
  primaryOpened(node: number, incarnation: string): void {
    const others = this.#file.value.filter((entry) => entry.node !== node && entry.isComplete);
    this.#save([...others, { node, incarnation, goal: 0, isComplete: true }]);
  }

  #entryOf(node: number, incarnation: string): ReplicaGoal | undefined {
    return this.#file.value.find((entry) => entry.node === node && entry.incarnation === incarnation);
  }

  #save(entries: ReplicaGoal[]): void {
    entries.sort((a, b) => a.node - b.node);
    // An entry holds for one incarnation, so it means nothing after a crash of the machine, which restarts the servers.
    const isDurable = false;
    if (JSON.stringify(entries) !== JSON.stringify(this.#file.value)) this.#file.save(entries, isDurable);
  }
}
