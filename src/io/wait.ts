/** Waiting, for a time or for something to happen. An aborted signal, which is how Ctrl-C arrives, ends each wait at once. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Ms } from '../lib/units.ts';

export interface PollOptions {
  /** Counted from the call. What has begun before this time is over may end after it. */
  readonly withinMs: Ms;
  readonly everyMs: Ms;
  /** If given, each pause is twice as long as the one before, up to this. */
  readonly slowingToMs?: Ms;
  readonly signal?: AbortSignal | undefined;
}

/** Waits, and returns early if aborted. It does not throw: the caller checks the signal next. */
export async function sleep(ms: Ms, signal?: AbortSignal): Promise<void> {
  await delay(ms, undefined, { signal }).catch(() => undefined);
}

/**
 * Asks, at least once, until the answer fits or the time is over, and returns the last answer. Throws what `ask` throws, and an
 * AbortError if aborted.
 */
export async function pollFor<T>(ask: () => T | Promise<T>, fits: (answer: T) => boolean, pollOptions: PollOptions): Promise<T> {
  const { withinMs, everyMs, slowingToMs = everyMs, signal } = pollOptions;
  const deadlineMs = performance.now() + withinMs;
  for (let pauseMs = everyMs; ; pauseMs = Math.min(2 * pauseMs, slowingToMs)) {
    const answer = await ask();
    const leftMs = deadlineMs - performance.now();
    if (leftMs <= 0 || fits(answer)) return answer;
    await delay(Math.min(pauseMs, Math.ceil(leftMs)), undefined, { signal });
  }
}

/** The same until the answer is neither null nor false; null if the time is over before. */
export async function until<T>(ask: () => T | null | false | Promise<T | null | false>, pollOptions: PollOptions): Promise<T | null> {
  const answer = await pollFor(ask, (given) => given !== null && given !== false, pollOptions);
  return answer === false ? null : answer;
}

/** Tries until it works. Throws the last error once the time is over, and an AbortError if aborted. */
export async function retryUntilSuccess<T>(work: () => Promise<T>, pollOptions: PollOptions): Promise<T> {
  const attempt = () =>
    work().then(
      (value) => ({ ok: true, value }) as const,
      (error: unknown) => ({ ok: false, error }) as const,
    );
  const last = await pollFor(attempt, (outcome) => outcome.ok, pollOptions);
  if (last.ok) return last.value;
  throw last.error;
}
