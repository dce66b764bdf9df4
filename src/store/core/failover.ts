/**
 * Changes of the leader without an operator (`FAILOVER_MS`): a node that misses its leader looks whether it can lead itself, and a leader
 * that shuts down waits for its successor. leader-watch.ts measures how long the leader has been silent.
 */
import type { Ms } from '../../lib/units.ts';
import type { Candidate, Wish } from './candidate.ts';
import { ElectionTimer, type FailoverStatus } from './election-timer.ts';
import type { Follower } from './follower.ts';
import type { Leader } from './leader.ts';
import type { LeaderContact, LeaderHeader, LookRequest, PromoteResult } from './message.ts';
import type { Operations } from './operations.ts';
import type { SerialRequest } from './promise.ts';
import { purposeOf } from './responders.ts';
import { canBeFollowed, isOfLeader, isOfNewCandidate } from './sender-role.ts';

interface FailoverParts {
  readonly timeoutMs: Ms;
  readonly seed: number;
  readonly follower: Follower;
  readonly candidate: Candidate;
  readonly operations: Operations;
  /** Returns true if this node can be promoted. */
  readonly mayLead: () => boolean;
  readonly promote: (wish: Wish, answer: (result: PromoteResult) => void) => void;
}

export class Failover {
  readonly #parts: FailoverParts;
  readonly #watch: ElectionTimer;
  #isShuttingDown = false;
  /** Until then, a leader that shuts down waits for its successor. */
  #leavesAt: Ms = Number.NEGATIVE_INFINITY;

  constructor(parts: FailoverParts) {
    this.#parts = parts;
    this.#watch = new ElectionTimer(parts.timeoutMs, parts.seed, parts.follower.nodeId);
  }

  status(now: Ms, isLeading: boolean): FailoverStatus {
    return this.#watch.status(now, isLeading);
  }

  /** Returns when this node has to look around, or to leave; Infinity if never. */
  wakeAt(leader: Leader | null): Ms {
    if (leader === null) return this.#watch.wakeAt();
    const isLeaving = this.#isShuttingDown && leader.isOpen && !leader.hasLeft;
    return isLeaving ? this.#leavesAt : Number.POSITIVE_INFINITY;
  }

  /** A leader has spoken, or the next one gets time to do so. */
  heard(): void {
    this.#watch.heard(this.#now);
  }

  /** This node shuts down. A second signal does not give its successor more time. */
  shutDown(leader: Leader | null): void {
    this.#isShuttingDown = true;
    if (leader?.isOpen && this.#leavesAt === Number.NEGATIVE_INFINITY) this.#leavesAt = this.#now + this.#watch.timeoutMs;
  }

  /** If this node shuts down, it tells the others to look for another leader as soon as no client waits, or the time is over. */
  leave(leader: Leader | null): void {
    if (this.#isShuttingDown && leader?.leaves(this.#now >= this.#leavesAt)) this.#leavesAt = this.#now + this.#watch.timeoutMs;
  }

  /** Returns true while this node should not end yet, because the next leader may need its data. */
  isAwaitingSuccessor(now: Ms, leader: Leader | null): boolean {
    const { leaderInfo, hard } = this.#parts.follower;
    const isReplaced = leader === null && leaderInfo.committedThrough.epoch === hard?.promisedEpoch;
    return now < this.#leavesAt && !isReplaced && leader?.canBeReplaced !== false;
  }

  /** Promotes this node if its leader has been silent for too long, and if it might lead. */
  lookForLeader(): void {
    const { follower, candidate, operations, mayLead, promote } = this.#parts;
    const watch = this.#watch;
    watch.count(this.#now, operations.isStoring);
    const isFit = mayLead() && !follower.isBlank && follower.position.watermark.epoch > 0;
    if (!watch.isDue || !isFit || !candidate.isIdle) return;
    watch.looked();
    const wish = { ...purposeOf('failover'), isDryRun: false, timeoutMs: watch.timeoutMs * 2 };
    promote(wish, (result) => {
      if (result.ok || result.message === watch.waitingFor) return;
      watch.waitingFor = result.message;
      const data = { leader: follower.hard?.promisedTo ?? null, why: result.message };
      operations.emit({ t: 'note', level: 'warn', event: 'cannot take over', data });
    });
  }

  /** Another node looks around. Returns whether this one misses the leader, too. */
  lookedAtBy({ from, isSuccessor }: LookRequest, leader: Leader | null): LeaderContact {
    const { follower, candidate, operations } = this.#parts;
    if (leader === null) this.#watch.count(this.#now, operations.isStoring);
    const contact = this.#contact(leader);
    // Of two that look around at the same time, one goes first.
    if (isSuccessor && this.#watch.giveWay() && from < follower.nodeId) candidate.stopLooking(`${from} looks around, too, and goes first`);
    return contact;
  }

  /** As long as a leader speaks, or a candidate is about to become one, this node does not look for another one. */
  noteSigns(message: SerialRequest): void {
    const { follower, candidate } = this.#parts;
    const isFromLeader = isOfLeader(message) && canBeFollowed(message, follower.hard);
    if (isFromLeader && message.hasLeft) this.#leaderLeft(message);
    else if ((isFromLeader && !message.isAlone) || isOfNewCandidate(message, follower.hard)) {
      candidate.stopLooking('its leader has spoken again');
      this.heard();
    }
  }

  #contact(leader: Leader | null): LeaderContact {
    if (leader !== null) return leader.isMissed ? 'missed' : 'heard';
    return this.#watch.contact(this.#parts.candidate.current?.hasFenced ?? false);
  }

  #leaderLeft({ from, successor }: LeaderHeader): void {
    const { follower, candidate, mayLead } = this.#parts;
    const isNext = successor === follower.nodeId;
    this.#watch.left(this.#now, successor !== undefined && !isNext);
    if (isNext && mayLead() && !follower.isBlank) candidate.succeed(from);
  }

  get #now(): Ms {
    return this.#parts.operations.now;
  }
}
