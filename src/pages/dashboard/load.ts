/**
 * The writes that the dashboard sends to the leader at a steady rate, so that there is something to see. It remembers which were
 * acknowledged, and asks the leader of each new epoch for them.
 */

import { type Acknowledged, lostAmong } from '../../cluster/model/dashboard-feed.ts';
import type { ShownRefusal } from '../../cluster/model/dashboard-protocol.ts';
import { epochOf } from '../../cluster/model/kept-history.ts';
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

/** A leader that starts again has the same address, and a new epoch. */
export interface Leadership {
  readonly url: string;
  readonly epoch: number;
}

/** The versions of the writes that a new leader has, and of the acknowledged ones that it lacks. The fate of any other write is unknown. */
export interface WriteFates {
  readonly kept: readonly string[];
  readonly lost: readonly string[];
}

interface LoadHooks {
  /** Returns the node that takes writes; null if none does. */
  readonly leader: () => Leadership | null;
  readonly onRefused: (write: ShownRefusal) => void;
}

export class Load {
  /** Writes per second; 0 for none. */
  rate: number;
  readonly #firstWrite = Promise.withResolvers<void>();
  /** Resolves when the first write is sent. */
  readonly hasBegun: Promise<void> = this.#firstWrite.promise;
  readonly #leader: () => Leadership | null;
  readonly #onRefused: (write: ShownRefusal) => void;
  #acknowledged: Acknowledged[] = [];
  #url = '';
  #epoch = 0;
  /** The last search for the acknowledged writes, and the epoch whose leader is asked. */
  #search: { readonly epoch: number; readonly fates: Promise<WriteFates> } | null = null;
  #free: LoadConnection[] = [];
  readonly #busy = new Set<LoadConnection>();
  #count = 0;

  constructor(rate: number, { leader, onRefused }: LoadHooks) {
    this.rate = rate;
    this.#leader = leader;
    this.#onRefused = onRefused;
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

  /** Sends one write. Returns null if too many are on their way already, or if no leader was ever seen. */
  async write(): Promise<{ readonly key: string; readonly value: number; readonly answer: LoadResponse } | null> {
    // While there is no leader, the writes go where the last leader was, as those of any client would.
    const { url, epoch } = this.#leader() ?? { url: this.#url, epoch: this.#epoch };
    if (url !== this.#url || epoch !== this.#epoch) {
      const old = this.#free;
      this.#free = [];
      this.#url = url;
      this.#epoch = epoch;
      await Promise.all(old.map((connection) => connection.close()));
    }
    // A new write would hide that the one before is missing.
    await this.fatesAt({ url, epoch });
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

  /** Asks the leader for the acknowledged writes of earlier epochs, once for each epoch. */
  fatesAt(leader: Leadership): Promise<WriteFates> {
    if (this.#search?.epoch !== leader.epoch) this.#search = { epoch: leader.epoch, fates: this.#findFates(leader) };
    return this.#search.fates;
  }

  /** Drops the acknowledged writes, because they belong to a cluster that was removed. */
  forget(): void {
    this.#acknowledged = [];
    this.#search = null;
  }

  /** Each key has its newest version at the new leader. If that is older than an acknowledged one, the acknowledged write is lost. */
  async #findFates({ url, epoch }: Leadership): Promise<WriteFates> {
    // A leader with the same address takes writes before its new epoch is observed.
    const acknowledged = this.#acknowledged.filter((write) => epochOf(write) < epoch);
    this.#acknowledged = this.#acknowledged.filter((write) => epochOf(write) >= epoch);
    if (acknowledged.length === 0) return { kept: [], lost: [] };
    const connection = new LoadConnection(url, GIVE_UP_MS);
    const newest = new Map<string, string | null>();
    const keys = new Set(acknowledged.map((write) => write.key));
    for (const key of keys) {
      const { error, version } = await connection.get(key);
      // A key that was written in the new epoch does not show what became of its earlier writes.
      if (error === null && (version === null || epochOf({ version }) < epoch)) newest.set(key, version);
    }
    await connection.close();
    const lost = new Set(lostAmong(acknowledged, newest));
    const kept = acknowledged.filter(({ key, version }) => newest.has(key) && !lost.has(version));
    // The next leader is asked for the kept writes again.
    this.#acknowledged = [...kept, ...this.#acknowledged];
    return { kept: kept.map(({ version }) => version), lost: [...lost] };
  }
}
