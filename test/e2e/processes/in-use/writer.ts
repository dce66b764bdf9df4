/** Another program that writes to a cluster at a steady rate, and keeps a ledger of the acknowledged writes. */
import { sleep } from '../../../../src/io/wait.ts';

/** Calls `write` at this rate, whether or not earlier calls have ended. Returns the function that stops and waits for them. */
export function atRate(perSecond: number, write: (count: number) => Promise<unknown>): () => Promise<void> {
  const stopped = new AbortController();
  const writes: Promise<unknown>[] = [];
  const run = async (): Promise<void> => {
    while (!stopped.signal.aborted) {
      writes.push(Promise.allSettled([write(writes.length)]));
      await sleep(1000 / perSecond, stopped.signal);
    }
    await Promise.all(writes);
  };
  const running = run();
  return () => {
    stopped.abort();
    return running;
  };
}

export class Writer {
  /** The acknowledged keys that were written only once, so that no later write can hide their loss. */
  readonly ledger: string[] = [];
  readonly stop: () => Promise<void>;

  /** Every second write goes to one of five keys, which therefore change during each comparison. */
  constructor(leaderUrl: () => string | null, perSecond: number) {
    this.stop = atRate(perSecond, async (count) => {
      const url = leaderUrl();
      if (url === null) return;
      const isUnique = count % 2 === 0;
      const key = isUnique ? `once-${count}` : `hot-${count % 5}`;
      const request = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: `{"value":${count}}` };
      const response = await fetch(`${url}/kv/${key}`, { ...request, signal: AbortSignal.timeout(30_000) });
      await response.text();
      if (response.ok && isUnique) this.ledger.push(key);
    });
  }
}
