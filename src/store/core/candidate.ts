/**
 * Starts and ends the elections of this node: after the restart of a leader, on request of an operator or of another node, and when the
 * election timeout expires. election.ts runs one election.
 *
 * There is one election at a time, and each promotion request gets exactly one response. If a request times out after the vote has
 * begun, the election continues, because votes cannot be taken back.
 */
import type { Ms } from '../../lib/units.ts';
import { Election, type ElectionParts } from './election.ts';
import type { Leader, LeaderSettings } from './leader.ts';
import type { ElectionOptions, NodeId, PeerResponse, PromoteInput, PromoteResult, PromoteSuccess, WriteFailure } from './message.ts';
import { refuseQuorum } from './quorum.ts';
import { electionOptionsFor } from './responders.ts';

type CandidateParts = Omit<ElectionParts, 'purpose'>;

export type PromotionOptions = ElectionOptions & Pick<PromoteInput, 'isDryRun' | 'timeoutMs'>;

/** A request to promote this node, which is not responded yet. */
interface PendingPromotion {
  readonly options: PromotionOptions;
  /** Several if identical dry runs arrived at the same time. */
  readonly callbacks: ((result: PromoteResult) => void)[];
  readonly deadlineAt: Ms;
  /** What the election achieved; null until the epoch is won. */
  won: Omit<PromoteSuccess, 'ok' | 'isDryRun'> | null;
  /** Another candidate that made this node promise it an epoch. It is not known yet whether it will lead. */
  rival: { readonly node: NodeId; readonly epoch: number } | null;
}

export class Candidate {
  readonly #parts: CandidateParts;
  #election: Election | null = null;
  #request: PendingPromotion | null = null;

  constructor(parts: CandidateParts) {
    this.#parts = parts;
  }

  /** Returns true during an election. */
  get isActive(): boolean {
    return this.#election !== null;
  }

  /** Returns true if no operator and no failover wants this node to lead. Dry runs do not count. */
  get isIdle(): boolean {
    return this.#request === null ? this.#election === null : this.#request.options.isDryRun;
  }

  /** Returns the election; null if there is none, or during the pre-vote of a promotion request, in which this node is still a follower. */
  get current(): Election | null {
    return this.#request !== null && this.#election?.phase === 'looking' ? null : this.#election;
  }

  /** See `Election.promisedEpoch`. */
  get promisedEpoch(): number {
    return this.#election?.promisedEpoch ?? 0;
  }

  wakeAt(now: Ms): Ms {
    return Math.min(this.#election?.wakeAt(now) ?? Number.POSITIVE_INFINITY, this.#request?.deadlineAt ?? Number.POSITIVE_INFINITY);
  }

  /** Campaigns because this node was the leader when it stopped, or is the initial leader. */
  resumeAfterRestart(): void {
    this.#election = this.#newElection(electionOptionsFor('start'));
  }

  /**
   * @param respond is called once
   * @param leader the leader that this node is already, if it is
   * @param unfit why this node cannot begin; null if it can
   */
  promote(options: PromotionOptions, respond: (result: PromoteResult) => void, leader: Leader | null, unfit: string | null): void {
    const isSame = (['isForced', 'gathers', 'quorum'] as const).every((each) => this.#request?.options[each] === options[each]);
    if (isSame && options.isDryRun && this.#request?.options.isDryRun) return void this.#request.callbacks.push(respond);
    if (this.#request?.options.isDryRun || (this.#request?.options.reason === 'failover' && !options.isDryRun)) {
      // A dry run never blocks an election, and an operator's options take precedence over those of an automatic failover.
      const before = this.#request.options;
      this.fail('another request to this node came before all others had answered');
      this.#end(before);
    }
    if (leader?.isOpen) return respondAsLeader(leader, options, respond);
    const refusal = this.#refusal(options, unfit);
    if (refusal !== null) return respond(refusal);
    this.#request = { options, callbacks: [respond], deadlineAt: this.#parts.host.now() + options.timeoutMs, won: null, rival: null };
    // This node is about to lead already, which is all that was asked for.
    if (leader !== null) return;
    this.abandon();
    this.#election = this.#newElection(options);
  }

  /**
   * Another candidate asks this node to lead, because it cannot do so itself. If
   * an operator is waiting for a promotion of this node, their options apply.
   */
  onHandoverRequest(from: NodeId): void {
    const { hard, position } = this.#parts.follower;
    if (this.#election !== null || hard === null || hard.blank || hard.promisedTo !== from) return;
    // The message is an old one: since then, the other candidate has led the epoch after all.
    if (position.watermark.epoch === hard.promisedEpoch) return;
    this.#campaignFor(from, this.#request?.options ?? electionOptionsFor('handover'));
  }

  /** The leader of this node shuts down, and named it as the next one. */
  onLeadershipTransfer(leader: NodeId): void {
    if (this.#election === null && this.#request === null) this.#campaignFor(leader, electionOptionsFor('handover'));
  }

  /** Another candidate made this node promise a newer epoch. The operator is answered when it is known who leads. */
  onDeposed(epoch: number, by: NodeId): void {
    if (this.#request !== null) {
      this.#request.rival = { node: by, epoch };
      this.#request.won = null;
    }
    this.abandon();
  }

  /** Cancels an automatic failover whose vote has not begun. */
  cancelPreVote(why: string): void {
    if (this.#request?.options.reason !== 'failover' || this.#election?.phase !== 'looking' || this.#election.hasFenced) return;
    this.fail(why);
    this.abandon();
  }

  /** Another node leads an open epoch. */
  onOpenEpoch(leader: NodeId, epoch: number): void {
    const rival = this.#request?.rival ?? null;
    if (rival === null || epoch < rival.epoch) return;
    this.fail(`${leader} leads epoch ${epoch}: it was promoted at about the same time`, 'not_leader', { leader, epoch });
  }

  /** Returns why the election ended if another node has reached a newer epoch; otherwise null. */
  turn(now: Ms, isDraining: boolean): string | null {
    if (this.#request !== null && now >= this.#request.deadlineAt) this.#expire(this.#request);
    if (isDraining) return null;
    if (this.#request !== null && this.#election?.phase === 'looking') this.#respondIfDecided(this.#request, this.#election, false);
    this.#election?.turn(now);
    // The check must not wait for the next turn, which may never come, because every node has responded already.
    if (!this.#election?.isOvertaken || !this.#parts.host.isStoreFree()) return null;
    const why = this.#election.waitingFor;
    this.#parts.host.emit({ t: 'note', level: 'warn', event: 'overtaken', data: { why } });
    this.#election = null;
    return why;
  }

  onResponse(request: number, respond: PeerResponse): void {
    this.#election?.onResponse(request, respond, this.#parts.host.now());
  }

  onFailure(request: number): void {
    this.#election?.onFailure(request, this.#parts.host.now());
  }

  /** This node's epoch is open. */
  onEpochOpen(leader: Leader): void {
    this.#respond({ ok: true, isDryRun: false, ...(this.#request?.won ?? summaryOfLeader(leader)), quorum: leader.quorum });
  }

  /** Sends the requester an error. The election continues until `abandon`. */
  fail(message: string, code: WriteFailure['code'] = 'not_open', detail: WriteFailure['detail'] = {}): void {
    this.#respond({ ok: false, code, message, detail });
  }

  abandon(): void {
    this.#election?.abandon();
    this.#election = null;
  }

  /** Answers a dry run, or a promotion that cannot succeed, once that is known. Returns false if it is not. */
  #respondIfDecided({ options }: PendingPromotion, election: Election, isLate: boolean): boolean {
    const outlook = election.preVoteResult(isLate);
    if (outlook.t === 'wait' || (outlook.t === 'go' && !options.isDryRun)) return false;
    if (outlook.t === 'stuck') this.fail(outlook.obstacle.message, outlook.obstacle.code, detailOf(election));
    else this.#respond({ ok: true, isDryRun: true, ...summaryOfElection(election) });
    this.#end(options);
    return true;
  }

  /** The requester waits no longer. */
  #expire(request: PendingPromotion): void {
    const { options, rival } = request;
    const election = this.#election;
    const isLooking = election?.phase === 'looking';
    if (isLooking && (options.isDryRun || options.reason === 'failover') && this.#respondIfDecided(request, election, true)) return;
    const unknown =
      rival === null
        ? 'a majority has not reached the new epoch yet'
        : `epoch ${rival.epoch} of ${rival.node} came first, and is not open yet`;
    const goesOn = !isLooking || election.hasFenced;
    const what = goesOn ? 'the promotion goes on, and may still succeed' : 'nothing was changed';
    const message = `not open after ${Math.round(options.timeoutMs)} ms: ${election?.waitingFor ?? unknown}; ${what}`;
    this.fail(message, 'not_open', { ...(election !== null && detailOf(election)), ...(goesOn && { goes_on: true }) });
    if (isLooking) this.#end(options);
  }

  /** Returns why the request is refused at once, or null if an election can begin. */
  #refusal({ quorum, gathers, isForced }: PromotionOptions, unfit: string | null): WriteFailure | null {
    const why = unfit ?? this.#whyUnfit();
    if (why !== null) return { ok: false, code: 'not_open', message: why, detail: {} };
    const refusal = quorum === null ? null : refuseQuorum(quorum, this.#parts.follower.members.length - 1);
    if (refusal !== null || gathers || isForced) return refusal;
    const message = 'the data of one node alone may lack acknowledged writes: that needs force';
    return { ok: false, code: 'not_lossless', message, detail: {} };
  }

  /** Returns why this node cannot be promoted now, or null if it can. */
  #whyUnfit(): string | null {
    const { hard, position, nodeId } = this.#parts.follower;
    if (position.watermark.epoch > 0) return this.#request === null ? null : 'another promotion of this node is under way';
    if (hard?.blank !== false) return `${nodeId} holds nothing that counts yet: promote another node, or wait until the cluster is born`;
    const { promisedEpoch, promisedTo } = hard;
    const remedy = `start ${promisedTo}, or promote a node that holds something`;
    return `${nodeId} gave up what it held for epoch ${promisedEpoch} of ${promisedTo}, and was not filled yet: ${remedy}`;
  }

  /**
   * Ends the election of a request. If the request of an operator has interrupted this node's campaign after a restart, that campaign
   * resumes. After a failed failover, the election timer schedules the next attempt.
   */
  #end(options: PromotionOptions): void {
    this.abandon();
    const { hard, nodeId } = this.#parts.follower;
    if (options.reason !== 'failover' && hard?.promisedTo === nodeId) this.resumeAfterRestart();
  }

  #campaignFor(node: NodeId, purpose: ElectionOptions): void {
    this.#parts.host.emit({ t: 'note', level: 'info', event: 'asked to lead', data: { by: node } });
    this.#election = this.#newElection(purpose);
  }

  #newElection(purpose: ElectionOptions): Election {
    const whenWon = (settings: LeaderSettings) => {
      if (this.#request !== null) this.#request.won = summaryOfElection(election);
      this.#election = null;
      this.#parts.onWon(settings);
    };
    const election: Election = new Election({ ...this.#parts, purpose, onWon: whenWon });
    return election;
  }

  #respond(result: PromoteResult): void {
    const { callbacks = [] } = this.#request ?? {};
    this.#request = null;
    for (const respond of callbacks) respond(result);
  }
}

/** Answers a promotion of a node that leads already. It may still ask for another quorum. */
function respondAsLeader(leader: Leader, { isDryRun, quorum, isForced }: PromotionOptions, respond: (result: PromoteResult) => void): void {
  // In this case a forced promotion starts a new epoch; see `Replica.#promote`.
  const isRefill = isForced && leader.lacksMajorityWithData;
  const succeed = () => respond({ ok: true, isDryRun, ...summaryOfLeader(leader), ...(isRefill && { isForced: true }) });
  if (isDryRun || quorum === null || quorum === leader.quorum) succeed();
  else leader.setQuorum(quorum, isForced, (result) => (result.ok ? succeed() : respond(result)));
}

/** Returns what a promotion of a node that leads already has achieved. */
function summaryOfLeader(leader: Leader): NonNullable<PendingPromotion['won']> {
  const reached = leader.installedOn();
  const missing = leader.links.filter(({ node, isUp }) => !isUp || !reached.includes(node)).map(({ node }) => node);
  const responders = reached.filter((node) => !missing.includes(node));
  const { epoch, quorum, kMin } = leader;
  return { epoch, responders, missing, losslessForQuorum: 0, kMin, isForced: false, recovered: 0, quorum };
}

function summaryOfElection({ epoch, quorum, won, recovered, assessment }: Election): NonNullable<PendingPromotion['won']> {
  const { responders, missing, losslessForQuorum, kMin } = assessment;
  return { epoch, responders, missing, losslessForQuorum, kMin, isForced: won?.isForced ?? false, recovered, quorum: quorum.quorum };
}

function detailOf({ assessment }: Election): WriteFailure['detail'] {
  const { responders, missing, leader, losslessForQuorum, kMin } = assessment;
  return { responders, missing, leader, lossless_for_quorum: losslessForQuorum, k_min: kMin };
}
