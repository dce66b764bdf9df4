/**
 * Drives the core, a state machine without I/O (core/replica.ts). It turns requests, responses, results of the store and the time
 * into inputs, and executes the effects that the core returns.
 *
 * The inputs of one iteration of the event loop are followed by a single `turn` of the core, in which it acts on them (etcd: Ready).
 * They therefore share one commit and one request to each follower.
 * This file decides nothing, and keeps no state of the replication. Invariant: if an input cannot be handled completely, the process ends.
 * The only exception is a store that cannot be read, which is reported to the core.
 */

import type { ServerResponse } from 'node:http';
import type { Clock } from '../../io/clock.ts';
import type { Log } from '../../io/log.ts';
import { unreachable } from '../../lib/assert.ts';
import { KvctlError } from '../../lib/errors.ts';
import { Numbered } from '../../lib/numbered.ts';
import type { ReplicaStatus } from '../api/api.ts';
import type { DamageReport } from '../api/damage.ts';
import { replicasOf } from '../api/from-core.ts';
import { type MemberChange, withMemberChange } from '../api/members.ts';
import { Drive } from '../core/drive.ts';
import type {
  Effect,
  Input,
  PeerRequest,
  PeerResponse,
  PromoteInput,
  PromoteResult,
  QuorumOutcome,
  WriteFailure,
  WriteSuccess,
} from '../core/message.ts';
import type { KvRecord } from '../core/record.ts';
import type { Replica } from '../core/replica.ts';
import type { Status } from '../core/status.ts';
import type { Version } from '../core/version.ts';
import type { Failpoints } from './failpoints.ts';
import type { Metrics } from './metrics.ts';
import type { Peers } from './peers.ts';
import type { SlowDisk } from './slow-disk.ts';
import type { Store } from './store/store.ts';
import { damageOf, StoreError } from './store/store-error.ts';
import { WaitingReads } from './waiting-reads.ts';
import type { RefusedWrite, WriteLog } from './write-log.ts';

export interface HardStates {
  save(state: Extract<Effect, { t: 'saveHard' }>['state']): Promise<void>;
}

export interface RuntimeParts {
  readonly replica: Replica;
  readonly store: Store;
  readonly hardStates: HardStates;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly log: Log;
  readonly writeLog: WriteLog;
  readonly failpoints: Failpoints;
  readonly disk: SlowDisk;
  readonly memberChange: MemberChange | null;
  /** Called if the hard state cannot be saved or the core throws. It must end the process. */
  readonly fatal: (error: unknown) => void;
  /** Called after each turn of the core, when its state may have changed. */
  readonly afterTurn: () => void;
}

export interface PutRequest {
  readonly key: string;
  readonly value: string | null;
  readonly quorum: number | null;
  readonly timeoutMs: number | null;
  readonly ifVersion: Version | null;
}

type WriteResult = WriteSuccess | WriteFailure;
type ReadOutcome = Extract<Effect, { t: 'readReady' | 'readFailed' }>;

interface WaitingWrite {
  readonly request: PutRequest;
  readonly done: (result: WriteResult | null) => void;
}

/** The response to requests that arrive after `stop`. */
const STOPPED: WriteFailure = { ok: false, code: 'draining', message: 'this node is shutting down and takes no new requests', detail: {} };

export class Runtime {
  readonly replica: Replica;
  readonly store: Store;
  readonly clock: Clock;
  readonly disk: SlowDisk;
  readonly writeLog: WriteLog;
  /** Reads that wait for a version. */
  readonly waitingReads: WaitingReads;
  /** The duration of the fastest commit of records; null before the first. Unlike a mean, it hardly grows on a busy processor. */
  fastestCommitMs: number | null = null;
  readonly #parts: RuntimeParts;
  // The callbacks of the requests that wait for the core, by request id.
  readonly #writes = new Numbered<WaitingWrite>();
  readonly #quorumChanges = new Numbered<(result: QuorumOutcome) => void>();
  readonly #promotions = new Numbered<(result: PromoteResult) => void>();
  readonly #reads = new Numbered<(result: ReadOutcome) => void>();
  readonly #peerRequests = new Numbered<(result: PeerResponse) => void>();
  readonly #drive: Drive;
  #isTurnScheduled = false;
  readonly #stop = new AbortController();
  #lastRequestId = 0;
  #damage: DamageReport | null = null;

  constructor(parts: RuntimeParts) {
    this.#parts = parts;
    this.replica = parts.replica;
    this.writeLog = parts.writeLog;
    this.#drive = new Drive(parts.replica, (effect) => this.#apply(effect));
    this.store = parts.store;
    this.clock = parts.clock;
    this.disk = parts.disk;
    this.waitingReads = new WaitingReads(parts.replica, parts.store);
    parts.store.onBlocking?.((reason) => {
      if (reason === null) parts.log.info('commits have their own thread again');
      else parts.log.warn({ reason: reason.message }, 'commits delay what this leader sends, until they have their own thread');
    });
    parts.store.onLocked?.((isLocked) => {
      if (isLocked) parts.log.warn('writes wait, because another program has locked the data file: close it there');
      else parts.log.info('the data file is unlocked again');
    });
    parts.store.onUnreadable?.((error) => this.#storeFailed(error));
  }

  /** The first damage that the store has detected. */
  get damage(): DamageReport | null {
    return this.#damage;
  }

  /** Is aborted by `stop`. */
  get stopped(): AbortSignal {
    return this.#stop.signal;
  }

  /** Gives the core a turn soon, even without an input. */
  wake(): void {
    this.#scheduleTurn();
  }

  /** @param response the client's response; if it is closed first, `done` gets null, and the write continues */
  put(request: PutRequest, response: ServerResponse, done: WaitingWrite['done']): void {
    if (this.stopped.aborted) return done(STOPPED);
    const id = ++this.#lastRequestId;
    this.#writes.set(id, { request, done });
    response.once('close', () => {
      const write = this.#writes.take(id);
      if (write === undefined) return;
      this.drive({ t: 'left', id });
      write.done(null);
    });
    this.drive({ t: 'put', id, ...request, timestampMs: Date.now() });
  }

  /** Counts and logs a write that was refused before it reached the core. */
  recordRefusal(write: RefusedWrite, error: KvctlError): void {
    this.#parts.metrics.failed(error.code);
    this.writeLog.refused(write, error, this.clock.now());
  }

  setQuorum(quorum: number, isForced: boolean): Promise<QuorumOutcome> {
    if (this.stopped.aborted) return Promise.resolve(STOPPED);
    return new Promise((resolve) => {
      const id = ++this.#lastRequestId;
      this.#quorumChanges.set(id, resolve);
      this.drive({ t: 'setQuorum', id, quorum, isForced });
    });
  }

  promote(options: Omit<PromoteInput, 't' | 'id'>): Promise<PromoteResult> {
    if (this.stopped.aborted) return Promise.resolve(STOPPED);
    return new Promise((resolve) => {
      const id = ++this.#lastRequestId;
      this.#promotions.set(id, resolve);
      this.drive({ t: 'promote', id, ...options });
    });
  }

  /** Throws unless this node is the leader and a majority has reached its epoch, so that it can serve committed reads. */
  assertServingLeader(): void {
    const refusal = this.stopped.aborted ? STOPPED : this.replica.refusal();
    if (refusal !== null) throw toKvctlError(refusal);
  }

  /**
   * Returns the committed record of a key, which may be a tombstone. Only the leader can
   * do this. With `isLinearizable`, a majority first confirms that it is still the leader.
   */
  readCommitted(key: string, isLinearizable = false): Promise<KvRecord | null> {
    if (this.stopped.aborted) return Promise.reject(toKvctlError(STOPPED));
    return new Promise((resolve, reject) => {
      const id = ++this.#lastRequestId;
      this.#reads.set(id, (outcome) => {
        if (outcome.t === 'readFailed') return reject(toKvctlError(outcome.result));
        try {
          resolve(outcome.record === 'in-store' ? this.store.get(key) : outcome.record);
        } catch (error) {
          reject(error);
        }
      });
      this.drive({ t: 'read', id, key, isLinearizable });
    });
  }

  /** Handles a request of another node. Calls back when everything that the answer reports is durable. */
  request(message: PeerRequest, done: (response: PeerResponse) => void): void {
    if ('members' in message) this.#parts.peers.learn(message.members);
    const id = ++this.#lastRequestId;
    this.#peerRequests.set(id, done);
    this.drive({ t: 'request', id, message });
  }

  /** Fails all waiting requests, and ignores further inputs. */
  stop(message: string): void {
    this.drive({ t: 'stop', message });
    this.#stop.abort();
    this.waitingReads.stop(toKvctlError(STOPPED));
    this.#parts.clock.disarm();
    // End the simulated disk delay, so that the delayed writes finish before the store is closed.
    this.disk.set(null);
  }

  /** Passes an input to the core, executes its effects, and schedules a turn. */
  drive(input: Input): void {
    if (this.stopped.aborted) return;
    try {
      this.#drive.take(this.#parts.clock.now(), input);
    } catch (error) {
      return this.#parts.fatal(error);
    }
    this.#scheduleTurn();
  }

  /** Gives the core its turn: after inputs, and at the time for which the clock was set. */
  turn(): void {
    if (this.stopped.aborted) return;
    try {
      this.#drive.turn(this.#parts.clock.now());
    } catch (error) {
      return this.#parts.fatal(error);
    }
    this.#parts.clock.arm(this.replica.nextDelayDeadline(), this.replica.nextTimerDeadline());
    if (this.replica.storageFailure === null) this.waitingReads.check();
    else this.waitingReads.stop(new KvctlError('storage_failed', `${this.replica.waitingFor}`));
    this.#parts.afterTurn();
  }

  /** Executes an effect. Returns an input for the core if the effect has failed at once, and otherwise null. */
  #apply(effect: Effect): Input | null {
    if (effect.t === 'send') return this.#send(effect);
    try {
      this.#applyLocal(effect);
    } catch (error) {
      // `onUnreadable` reports this error to the core. The remaining effects are still carried out.
      if (!(error instanceof StoreError)) throw error;
    }
    return null;
  }

  #storeFailed(error: unknown): void {
    this.#damage ??= damageOf(error);
    this.drive({ t: 'storeFailed', reason: error instanceof Error ? error.message : String(error) });
  }

  #scheduleTurn(): void {
    if (this.#isTurnScheduled) return;
    this.#isTurnScheduled = true;
    setImmediate(() => {
      this.#isTurnScheduled = false;
      this.turn();
    });
  }

  #applyLocal(effect: Exclude<Effect, { t: 'send' }>): void {
    switch (effect.t) {
      case 'persist':
        return this.#persist(effect);
      case 'saveHard':
        return this.#saveHard(effect);
      case 'respond':
        return this.#peerRequests.take(effect.id)?.(effect.message);
      case 'reply':
        if (effect.result.ok) this.#parts.failpoints.hit('before-reply');
        this.#parts.metrics.wrote(effect.result);
        this.#reply(effect);
        // The response has been written at this point, and the kernel sends it even if the process is killed now.
        if (effect.result.ok) this.#parts.failpoints.hit('after-reply');
        return;
      case 'quorumReply':
        return this.#quorumChanges.take(effect.id)?.(effect.result);
      case 'promoteReply':
        return this.#promotions.take(effect.id)?.(effect.result);
      case 'readReady':
      case 'readFailed':
        return this.#reads.take(effect.id)?.(effect);
      case 'note':
        this.#parts.log[effect.level](effect.data, effect.event);
        return;
      default:
        return unreachable(effect);
    }
  }

  #reply({ id, result }: Extract<Effect, { t: 'reply' }>): void {
    const write = this.#writes.take(id);
    if (write === undefined) return;
    if (result.ok) return write.done(result);
    const wasAccepted = result.code === 'quorum_not_met' || result.code === 'deposed';
    if (!wasAccepted) this.writeLog.refused(write.request, result, this.clock.now());
    write.done(withMemberChange(result, this.#parts.memberChange));
  }

  #saveHard({ token, state }: Extract<Effect, { t: 'saveHard' }>): void {
    const { failpoints, hardStates, fatal } = this.#parts;
    failpoints.hit('before-promise');
    const saved = this.disk.write(() => hardStates.save(state));
    saved.then(() => {
      failpoints.hit('after-promise');
      this.drive({ t: 'hardSaved', token });
      // The new hard state has the leader's member list, in which an address may have changed.
      this.#parts.peers.update(this.replica.members);
    }, fatal);
  }

  #persist({ t, token, ...batch }: Extract<Effect, { t: 'persist' }>): void {
    const { records, replacements = [] } = batch;
    const { failpoints } = this.#parts;
    const { phase, leader } = this.replica;
    // True for the commit with which the winner of an election stores the start of its epoch.
    const isEpochStart = phase === 'installing' && leader === null;
    if (records.length > 0) failpoints.hit('before-commit');
    if (isEpochStart) {
      failpoints.hit('before-opening');
      this.store.lead?.();
    }
    if (replacements.length > 0) failpoints.hit('before-rollback');
    const startedAt = this.#parts.clock.now();
    const committed = this.disk.write(() => this.store.commit(batch));
    committed.then(
      ({ previous }) => {
        this.waitingReads.stored(records);
        if (records.length > 0) failpoints.hit(phase === 'fencing' ? 'after-gather' : 'after-commit');
        if (isEpochStart) failpoints.hit('after-opening');
        if (replacements.length > 0) failpoints.hit('after-rollback');
        const commitMs = this.#parts.clock.now() - startedAt;
        this.#parts.metrics.committed(commitMs);
        if (records.length > 0) this.fastestCommitMs = Math.min(this.fastestCommitMs ?? commitMs, commitMs);
        if (leader === null && !this.stopped.aborted) this.writeLog.received(records, startedAt + commitMs);
        this.drive({ t: 'persisted', token, previous });
      },
      (error: unknown) => this.#storeFailed(error),
    );
  }

  /** Returns the leader's view of its followers. The core does not know why a link is down, so a refused token is added here. */
  replicasOf(status: Status): ReplicaStatus[] {
    return replicasOf(status).map((replica) => {
      const finding = this.#parts.peers.tokenRefusalOf(replica.node);
      return finding === null ? replica : { ...replica, stuck: { finding, next: [] } };
    });
  }

  /** Sends a request to another node. Returns the input `failed` if a simulated partition blocks it, and otherwise null. */
  #send({ to, request, message }: Extract<Effect, { t: 'send' }>): Input | null {
    if (this.replica.network.dropIfCut('out', to)) return { t: 'failed', request, reason: 'partitioned' };
    const hasRecords = message.t === 'replicate' && message.records.length > 0;
    this.#parts.peers.call(to, message, (response, reason) => {
      if (hasRecords && response !== null) this.#parts.failpoints.hit('after-ack');
      // If a partition began in the meantime, the answer is lost, too.
      if (response === null) this.drive({ t: 'failed', request, reason });
      else if (this.replica.network.dropIfCut('in', to)) this.drive({ t: 'failed', request, reason: 'partitioned' });
      else this.drive({ t: 'answer', request, message: response });
    });
    return null;
  }
}

function toKvctlError(failure: WriteFailure): KvctlError {
  return new KvctlError(failure.code, failure, failure.detail);
}
