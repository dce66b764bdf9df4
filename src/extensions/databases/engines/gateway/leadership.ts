/**
 * The state machine of the gateway, and the only owner of the epoch, the primary, the quorum and the phase. It calls no server:
 * desired.ts derives from it what each server and link should do.
 *
 *   transition        from                        to           when
 *   primaryStarted    any but promoting           opening      the primary's server has a new incarnation: a start, or a new log
 *   foundOutdated     opening                     outdated     a replica has records that the primary lacks
 *   foundCurrent      opening, outdated           installing   no replica has, or its promotion has given them up
 *   installed         installing                  open         the server takes writes with the quorum
 *   advancePromotion  any                         promoting    a promotion takes a step
 *   commitPromotion   promoting                   installing   the candidate has all writes; it is the primary of the next epoch
 *   abortPromotion    promoting                   installing   it failed, and the primary was installing or open before
 *                     promoting                   opening      it failed, and the primary was opening or outdated before
 *   elected           any but promoting           the same     the members of etcd have chosen another primary
 *
 * The first phase is `opening`. Only `open` admits writes. `claim`, `release`, `commitQuorum` and `disconnectReplicas` leave the phase as
 * it is.
 *
 * Invariants:
 * - At most one change is under way. It claims the leadership before it reads anything, and only it can release its claim.
 * - The quorum is stored with the term, before its change is acknowledged.
 * - A promotion takes place when its term is durable. Until then epoch, primary and quorum stay, and afterwards it is never undone.
 *   A primary that has retired before an abort stays down until it is restarted.
 * - An observation takes time, and the phase may change meanwhile. So a transition gets the phase in which its observation began
 *   (`observedIn`), and does nothing if that object is no longer the present phase.
 */
import { assert } from '../../../../lib/assert.ts';
import type { Ms } from '../../../../lib/units.ts';
import { type Roles, UNKNOWN_POSITION } from '../engine.ts';
import type { Stored } from '../record-file.ts';
import type { Term } from './term.ts';

/**
 * `incarnation` identifies the start of the primary's server. It is null until the server's first response. `since` is the time of that
 * response, and 0 before it. For a limited time after `since`, the opening waits for running replicas whose logs it has not compared yet.
 */
export type PrimaryPhase =
  | { readonly name: 'opening'; readonly incarnation: string | null; readonly since: Ms }
  | { readonly name: 'outdated' | 'installing' | 'open'; readonly incarnation: string }
  /** `incarnation` is null unless the primary was installing or open. */
  | { readonly name: 'promoting'; readonly incarnation: string | null; readonly step: PromotionStep };

/**
 * A promotion takes these steps:
 * - If the candidate catches up from an open primary: draining, fencing, catching up, retiring.
 * - Otherwise: detaching, catching up, retiring.
 * - In etcd: draining if its leader responds, then handing over.
 *
 * Only PostgreSQL has the step `retiring`, because its old primary cannot become a replica while it runs.
 */
export type PromotionStep =
  /** The gateway admits no write, and waits for those that are under way. */
  | { readonly name: 'draining' }
  /** The primary's server ends the writes of all clients. */
  | { readonly name: 'fencing' }
  /** The primary may miss its fence, so its replicas are disconnected, which leaves it without a quorum. */
  | { readonly name: 'detaching' }
  /** The receivers get the log of the source. While retiring, the old primary stops. */
  | ({ readonly name: 'catching up' | 'retiring' } & Transfer)
  | { readonly name: 'handing over'; readonly candidate: number };

/** The source during a promotion, and the replicas that may receive its log. */
export interface Transfer {
  readonly source: number;
  /** The source's incarnation when its log was assessed. */
  readonly incarnation: string;
  readonly receivers: readonly number[];
}

/** A change claims the leadership, so that no other change runs meanwhile. */
export type LeadershipChange = { readonly kind: 'promotion' } | { readonly kind: 'quorum'; readonly quorum: number };

export class Leadership {
  readonly #file: Stored<Term>;
  readonly #onChange: () => void;
  #term: Term;
  readonly #initialQuorum: number;
  #phase: PrimaryPhase = { name: 'opening', incarnation: null, since: 0 };
  #change: LeadershipChange | null = null;
  #linkGeneration = 0;
  /** The highest term of etcd that was seen. A deposed leader claims an earlier one until it hears of its successor. */
  #raftTerm = 0;

  constructor(file: Stored<Term>, initialQuorum: number, onChange: () => void) {
    this.#file = file;
    this.#term = file.value;
    this.#initialQuorum = initialQuorum;
    this.#onChange = onChange;
  }

  /** Each change makes a new phase object, so `phase !== leadership.phase` detects a restart or a promotion during a wait. */
  get phase(): PrimaryPhase {
    return this.#phase;
  }

  get roles(): Roles {
    const { primary, epoch } = this.#term;
    return { primary, epoch, source: this.transfer?.source ?? primary };
  }

  get transfer(): Transfer | null {
    if (this.#phase.name !== 'promoting') return null;
    const { step } = this.#phase;
    return 'source' in step ? step : null;
  }

  /**
   * The position with which the primary was promoted; null once it has opened. If a crash interrupts the promotion, this position shows
   * whether the primary still has the log with which it was promoted.
   */
  get promotedAtPosition(): number | null {
    return this.#term.promotedAtPosition ?? null;
  }

  /** The write quorum. A change that is still under way does not count. */
  get quorum(): number {
    return this.#term.quorum ?? this.#initialQuorum;
  }

  get change(): LeadershipChange | null {
    return this.#change;
  }

  /**
   * Grows whenever the connections of all replicas have to end, as when the source changes. The reconciler then resets every link, so that
   * none delivers what it still has of the old source.
   */
  get linkGeneration(): number {
    return this.#linkGeneration;
  }

  /** Returns false if another change is under way. A promotion displaces a change of the quorum, which may wait for a dead primary. */
  claim(change: LeadershipChange): boolean {
    const displacesQuorumChange = this.#change?.kind === 'quorum' && change.kind === 'promotion';
    if (this.#change !== null && !displacesQuorumChange) return false;
    this.#change = change;
    this.#onChange();
    return true;
  }

  release(change: LeadershipChange): void {
    if (this.#change !== change) return;
    this.#change = null;
    this.#onChange();
  }

  /** Returns false if the change was displaced. */
  commitQuorum(change: Extract<LeadershipChange, { kind: 'quorum' }>): boolean {
    if (this.#change !== change) return false;
    if (change.quorum !== this.quorum) this.#save({ ...this.#term, quorum: change.quorum });
    return true;
  }

  /** Returns true if it has begun a new phase `opening`. */
  primaryStarted(observedIn: PrimaryPhase, incarnation: string, now: Ms): boolean {
    if (observedIn !== this.#phase || observedIn.name === 'promoting') return false;
    const isKnownStart = observedIn.incarnation === incarnation;
    if (isKnownStart) return false;
    this.#enter({ name: 'opening', incarnation, since: now });
    return true;
  }

  disconnectReplicas(): void {
    this.#linkGeneration += 1;
    this.#onChange();
  }

  foundOutdated(observedIn: PrimaryPhase): void {
    this.#move(observedIn, ['opening'], 'outdated');
  }

  foundCurrent(observedIn: PrimaryPhase): void {
    this.#move(observedIn, ['opening', 'outdated'], 'installing');
  }

  installed(observedIn: PrimaryPhase): void {
    const { promotedAtPosition, ...termWithoutPosition } = this.#term;
    if (observedIn === this.#phase && promotedAtPosition !== undefined) this.#save(termWithoutPosition);
    this.#move(observedIn, ['installing'], 'open');
  }

  /** Records an election of etcd, but only in memory. The file keeps the node that was promoted last, which leads after the next start. */
  elected(observedIn: PrimaryPhase, primary: number, raftTerm: number): void {
    if (observedIn !== this.#phase || observedIn.name === 'promoting') return;
    const isDeposedLeader = raftTerm < this.#raftTerm;
    if (isDeposedLeader) return;
    this.#raftTerm = raftTerm;
    if (primary === this.#term.primary) return;
    this.#term = { ...this.#term, primary };
    // The phase becomes a new object, so that observations of the earlier primary cause no transition.
    this.#enter({ ...observedIn });
  }

  advancePromotion(step: PromotionStep): void {
    assert(this.#change?.kind === 'promotion', 'a promotion claims the leadership first');
    const { name, incarnation } = this.#phase;
    const changesSource = 'source' in step && step.source !== this.roles.source;
    if (step.name === 'detaching' || changesSource) this.#linkGeneration += 1;
    // Without an incarnation, an abort leads back to `opening`, so that the primary is still compared with its replicas.
    const hadPassedComparison = name !== 'opening' && name !== 'outdated';
    this.#enter({ name: 'promoting', step, incarnation: hadPassedComparison ? incarnation : null });
  }

  /** The incarnation and the position are those of the candidate when it was seen with all writes. */
  commitPromotion(candidate: number, { incarnation, position }: { incarnation: string; position: number }, quorum: number): void {
    assert(this.#phase.name === 'promoting', 'only a promotion that has begun can commit');
    const term: Term = { primary: candidate, epoch: this.#term.epoch + 1, quorum };
    this.#save(position === UNKNOWN_POSITION ? term : { ...term, promotedAtPosition: position });
    this.#linkGeneration += 1;
    this.#enter({ name: 'installing', incarnation });
  }

  abortPromotion(): void {
    const { name, incarnation } = this.#phase;
    if (name !== 'promoting') return;
    // The primary becomes the source again, so replicas that follow another source have to connect again.
    if (this.roles.source !== this.#term.primary) this.#linkGeneration += 1;
    // `advancePromotion` has kept the incarnation only if the primary had passed its comparison with the replicas.
    if (incarnation === null) this.#enter({ name: 'opening', incarnation, since: 0 });
    else this.#enter({ name: 'installing', incarnation });
  }

  #move(observedIn: PrimaryPhase, from: readonly PrimaryPhase['name'][], name: 'outdated' | 'installing' | 'open'): void {
    if (observedIn !== this.#phase || !from.includes(observedIn.name) || observedIn.incarnation === null) return;
    this.#enter({ name, incarnation: observedIn.incarnation });
  }

  #save(term: Term): void {
    this.#file.save(term);
    this.#term = term;
  }

  #enter(phase: PrimaryPhase): void {
    this.#phase = phase;
    this.#onChange();
  }
}
