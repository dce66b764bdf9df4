/**
 * Counts the followers that have responded this leader since a given request. Linearizable reads wait for a majority, because a
 * leader that was cut off and replaced would respond with old data. So does a change of the write quorum (quorum.ts).
 *
 * A response confirms only what was there before its request was sent. Refusals of nodes with a newer epoch do not count, and
 * neither do blank nodes, which have forgotten their promises. For reads this is Raft's ReadIndex (Ongaro, *Consensus: Bridging
 * Theory and Practice*, section 6.4).
 */
import { majorityOf } from '../../lib/majority.ts';
import { Queue } from '../../lib/queue.ts';
import type { Ms } from '../../lib/units.ts';
import type { Host } from './message.ts';

interface Waiting {
  /** The newest number when this began to wait. Requests that are sent later have higher numbers. */
  readonly after: number;
  readonly deadlineAt: Ms;
  readonly done: (missing: number) => void;
}

export class Confirmations {
  /** How many followers must confirm; the leader counts itself. */
  readonly #needed: number;
  readonly #timeoutMs: Ms;
  readonly #host: Host;
  /** The newest request that each follower has responded, by its index. */
  readonly #newestAcknowledged: number[];
  /** In the order in which they began to wait, which is also the order of their deadlines. */
  readonly #waiting = new Queue<Waiting>();

  constructor(followers: number, timeoutMs: Ms, host: Host) {
    this.#needed = majorityOf(followers + 1) - 1;
    this.#timeoutMs = timeoutMs;
    this.#host = host;
    this.#newestAcknowledged = Array.from({ length: followers }, () => 0);
  }

  /** Returns how many nodes are a majority, the leader included. */
  get majority(): number {
    return this.#needed + 1;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  get deadlineAt(): Ms {
    return this.#waiting.peek()?.deadlineAt ?? Number.POSITIVE_INFINITY;
  }

  /** Calls `done` once: with 0 when a majority has confirmed, or with the number of missing followers when the time is over. */
  add(done: (missing: number) => void): void {
    if (this.#needed === 0) done(0);
    else this.#waiting.push({ after: this.#host.nextId(), deadlineAt: this.#host.now() + this.#timeoutMs, done });
  }

  /** Returns how many more followers must answer a request with a higher number until a majority has. */
  missingSince(after: number): number {
    return Math.max(0, this.#needed - this.#newestAcknowledged.filter((request) => request > after).length);
  }

  /** The follower with this index answered the request in this epoch, and is not blank. */
  confirmedBy(follower: number, request: number): void {
    this.#newestAcknowledged[follower] = Math.max(request, this.#newestAcknowledged[follower] ?? 0);
    if (this.#waiting.size === 0) return;
    const byMajority = this.#newestAcknowledged.toSorted((a, b) => b - a)[this.#needed - 1] as number;
    for (let first = this.#waiting.peek(); first !== undefined && first.after < byMajority; first = this.#waiting.peek()) {
      this.#waiting.shift();
      first.done(0);
    }
  }

  expire(now: Ms): void {
    while (this.deadlineAt <= now) {
      const { after, done } = this.#waiting.shift() as Waiting;
      done(this.missingSince(after));
    }
  }
}
