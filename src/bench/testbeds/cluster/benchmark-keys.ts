/** The keys of a benchmark on a cluster that others use: they have names of their own, and stay until the next benchmark. */

import { createHash } from 'node:crypto';
import { type AtLeader, type ClusterWithLeader, createAtLeader } from '../../../cluster/admin/at-leader.ts';
import { findBenchmark } from '../../../cluster/admin/backup-store.ts';
import { type Cluster, optionOf, storeOf } from '../../../cluster/inspect/cluster-ref.ts';
import { whatLacks } from '../../../cluster/inspect/diagnosed-error.ts';
import { stateHome } from '../../../cluster/state/paths.ts';
import { stableMachineName } from '../../../io/process.ts';
import { afterAwake } from '../../../io/suspension.ts';
import { KvctlError, NOT_LEADING_ERRORS } from '../../../lib/errors.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import { count } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import { traitsOf } from '../../../traits/traits.ts';

/** Every key of a benchmark begins with this prefix, which no other program is expected to use. */
const BENCHMARK_PREFIX = 'kvctl_bench_';
const PREFIX_DIGITS = 6;
/** Only keys of this form are deleted, so a user's key such as `kvctl_bench_results` stays. */
const BENCHMARK_KEY = new RegExp(`^${BENCHMARK_PREFIX}[0-9a-f]{${PREFIX_DIGITS}}_`);
const KEYS_PER_PAGE = 500;
const CONCURRENT_DELETES = 50;
/** The timeout of a delete that waits for no follower. It can still wait for the row lock of a write that lacks its quorum. */
const LOCAL_DELETE_MS: Ms = 2_000;
/** A cleanup ends when it has deleted nothing for this time. MariaDB commits a delete without its quorum only after 10 s. */
const STALL_MS: Ms = 15_000;

export interface Cleanup {
  readonly removed: number;
  /** True if a request failed. Keys can also remain without that, because a list does not show a write that waits for its quorum. */
  readonly hasFailed: boolean;
  /** Empty unless keys may remain. */
  readonly warnings: readonly string[];
}

interface Leftover {
  readonly hasFailed: boolean;
  readonly why: string;
}

interface Pass {
  /** One for each delete that has failed. */
  readonly errors: Error[];
  /** Why there may be keys for which no delete was sent; null if there are none. */
  whySkipped: string | null;
}

const STALLED: Leftover = { hasFailed: true, why: `no delete succeeded for ${STALL_MS / 1_000} s` };

/**
 * Returns the key prefix of the benchmarks of this machine and state directory, which wait for each other. Any other benchmark may use the
 * cluster at the same time, and so has another prefix.
 */
export function ownPrefix(): string {
  const hash = createHash('sha256').update(`${stableMachineName()}\n${stateHome()}`).digest('hex');
  return `${BENCHMARK_PREFIX}${hash.slice(0, PREFIX_DIGITS)}_`;
}

/**
 * Call it only while this benchmark has the cluster. After Ctrl-C, it ends with the present page of keys.
 * @param onKeys is called when the first key was removed
 */
export function removeOwnKeys(cluster: Cluster, atLeader: AtLeader, signal: AbortSignal, onKeys?: () => void): Promise<Cleanup> {
  return new KeyRemover(ownPrefix(), () => !signal.aborted, onKeys).run(cluster, atLeader);
}

/** Removes the keys of all runs, but none while a benchmark is on record as running. */
export function removeKeysOfEarlierRuns(cluster: Cluster): Promise<Cleanup> {
  return new KeyRemover(BENCHMARK_PREFIX, () => findBenchmark(cluster) === null).run(cluster, createAtLeader(cluster));
}

/** The diagnosis of the cluster says why no leader does. */
function reasonOf(error: Error): string {
  return error instanceof KvctlError && whatLacks(error) === 'leader' ? 'no leader accepts the deletes' : error.message;
}

class KeyRemover {
  readonly #prefix: string;
  /** Asked after each list. A benchmark is on record before its first write, so no listed key belongs to one that begins later. */
  readonly #mayDelete: () => boolean;
  readonly #onKeys: (() => void) | undefined;
  #removed = 0;
  #hasStalled = false;
  #stopStallTimer = (): void => undefined;

  constructor(prefix: string, mayDelete: () => boolean, onKeys?: () => void) {
    this.#prefix = prefix;
    this.#onKeys = onKeys;
    this.#mayDelete = mayDelete;
  }

  /** Never throws. */
  async run(cluster: Cluster, atLeader: AtLeader): Promise<Cleanup> {
    const leftover = await atLeader((target) => this.#removeAt(target)).catch((error: Error) => ({
      hasFailed: true,
      why: reasonOf(error),
    }));
    if (leftover === null) return { removed: this.#removed, hasFailed: false, warnings: [] };
    const finding = `keys that begin with ${this.#prefix} may remain: ${leftover.why}`;
    const advice = `once writes succeed, remove them with ${suggest('bench --restore', optionOf(cluster))}`;
    return { removed: this.#removed, hasFailed: leftover.hasFailed, warnings: [`${finding}\n${advice}`] };
  }

  async #removeAt(target: ClusterWithLeader): Promise<Leftover | null> {
    this.#restartStallTimer(target);
    try {
      const leftover = await this.#pass(target);
      // A delete that has timed out may have been committed since, and so may a write that was pending.
      return leftover === null || this.#hasStalled ? leftover : await this.#pass(target);
    } finally {
      this.#stopStallTimer();
    }
  }

  /** Passes over the keys once, so it ends even if another run keeps writing. A delete that hangs holds up no other one. */
  async #pass(target: ClusterWithLeader): Promise<Leftover | null> {
    const pass: Pass = { errors: [], whySkipped: null };
    const keys = this.#list(target, pass);
    const work = async (): Promise<void> => {
      for await (const key of keys) {
        if (this.#hasStalled) return;
        await this.#delete(target, key).catch((error: Error) => {
          // `atLeader` begins again at the next leader.
          if (error instanceof KvctlError && NOT_LEADING_ERRORS.has(error.code)) throw error;
          pass.errors.push(error);
        });
      }
    };
    const results = await Promise.allSettled(Array.from({ length: CONCURRENT_DELETES }, work));
    if (this.#hasStalled) return STALLED;
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    const { errors, whySkipped } = pass;
    const [error] = errors;
    if (error === undefined) return whySkipped === null ? null : { hasFailed: false, why: whySkipped };
    const isTimeout = error instanceof KvctlError && error.code === 'quorum_not_met';
    return { hasFailed: true, why: `${count(errors.length, 'delete')} ${isTimeout ? 'timed out' : `failed: ${error.message}`}` };
  }

  async *#list({ client, leader }: ClusterWithLeader, pass: Pass): AsyncGenerator<string> {
    let after: string | undefined;
    do {
      const page = await client.list(leader.url, { prefix: this.#prefix, after, limit: KEYS_PER_PAGE });
      if (!this.#mayDelete()) {
        pass.whySkipped = 'a benchmark has begun';
        return;
      }
      if (page.pending_version !== undefined) pass.whySkipped = 'writes still wait for their quorum';
      for (const { key } of page.items) if (BENCHMARK_KEY.test(key)) yield key;
      after = page.next ?? undefined;
    } while (after !== undefined);
  }

  async #delete(target: ClusterWithLeader, key: string): Promise<void> {
    const { cluster, client, leader } = target;
    // A delete that waits for no follower does not wait for the simulated delays either.
    const options = traitsOf(storeOf(cluster)).canSkipQuorum ? { quorum: 0, timeoutMs: LOCAL_DELETE_MS } : {};
    await client.del(leader.url, key, options).catch((error: unknown) => {
      const isCommitted = error instanceof KvctlError && 'unreplicated' in error.detail;
      if (!isCommitted) throw error;
    });
    this.#removed += 1;
    if (this.#removed === 1) this.#onKeys?.();
    this.#restartStallTimer(target);
  }

  #restartStallTimer({ client }: ClusterWithLeader): void {
    this.#stopStallTimer();
    this.#stopStallTimer = afterAwake(STALL_MS, () => {
      this.#hasStalled = true;
      // This aborts the requests that hang.
      void client.close();
    });
  }
}
