/**
 * Changes of the leader without an operator (`FAILOVER_MS`). A follower campaigns when its election timeout expires (election-timer.ts),
 * and a leader that shuts down transfers its leadership.
 */
import type { Ms } from '../../lib/units.ts';
import type { Candidate, PromotionOptions } from './candidate.ts';
import { ElectionTimer, type FailoverStatus } from './election-timer.ts';
import type { Follower } from './follower.ts';
import type { Leader } from './leader.ts';
import type { LeaderContact, LeaderHeader, PositionRequest, PromoteResult } from './message.ts';
import type { Operations } from './operations.ts';
import type { SerialRequest } from './promise.ts';
import { electionOptionsFor } from './responders.ts';
import { canBeFollowed, isOfLeader, isOfNewCandidate } from './sender-role.ts';

interface FailoverParts {
  readonly timeoutMs: Ms;
  readonly seed: number;
  readonly follower: Follower;
  readonly candidate: Candidate;
  readonly operations: Operations;
  /** Returns true if this node can be promoted. */
  readonly mayLead: () => boolean;
  readonly promote: (options: PromotionOptions, respond: (result: PromoteResult) => void) => void;
}

export class Failover {
  readonly #parts: FailoverParts;
  readonly #timer: ElectionTimer;
  #isShuttingDown = false;
  /** Until then, a leader that shuts down waits for its successor. */
  #transferDeadline: Ms = Number.NEGATIVE_INFINITY;

  constructor(parts: FailoverParts) {
    this.#parts = parts;
    this.#timer = new ElectionTimer(parts.timeoutMs, parts.seed, parts.follower.nodeId);
  }

  status(now: Ms, isLeading: boolean): FailoverStatus {
    return this.#timer.status(now, isLeading);
  }

  /** Returns when the election timer needs a tick, or when the leadership must be transferred; Infinity if never. */
  nextTimerDeadline(leader: Leader | null): Ms {
    if (leader === null) return this.#timer.nextTimerDeadline();
    const isTransferPending = this.#isShuttingDown && leader.isOpen && !leader.hasSteppedDown;
    return isTransferPending ? this.#transferDeadline : Number.POSITIVE_INFINITY;
  }

  /** Restarts the election timeout. */
  resetTimer(): void {
    this.#timer.reset(this.#now);
  }

  /** This node shuts down. A second signal does not give its successor more time. */
  shutDown(leader: Leader | null): void {
    this.#isShuttingDown = true;
    if (leader?.isOpen && this.#transferDeadline === Number.NEGATIVE_INFINITY) this.#transferDeadline = this.#now + this.#timer.timeoutMs;
  }

  /** During a shutdown, transfers the leadership as soon as no client waits, or when the deadline has passed. */
  transferIfShuttingDown(leader: Leader | null): void {
    if (this.#isShuttingDown && leader?.transferLeadership(this.#now >= this.#transferDeadline))
      this.#transferDeadline = this.#now + this.#timer.timeoutMs;
  }

  /** Returns true while this node should not end yet, because the next leader may need its data. */
  isAwaitingSuccessor(now: Ms, leader: Leader | null): boolean {
    const { leaderInfo, hard } = this.#parts.follower;
    const isReplaced = leader === null && leaderInfo.committedThrough.epoch === hard?.promisedEpoch;
    return now < this.#transferDeadline && !isReplaced && leader?.canBeReplaced !== false;
  }

  /** Promotes this node if its leader has been silent for too long, and if it might lead. */
  campaignIfDue(): void {
    const { follower, candidate, operations, mayLead, promote } = this.#parts;
    const timer = this.#timer;
    timer.tick(this.#now, operations.isStoring);
    const isEligible = mayLead() && !follower.isBlank && follower.position.watermark.epoch > 0;
    if (!timer.isDue || !isEligible || !candidate.isIdle) return;
    timer.onPreVoteStarted();
    const options = { ...electionOptionsFor('failover'), isDryRun: false, timeoutMs: timer.timeoutMs * 2 };
    promote(options, (result) => {
      if (result.ok || result.message === timer.waitingFor) return;
      timer.waitingFor = result.message;
      const data = { leader: follower.hard?.promisedTo ?? null, why: result.message };
      operations.emit({ t: 'note', level: 'warn', event: 'cannot take over', data });
    });
  }

  /** Handles the pre-vote of another node. Returns whether this node still has contact with a leader. */
  onPreVoteRequest({ from, isSuccessor }: PositionRequest, leader: Leader | null): LeaderContact {
    const { follower, candidate, operations } = this.#parts;
    if (leader === null) this.#timer.tick(this.#now, operations.isStoring);
    const contact = this.#contact(leader);
    // If two nodes start a pre-vote at the same time, the one with the smaller id continues.
    if (isSuccessor && this.#timer.yieldToCandidate() && from < follower.nodeId)
      candidate.cancelPreVote(`${from} looks around, too, and goes first`);
    return contact;
  }

  /** A request of a leader that has a majority, or of a candidate with this node's vote, resets the timer and cancels a pre-vote. */
  onPeerRequest(message: SerialRequest): void {
    const { follower, candidate } = this.#parts;
    const isFromLeader = isOfLeader(message) && canBeFollowed(message, follower.hard);
    if (isFromLeader && message.hasLeft) this.#onLeaderStepDown(message);
    else if ((isFromLeader && !message.isAlone) || isOfNewCandidate(message, follower.hard)) {
      candidate.cancelPreVote('its leader has spoken again');
      this.resetTimer();
    }
  }

  #contact(leader: Leader | null): LeaderContact {
    if (leader !== null) return leader.needsSuccessor ? 'missed' : 'heard';
    return this.#timer.contact(this.#parts.candidate.current?.hasRequestedVotes ?? false);
  }

  #onLeaderStepDown({ from, successor }: LeaderHeader): void {
    const { follower, candidate, mayLead } = this.#parts;
    const isNext = successor === follower.nodeId;
    this.#timer.onLeaderStepDown(this.#now, successor !== undefined && !isNext);
    if (isNext && mayLead() && !follower.isBlank) candidate.onLeadershipTransfer(from);
  }

  get #now(): Ms {
    return this.#parts.operations.now;
  }
}
