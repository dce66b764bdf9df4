/**
 * A node's disk: what is durable, and what was asked for and is not yet.
 *
 * The durable part is a store and the hard state, as in a data directory; the volatile part is a list of commits, each whole or nothing, because SQLite finds
 * a torn one by its checksum. A crash keeps a prefix of them. With `store: memory` a commit is there at once, and a crash takes everything.
 * The commit mark is as in src/store/node/store/commit-mark.ts.
 */
import type { Commit as Batch, Effect } from '../../src/store/core/message.ts';
import { EMPTY_POSITION, type HardState, hasSameEpochAndQuorums, type KvRecord, type Position } from '../../src/store/core/record.ts';
import { MemoryStore } from '../../src/store/node/store/memory.ts';
import { sha256 } from '../../src/store/node/store/sha256.ts';
import type { Persisted } from '../../src/store/node/store/store.ts';

export type Commit = Extract<Effect, { t: 'persist' | 'saveHard' }>;

export interface Frame {
  readonly commit: Commit;
  /** The node led when it asked for it: its records are new. */
  readonly isLeaders: boolean;
}

/**
 * Returns true if the node begins an epoch with this position: its history ends with the node as the leader of an epoch that its disk has not reached.
 * @param reached the epoch of the disk before
 */
export function isOpening({ id }: { readonly id: string }, { watermark, history }: Position, reached: number): boolean {
  const newest = history.at(-1);
  return newest?.leader === id && newest.epoch === watermark.epoch && watermark.epoch > reached;
}

/** A data directory as it was at some time. */
export interface Copy {
  readonly rows: readonly KvRecord[];
  readonly position: Position;
  readonly hard: HardState | null;
  readonly incarnation: string;
}

export class Disk {
  store = new MemoryStore(sha256);
  hard: HardState | null = null;
  /** Names the data directory. */
  incarnation: string;
  /** Commits fail while this is above 0: full, or broken. */
  failing = 0;
  /** Commits take long while this is above 0. */
  slow = 0;
  /** Commits end in the order in which they were asked for. */
  busyUntil = 0;
  /** The commit mark, and what a power failure leaves of it. */
  markedChanges = 0;
  #syncedChanges = 0;
  readonly #frames: Frame[] = [];
  /** The durable commits since the disk was empty, the oldest first. */
  #log: Batch[] = [];
  /** What the disk noted of its rows before one was damaged; null if none was. */
  #noted: string | null = null;

  constructor(incarnation: string) {
    this.incarnation = incarnation;
  }

  /** Not durable yet, oldest first. */
  get frames(): readonly Frame[] {
    return this.#frames;
  }

  write(frame: Frame): void {
    this.#frames.push(frame);
  }

  has(frame: Frame): boolean {
    return this.#frames.includes(frame);
  }

  /** The oldest frame is durable now. Answers the rows that stood there before, of the keys that were asked for. */
  sync(): Persisted {
    const { commit } = this.#frames.shift() as Frame;
    if (commit.t === 'persist') {
      const { t, token, ...batch } = commit;
      this.#log.push(batch);
      this.#mark(batch.position ?? this.store.position());
      return this.store.apply(batch);
    }
    this.hard = commit.state;
    return { previous: new Map() };
  }

  #mark(position: Position): void {
    const before = this.store.position();
    if (position.changes !== before.changes) this.markedChanges = position.changes;
    if (!hasSameEpochAndQuorums(position, before)) this.#syncedChanges = this.markedChanges;
  }

  /**
   * The newest commits are gone, as after damage to SQLite's log. The hard state stays.
   * @param isPowerLost true if the commit mark also loses what was not synced
   */
  loseLogEnd(commits: number, isPowerLost: boolean): void {
    this.#log = this.#log.slice(0, -commits);
    this.store = new MemoryStore(sha256);
    for (const batch of this.#log) this.store.apply(batch);
    if (isPowerLost) this.markedChanges = this.#syncedChanges;
  }

  loseHardState(incarnation: string): void {
    this.hard = null;
    this.incarnation = incarnation;
    this.markedChanges = this.#syncedChanges = this.store.position().changes;
  }

  /** A node opens its data. */
  syncMark(): void {
    this.#syncedChanges = this.markedChanges;
  }

  /** Returns the epoch that the disk had reached before its newest commits. */
  epochBefore(commits: number): number {
    return this.#log.slice(0, -commits).findLast(({ position }) => position !== undefined)?.position?.watermark.epoch ?? 0;
  }

  /** The commit mark shows that commits were lost. */
  get isBehindMark(): boolean {
    return this.markedChanges > this.store.position().changes;
  }

  /** The oldest frame never happened. */
  drop(): void {
    this.#frames.shift();
  }

  copy(): Copy {
    const { store, hard, incarnation } = this;
    return { rows: [...store.dump({ tombstones: true }).rows()], position: store.position(), hard, incarnation };
  }

  /** The copy takes the place of everything. */
  restore({ rows, position, hard, incarnation }: Copy): void {
    this.wipe(incarnation);
    this.#log = [{ records: rows, position }];
    this.store.apply({ records: rows, position });
    this.markedChanges = this.#syncedChanges = position.changes;
    this.hard = hard;
  }

  /** Changes the value of one row, as a faulty disk does: nothing else on the disk says so. A disk without values stays as it is. */
  damage(x: number): void {
    const rows = [...this.store.dump({ tombstones: true }).rows()];
    const live = rows.filter(({ value }) => value !== null);
    const hit = live[Math.floor(x * live.length)];
    if (hit === undefined) return;
    this.#noted = this.store.content().digest;
    const position = this.store.position();
    this.store = new MemoryStore(sha256);
    this.store.apply({ records: rows.map((row) => (row === hit ? { ...row, value: `${row.value}0` } : row)), position });
  }

  /** Compares the rows with what the disk noted of them, as a node does when it opens its data. */
  isDamaged(): boolean {
    return this.#noted !== null && this.#noted !== this.store.content().digest;
  }

  wipe(incarnation: string): void {
    this.#noted = null;
    this.#frames.length = 0;
    this.#log = [];
    this.markedChanges = this.#syncedChanges = EMPTY_POSITION.changes;
    this.store = new MemoryStore(sha256);
    this.hard = null;
    this.incarnation = incarnation;
  }
}
