/**
 * Notices that the leader is missing, so that this node can be promoted without an operator (`FAILOVER_MS`).
 *
 * Time counts only while this node runs and waits: a frozen or busy process has not read what the leader sent, and a leader sends little to
 * a follower whose disk is still at work. So a mistake of this clock, or a slow machine, costs a question to the other nodes, at most
 * an unnecessary change of leader. Whether this node may lead does not depend on any time; see docs/protocol.md, "Automatic failover".
 */
import { Prng } from '../../lib/prng.ts';
import type { Ms } from '../../lib/units.ts';
import type { LinkLimits } from './link.ts';
import type { LeaderContact } from './message.ts';

export interface FailoverStatus {
  /** How long a leader may be silent. */
  readonly timeoutMs: Ms;
  /** Time since the last word of a leader, if that is missed; null if one is heard, or if this node leads. */
  readonly missingMs: Ms | null;
  /** Why this node did not take over when it last looked around; null if it did not look, or if a leader is heard. */
  readonly waitingFor: string | null;
}

/**
 * A leader is missed after this share of the timeout. The first node to look around has waited for all of it, so the others miss it, too.
 */
const MISSED_SHARE = 0.5;
/** How often the leader speaks, and how much time counts at once, as shares of the timeout. */
const HEARTBEAT_FRACTION = 0.25;
/** A node that lets another one go first waits for this share of the timeout longer. */
const HEAD_START_SHARE = 0.5;
/**
 * After its leader has left without naming a successor, each node looks around
 * within this share of the timeout, so that they do not all do so at once.
 */
const AT_ONCE_SHARE = 0.1;
/** Number of timeouts after its last leader during which the others do not interrupt a candidate. After that it may be stuck. */
const CANDIDATE_TIMEOUTS = 5;

export class ElectionTimer {
  readonly timeoutMs: Ms;
  /** See `FailoverStatus`. */
  waitingFor: string | null = null;
  readonly #prng: Prng;
  #heardAt: Ms = 0;
  /** Null before the first turn. */
  #countedAt: Ms | null = null;
  #silentMs: Ms = 0;
  /** The node looks around when the leader has been silent for this long. */
  #lookAfterMs: Ms;
  #hasGivenWay = false;

  constructor(timeoutMs: Ms, seed: number, nodeId: string) {
    this.timeoutMs = timeoutMs;
    // Nodes that would all look at the same moment would stand in each other's way.
    this.#prng = new Prng(seed).fork(`failover of ${nodeId}`);
    this.#lookAfterMs = this.#draw();
  }

  /** Returns true if it is time to look around. */
  get isDue(): boolean {
    return this.#leftMs <= 0;
  }

  get misses(): boolean {
    return this.#silentMs >= this.timeoutMs * MISSED_SHARE;
  }

  /** @param isCandidate true if others may have promised this node that it will lead */
  contact(isCandidate: boolean): LeaderContact {
    if (isCandidate && this.#silentMs < this.timeoutMs * CANDIDATE_TIMEOUTS) return 'candidate';
    return this.misses ? 'missed' : 'heard';
  }

  /** A leader has spoken, or a candidate that this node gives time to become one. */
  heard(now: Ms): void {
    this.#heardAt = now;
    this.#countedAt = now;
    this.#silentMs = 0;
    this.#hasGivenWay = false;
    this.#lookAfterMs = this.#draw();
    this.waitingFor = null;
  }

  /**
   * The leader reports that it shuts down, so the failover timeout is skipped.
   * @param hasSuccessor true if it named another node, which gets a head start
   */
  left(now: Ms, hasSuccessor: boolean): void {
    if (this.#silentMs >= this.timeoutMs) return;
    this.#countedAt = now;
    this.#silentMs = this.timeoutMs;
    this.#lookAfterMs = this.timeoutMs * (1 + (hasSuccessor ? HEAD_START_SHARE : 0) + AT_ONCE_SHARE * this.#prng.next());
  }

  /** @param isStoring true while the disk of this node works, so that the leader may wait for an answer */
  count(now: Ms, isStoring: boolean): void {
    if (this.#countedAt === null) this.#heardAt = now;
    else if (!isStoring) this.#silentMs += Math.min(now - this.#countedAt, this.timeoutMs * HEARTBEAT_FRACTION);
    this.#countedAt = now;
  }

  /**
   * Another node looks around to take over. It gets a head start, but only one,
   * so that a node which cannot lead does not hold up one that can.
   * @returns false if another one got it before
   */
  giveWay(): boolean {
    if (this.#hasGivenWay) return false;
    this.#hasGivenWay = true;
    this.#lookAfterMs = Math.max(this.#lookAfterMs, this.#silentMs + this.timeoutMs * HEAD_START_SHARE);
    return true;
  }

  /** The node looks around. If it may not lead, it looks again after another pause. */
  looked(): void {
    this.#hasGivenWay = false;
    this.#lookAfterMs = this.#silentMs + this.#draw();
  }

  wakeAt(): Ms {
    const pauseMs = (this.timeoutMs * HEARTBEAT_FRACTION) / 2;
    return (this.#countedAt ?? 0) + (this.#leftMs > 0 ? Math.min(this.#leftMs, pauseMs) : pauseMs);
  }

  /** Silence until this node looks around. What is less than any clock can tell counts as nothing. */
  get #leftMs(): Ms {
    const leftMs = this.#lookAfterMs - this.#silentMs;
    return leftMs < 0.001 ? 0 : leftMs;
  }

  status(now: Ms, isLeading: boolean): FailoverStatus {
    const isMissed = this.misses && !isLeading;
    return {
      timeoutMs: this.timeoutMs,
      missingMs: isMissed ? now - this.#heardAt : null,
      waitingFor: isMissed ? this.waitingFor : null,
    };
  }

  /** Returns a time from one to two timeouts. */
  #draw(): Ms {
    return this.timeoutMs * (1 + this.#prng.next());
  }
}

/**
 * Returns limits with which a leader speaks often enough to every follower that
 * it can reach, and notices as soon as they that it is cut off.
 */
export function withFailover<Limits extends LinkLimits & { readonly aloneMs: Ms }>(limits: Limits, timeoutMs: Ms): Limits {
  const pauseMs = timeoutMs * HEARTBEAT_FRACTION;
  const [heartbeatMs, backoffMaxMs] = [Math.min(limits.heartbeatMs, pauseMs), Math.min(limits.backoffMaxMs, pauseMs)];
  return { ...limits, heartbeatMs, backoffMaxMs, aloneMs: timeoutMs };
}
