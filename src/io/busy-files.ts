/** Renames and removals that wait for other programs. On Windows, a reader or a virus scanner blocks them for a moment. */
import { host } from './host/host.ts';

const TIMEOUT_MS = 3_000;
const RETRY_MS = 20;

/** Repeats the change while another program blocks it. Blocks this thread meanwhile, and throws the last error after the timeout. */
export function whenReleased(change: () => void): void {
  const deadline = performance.now() + TIMEOUT_MS;
  for (;;) {
    try {
      return change();
    } catch (error) {
      if (!host.busyFileCodes.includes((error as NodeJS.ErrnoException).code ?? '') || performance.now() > deadline) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
    }
  }
}
