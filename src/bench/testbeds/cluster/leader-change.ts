/** Repeats administrative calls that a change of the leader has interrupted. */
import { sleep } from '../../../io/wait.ts';
import { KvctlError, NOT_LEADING_ERRORS } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';

const TIMEOUT_MS: Ms = 20_000;
const POLL_MS: Ms = 50;

/** Calls `work` until it reaches a node that leads. Throws its other errors at once, and the last one after a timeout. */
export async function retryUntilLeading<T>(work: (isRetry: boolean) => Promise<T>, signal?: AbortSignal): Promise<T> {
  const deadlineMs = performance.now() + TIMEOUT_MS;
  for (let isRetry = false; ; isRetry = true) {
    try {
      return await work(isRetry);
    } catch (error) {
      const isRefusal = error instanceof KvctlError && NOT_LEADING_ERRORS.has(error.code);
      if (!isRefusal || performance.now() > deadlineMs) throw error;
    }
    await sleep(POLL_MS, signal);
    signal?.throwIfAborted();
  }
}
