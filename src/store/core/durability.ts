/**
 * The rule that decides whether a promotion keeps all acknowledged writes, for kvctl's own store and for databases.
 *
 * A write with quorum k is on at least k + 1 nodes, so one of the responders has it unless more than k nodes are missing. The quorum
 * that counts is the smallest with which a write was acknowledged that may not have been replicated since, not the present one.
 */

/**
 * Returns the smallest quorum whose writes are certainly among the data of the responders.
 *
 * @param missing the number of nodes whose data do not count
 * @param hasLeader true if the leader of the newest epoch, which has all writes, is a responder
 */
export function losslessQuorum(missing: number, hasLeader: boolean): number {
  return hasLeader ? 0 : missing;
}

/** @param kMin the smallest quorum of a write that may not have been replicated; null if no leader has accepted writes */
export function keepsAllWrites(losslessForQuorum: number, kMin: number | null): boolean {
  return kMin === null || losslessForQuorum <= kMin;
}

/** A quorum that was raised, and the last write that was accepted with it. */
export interface EarlierQuorum<Position> {
  readonly quorum: number;
  readonly through: Position;
}

/** The earlier quorums of a cluster, as long as some node may lack writes from then. */
export class QuorumHistory<Position> {
  /** The quorums are strictly ascending, so that there are at most N + 1, however long a follower is away. */
  readonly #entries: EarlierQuorum<Position>[];
  readonly #isAfter: (a: Position, b: Position) => boolean;

  constructor(isAfter: (a: Position, b: Position) => boolean, entries: readonly EarlierQuorum<Position>[] = []) {
    this.#isAfter = isAfter;
    this.#entries = [...entries];
  }

  get entries(): readonly EarlierQuorum<Position>[] {
    return this.#entries;
  }

  /** Returns Infinity if there is none. */
  get smallest(): number {
    return this.#entries[0]?.quorum ?? Number.POSITIVE_INFINITY;
  }

  /** Returns the smallest quorum of the writes after a position, or Infinity. */
  smallestAfter(position: Position): number {
    return this.#entries.find(({ through }) => this.#isAfter(through, position))?.quorum ?? Number.POSITIVE_INFINITY;
  }

  /** Records that writes up to this position were accepted with this quorum. */
  add(quorum: number, through: Position): void {
    while ((this.#entries.at(-1)?.quorum ?? -1) >= quorum) this.#entries.pop();
    this.#entries.push({ quorum, through });
  }

  /** Records that every node has the writes up to this position. */
  forget(position: Position): void {
    while (this.#entries[0] !== undefined && !this.#isAfter(this.#entries[0].through, position)) this.#entries.shift();
  }
}
