/**
 * Starts and ends the elections of this node: after the restart of a leader, on request of an operator or of another node, and when the
 * election timeout expires. election.ts runs one election, and dry-runs.ts the requests that only ask.
 *
 * There is one election at a time, and each promotion request gets exactly one response. If a request times out after the vote has
 * begun, the election continues, because votes cannot be taken back.
 */
import type { Ms } from '../../lib/units.ts';
import { DryRuns } from './dry-runs.ts';
import { Election, type ElectionParts } from './election.ts';
import type { Leader, LeaderSettings } from './leader.ts';
import type { ElectionOptions, NodeId, PeerResponse, PromoteInput, PromoteResult, QuorumOutcome, WriteFailure } from './message.ts';
import type { Explanation } from './obstacle-text.ts';
import {
  explainWait,
  type PromotionSummary,
  refusalOfElection,
  summaryOfElection,
  summaryOfLeader,
  summaryOfOpening,
  timeoutOfElection,
} from './promote-result.ts';
import { refuseQuorum } from './quorum.ts';
import { electionOptionsFor } from './responders.ts';

type CandidateParts = Omit<ElectionParts, 'options'>;

export type PromotionOptions = ElectionOptions & Pick<PromoteInput, 'isDryRun' | 'timeoutMs'>;

/** A request to promote this node, which has no response yet. */
interface PendingPromotion {
  readonly options: PromotionOptions;
  readonly respond: (result: PromoteResult) => void;
  readonly deadlineAt: Ms;
  /** What the election achieved; null until the epoch is won. */
  won: PromotionSummary | null;
  /** Another candidate for which this node has voted meanwhile. It is not known yet whether it will lead. */
  rival: { readonly node: NodeId; readonly epoch: number } | null;
}

/**
 * An election and a promotion request begin and end independently:
 *
 *   idle             ── #beginElection ──▶  campaigning
 *    │ ▲             ◀── #forgetElection ──  │ ▲
 *    │ │                                     │ │          down: #accept
 *    ▼ │             ── #beginElection ──▶   ▼ │          up: #respond
 *   awaiting leader  ◀── #forgetElection ── promoting
 */
type CandidateState =
  /** This node follows or leads. */
  | { readonly name: 'idle' }
  /** No request waits for the election. It began after a restart or a handover, or has outlasted its request. */
  | { readonly name: 'campaigning'; readonly election: Election }
  | Promoting
  /** The election is won or abandoned. The request gets its response when the epoch of this node or of a rival opens, or at its timeout. */
  | { readonly name: 'awaiting leader'; readonly request: PendingPromotion };

/** The election runs for a request of an operator or of the automatic failover. */
interface Promoting {
  readonly name: 'promoting';
  readonly request: PendingPromotion;
  readonly election: Election;
}

const IDLE: CandidateState = { name: 'idle' };

export class Candidate {
  readonly #parts: CandidateParts;
  readonly #dryRuns: DryRuns;
  #state: CandidateState = IDLE;

  constructor(parts: CandidateParts) {
    this.#parts = parts;
    this.#dryRuns = new DryRuns(parts);
  }

  /** Returns true during an election. */
  get isActive(): boolean {
    return this.#election !== null;
  }

  /** Returns true if there is no election or promotion request. */
  get isIdle(): boolean {
    return this.#state.name === 'idle';
  }

  /** Returns the election; null if there is none, or during the pre-vote of a promotion request. */
  get current(): Election | null {
    return this.#preVote === null ? this.#election : null;
  }

  /** Says why the `current` election does not proceed; null if there is none. */
  get wait(): Explanation | null {
    return this.current && explainWait(this.current);
  }

  /** See `Election.promisedEpoch`. */
  get promisedEpoch(): number {
    return this.#election?.promisedEpoch ?? 0;
  }

  get #election(): Election | null {
    const state = this.#state;
    return state.name === 'campaigning' || state.name === 'promoting' ? state.election : null;
  }

  get #request(): PendingPromotion | null {
    const state = this.#state;
    return state.name === 'promoting' || state.name === 'awaiting leader' ? state.request : null;
  }

  /** The state `promoting` while its election is in the pre-vote. This node is then still a follower, and the request can be refused. */
  get #preVote(): Promoting | null {
    const state = this.#state;
    return state.name === 'promoting' && state.election.phase === 'looking' ? state : null;
  }

  nextTimerDeadline(now: Ms): Ms {
    return Math.min(
      this.#dryRuns.nextTimerDeadline(now),
      this.#election?.nextTimerDeadline(now) ?? Number.POSITIVE_INFINITY,
      this.#request?.deadlineAt ?? Number.POSITIVE_INFINITY,
    );
  }

  /** Campaigns because this node was the leader when it stopped, or is the initial leader. */
  resumeAfterRestart(): void {
    this.#beginElection(electionOptionsFor('start'));
  }

  /**
   * @param respond is called once
   * @param leader this node's leader role; null if it does not lead
   * @param whyIneligible why this node cannot campaign; null if it can
   */
  promote(options: PromotionOptions, respond: (result: PromoteResult) => void, leader: Leader | null, whyIneligible: string | null): void {
    if (this.#request?.options.reason === 'failover' && !options.isDryRun) {
      // An operator's options take precedence over those of an automatic failover.
      this.#fail('another request to this node came before all others had answered');
      this.abandon();
    }
    if (leader?.isOpen) return respondAsLeader(leader, options, respond);
    const refusal = this.#checkPromotion(options, whyIneligible);
    if (refusal !== null) return respond(refusal);
    if (options.isDryRun) return this.#dryRuns.start(options, options.timeoutMs, respond);
    this.#accept({ options, respond, deadlineAt: this.#parts.host.now() + options.timeoutMs, won: null, rival: null });
    // This node has won an election already, and `onEpochOpen` will respond to the request.
    if (leader !== null) return;
    this.abandon();
    this.#beginElection(options);
  }

  /**
   * Another candidate asks this node to lead, because it cannot do so itself. If
   * an operator is waiting for a promotion of this node, their options apply.
   */
  onHandoverRequest(from: NodeId): void {
    const { hard, position } = this.#parts.follower;
    if (this.isActive || hard === null || hard.blank || hard.promisedTo !== from) return;
    // The request is stale: the other candidate has led the epoch since it was sent.
    if (position.watermark.epoch === hard.promisedEpoch) return;
    this.#campaignFor(from, this.#request?.options ?? electionOptionsFor('handover'));
  }

  /** The leader of this node shuts down, and named it as the next one. */
  onLeadershipTransfer(leader: NodeId): void {
    if (this.isIdle) this.#campaignFor(leader, electionOptionsFor('handover'));
  }

  /** This node has voted for another candidate in a newer epoch. The promotion request gets its response when it is known who leads. */
  onDeposed(epoch: number, by: NodeId): void {
    if (this.#request !== null) {
      this.#request.rival = { node: by, epoch };
      this.#request.won = null;
    }
    this.abandon();
  }

  /** Cancels an automatic failover whose vote has not begun. */
  cancelPreVote(why: string): void {
    const preVote = this.#preVote;
    if (preVote?.request.options.reason !== 'failover' || preVote.election.hasRequestedVotes) return;
    this.#fail(why);
    this.abandon();
  }

  /** Another node leads an open epoch. */
  onOpenEpoch(leader: NodeId, epoch: number): void {
    const rival = this.#request?.rival ?? null;
    if (rival === null || epoch < rival.epoch) return;
    this.#fail(`${leader} leads epoch ${epoch}: it was promoted at about the same time`, 'not_leader', { leader, epoch });
  }

  /**
   * Advances the election, and expires the promotion request. Returns the reason if it has abandoned the election because another node
   * has reached a newer epoch; otherwise null.
   */
  turn(now: Ms, isDraining: boolean): string | null {
    this.#dryRuns.turn(now);
    if (this.#request !== null && now >= this.#request.deadlineAt) this.#expire(this.#request);
    if (isDraining) return null;
    if (this.#preVote !== null) this.#refuseIfStuck(this.#preVote, false);
    this.#election?.turn(now);
    // The check must not wait for the next turn, which may never come, because every node has responded already.
    if (!this.#election?.isOvertaken || !this.#parts.host.isStoreFree()) return null;
    const why = explainWait(this.#election).message;
    this.#parts.host.emit({ t: 'note', level: 'warn', event: 'overtaken', data: { why } });
    this.#forgetElection();
    return why;
  }

  onResponse(request: number, response: PeerResponse): void {
    this.#dryRuns.onResponse(request, response);
    this.#election?.onResponse(request, response, this.#parts.host.now());
  }

  onFailure(request: number): void {
    this.#dryRuns.onFailure(request);
    this.#election?.onFailure(request, this.#parts.host.now());
  }

  /** This node's epoch is open. */
  onEpochOpen(leader: Leader): void {
    this.#dryRuns.finishAll({ ok: true, isDryRun: true, ...summaryOfOpening(leader) });
    this.#respond({ ok: true, isDryRun: false, ...(this.#request?.won ?? summaryOfOpening(leader)), quorum: leader.quorum });
  }

  /** Sends every requester an error, because this node can no longer lead. */
  failAll(message: string): void {
    this.#dryRuns.finishAll({ ok: false, code: 'not_open', message, detail: {} });
    this.#fail(message);
  }

  /** Sends the requester an error. The election continues until `abandon`. */
  #fail(message: string, code: WriteFailure['code'] = 'not_open', detail: WriteFailure['detail'] = {}): void {
    this.#respond({ ok: false, code, message, detail });
  }

  abandon(): void {
    this.#election?.abandon();
    this.#forgetElection();
  }

  /** Refuses a promotion that cannot succeed according to the pre-vote. Returns true if it has responded. */
  #refuseIfStuck({ request, election }: Promoting, hasTimedOut: boolean): boolean {
    const preVote = election.preVoteResult(hasTimedOut);
    if (preVote.t !== 'stuck') return false;
    this.#respond(refusalOfElection(election, preVote.obstacle));
    this.#endElection(request.options);
    return true;
  }

  /** Responds to a request whose timeout has expired. The election is ended if it is in the pre-vote, and otherwise continues. */
  #expire({ options, rival }: PendingPromotion): void {
    const preVote = this.#preVote;
    if (preVote !== null && this.#refuseIfStuck(preVote, true)) return;
    const reason = rival === null ? undefined : `epoch ${rival.epoch} of ${rival.node} came first, and is not open yet`;
    this.#respond(timeoutOfElection(this.#election, options.timeoutMs, reason));
    if (preVote !== null) this.#endElection(options);
  }

  /** Returns why the request is refused at once, or null if an election can begin. */
  #checkPromotion({ quorum, gathers, isForced }: PromotionOptions, whyIneligible: string | null): WriteFailure | null {
    const why = whyIneligible ?? this.#whyCannotCampaign();
    if (why !== null) return { ok: false, code: 'not_open', message: why, detail: {} };
    const refusal = quorum === null ? null : refuseQuorum(quorum, this.#parts.follower.members.length - 1);
    if (refusal !== null || gathers || isForced) return refusal;
    const message = 'the data of one node alone may lack acknowledged writes: that needs force';
    return { ok: false, code: 'not_lossless', message, detail: {} };
  }

  /** Returns why this node cannot be promoted now, or null if it can. */
  #whyCannotCampaign(): string | null {
    const { hard, position, leftoverEpoch, unknownNodes, nodeId } = this.#parts.follower;
    if (unknownNodes.length > 0)
      return `${nodeId} is blank, and has no address of ${unknownNodes.join(', ')}: promote another node, or set NODES`;
    const isBusy = this.#request !== null && this.#request.options.reason !== 'failover';
    if (position.watermark.epoch > 0 || leftoverEpoch > 0) return isBusy ? 'another promotion of this node is under way' : null;
    if (hard?.blank !== false) return `${nodeId} holds nothing that counts yet: promote another node, or wait until the cluster is born`;
    const { promisedEpoch, promisedTo } = hard;
    const remedy = `start ${promisedTo}, or promote a node that holds something`;
    return `${nodeId} gave up what it held for epoch ${promisedEpoch} of ${promisedTo}, and was not filled yet: ${remedy}`;
  }

  /**
   * Ends the election of a request. If the request of an operator has interrupted this node's campaign after a restart, that campaign
   * resumes. After a failed failover, the election timer schedules the next attempt.
   */
  #endElection(options: PromotionOptions): void {
    this.abandon();
    const { hard, nodeId } = this.#parts.follower;
    if (options.reason !== 'failover' && hard?.promisedTo === nodeId) this.resumeAfterRestart();
  }

  #campaignFor(node: NodeId, options: ElectionOptions): void {
    this.#parts.host.emit({ t: 'note', level: 'info', event: 'asked to lead', data: { by: node } });
    this.#beginElection(options);
  }

  #beginElection(options: ElectionOptions): void {
    const onElectionWon = (settings: LeaderSettings) => {
      if (this.#request !== null) this.#request.won = summaryOfElection(election);
      this.#forgetElection();
      this.#parts.onWon(settings);
    };
    const election: Election = new Election({ ...this.#parts, options, onWon: onElectionWon });
    const request = this.#request;
    this.#state = request === null ? { name: 'campaigning', election } : { name: 'promoting', request, election };
  }

  #forgetElection(): void {
    const state = this.#state;
    if (state.name === 'campaigning') this.#state = IDLE;
    if (state.name === 'promoting') this.#state = { name: 'awaiting leader', request: state.request };
  }

  #accept(request: PendingPromotion): void {
    const election = this.#election;
    this.#state = election === null ? { name: 'awaiting leader', request } : { name: 'promoting', request, election };
  }

  #respond(result: PromoteResult): void {
    const state = this.#state;
    if (state.name === 'idle' || state.name === 'campaigning') return;
    this.#state = state.name === 'promoting' ? { name: 'campaigning', election: state.election } : IDLE;
    state.request.respond(result);
  }
}

/** Responds to a promotion of a node that leads already. The request may still ask for another quorum. */
function respondAsLeader(leader: Leader, { isDryRun, quorum, isForced }: PromotionOptions, respond: (result: PromoteResult) => void): void {
  const succeed = (): void => respond({ ok: true, isDryRun, ...summaryOfLeader(leader), quorum: quorum ?? leader.quorum });
  const onOutcome = (result: QuorumOutcome): void => (result.ok ? succeed() : respond(result));
  if (quorum === null || quorum === leader.quorum) succeed();
  else leader.setQuorum({ quorum, isForced, isDryRun }, onOutcome);
}
