/**
 * Reads that wait until this node has a certain version; see docs/protocol.md, "Reading".
 *
 * They are checked after every turn of the core. This is cheap, because the store is asked only if a newer row of the read's key has
 * arrived. Invariant: every read stops waiting, at the latest at its deadline, when its client disconnects, or by `stop`.
 */
import type { ServerResponse } from 'node:http';
import { KvctlError } from '../../lib/errors.ts';
import type { KvRecord } from '../core/record.ts';
import type { Replica } from '../core/replica.ts';
import { isNewer, maxVersion, type Version, ZERO } from '../core/version.ts';
import type { Store } from './store/store.ts';

const MAX_WAITING = 1_000;

/** A read waits until the key's row is at least as new as the version, or until the node has every write up to the version. */
export interface WantedVersion {
  readonly key: string;
  readonly version: Version;
  /** True if rows that are not committed count, too. */
  readonly isLocal: boolean;
}

interface Waiting {
  readonly wanted: WantedVersion;
  /** True if the key has a row that is not committed. It can become committed without another change in the store. */
  isPending: boolean;
  readonly end: (isThere: boolean | Error) => void;
}

export class WaitingReads {
  readonly #replica: Replica;
  readonly #store: Store;
  readonly #waiting = new Set<Waiting>();
  /** The newest version of each key that was stored since the last check. */
  readonly #stored = new Map<string, Version>();
  #stopped: KvctlError | null = null;

  constructor(replica: Replica, store: Store) {
    this.#replica = replica;
    this.#store = store;
  }

  /** Returns the version up to which this node has every write. */
  through(isLocal: boolean): Version {
    return isLocal ? this.#replica.watermark : this.#replica.committedThrough;
  }

  /** Returns true if a read of the key would now return a row that is new enough. */
  isServed({ key, version, isLocal }: WantedVersion): boolean {
    const committed = isLocal ? 'in-store' : this.#replica.committedNow(key);
    const shown = committed === 'in-store' ? this.#store.get(key) : committed;
    return shown !== null && !isNewer(version, shown.version);
  }

  /**
   * Resolves to true when the version is there, and to false after `timeoutMs` or when the client disconnects. Throws `overloaded` if too
   * many reads are waiting, and the error of `stop`.
   */
  async wait(wanted: WantedVersion, timeoutMs: number, response: ServerResponse): Promise<boolean> {
    if (!isNewer(wanted.version, this.through(wanted.isLocal)) || this.isServed(wanted)) return true;
    if (this.#stopped !== null) throw this.#stopped;
    if (this.#waiting.size >= MAX_WAITING) {
      const message = `expected fewer than ${MAX_WAITING} reads to wait for a version: try again, or read without min_version`;
      throw new KvctlError('overloaded', message, { waiting: this.#waiting.size });
    }
    return new Promise((resolve, reject) => {
      const end = (isThere: boolean | Error) => {
        clearTimeout(timer);
        this.#waiting.delete(waiting);
        if (typeof isThere === 'boolean') resolve(isThere);
        else reject(isThere);
      };
      const waiting = { wanted, isPending: this.#isPending(wanted), end };
      const timer = setTimeout(end, timeoutMs, false);
      response.once('close', () => end(false));
      this.#waiting.add(waiting);
    });
  }

  stored(rows: readonly KvRecord[]): void {
    if (this.#waiting.size > 0)
      for (const { key, version } of rows) this.#stored.set(key, maxVersion(this.#stored.get(key) ?? ZERO, version));
  }

  /** Checks the waiting reads, because the node may have newer data now. */
  check(): void {
    if (this.#waiting.size === 0) return;
    const [held, committed] = [this.through(true), this.through(false)];
    for (const waiting of this.#waiting) {
      const { wanted } = waiting;
      if (!isNewer(wanted.version, wanted.isLocal ? held : committed)) waiting.end(true);
      else if (waiting.isPending || !isNewer(wanted.version, this.#stored.get(wanted.key) ?? ZERO)) {
        try {
          if (this.isServed(wanted)) waiting.end(true);
          waiting.isPending = this.#isPending(wanted);
        } catch (error) {
          waiting.end(error as Error);
        }
      }
    }
    this.#stored.clear();
  }

  stop(error: KvctlError): void {
    this.#stopped = error;
    for (const waiting of this.#waiting) waiting.end(error);
  }

  #isPending({ key, isLocal }: WantedVersion): boolean {
    return !isLocal && this.#replica.committedNow(key) !== 'in-store';
  }
}
