/**
 * The election timeout of automatic failover (`FAILOVER_MS`). As in Raft, it is drawn at random from one to two timeouts, and each
 * message of the leader resets it.
 *
 * Time counts only while this node runs and waits. A paused or busy process has not read what the leader sent, and a leader sends little
 * to a follower whose disk is still at work. Safety does not depend on this timer: if it fires too early, that costs a pre-vote, and at
 * most an unnecessary change of leader. See INTERNALS.md, "Automatic failover".
 */
import { Prng } from '../../lib/prng.ts';
import type { Ms } from '../../lib/units.ts';
import type { LinkLimits } from './link.ts';
import type { LeaderContact } from './message.ts';

export interface FailoverStatus {
  /** How long a leader may be silent. */
  readonly timeoutMs: Ms;
  /** Time since the last message of a leader, once its lease has expired; null before that, and if this node leads. */
  readonly missingMs: Ms | null;
  /** Why the last pre-vote of this node failed; null if there was none since the last message of a leader. */
  readonly waitingFor: string | null;
}

/**
 * A node grants a pre-vote only if it has had no message of its leader for this fraction of the timeout. The candidate has waited for the
 * whole timeout, so a leader that is really gone has lost the lease of the other nodes by then.
 */
const LEASE_FRACTION = 0.5;
/** Heartbeat interval as a fraction of the election timeout. One tick adds at most this much to the elapsed time. */
const HEARTBEAT_FRACTION = 0.25;
/** A node that yields to another candidate delays its own pre-vote by this fraction of the timeout. */
const HEAD_START_FRACTION = 0.5;
/** After the leader steps down, each node starts its pre-vote at a random time within this fraction of the timeout. */
const JITTER_FRACTION = 0.1;
/** A candidate rejects the pre-votes of others for this many timeouts after its last leader. After that, it may be stuck. */
const CANDIDATE_TIMEOUTS = 5;

export class ElectionTimer {
  readonly timeoutMs: Ms;
  /** See `FailoverStatus`. */
  waitingFor: string | null = null;
  readonly #prng: Prng;
  #lastContactAt: Ms = 0;
  /** Null before the first turn. */
  #tickedAt: Ms | null = null;
  #elapsedMs: Ms = 0;
  /** The pre-vote starts when `#elapsedMs` reaches this value. */
  #randomizedTimeoutMs: Ms;
  #hasYielded = false;

  constructor(timeoutMs: Ms, seed: number, nodeId: string) {
    this.timeoutMs = timeoutMs;
    // Each node draws other timeouts, to avoid split votes.
    this.#prng = new Prng(seed).fork(`failover of ${nodeId}`);
    this.#randomizedTimeoutMs = this.#drawTimeout();
  }

  /** Returns true if the pre-vote should start. */
  get isDue(): boolean {
    return this.#remainingMs <= 0;
  }

  get hasLeaseExpired(): boolean {
    return this.#elapsedMs >= this.timeoutMs * LEASE_FRACTION;
  }

  /**
   * Returns this node's response to the pre-vote of another one.
   * @param isCandidate true if others may have voted for this node
   */
  contact(isCandidate: boolean): LeaderContact {
    if (isCandidate && this.#elapsedMs < this.timeoutMs * CANDIDATE_TIMEOUTS) return 'candidate';
    return this.hasLeaseExpired ? 'missed' : 'heard';
  }

  /** Restarts the timeout, after a message of a leader, or of a candidate for which this node has voted. */
  reset(now: Ms): void {
    this.#lastContactAt = now;
    this.#tickedAt = now;
    this.#elapsedMs = 0;
    this.#hasYielded = false;
    this.#randomizedTimeoutMs = this.#drawTimeout();
    this.waitingFor = null;
  }

  /**
   * The leader reports that it shuts down, so the failover timeout is skipped.
   * @param hasSuccessor true if it named another node, which gets a head start
   */
  onLeaderStepDown(now: Ms, hasSuccessor: boolean): void {
    if (this.#elapsedMs >= this.timeoutMs) return;
    this.#tickedAt = now;
    this.#elapsedMs = this.timeoutMs;
    this.#randomizedTimeoutMs = this.timeoutMs * (1 + (hasSuccessor ? HEAD_START_FRACTION : 0) + JITTER_FRACTION * this.#prng.next());
  }

  /** @param isStoring true while the disk of this node works, because the leader then waits for its response, and sends nothing */
  tick(now: Ms, isStoring: boolean): void {
    if (this.#tickedAt === null) this.#lastContactAt = now;
    else if (!isStoring) this.#elapsedMs += Math.min(now - this.#tickedAt, this.timeoutMs * HEARTBEAT_FRACTION);
    this.#tickedAt = now;
  }

  /**
   * Delays this node's pre-vote because another node has started one. This happens only once per timeout, so that a node which cannot
   * lead does not hold up one that can.
   * @returns false if this node has yielded already
   */
  yieldToCandidate(): boolean {
    if (this.#hasYielded) return false;
    this.#hasYielded = true;
    this.#randomizedTimeoutMs = Math.max(this.#randomizedTimeoutMs, this.#elapsedMs + this.timeoutMs * HEAD_START_FRACTION);
    return true;
  }

  /** Schedules the next pre-vote, in case this one fails. */
  onPreVoteStarted(): void {
    this.#hasYielded = false;
    this.#randomizedTimeoutMs = this.#elapsedMs + this.#drawTimeout();
  }

  nextTimerDeadline(): Ms {
    const intervalMs = (this.timeoutMs * HEARTBEAT_FRACTION) / 2;
    return (this.#tickedAt ?? 0) + (this.#remainingMs > 0 ? Math.min(this.#remainingMs, intervalMs) : intervalMs);
  }

  /** Time until the pre-vote. Less than a microsecond counts as 0, because a wake-up could not advance the clock by that. */
  get #remainingMs(): Ms {
    const remainingMs = this.#randomizedTimeoutMs - this.#elapsedMs;
    return remainingMs < 0.001 ? 0 : remainingMs;
  }

  status(now: Ms, isLeading: boolean): FailoverStatus {
    const isMissed = this.hasLeaseExpired && !isLeading;
    return {
      timeoutMs: this.timeoutMs,
      missingMs: isMissed ? now - this.#lastContactAt : null,
      waitingFor: isMissed ? this.waitingFor : null,
    };
  }

  /** Returns a time from one to two timeouts. */
  #drawTimeout(): Ms {
    return this.timeoutMs * (1 + this.#prng.next());
  }
}

/** Limits heartbeat interval and retry backoff to a quarter of the election timeout. The leader detects a lost majority after one timeout. */
export function limitsForFailover<Limits extends LinkLimits & { readonly checkQuorumMs: Ms }>(limits: Limits, timeoutMs: Ms): Limits {
  const intervalMs = timeoutMs * HEARTBEAT_FRACTION;
  const heartbeatMs = Math.min(limits.heartbeatMs, intervalMs);
  const backoffMaxMs = Math.min(limits.backoffMaxMs, intervalMs);
  return { ...limits, heartbeatMs, backoffMaxMs, checkQuorumMs: timeoutMs };
}
