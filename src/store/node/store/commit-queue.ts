/**
 * Passes commits to the writer, in the order of the calls.
 *
 * If another program has locked the file, nothing was written, so the commit is tried again until the file is unlocked. The event
 * loop continues, and the node treats this like a slow disk: it answers its clients in time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { CommitRequest, WriterResponse } from './sqlite-messages.ts';
import type { SqliteWriter } from './sqlite-writer.ts';

const RETRY_MS = 5;
/** A lock that is held for longer than this is reported, in ms. */
const LONG_MS = 1_000;

export class CommitQueue {
  readonly #writer: SqliteWriter;
  readonly #onLocked: (isLocked: boolean) => void;
  /** The last commit that waits, because the file is locked or another commit waits; null if none does. */
  #last: Promise<WriterResponse> | null = null;
  readonly #closing = new AbortController();

  /** @param onLocked called with true if a commit has waited for a second, and with false when it is done */
  constructor(writer: SqliteWriter, onLocked: (isLocked: boolean) => void) {
    this.#writer = writer;
    this.#onLocked = onLocked;
  }

  commit(request: CommitRequest): WriterResponse | Promise<WriterResponse> {
    const first = this.#last === null ? this.#writer.commit(request) : null;
    if (first !== null && first.kind !== 'locked') return first;
    const answer = Promise.resolve(this.#last).then(() => this.#commit(request));
    this.#last = answer;
    void answer.then(() => {
      if (this.#last === answer) this.#last = null;
    });
    return answer;
  }

  /** Resolves when all commits so far have an answer. */
  async settled(): Promise<void> {
    await this.#last;
  }

  /** From now on, a commit fails if another program has locked the file. */
  stopWaiting(): void {
    this.#closing.abort();
  }

  /** Completes the running commits and closes the file. */
  async close(): Promise<void> {
    this.stopWaiting();
    await this.#last;
    this.#writer.close();
  }

  async #commit(request: CommitRequest): Promise<WriterResponse> {
    const since = performance.now();
    let isReported = false;
    for (;;) {
      const answer = this.#writer.commit(request);
      if (answer.kind !== 'locked' || this.#closing.signal.aborted) {
        if (isReported) this.#onLocked(false);
        return answer;
      }
      if (!isReported && performance.now() - since >= LONG_MS) {
        isReported = true;
        this.#onLocked(true);
      }
      await sleep(RETRY_MS);
    }
  }
}
