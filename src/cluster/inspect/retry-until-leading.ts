/** Repeats a call that a change of the leader has interrupted. */
import { awakeNow } from '../../io/suspension.ts';
import { sleep } from '../../io/wait.ts';
import { KvctlError, NOT_LEADING_ERRORS } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';

const TIMEOUT_MS: Ms = 20_000;
const PAUSE_MS: Ms = 50;

export interface RetryOptions {
  /** No attempt is repeated after this time. */
  readonly withinMs?: Ms;
  /**
   * Selects the errors after which the call is repeated. The default includes `deposed`: the leader was replaced while it worked on the
   * call, so the call may take effect twice.
   */
  readonly mayRepeat?: (error: KvctlError) => boolean;
  /** Prepares the next attempt, usually by finding the new leader. Its errors end the retries. */
  readonly beforeRetry?: (refusal: KvctlError, leftMs: Ms) => Promise<unknown>;
  readonly signal?: AbortSignal | undefined;
}

/** Calls `work` until it reaches a node that leads. Throws its other errors at once, and the last one after the timeout. */
export async function retryUntilLeading<T>(work: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
  const { withinMs = TIMEOUT_MS, mayRepeat = ({ code }) => NOT_LEADING_ERRORS.has(code), beforeRetry, signal } = options;
  const deadlineMs = awakeNow() + withinMs;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof KvctlError) || !mayRepeat(error) || awakeNow() >= deadlineMs) throw error;
      await sleep(PAUSE_MS, signal);
      signal?.throwIfAborted();
      await beforeRetry?.(error, deadlineMs - awakeNow());
    }
  }
}
