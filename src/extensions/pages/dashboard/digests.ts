/**
 * Keeps the checksum of each node's data for the dashboard. A database must read all its rows for one, so a node is read in the background,
 * only after its position has moved, and for at most a tenth of the time.
 *
 * Applications write to a database without moving these positions. So a difference is read again, and counts only while it stays the same.
 */
import type { Ms } from '../../../lib/units.ts';
import type { DumpHeader } from '../../../store/api/api.ts';

/** The pause after a reading, as a multiple of its duration. */
const PAUSE_FACTOR = 9;

export interface DigestSource {
  readonly id: string;
  /** Changes when the node's data may have changed. */
  readonly position: string;
  readonly read: () => Promise<DumpHeader>;
}

interface DigestRead {
  readonly position: string;
  readonly header: DumpHeader;
  /** True if the reading before it had the same digest. */
  readonly isRepeated: boolean;
}

export class Digests {
  readonly #now: () => Ms;
  #positions: ReadonlyMap<string, string> = new Map();
  readonly #readings = new Map<string, DigestRead>();
  /** Infinity while the node is being read. */
  readonly #pausedUntil = new Map<string, Ms>();

  constructor(now: () => Ms) {
    this.#now = now;
  }

  /** Takes the nodes that are to be compared now, and begins the readings that are due. Resolves when these have ended. */
  async update(sources: readonly DigestSource[], leader: string): Promise<void> {
    this.#positions = new Map(sources.map(({ id, position }) => [id, position]));
    const differing = sources.filter(({ id }) => this.#compare(id, leader) === false).map(({ id }) => id);
    const isNeeded = (id: string): boolean => this.#current(id) === null || (id === leader ? differing.length > 0 : differing.includes(id));
    const due = sources.filter(({ id }) => isNeeded(id) && this.#now() >= (this.#pausedUntil.get(id) ?? 0));
    await Promise.all(due.map((source) => this.#read(source)));
  }

  /** Returns whether the node has the leader's data; null if that is unknown. */
  isEqual(id: string, leader: string): boolean | null {
    const isEqual = this.#compare(id, leader);
    const isConfirmed = [id, leader].every((each) => this.#current(each)?.isRepeated);
    return isEqual === false && !isConfirmed ? null : isEqual;
  }

  /** Different digests at different positions of the log say nothing. */
  #compare(id: string, leader: string): boolean | null {
    const [ofNode, ofLeader] = [id, leader].map((each) => this.#current(each)?.header);
    if (ofNode === undefined || ofLeader === undefined) return null;
    if (ofNode.digest === ofLeader.digest) return true;
    return ofNode.head === ofLeader.head && ofNode.watermark === ofLeader.watermark ? false : null;
  }

  #current(id: string): DigestRead | null {
    const reading = this.#readings.get(id);
    return reading !== undefined && reading.position === this.#positions.get(id) ? reading : null;
  }

  async #read({ id, position, read }: DigestSource): Promise<void> {
    const startMs = this.#now();
    this.#pausedUntil.set(id, Number.POSITIVE_INFINITY);
    const header = await read().catch(() => null);
    const endMs = this.#now();
    this.#pausedUntil.set(id, endMs + PAUSE_FACTOR * (endMs - startMs));
    if (header === null) this.#readings.delete(id);
    else this.#readings.set(id, { position, header, isRepeated: header.digest === this.#readings.get(id)?.header.digest });
  }
}
