/**
 * Counts how many of kvctl's replicas have received a write, by polling their positions in the log. The primary's own acknowledgement is
 * not enough if a user has attached an external replica, because the primary counts that one for its quorum, too.
 *
 * Writes are numbered as they begin to wait. An observation counts for a write only if it began after that write, so all waiting writes
 * share the same polls.
 *
 * Invariant: at most one observation of a node is under way, however many writes wait.
 */
import { pollFor } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';
import { hasErrantTransaction, UNKNOWN_POSITION } from '../engine.ts';
import type { GatewayContext } from './context.ts';
import { type Observation, POLL_TIMEOUT_MS } from './servers.ts';

const POLL_MS: Ms = 5;
/**
 * How many writes may wait for their copies. Each keeps its value in memory. The server has already responded to such a write, so the
 * limited number of database connections does not limit these writes.
 */
const MAX_WAITING = 5_000;

interface NumberedObservation {
  /** The number of writes that had begun to wait when the observation began. */
  readonly afterWrites: number;
  readonly seen: Observation;
}

export class CopyCounter {
  readonly #context: GatewayContext;
  readonly #observing = new Set<number>();
  readonly #latest = new Map<number, NumberedObservation>();
  #lastWriteNumber = 0;
  #waiting = 0;

  constructor(context: GatewayContext) {
    this.#context = context;
  }

  /** Throws `overloaded` if too many writes already wait for their copies. Call it before a write is sent. */
  requireRoom(): void {
    if (this.#waiting < MAX_WAITING) return;
    throw new KvctlError('overloaded', `${this.#waiting} writes wait for their copies: send this one again later`);
  }

  /**
   * Waits until `wanted` replicas have received what the primary has now, and returns how many have.
   * @param incarnation identifies the start of the primary that took the write. After a restart, it may lack the write.
   */
  async count(incarnation: string | null, wanted: number, deadline: Ms): Promise<number> {
    const { leadership, servers, replicas, time } = this.#context;
    const { primary } = leadership.roles;
    const write = ++this.#lastWriteNumber;
    // The first observation of the primary after the write. A replica that has reached its position has the write.
    let goal: Observation | null = null;
    const hasWrite = (node: number): boolean => {
      const seen = this.#pollObservationAfter(write, node);
      // Positions prove a copy only within the same log, on a replica that may follow the primary and has no transaction of its own.
      if (seen === null || goal === null || goal.position === UNKNOWN_POSITION) return false;
      return (
        seen.log === goal.log &&
        seen.received >= goal.position &&
        replicas.mayFollow(node) &&
        !hasErrantTransaction(seen.origins, goal.origins)
      );
    };
    const poll = (): number => {
      goal ??= this.#pollObservationAfter(write, primary);
      const copies = servers.except(primary).filter(hasWrite).length;
      const isSamePrimary = goal?.incarnation === incarnation && leadership.phase.incarnation === incarnation;
      return isSamePrimary ? copies : 0;
    };
    // The write itself may have used up the time until the deadline. The nodes then still get the time of one poll to respond.
    const polling = { withinMs: Math.max(POLL_TIMEOUT_MS, deadline - time.now()), everyMs: POLL_MS, slowingToMs: 4 * POLL_MS, time };
    this.#waiting += 1;
    try {
      return await pollFor(poll, (copies) => copies >= wanted, polling);
    } finally {
      this.#waiting -= 1;
    }
  }

  /** Returns the node's newest observation if that began after the write, and otherwise null. Starts another one if none is under way. */
  #pollObservationAfter(write: number, node: number): Observation | null {
    if (!this.#observing.has(node)) void this.#observe(node);
    const latest = this.#latest.get(node);
    return latest !== undefined && latest.afterWrites >= write ? latest.seen : null;
  }

  async #observe(node: number): Promise<void> {
    const afterWrites = this.#lastWriteNumber;
    this.#observing.add(node);
    // This call has no timeout, so a frozen node stays in `#observing` and gets no further calls.
    const seen = await this.#context.servers.observeWithoutLimit(node).catch(() => null);
    if (seen !== null) this.#latest.set(node, { afterWrites, seen });
    this.#observing.delete(node);
  }
}
