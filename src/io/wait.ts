/** Waiting, for a time or for something to happen. An aborted signal, which is how Ctrl-C arrives, ends each wait at once. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Ms } from '../lib/units.ts';
import { afterAwake, awakeNow } from './suspension.ts';

/** A monotonic clock with its timers. A simulation has a virtual one. */
export interface Time {
  now(): Ms;
  /** Returns the function that cancels the timer. */
  after(ms: Ms, run: () => void): () => void;
  /** Rejects with an AbortError if aborted. */
  delay(ms: Ms, signal?: AbortSignal): Promise<void>;
}

/** Its timeouts do not count a suspension of this process. */
export const SYSTEM_TIME: Time = {
  now: awakeNow,
  after: afterAwake,
  delay: (ms, signal) => delay(ms, undefined, { signal }),
};

export interface PollOptions {
  /** Counted from the call. What has begun before this time is over may end after it. */
  readonly withinMs: Ms;
  readonly everyMs: Ms;
  /** If given, each pause is twice as long as the one before, up to this. */
  readonly slowingToMs?: Ms;
  readonly signal?: AbortSignal | undefined;
  readonly time?: Time;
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
  const { withinMs, everyMs, slowingToMs = everyMs, signal, time = SYSTEM_TIME } = pollOptions;
  const deadlineMs = time.now() + withinMs;
  for (let pauseMs = everyMs; ; pauseMs = Math.min(2 * pauseMs, slowingToMs)) {
    const answer = await ask();
    const leftMs = deadlineMs - time.now();
    if (leftMs <= 0 || fits(answer)) return answer;
    await time.delay(Math.min(pauseMs, Math.ceil(leftMs)), signal);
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

/** Returns what `work` resolves to, or null if that takes longer. The work continues, and its error is then ignored. */
export function within<T>(timeoutMs: Ms, work: Promise<T>, time = SYSTEM_TIME): Promise<T | null> {
  return new Promise((resolve, reject) => {
    const cancel = time.after(timeoutMs, () => resolve(null));
    void work.then(resolve, reject).then(cancel);
  });
}
