/**
 * The write quorum of a database, and the earlier quorums that still decide whether a promotion is safe (store/core/durability.ts).
 * These are kept in a file, because a follower can stay behind for longer than the gateway runs.
 */
import { existsSync, readFileSync } from 'node:fs';
import * as z from 'zod/mini';
import { replaceDurably } from '../../io/draft.ts';
import { parseJson } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { QuorumHistory } from '../../store/core/durability.ts';
import { type Engine, UNKNOWN_POSITION, within } from '../engine.ts';

const recordSchema = z.object({ recent: z.int(), earlier: z.array(z.object({ quorum: z.int(), through: z.number() })) });
type QuorumRecord = z.infer<typeof recordSchema>;

/** How long a change waits for the writes that began before it. Later ones are accounted for in the background. */
const DRAIN_MS: Ms = 1_000;

export class DatabaseQuorum {
  readonly #engine: Engine;
  readonly #file: string;
  readonly #history: QuorumHistory<number>;
  #inForce: number;
  /** The smallest quorum of the writes that the history does not cover yet, and of those that may still be accepted. */
  #recent: number;
  /** The number of changes that have begun, and that have ended. */
  #begun = 0;
  #ended = 0;
  readonly #writes = new Set<Promise<unknown>>();

  constructor(engine: Engine, quorum: number, file: string) {
    const { recent, earlier } = readRecord(file, quorum);
    this.#engine = engine;
    this.#file = file;
    this.#inForce = quorum;
    this.#recent = Math.min(recent, quorum);
    this.#history = new QuorumHistory((a, b) => a > b, earlier);
  }

  get inForce(): number {
    return this.#inForce;
  }

  /** Returns the smallest quorum of the writes that some node may lack. */
  get kMin(): number {
    return Math.min(this.#recent, this.#history.smallest);
  }

  /** Returns the smallest quorum of the writes that a node at this position of the log may lack. */
  kMinAfter(position: number): number {
    return Math.min(this.#recent, this.#history.smallestAfter(position));
  }

  /**
   * Returns when the quorum is in force.
   * @param first a step that may already accept writes with this quorum
   */
  async set(quorum: number, first?: () => Promise<void>): Promise<void> {
    // A lower quorum is recorded before a write can use it.
    this.#recent = Math.min(this.#recent, quorum);
    this.#save();
    this.#begun += 1;
    try {
      await first?.();
      await this.#engine.setQuorum(quorum);
      this.#inForce = quorum;
    } finally {
      this.#ended += 1;
    }
    await within(DRAIN_MS, this.#closeRecent());
  }

  /** Returns the result of a write. Until it has one, the write may use the quorum of the moment at which it began. */
  track<T>(write: Promise<T>): Promise<T> {
    this.#writes.add(write);
    return write.finally(() => this.#writes.delete(write));
  }

  /** Records that every node has the log up to this position. */
  replicatedThrough(position: number): void {
    const before = this.#history.smallest;
    this.#history.forget(position);
    if (this.#history.smallest !== before) this.#save();
    void this.#closeRecent();
  }

  /** Moves a quorum that was raised to the history. If that fails, it keeps counting for all writes, which is safe. */
  async #closeRecent(): Promise<void> {
    const changes = this.#begun;
    if (this.#recent >= this.#inForce || this.#ended < changes) return;
    try {
      await Promise.allSettled(this.#writes);
      const { primary } = this.#engine;
      const { position } = await this.#engine.status(primary);
      if (position === UNKNOWN_POSITION) return;
      if (this.#begun !== changes || this.#engine.primary !== primary || this.#recent >= this.#inForce) return;
      this.#history.add(this.#recent, position);
      this.#recent = this.#inForce;
      this.#save();
    } catch {
      // The next status of the leader tries again.
    }
  }

  #save(): void {
    replaceDurably(this.#file, JSON.stringify({ recent: this.#recent, earlier: [...this.#history.entries] } satisfies QuorumRecord));
  }
}

/** A new cluster and one of an earlier version have no file. If it is damaged, any quorum may have been in force. */
function readRecord(file: string, quorum: number): QuorumRecord {
  if (!existsSync(file)) return { recent: quorum, earlier: [] };
  return recordSchema.safeParse(parseJson(readFileSync(file, 'utf8'))).data ?? { recent: 0, earlier: [] };
}
