/** The writes that the dashboard sends to the leader at a steady rate, so that there is something to see. */

import { sleep } from '../../../io/wait.ts';
import type { Ms } from '../../../lib/units.ts';
import type { KvClient } from '../../../store/client/kv-client.ts';
import { LoadConnection, type LoadResponse, MAX_OPEN_LOOP_REQUESTS } from '../../../store/client/load-client.ts';
import type { ShownRefusal } from '../model/dashboard-protocol.ts';
import type { OwnWriteReport } from '../model/write-endings.ts';

export const MAX_RATE = 10_000;
/** Timeout of a write. It is longer than the node's quorum timeout. */
const GIVE_UP_MS: Ms = 10_000;
/** Writes that are due for longer are left out, so that a machine that slept does not send them all at once. */
const LATE_MS: Ms = 100;
/** How soon a changed rate is noticed. */
const STEP_MS: Ms = 100;
const KEYS = 10;
export const KEY_RANGE = `dashboard-0 to dashboard-${KEYS - 1}`;

/** A leader that starts again has the same address, and a new epoch. */
export interface Leadership {
  readonly url: string;
  readonly epoch: number;
}

interface LoadHooks {
  /** Returns the node that takes writes; null if none does. */
  readonly leader: () => Leadership | null;
  /** Resolves when a write can no longer hide that an earlier one of its key is lost. */
  readonly awaitReading: () => Promise<void>;
  readonly onAcknowledged: (key: string, version: string) => void;
  readonly onRefused: (write: ShownRefusal) => void;
  /** Called for each write whose version is known: when that is found, and at the response. */
  readonly onReport: (report: OwnWriteReport) => void;
}

/** A write that waits for its response. */
interface WaitingWrite {
  readonly value: number;
  readonly isSingle: boolean;
  /** Null until it is found. */
  version: string | null;
}

export class Load {
  /** Writes per second; 0 for none. */
  rate: number;
  readonly #firstWrite = Promise.withResolvers<void>();
  /** Resolves when the first write is sent. */
  readonly hasBegun: Promise<void> = this.#firstWrite.promise;
  readonly #hooks: LoadHooks;
  #url = '';
  #epoch = 0;
  #free: LoadConnection[] = [];
  readonly #busy = new Set<LoadConnection>();
  /** The newest write of each key, until its response. */
  readonly #waiting = new Map<string, WaitingWrite>();
  #count = 0;

  constructor(rate: number, hooks: LoadHooks) {
    this.rate = rate;
    this.#hooks = hooks;
  }

  /** Sends writes until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    let dueMs = performance.now();
    while (!signal.aborted) {
      const now = performance.now();
      dueMs = Math.max(dueMs, this.rate === 0 ? now : now - LATE_MS);
      for (; this.rate > 0 && dueMs <= now; dueMs += 1_000 / this.rate) void this.write();
      await sleep(this.rate === 0 ? STEP_MS : Math.min(STEP_MS, dueMs - now), signal);
    }
    await Promise.all([...this.#free, ...this.#busy].map((connection) => connection.close()));
  }

  /**
   * Finds the versions of the writes that wait, by reading their keys. An error has no version, so it could not be assigned to a write of
   * the trace otherwise. A write whose key was written again is not found, and keeps an unknown outcome if its leader fails.
   */
  async findVersions(url: string, client: Pick<KvClient, 'get'>): Promise<void> {
    const find = async ([key, write]: readonly [string, WaitingWrite]): Promise<void> => {
      const row = await client.get(url, key, { read: 'local' }).catch(() => null);
      if (row?.value !== write.value || this.#waiting.get(key) !== write) return;
      write.version = row.version;
      this.#hooks.onReport({ version: row.version, isSingle: write.isSingle, response: null });
    };
    if (url === this.#url) await Promise.all([...this.#waiting].filter(([, { version }]) => version === null).map(find));
  }

  /** Sends one write. Returns null if too many are on their way already, or if no leader was ever seen. */
  async write(isSingle = false): Promise<{ readonly key: string; readonly value: number; readonly answer: LoadResponse } | null> {
    // While there is no leader, the writes go where the last leader was, as those of any client would.
    const { url, epoch } = this.#hooks.leader() ?? { url: this.#url, epoch: this.#epoch };
    if (url !== this.#url || epoch !== this.#epoch) {
      const old = this.#free;
      this.#free = [];
      this.#url = url;
      this.#epoch = epoch;
      await Promise.all(old.map((connection) => connection.close()));
    }
    await this.#hooks.awaitReading();
    if (url === '' || this.#busy.size >= MAX_OPEN_LOOP_REQUESTS) return null;
    const connection = this.#free.pop() ?? new LoadConnection(url, GIVE_UP_MS);
    this.#busy.add(connection);
    this.#firstWrite.resolve();
    const value = ++this.#count;
    const key = `dashboard-${value % KEYS}`;
    const write: WaitingWrite = { value, isSingle, version: null };
    this.#waiting.set(key, write);
    const answer = await connection.put(key, `${value}`, null);
    if (this.#waiting.get(key) === write) this.#waiting.delete(key);
    this.#busy.delete(connection);
    if (url === this.#url) this.#free.push(connection);
    else void connection.close();
    const { error, startMs, endMs } = answer;
    const version = answer.version ?? write.version;
    if (version !== null) this.#hooks.onReport({ version, isSingle, response: { atMs: performance.timeOrigin + endMs, error } });
    if (error === null && version !== null) this.#hooks.onAcknowledged(key, version);
    // A write without its quorum was taken, and is in the leader's trace.
    if (error !== null && error !== 'quorum_not_met')
      this.#hooks.onRefused({ atMs: performance.timeOrigin + startMs, endedMs: endMs - startMs, error });
    return { key, value, answer };
  }
}
