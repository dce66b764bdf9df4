/** Repeats administrative calls that an automatic failover has interrupted. */
import { pollFor } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import { NOT_LEADING_ERRORS } from '../../workload/load-generator.ts';

const TIMEOUT_MS: Ms = 20_000;
const POLL_MS: Ms = 50;

/** Calls `work` until it reaches a node that leads. Throws its other errors at once, and the last one after a timeout. */
export async function retryUntilLeading(work: (isRetry: boolean) => Promise<void>, signal: AbortSignal): Promise<void> {
  let isRetry = false;
  const attempt = async (): Promise<KvctlError | null> => {
    try {
      await work(isRetry);
      return null;
    } catch (error) {
      if (!(error instanceof KvctlError && NOT_LEADING_ERRORS.has(error.code))) throw error;
      isRetry = true;
      return error;
    }
  };
  const refusal = await pollFor(attempt, (error) => error === null, { withinMs: TIMEOUT_MS, everyMs: POLL_MS, signal });
  if (refusal !== null) throw refusal;
}
