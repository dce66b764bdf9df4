/**
 * The write quorum: how many followers must ack a write. The leader is not counted, and always needs its own durable copy.
 *
 * Every node stores the cluster's quorum, so that it stays in force under the next leader. A candidate derives from the stored quorum
 * how many nodes it must gather from. If the leader used a lower quorum than a candidate knows of, the candidate could lose
 * acknowledged writes. Therefore a change takes effect only when a majority has stored it:
 *
 * 1. The leader waits until a majority has responded to a heartbeat. If that fails, nothing has changed.
 * 2. The leader broadcasts the new setting, and stores it.
 * 3. When a majority has stored it, writes use it.
 *
 * A forced change skips step 1, and takes effect at once. See docs/protocol.md, "The write quorum".
 */
import { assert } from '../../lib/assert.ts';
import type { Advice } from '../../lib/next-step.ts';
import type { Ms } from '../../lib/units.ts';
import type { Confirmations } from './confirmations.ts';
import { QuorumHistory } from './durability.ts';
import type { Host, QuorumOutcome, WriteFailure } from './message.ts';
import type { QuorumSetting } from './record.ts';
import { isNewer, type Version } from './version.ts';

/** The default write quorum, for clusters with at least this many followers. */
export const DEFAULT_WRITE_QUORUM = 3;

/** Largest number of followers. The acks of a write are kept as bits of one word. */
export const MAX_FOLLOWERS = 31;

export function isValidQuorum(quorum: unknown, followers: number): quorum is number {
  return typeof quorum === 'number' && Number.isInteger(quorum) && quorum >= 0 && quorum <= followers;
}

/** Returns why a request with this quorum is refused, or null if the quorum is valid. */
export function refuseQuorum(got: number, followers: number): WriteFailure | null {
  if (isValidQuorum(got, followers)) return null;
  const message = `expected a quorum from 0 to ${followers}, the number of followers, got ${got}`;
  return { ok: false, code: 'invalid_quorum', message, detail: { followers, got } };
}

/** The followers that hold one record, by their index. Adding a follower again changes nothing. */
export class AckSet {
  #bits = 0;
  #count = 0;

  get count(): number {
    return this.#count;
  }

  has(follower: number): boolean {
    return ((this.#bits >>> follower) & 1) === 1;
  }

  /** Returns true if the follower was not in the set yet. */
  add(follower: number): boolean {
    assert(follower >= 0 && follower < MAX_FOLLOWERS, `a follower index is from 0 to ${MAX_FOLLOWERS - 1}, not ${follower}`);
    if (this.has(follower)) return false;
    this.#bits |= 1 << follower;
    this.#count += 1;
    return true;
  }
}

/** Returns the smallest latency that a write with this quorum can have: the k-th smallest of its delays, or 0 for quorum 0. */
export function minLatencyMs(delays: ArrayLike<number>, quorum: number): number {
  if (quorum === 0) return 0;
  assert(quorum <= delays.length, `a quorum of ${quorum} asks for more than ${delays.length} followers`);
  // It is computed for each write, and for so few numbers counting is faster than sorting.
  let latency = Number.POSITIVE_INFINITY;
  for (let i = 0; i < delays.length; i++) {
    const delay = delays[i] as number;
    let atMost = 0;
    for (let j = 0; j < delays.length; j++) if ((delays[j] as number) <= delay) atMost += 1;
    if (atMost >= quorum && delay < latency) latency = delay;
  }
  return latency;
}

export interface QuorumRequest {
  readonly quorum: number;
  readonly isForced: boolean;
  readonly isDryRun?: boolean;
}

/** A change of the quorum that is not in force on a majority yet. */
interface QuorumChange {
  readonly quorum: number;
  /** Null for a forced change, whose client has got its response already. */
  readonly respond: ((result: QuorumOutcome) => void) | null;
  readonly deadlineAt: Ms;
  /** False in step 1, and true from step 2 on. */
  isBroadcast: boolean;
  /** Responses to requests with higher ids confirm the current step. */
  afterRequest: number;
}

interface QuorumContext {
  /** How long a change waits for a majority. */
  readonly limits: { readonly quorumTimeoutMs: Ms };
  readonly host: Host;
}

/**
 * The cluster's write quorum while one node leads.
 *
 * It has four views, which differ only while it is being changed:
 * - `setting` is sent to the followers and stored. It is the new value as soon as the change is broadcast.
 * - `inForce` is what a new write waits for. It is the new value once a majority has stored that, or at once if the change is forced.
 * - `promised` is what a write needs to survive a failover. After a forced decrease it is the old value, until a majority has the new one.
 * - `settled` is `setting` if no change is under way, and null otherwise.
 */
export class ClusterQuorum {
  /** The lower quorums of earlier writes that some node may still lack. */
  readonly #earlier = new QuorumHistory<Version>(isNewer);
  /** The setting that the leader broadcasts. It is in force, or will be when a majority has stored it. */
  setting: QuorumSetting;
  /** The quorum that new writes need. */
  #inForce: number;
  /** The last quorum that a majority has stored. */
  #confirmed: number;
  #change: QuorumChange | null = null;
  /** The dry runs that wait for a majority. */
  readonly #dryRuns = new Set<(result: QuorumOutcome) => void>();
  /** Returns the newest version that the leader has accepted. */
  readonly #head: () => Version;
  readonly #confirmations: Confirmations;
  readonly #timeoutMs: Ms;
  readonly #host: Host;

  constructor(setting: QuorumSetting, head: () => Version, confirmations: Confirmations, { limits, host }: QuorumContext) {
    this.setting = setting;
    this.#inForce = setting.quorum;
    this.#confirmed = setting.quorum;
    this.#head = head;
    this.#confirmations = confirmations;
    this.#timeoutMs = limits.quorumTimeoutMs;
    this.#host = host;
  }

  get inForce(): number {
    return this.#inForce;
  }

  /** Returns the setting, or null while a change is under way. */
  get settled(): QuorumSetting | null {
    return this.#change === null ? this.setting : null;
  }

  /** Returns the quorum that a write needs to survive a failover. The next leader may not know of a lower one that was forced. */
  get promised(): number {
    return Math.max(this.#inForce, this.#confirmed);
  }

  /** See `Position.kMin`. */
  get kMin(): number {
    return Math.min(this.#inForce, this.setting.quorum, this.#earlier.smallest);
  }

  /** Returns when the running change times out, or Infinity. */
  get deadlineAt(): Ms {
    return this.#change?.deadlineAt ?? Number.POSITIVE_INFINITY;
  }

  /** Records that writes up to this version were acknowledged with this quorum, until `forget` reports that all nodes have them. */
  recordEarlier(quorum: number, through: Version): void {
    this.#earlier.add(quorum, through);
  }

  /** Every node has the writes up to this version. */
  forget(version: Version): void {
    this.#earlier.forget(version);
  }

  /**
   * Begins a change.
   * @param respond is called once, when the change takes effect or fails
   */
  set(quorum: number, isForced: boolean, respond: (result: QuorumOutcome) => void): void {
    const message = 'another change of the quorum came before a majority had stored this one';
    this.#fail({ ok: false, code: 'quorum_not_met', message, detail: {} });
    const afterRequest = this.#host.nextId();
    if (!isForced) {
      this.#change = { quorum, respond, deadlineAt: this.#host.now() + this.#timeoutMs, isBroadcast: false, afterRequest };
      return;
    }
    this.#change = { quorum, respond: null, deadlineAt: Number.POSITIVE_INFINITY, isBroadcast: true, afterRequest };
    this.#broadcast(quorum);
    respond(this.#takeEffect());
  }

  /** Responds as `set` would, after step 1, which changes nothing. */
  predict(quorum: number, isForced: boolean, respond: (result: QuorumOutcome) => void): void {
    const success = { ok: true, quorum, previous: this.#inForce } as const;
    if (isForced) return respond(success);
    this.#dryRuns.add(respond);
    this.#confirmations.add((missing) => {
      if (this.#dryRuns.delete(respond)) respond(missing === 0 ? success : this.#timeoutOf({ quorum, isBroadcast: false }, missing));
    });
  }

  /**
   * Takes the next step of a change.
   * @param stored the setting that the leader's own store has
   * @returns true if the leader must send a heartbeat now
   */
  turn(now: Ms, stored: QuorumSetting | null): boolean {
    const change = this.#change;
    if (change === null) return false;
    const missing = this.#confirmations.missingSince(change.afterRequest);
    if (missing === 0 && change.isBroadcast && stored === this.setting) {
      this.#change = null;
      this.#confirmed = change.quorum;
      if (change.respond !== null) change.respond(this.#takeEffect());
      return false;
    }
    if (now >= change.deadlineAt) this.#fail(this.#timeoutOf(change, missing));
    else if (missing === 0 && !change.isBroadcast) {
      this.#broadcast(change.quorum);
      change.isBroadcast = true;
      change.afterRequest = this.#host.nextId();
      return true;
    }
    return false;
  }

  /** Fails the change because this node has stepped down. It is unknown whether the next leader has stored it. */
  stop(message: string): void {
    for (const respond of [this.#change?.respond, ...this.#dryRuns]) respond?.({ ok: false, code: 'deposed', message, detail: {} });
    this.#dryRuns.clear();
    this.#change = null;
  }

  #broadcast(quorum: number): void {
    // `setAt` only orders the settings; it is not the version of a write. The next requests carry the setting to the followers.
    this.setting = { quorum, setAt: { epoch: this.#head().epoch, seq: this.#host.nextId() } };
  }

  #takeEffect(): QuorumOutcome {
    const previous = this.#inForce;
    const { quorum } = this.setting;
    if (quorum > previous) this.recordEarlier(previous, this.#head());
    this.#inForce = quorum;
    return { ok: true, quorum, previous };
  }

  #timeoutOf({ isBroadcast, quorum }: Pick<QuorumChange, 'isBroadcast' | 'quorum'>, missing: number): WriteFailure {
    const majority = this.#confirmations.majority;
    const recorded = majority - missing;
    const progress =
      missing > 0
        ? `a change needs a majority, ${majority} nodes, and had ${recorded} in time`
        : "the leader's own disk has not stored the change";
    const next = isBroadcast ? `; the next leader may still use ${quorum}` : '';
    const finding = `the quorum is still ${this.#inForce}: ${progress}${next}`;
    const advice: Advice = { finding, next: [[{ kind: 'quorum', quorum, isForced: true }]] };
    const message = `${finding}; start the other nodes, or use force`;
    return { ok: false, code: 'quorum_not_met', message, ...advice, detail: { recorded, majority, write_quorum: this.#inForce } };
  }

  /** Cancels the change. If it was broadcast already, the quorum in force is broadcast again. */
  #fail(failure: WriteFailure): void {
    const change = this.#change;
    this.#change = null;
    if (change === null || change.respond === null) return;
    if (change.isBroadcast) this.#broadcast(this.#inForce);
    change.respond({ ...failure, detail: { ...failure.detail, may_apply_later: change.isBroadcast } });
  }
}
