/**
 * The writes that the dashboard sends to the leader at a steady rate, so that there is something to see. It remembers which were
 * acknowledged, and asks each new leader for them.
 */

import { type Acknowledged, lostAmong } from '../../cluster/model/dashboard-feed.ts';
import type { ShownRefusal } from '../../cluster/model/dashboard-protocol.ts';
import { sleep } from '../../io/wait.ts';
import type { Ms } from '../../lib/units.ts';
import { LoadConnection, type LoadResponse, MAX_OPEN_LOOP_REQUESTS } from '../../store/client/load-client.ts';

export const MAX_RATE = 10_000;
/** Timeout of a write. It is longer than the node's quorum timeout. */
const GIVE_UP_MS: Ms = 10_000;
/** Writes that are due for longer are left out, so that a machine that slept does not send them all at once. */
const LATE_MS: Ms = 100;
/** How soon a changed rate is noticed. */
const STEP_MS: Ms = 100;
const KEYS = 10;
export const KEY_RANGE = `dashboard-0 to dashboard-${KEYS - 1}`;
/** Number of acknowledged writes that a new leader is asked for. */
const REMEMBERED = 2_000;

interface LoadHooks {
  /** Returns the address of the node that takes writes; null if none does. */
  readonly leaderUrl: () => string | null;
  readonly onRefused: (write: ShownRefusal) => void;
  /** Receives the versions of acknowledged writes that a new leader does not have. */
  readonly onLost: (versions: readonly string[]) => void;
}

export class Load {
  /** Writes per second; 0 for none. */
  rate: number;
  /** Number of acknowledged writes that were lost with the last leader; null if that is unknown. */
  lost: number | null = null;
  readonly #firstWrite = Promise.withResolvers<void>();
  /** Resolves when the first write is sent. */
  readonly hasBegun: Promise<void> = this.#firstWrite.promise;
  readonly #leaderUrl: () => string | null;
  readonly #onRefused: (write: ShownRefusal) => void;
  readonly #onLost: (versions: readonly string[]) => void;
  #acknowledged: Acknowledged[] = [];
  /** Ends when the present leader was asked for the writes that the one before has acknowledged. */
  #moving: Promise<void> = Promise.resolve();
  #url = '';
  #free: LoadConnection[] = [];
  readonly #busy = new Set<LoadConnection>();
  #count = 0;

  constructor(rate: number, { leaderUrl, onRefused, onLost }: LoadHooks) {
    this.#onLost = onLost;
    this.rate = rate;
    this.#leaderUrl = leaderUrl;
    this.#onRefused = onRefused;
  }

  /** Sends writes until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    let dueMs = performance.now();
    while (!signal.aborted) {
      const now = performance.now();
      // That nothing was lost is known only of the leader that was asked.
      if (this.lost === 0 && this.#leaderUrl() !== this.#url) this.lost = null;
      dueMs = Math.max(dueMs, this.rate === 0 ? now : now - LATE_MS);
      for (; this.rate > 0 && dueMs <= now; dueMs += 1_000 / this.rate) void this.write();
      await sleep(this.rate === 0 ? STEP_MS : Math.min(STEP_MS, dueMs - now), signal);
    }
    await Promise.all([...this.#free, ...this.#busy].map((connection) => connection.close()));
  }

  /** Sends one write. Returns null if too many are on their way already, or if no leader was ever seen. */
  async write(): Promise<{ readonly key: string; readonly value: number; readonly answer: LoadResponse } | null> {
    // While there is no leader, the writes go where the last leader was, as those of any client would.
    const url = this.#leaderUrl() ?? this.#url;
    if (url !== this.#url) {
      const old = this.#free;
      this.#free = [];
      this.#url = url;
      this.#moving = this.#findLost(url);
      await Promise.all(old.map((connection) => connection.close()));
    }
    // A new write would hide that the one before is missing.
    await this.#moving;
    if (url === '' || this.#busy.size >= MAX_OPEN_LOOP_REQUESTS) return null;
    const connection = this.#free.pop() ?? new LoadConnection(url, GIVE_UP_MS);
    this.#busy.add(connection);
    this.#firstWrite.resolve();
    const value = ++this.#count;
    const key = `dashboard-${value % KEYS}`;
    const answer = await connection.put(key, `${value}`, null);
    this.#busy.delete(connection);
    if (url === this.#url) this.#free.push(connection);
    else void connection.close();
    const { error, startMs, endMs, version } = answer;
    if (error === null && version !== null) this.#acknowledged.push({ key, version });
    if (this.#acknowledged.length > 2 * REMEMBERED) this.#acknowledged = this.#acknowledged.slice(-REMEMBERED);
    // A write without its quorum was taken, and is in the leader's trace.
    if (error !== null && error !== 'quorum_not_met')
      this.#onRefused({ atMs: performance.timeOrigin + startMs, endedMs: endMs - startMs, error });
    return { key, value, answer };
  }

  /** Drops the acknowledged writes, because they belong to a cluster that was removed. */
  forget(): void {
    this.#acknowledged = [];
    this.lost = null;
  }

  /** Each key has its newest version at the new leader. If that is older than an acknowledged one, the acknowledged write is lost. */
  async #findLost(url: string): Promise<void> {
    const acknowledged = this.#acknowledged;
    this.#acknowledged = [];
    this.lost = null;
    if (acknowledged.length === 0) return;
    const connection = new LoadConnection(url, GIVE_UP_MS);
    const newest = new Map<string, string | null>();
    const keys = new Set(acknowledged.map((write) => write.key));
    for (const key of keys) {
      const { error, version } = await connection.get(key);
      if (error === null) newest.set(key, version);
    }
    const lost = lostAmong(acknowledged, newest);
    await connection.close();
    if (lost.length === 0) {
      if (newest.size === keys.size) this.lost = 0;
      return;
    }
    this.lost = lost.length;
    this.#onLost(lost);
  }
}
