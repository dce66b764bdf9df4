/**
 * What the core has asked of the shell, and which of its parts waits for the result.
 *
 * Every part causes its effects through a `Host` of these operations. Each result has the number of its operation, and is passed
 * on once. At most one `persist` or `saveHard` is outstanding.
 */
import { Numbered } from '../../lib/numbered.ts';
import { Prng } from '../../lib/prng.ts';
import type { Ms } from '../../lib/units.ts';
import type { Effect, Host, NodeId, PeerRequest, PeerResponse, Rows, StoredRows } from './message.ts';

/** A part that sends requests to other nodes. Each of them is answered or fails once. */
export interface OperationCaller {
  onResponse(request: number, response: PeerResponse): void;
  onFailure(request: number, reason: string): void;
}

/** The store could not be read. */
export class StoreReadError extends Error {}

export class Operations {
  /** The time of the current step. */
  now: Ms = 0;
  /** Why the store failed; null if it works. No part may use it after that. */
  storageFailure: string | null = null;
  readonly #rows: StoredRows;
  readonly #jitter: Prng;
  /** Who waits for another node, by the number of the request. */
  readonly #calls = new Numbered<OperationCaller>();
  /** The commit or save that is outstanding, and what follows from it. */
  #storing: { readonly token: number; readonly then: (previous: Rows) => void } | null = null;
  #lastId = 0;
  #effects: Effect[] = [];

  constructor(rows: StoredRows, seed: number) {
    this.#rows = rows;
    this.#jitter = new Prng(seed);
  }

  /** True while the disk is at work. */
  get isStoring(): boolean {
    return this.#storing !== null && this.storageFailure === null;
  }

  /** Returns the effects since the last call. */
  takeEffects(): Effect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  emit(effect: Effect): void {
    this.#effects.push(effect);
  }

  send(to: NodeId, message: PeerRequest, caller: OperationCaller): number {
    const request = ++this.#lastId;
    this.#calls.set(request, caller);
    this.emit({ t: 'send', to, request, message });
    return request;
  }

  onResponse(request: number, response: PeerResponse): void {
    this.#calls.take(request)?.onResponse(request, response);
  }

  onFailure(request: number, reason: string): void {
    this.#calls.take(request)?.onFailure(request, reason);
  }

  /** The commit or save with this number is durable. */
  onStored(token: number, previous: Rows): void {
    const storing = this.#storing;
    if (storing?.token !== token) return;
    this.#storing = null;
    storing.then(previous);
  }

  /** Returns the host of a part. Its reads throw `Unreadable` if the store fails. */
  hostOf(caller: OperationCaller): Host {
    return {
      now: () => this.now,
      emit: (effect) => this.emit(effect),
      nextId: () => ++this.#lastId,
      isStoreFree: () => this.#storing === null && this.storageFailure === null,
      persist: (commit, then) => this.emit({ t: 'persist', token: this.#store(then), ...commit }),
      saveHard: (state, then) => this.emit({ t: 'saveHard', token: this.#store(then), state }),
      get: (key) => mustRead(() => this.#rows.get(key)),
      scan: (range) => mustRead(() => this.#rows.scan(range)),
      send: (to, message) => this.send(to, message, caller),
      jitter: () => 0.5 + this.#jitter.next(),
    };
  }

  #store(then: (previous: Rows) => void): number {
    const token = ++this.#lastId;
    this.#storing = { token, then };
    return token;
  }
}

function mustRead<T>(read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new StoreReadError(cause instanceof Error ? cause.message : String(cause), { cause });
  }
}
