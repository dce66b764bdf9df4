/**
 * The part of a node that wants to lead: when the leader starts, because an
 * operator or another candidate asks for it, or because it misses its leader.
 *
 * There is one opening at a time. This file decides when one begins and ends, and answers the requester, once for each request;
 * opening.ts carries it out. When the time of a request is over, an opening that has changed something goes on, because promises of a
 * new epoch cannot be taken back.
 */
import type { Ms } from '../../lib/units.ts';
import type { Leader, LeaderSettings } from './leader.ts';
import type { NodeId, PeerResponse, PromoteInput, PromoteResult, PromoteSuccess, Purpose, WriteFailure } from './message.ts';
import { Opening, type OpeningParts } from './opening.ts';
import { refuseQuorum } from './quorum.ts';
import { purposeOf } from './responders.ts';

type CandidateParts = Omit<OpeningParts, 'purpose'>;

/** What a promotion is to do. */
export type Wish = Purpose & Pick<PromoteInput, 'isDryRun' | 'timeoutMs'>;

/** A request to promote this node, which is not answered yet. */
interface Request {
  readonly wish: Wish;
  /** More than one if several only want to know the same. */
  readonly answers: ((result: PromoteResult) => void)[];
  readonly deadlineAt: Ms;
  /** What the opening achieved; null until the epoch is won. */
  won: Omit<PromoteSuccess, 'ok' | 'isDryRun'> | null;
  /** Another candidate that made this node promise it an epoch. It is not known yet whether it will lead. */
  rival: { readonly node: NodeId; readonly epoch: number } | null;
}

export class Candidate {
  readonly #parts: CandidateParts;
  #opening: Opening | null = null;
  #request: Request | null = null;

  constructor(parts: CandidateParts) {
    this.#parts = parts;
  }

  /** Returns true while there is an opening. */
  get isActive(): boolean {
    return this.#opening !== null;
  }

  /** Returns true if no operator and no failover wants this node to lead. Queries do not count. */
  get isIdle(): boolean {
    return this.#request === null ? this.#opening === null : this.#request.wish.isDryRun;
  }

  /** Returns the opening, or null if this node follows: there is none, or it only looks at the other nodes for an operator. */
  get current(): Opening | null {
    return this.#request !== null && this.#opening?.phase === 'looking' ? null : this.#opening;
  }

  /** See `Opening`. */
  get promisedEpoch(): number {
    return this.#opening?.promisedEpoch ?? 0;
  }

  wakeAt(now: Ms): Ms {
    return Math.min(this.#opening?.wakeAt(now) ?? Number.POSITIVE_INFINITY, this.#request?.deadlineAt ?? Number.POSITIVE_INFINITY);
  }

  /** Leads again after a restart. */
  begin(): void {
    this.#opening = this.#newOpening(purposeOf('start'));
  }

  /**
   * @param answer is called once
   * @param leader the leader that this node is already, if it is
   * @param unfit why this node cannot begin; null if it can
   */
  promote(wish: Wish, answer: (result: PromoteResult) => void, leader: Leader | null, unfit: string | null): void {
    const isSame = (['isForced', 'gathers', 'quorum'] as const).every((each) => this.#request?.wish[each] === wish[each]);
    if (isSame && wish.isDryRun && this.#request?.wish.isDryRun) return void this.#request.answers.push(answer);
    if (this.#request?.wish.isDryRun || (this.#request?.wish.reason === 'failover' && !wish.isDryRun)) {
      // Queries block no candidacy, and an operator's options take precedence over those of an automatic failover.
      const before = this.#request.wish;
      this.fail('another request to this node came before all others had answered');
      this.#end(before);
    }
    if (leader?.isOpen) return confirm(leader, wish, answer);
    const refusal = this.#refusal(wish, unfit);
    if (refusal !== null) return answer(refusal);
    this.#request = { wish, answers: [answer], deadlineAt: this.#parts.host.now() + wish.timeoutMs, won: null, rival: null };
    // This node is about to lead already, which is all that was asked for.
    if (leader !== null) return;
    this.abandon();
    this.#opening = this.#newOpening(wish);
  }

  /**
   * Another candidate asks this node to lead, because it cannot do so itself. If
   * an operator is waiting for a promotion of this node, their options apply.
   */
  takeOver(from: NodeId): void {
    const { hard, position } = this.#parts.follower;
    if (this.#opening !== null || hard === null || hard.blank || hard.promisedTo !== from) return;
    // The message is an old one: since then, the other candidate has led the epoch after all.
    if (position.watermark.epoch === hard.promisedEpoch) return;
    this.#follow(from, this.#request?.wish ?? purposeOf('handover'));
  }

  /** The leader of this node shuts down, and named it as the next one. */
  succeed(leader: NodeId): void {
    if (this.#opening === null && this.#request === null) this.#follow(leader, purposeOf('handover'));
  }

  /** Another candidate made this node promise a newer epoch. The operator is answered when it is known who leads. */
  deposed(epoch: number, by: NodeId): void {
    if (this.#request !== null) {
      this.#request.rival = { node: by, epoch };
      this.#request.won = null;
    }
    this.abandon();
  }

  /** If this node wants to lead without having been asked, and has changed nothing yet, it gives that up. */
  stopLooking(why: string): void {
    if (this.#request?.wish.reason !== 'failover' || this.#opening?.phase !== 'looking' || this.#opening.hasFenced) return;
    this.fail(why);
    this.abandon();
  }

  /** Another node leads an open epoch. */
  hears(leader: NodeId, epoch: number): void {
    const rival = this.#request?.rival ?? null;
    if (rival === null || epoch < rival.epoch) return;
    this.fail(`${leader} leads epoch ${epoch}: it was promoted at about the same time`, 'not_leader', { leader, epoch });
  }

  /** Returns why the opening ended if another node has reached a newer epoch; otherwise null. */
  turn(now: Ms, isDraining: boolean): string | null {
    if (this.#request !== null && now >= this.#request.deadlineAt) this.#expire(this.#request);
    if (isDraining) return null;
    if (this.#request !== null && this.#opening?.phase === 'looking') this.#judge(this.#request, this.#opening, false);
    this.#opening?.turn(now);
    // The check must not wait for the next turn, which may never come, because every node has answered already.
    if (!this.#opening?.isOvertaken || !this.#parts.host.isStoreFree()) return null;
    const why = this.#opening.waitingFor;
    this.#parts.host.emit({ t: 'note', level: 'warn', event: 'overtaken', data: { why } });
    this.#opening = null;
    return why;
  }

  answered(request: number, answer: PeerResponse): void {
    this.#opening?.answered(request, answer, this.#parts.host.now());
  }

  failed(request: number): void {
    this.#opening?.failed(request, this.#parts.host.now());
  }

  /** This node's epoch is open. */
  opened(leader: Leader): void {
    this.#answer({ ok: true, isDryRun: false, ...(this.#request?.won ?? standingOf(leader)), quorum: leader.quorum });
  }

  /** Answers the requester. The opening goes on until `abandon`. */
  fail(message: string, code: WriteFailure['code'] = 'not_open', detail: WriteFailure['detail'] = {}): void {
    this.#answer({ ok: false, code, message, detail });
  }

  abandon(): void {
    this.#opening?.abandon();
    this.#opening = null;
  }

  /** Answers a dry run, or a promotion that cannot succeed, once that is known. Returns false if it is not. */
  #judge({ wish }: Request, opening: Opening, isLate: boolean): boolean {
    const outlook = opening.outlook(isLate);
    if (outlook.t === 'wait' || (outlook.t === 'go' && !wish.isDryRun)) return false;
    if (outlook.t === 'stuck') this.fail(outlook.obstacle.message, outlook.obstacle.code, detailOf(opening));
    else this.#answer({ ok: true, isDryRun: true, ...summaryOf(opening) });
    this.#end(wish);
    return true;
  }

  /** The requester waits no longer. */
  #expire(request: Request): void {
    const { wish, rival } = request;
    const opening = this.#opening;
    const isLooking = opening?.phase === 'looking';
    if (isLooking && (wish.isDryRun || wish.reason === 'failover') && this.#judge(request, opening, true)) return;
    const unknown =
      rival === null
        ? 'a majority has not reached the new epoch yet'
        : `epoch ${rival.epoch} of ${rival.node} came first, and is not open yet`;
    const goesOn = !isLooking || opening.hasFenced;
    const what = goesOn ? 'the promotion goes on, and may still succeed' : 'nothing was changed';
    const message = `not open after ${Math.round(wish.timeoutMs)} ms: ${opening?.waitingFor ?? unknown}; ${what}`;
    this.fail(message, 'not_open', { ...(opening !== null && detailOf(opening)), ...(goesOn && { goes_on: true }) });
    if (isLooking) this.#end(wish);
  }

  /** Returns why the request is refused at once, or null if an opening can begin. */
  #refusal({ quorum, gathers, isForced }: Wish, unfit: string | null): WriteFailure | null {
    const why = unfit ?? this.#whyNot();
    if (why !== null) return { ok: false, code: 'not_open', message: why, detail: {} };
    const refusal = quorum === null ? null : refuseQuorum(quorum, this.#parts.follower.members.length - 1);
    if (refusal !== null || gathers || isForced) return refusal;
    const message = 'the data of one node alone may lack acknowledged writes: that needs force';
    return { ok: false, code: 'not_lossless', message, detail: {} };
  }

  /** Returns why this node cannot be promoted now, or null if it can. */
  #whyNot(): string | null {
    const { hard, position, nodeId } = this.#parts.follower;
    if (position.watermark.epoch > 0) return this.#request === null ? null : 'another promotion of this node is under way';
    if (hard?.blank !== false) return `${nodeId} holds nothing that counts yet: promote another node, or wait until the cluster is born`;
    const { promisedEpoch, promisedTo } = hard;
    const remedy = `start ${promisedTo}, or promote a node that holds something`;
    return `${nodeId} gave up what it held for epoch ${promisedEpoch} of ${promisedTo}, and was not filled yet: ${remedy}`;
  }

  /**
   * The promotion is over. If an operator asked for it, and this node was the leader that
   * it last promised to follow, it leads again. One that promoted itself waits for its turn.
   */
  #end(wish: Wish): void {
    this.abandon();
    const { hard, nodeId } = this.#parts.follower;
    if (wish.reason !== 'failover' && hard?.promisedTo === nodeId) this.begin();
  }

  #follow(node: NodeId, purpose: Purpose): void {
    this.#parts.host.emit({ t: 'note', level: 'info', event: 'asked to lead', data: { by: node } });
    this.#opening = this.#newOpening(purpose);
  }

  #newOpening(purpose: Purpose): Opening {
    const whenWon = (settings: LeaderSettings) => {
      if (this.#request !== null) this.#request.won = summaryOf(opening);
      this.#opening = null;
      this.#parts.whenWon(settings);
    };
    const opening: Opening = new Opening({ ...this.#parts, purpose, whenWon });
    return opening;
  }

  #answer(result: PromoteResult): void {
    const { answers = [] } = this.#request ?? {};
    this.#request = null;
    for (const answer of answers) answer(result);
  }
}

/** Answers a promotion of a node that leads already. It may still ask for another quorum. */
function confirm(leader: Leader, { isDryRun, quorum, isForced }: Wish, answer: (result: PromoteResult) => void): void {
  // Force would open a new epoch then. See Replica.
  const isRefill = isForced && leader.lacksHolders;
  const succeed = () => answer({ ok: true, isDryRun, ...standingOf(leader), ...(isRefill && { isForced: true }) });
  if (isDryRun || quorum === null || quorum === leader.quorum) succeed();
  else leader.setQuorum(quorum, isForced, (result) => (result.ok ? succeed() : answer(result)));
}

/** Returns what a promotion of a node that leads already has achieved. */
function standingOf(leader: Leader): NonNullable<Request['won']> {
  const reached = leader.installedOn();
  const missing = leader.links.filter(({ node, isUp }) => !isUp || !reached.includes(node)).map(({ node }) => node);
  const responders = reached.filter((node) => !missing.includes(node));
  const { epoch, quorum, kMin } = leader;
  return { epoch, responders, missing, losslessForQuorum: 0, kMin, isForced: false, recovered: 0, quorum };
}

function summaryOf({ epoch, quorum, won, recovered, assessment }: Opening): NonNullable<Request['won']> {
  const { responders, missing, losslessForQuorum, kMin } = assessment;
  return { epoch, responders, missing, losslessForQuorum, kMin, isForced: won?.isForced ?? false, recovered, quorum: quorum.quorum };
}

function detailOf({ assessment }: Opening): WriteFailure['detail'] {
  const { responders, missing, leader, losslessForQuorum, kMin } = assessment;
  return { responders, missing, leader, lossless_for_quorum: losslessForQuorum, k_min: kMin };
}
