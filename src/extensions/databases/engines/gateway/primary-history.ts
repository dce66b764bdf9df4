/**
 * The positions of the primary over time, from which the lag of a replica follows. If a replica is at position 100, and the primary was
 * first seen beyond 100 two seconds ago, the replica's oldest missing write is two seconds old.
 *
 * Invariants: the positions ascend, and there are at most `CAPACITY` of them. The time of an entry is that of the first sample in which
 * the primary was beyond the entry before.
 */
import type { Ms } from '../../../../lib/units.ts';
import { type LogSample, UNKNOWN_POSITION } from '../engine.ts';

/** Ten minutes of samples. Beyond that, the older half loses resolution. */
export const CAPACITY = 6_000;

interface PositionSample {
  readonly at: Ms;
  position: number;
}

export class PrimaryHistory {
  #entries: PositionSample[] = [];
  #logId = '';
  #writeMark: string | undefined;
  readonly #replicaPositions: () => readonly number[];

  /** @param replicaPositions returns the positions of the replicas, whose times must stay exact when the history is shortened */
  constructor(replicaPositions: () => readonly number[]) {
    this.#replicaPositions = replicaPositions;
  }

  get size(): number {
    return this.#entries.length;
  }

  /** When the primary was last seen to have taken a write. */
  get lastWriteAt(): Ms {
    return this.#entries.at(-1)?.at ?? Number.NEGATIVE_INFINITY;
  }

  /**
   * Adds a sample. Its `writeMark` changes only when the primary takes a write, so a position that grows by itself adds no entry.
   * @param logId identifies the primary's process and log. After a change, the entries beyond the new position are dropped.
   */
  record(logId: string, { position, writeMark }: LogSample, at: Ms): void {
    if (position === UNKNOWN_POSITION) return;
    if (logId !== this.#logId) {
      this.#entries = this.#entries.filter((entry) => entry.position <= position);
      this.#logId = logId;
      this.#writeMark = undefined;
    }
    if (writeMark !== undefined && writeMark === this.#writeMark) return;
    this.#writeMark = writeMark ?? this.#writeMark;
    if (position > (this.#entries.at(-1)?.position ?? UNKNOWN_POSITION)) this.#entries.push({ at, position });
    if (this.#entries.length > CAPACITY) this.#downsample();
  }

  /** Returns when the primary was first seen with a write beyond the position; null if it never was. */
  firstWriteAfter(position: number): Ms | null {
    return this.#entries[this.#indexAfter(position)]?.at ?? null;
  }

  #indexAfter(position: number): number {
    return this.#entries.findLastIndex((entry) => entry.position <= position) + 1;
  }

  /**
   * Shortens the history: each second entry of the older half is merged into the entry before it. The merged entry keeps the earlier time,
   * so a lag can only be overestimated. The entry with the oldest missing write of each replica is kept.
   */
  #downsample(): void {
    const pinned = new Set(this.#replicaPositions().map((position) => this.#indexAfter(position)));
    const kept: PositionSample[] = [];
    for (const [index, entry] of this.#entries.entries()) {
      if (index % 2 === 0 || index >= CAPACITY / 2 || pinned.has(index)) kept.push(entry);
      else (kept.at(-1) as PositionSample).position = entry.position;
    }
    this.#entries = kept;
  }
}
