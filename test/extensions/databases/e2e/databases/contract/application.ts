/** The only writer of the suite. It records which writes were acknowledged, and finds those that a store has lost. */
import { setTimeout as pause } from 'node:timers/promises';
import { expect } from 'vitest';
import { until } from '../../../../../cluster/sandbox.ts';
import type { Store } from './exceptions.ts';
import { OPEN_SESSION, type Session } from './sessions.ts';

const WRITERS = 3;
/** Limits the load of a writer, and how often it connects after an error. */
const GAP_MS = 5;
const RETRY_MS = 100;
/** How long the writes that are under way may take when the load ends. Those without their quorum never return. */
const LAST_WRITES_MS = 200;

export interface Load {
  /** Returns when this many more writes are acknowledged. */
  advance(writes: number): Promise<void>;
  /** Returns how many writes were acknowledged. */
  stop(): Promise<number>;
}

export class Application {
  /** The number of followers for which its writes wait. */
  quorum = 0;
  /** All writes that were ever acknowledged. */
  total = 0;
  readonly #store: Store;
  readonly #url: () => string;
  readonly #acknowledged = new Set<string>();
  readonly #deleted = new Set<string>();
  #next = 0;

  /** @param url returns DATABASE_URL */
  constructor(store: Store, url: () => string) {
    this.#store = store;
    this.#url = url;
  }

  async use<T>(work: (session: Session) => Promise<T>, url = this.#url()): Promise<T> {
    const session = await OPEN_SESSION[this.#store](url);
    return work(session).finally(() => session.close());
  }

  /** Returns the result of the last statement. */
  run(statements: readonly string[], url: string): Promise<unknown> {
    return this.use(async (session) => {
      let result: unknown;
      for (const statement of statements) result = await session.run(statement);
      return result;
    }, url);
  }

  /** Each of these writes must succeed. */
  write(writes: number): Promise<void> {
    return this.use(async (session) => {
      for (let left = writes; left > 0; left -= 1) await this.add(session);
    });
  }

  async add(session: Session): Promise<void> {
    this.#next += 1;
    const id = `w${this.#next}`;
    await session.add(id, this.quorum);
    this.#acknowledged.add(id);
    this.total += 1;
  }

  /** Deletes everything, as test suites do. No load may run meanwhile. */
  async clear(): Promise<void> {
    await this.use((session) => session.clear(this.quorum));
    for (const id of this.#acknowledged) this.#deleted.add(id);
    this.#acknowledged.clear();
  }

  /** Writes on several connections, and opens another one after each error. */
  startLoad(url: () => string = this.#url, retryMs = RETRY_MS): Load {
    const before = this.total;
    const sessions = new Set<Session>();
    let isRunning = true;
    const useSession = async (): Promise<void> => {
      const session = await OPEN_SESSION[this.#store](url());
      sessions.add(session);
      try {
        for (; isRunning; await pause(GAP_MS)) await this.add(session);
      } finally {
        sessions.delete(session);
        session.close();
      }
    };
    const keepWriting = async (): Promise<void> => {
      while (isRunning) await useSession().catch(() => pause(retryMs));
    };
    const writers = Promise.all(Array.from({ length: WRITERS }, keepWriting));
    return {
      advance: (writes) => {
        const goal = this.total + writes;
        return until(`${writes} more writes are acknowledged`, () => this.total >= goal);
      },
      stop: async () => {
        isRunning = false;
        await Promise.race([writers, pause(LAST_WRITES_MS)]);
        for (const session of sessions) session.close();
        return this.total - before;
      },
    };
  }

  /** Returns the acknowledged writes that the leader lacks, and the deleted ones that it has. */
  async damage(url = this.#url()): Promise<{ readonly lost: string[]; readonly revived: string[] }> {
    const expected = [...this.#acknowledged];
    const found = new Set(await this.use((session) => session.all(), url));
    return { lost: expected.filter((id) => !found.has(id)), revived: [...this.#deleted].filter((id) => found.has(id)) };
  }

  async expectAllWrites(message?: string): Promise<void> {
    expect(await this.damage(), message).toEqual({ lost: [], revived: [] });
  }

  /** Expects no more than the leader has now, after a command was forced. */
  async acceptLosses(): Promise<void> {
    const { lost, revived } = await this.damage();
    for (const id of lost) this.#acknowledged.delete(id);
    for (const id of revived) this.#deleted.delete(id);
  }
}
