/**
 * Connects the core with a process. It turns requests, answers, results of the store and the time into inputs, and carries out the effects.
 *
 * The inputs of one turn of the event loop are followed by a single `turn` of the core, so that they share a commit and a request.
 * This file decides nothing, and keeps no state of the replication. Invariant: if an input cannot be handled completely, the process ends.
 * The only exception is a store that cannot be read, which is reported to the core.
 */
import type { ServerResponse } from 'node:http';
import type { Clock } from '../../io/clock.ts';
import type { Log } from '../../io/log.ts';
import { unreachable } from '../../lib/assert.ts';
import { KvctlError } from '../../lib/errors.ts';
import { Numbered } from '../../lib/numbered.ts';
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
import type { Version } from '../core/version.ts';
import type { Failpoints } from './failpoints.ts';
import type { Metrics } from './metrics.ts';
import type { Peers } from './peers.ts';
import type { SlowDisk } from './slow-disk.ts';
import type { Store } from './store/store.ts';
import { StoreError } from './store/store-error.ts';
import { WaitingReads } from './waiting-reads.ts';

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
  readonly failpoints: Failpoints;
  readonly disk: SlowDisk;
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

/** The response to requests that arrive after `stop`. */
const STOPPED: WriteFailure = { ok: false, code: 'draining', message: 'this node is shutting down and takes no new requests', detail: {} };

export class Runtime {
  readonly replica: Replica;
  readonly store: Store;
  readonly clock: Clock;
  readonly disk: SlowDisk;
  /** Reads that wait for a version. */
  readonly waitingReads: WaitingReads;
  readonly #parts: RuntimeParts;
  readonly #writes = new Numbered<(result: WriteResult) => void>();
  readonly #quorums = new Numbered<(result: QuorumOutcome) => void>();
  readonly #promotions = new Numbered<(result: PromoteResult) => void>();
  readonly #reads = new Numbered<(result: ReadOutcome) => void>();
  readonly #requests = new Numbered<(result: PeerResponse) => void>();
  readonly #drive: Drive;
  #isTurnScheduled = false;
  readonly #stop = new AbortController();
  #ids = 0;

  constructor(parts: RuntimeParts) {
    this.#parts = parts;
    this.replica = parts.replica;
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
    parts.store.onUnreadable?.(({ message }) => this.drive({ t: 'storeFailed', reason: message }));
  }

  /** Is aborted by `stop`. */
  get stopped(): AbortSignal {
    return this.#stop.signal;
  }

  /** Gives the core a turn soon, even without an input. */
  wake(): void {
    this.#scheduleTurn();
  }

  /** @param response the client's response; if it is closed, the client no longer waits, but the write continues */
  put(request: PutRequest, response: ServerResponse, done: (result: WriteResult) => void): void {
    if (this.stopped.aborted) return done(STOPPED);
    const id = ++this.#ids;
    this.#writes.set(id, done);
    response.once('close', () => {
      if (this.#writes.take(id) !== undefined) this.drive({ t: 'left', id });
    });
    this.drive({ t: 'put', id, ...request, timestampMs: Date.now() });
  }

  setQuorum(quorum: number, isForced: boolean): Promise<QuorumOutcome> {
    if (this.stopped.aborted) return Promise.resolve(STOPPED);
    return new Promise((resolve) => {
      const id = ++this.#ids;
      this.#quorums.set(id, resolve);
      this.drive({ t: 'setQuorum', id, quorum, isForced });
    });
  }

  promote(options: Omit<PromoteInput, 't' | 'id'>): Promise<PromoteResult> {
    if (this.stopped.aborted) return Promise.resolve(STOPPED);
    return new Promise((resolve) => {
      const id = ++this.#ids;
      this.#promotions.set(id, resolve);
      this.drive({ t: 'promote', id, ...options });
    });
  }

  /** Throws unless this node is the leader and its epoch is open. */
  mustServeCommitted(): void {
    const refusal = this.stopped.aborted ? STOPPED : this.replica.refusal();
    if (refusal !== null) throw errorOf(refusal);
  }

  /**
   * Returns the committed record of a key, which may be a tombstone. Only the leader can
   * do this. With `isLinearizable`, a majority first confirms that it is still the leader.
   */
  committed(key: string, isLinearizable = false): Promise<KvRecord | null> {
    if (this.stopped.aborted) return Promise.reject(errorOf(STOPPED));
    return new Promise((resolve, reject) => {
      const id = ++this.#ids;
      this.#reads.set(id, (outcome) => {
        if (outcome.t === 'readFailed') return reject(errorOf(outcome.result));
        try {
          resolve(outcome.record === undefined ? this.store.get(key) : outcome.record);
        } catch (error) {
          reject(error);
        }
      });
      this.drive({ t: 'read', id, key, isLinearizable });
    });
  }

  /** Handles a request of another node. Calls back when everything that the answer reports is durable. */
  request(message: PeerRequest, done: (answer: PeerResponse) => void): void {
    if ('members' in message) this.#parts.peers.learn(message.members);
    const id = ++this.#ids;
    this.#requests.set(id, done);
    this.drive({ t: 'request', id, message });
  }

  /** Answers all waiting requests, and ignores further inputs. */
  stop(message: string): void {
    this.drive({ t: 'stop', message });
    this.#stop.abort();
    this.waitingReads.stop(errorOf(STOPPED));
    this.#parts.clock.disarm();
    // What still waits for a slow disk is written before the store is closed.
    this.disk.set(null);
  }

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
    this.#parts.clock.arm(this.replica.dueAt(), this.replica.wakeAt());
    if (this.replica.storageFailure === null) this.waitingReads.check();
    else this.waitingReads.stop(new KvctlError('storage_failed', `${this.replica.waitingFor}`));
    this.#parts.afterTurn();
  }

  #apply(effect: Effect): Input | null {
    if (effect.t === 'send') return this.#send(effect);
    try {
      this.#carryOut(effect);
    } catch (error) {
      // `onUnreadable` reports this error to the core. The remaining effects are still carried out.
      if (!(error instanceof StoreError)) throw error;
    }
    return null;
  }

  #scheduleTurn(): void {
    if (this.#isTurnScheduled) return;
    this.#isTurnScheduled = true;
    setImmediate(() => {
      this.#isTurnScheduled = false;
      this.turn();
    });
  }

  #carryOut(effect: Exclude<Effect, { t: 'send' }>): void {
    switch (effect.t) {
      case 'persist':
        return this.#persist(effect);
      case 'saveHard':
        return this.#saveHard(effect);
      case 'respond':
        return this.#requests.take(effect.id)?.(effect.message);
      case 'reply':
        if (effect.result.ok) this.#parts.failpoints.hit('before-reply');
        this.#parts.metrics.wrote(effect.result);
        this.#writes.take(effect.id)?.(effect.result);
        // The response has been written at this point, and the kernel sends it even if the process is killed now.
        if (effect.result.ok) this.#parts.failpoints.hit('after-reply');
        return;
      case 'quorumReply':
        return this.#quorums.take(effect.id)?.(effect.result);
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

  #saveHard({ token, state }: Extract<Effect, { t: 'saveHard' }>): void {
    const { failpoints, hardStates, fatal } = this.#parts;
    failpoints.hit('before-promise');
    const saved = this.disk.write(() => hardStates.save(state));
    saved.then(() => {
      failpoints.hit('after-promise');
      this.drive({ t: 'hardSaved', token });
      // The leader that this node has promised to follow may know a newer address of another node.
      this.#parts.peers.update(this.replica.members);
    }, fatal);
  }

  #persist({ t, token, ...batch }: Extract<Effect, { t: 'persist' }>): void {
    const { records, replacements = [] } = batch;
    const { failpoints } = this.#parts;
    const { phase, leader } = this.replica;
    const isOpening = phase === 'installing' && leader === null;
    if (records.length > 0) failpoints.hit('before-commit');
    if (isOpening) {
      failpoints.hit('before-opening');
      this.store.lead?.();
    }
    if (replacements.length > 0) failpoints.hit('before-rollback');
    const begun = this.#parts.clock.now();
    const committed = this.disk.write(() => this.store.commit(batch));
    committed.then(
      ({ previous }) => {
        this.waitingReads.stored(records);
        if (records.length > 0) failpoints.hit(phase === 'fencing' ? 'after-gather' : 'after-commit');
        if (isOpening) failpoints.hit('after-opening');
        if (replacements.length > 0) failpoints.hit('after-rollback');
        this.#parts.metrics.committed(this.#parts.clock.now() - begun);
        this.drive({ t: 'persisted', token, previous });
      },
      (error: unknown) => this.drive({ t: 'storeFailed', reason: error instanceof Error ? error.message : String(error) }),
    );
  }

  /** Returns the failure if the link is cut. */
  #send({ to, request, message }: Extract<Effect, { t: 'send' }>): Input | null {
    if (this.replica.network.dropIfCut('out', to)) return { t: 'failed', request, reason: 'partitioned' };
    const carries = message.t === 'replicate' && message.records.length > 0;
    this.#parts.peers.call(to, message, (answer, reason) => {
      if (carries && answer !== null) this.#parts.failpoints.hit('after-ack');
      // If a partition began in the meantime, the answer is lost, too.
      if (answer === null) this.drive({ t: 'failed', request, reason });
      else if (this.replica.network.dropIfCut('in', to)) this.drive({ t: 'failed', request, reason: 'partitioned' });
      else this.drive({ t: 'answer', request, message: answer });
    });
    return null;
  }
}

function errorOf({ code, message, detail }: WriteFailure): KvctlError {
  return new KvctlError(code, message, detail);
}
