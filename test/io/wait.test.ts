import { expect, test } from 'vitest';
import { pollFor, retryUntilSuccess, SYSTEM_TIME, until } from '../../src/io/wait.ts';

const FOR_EVER = { withinMs: 3_600_000, everyMs: 1 };
const NO_TIME = { withinMs: 0, everyMs: 1 };

/** Returns the answers one after the other, and then the last one forever. */
function answering<T>(...answers: readonly T[]): () => T {
  const left = [...answers];
  return () => (left.length > 1 ? left.shift() : left[0]) as T;
}

test('asks until the answer fits, and returns it', async () => {
  await expect(pollFor(answering(1, 2, 3, 4), (answer) => answer > 2, FOR_EVER)).resolves.toBe(3);
  await expect(until(answering<null | false | number>(null, false, 0), FOR_EVER)).resolves.toBe(0);
});

test('without any time it asks once, and returns what it got', async () => {
  await expect(pollFor(answering(1, 2), (answer) => answer > 1, NO_TIME)).resolves.toBe(1);
  await expect(until(answering<null | false | string>(false, 'late'), NO_TIME)).resolves.toBeNull();
  await expect(until(answering('at once'), NO_TIME)).resolves.toBe('at once');
});

test('asks once more when the time is over, however long the pauses are', async () => {
  let nowMs = 0;
  const delay = async (ms: number): Promise<void> => {
    nowMs += ms;
  };
  const time = { ...SYSTEM_TIME, now: () => nowMs, delay };
  await expect(pollFor(time.now, () => false, { withinMs: 5, everyMs: 3_600_000, time })).resolves.toBe(5);
});

test('what fails is tried again, and its last error is thrown', async () => {
  const work = (outcome: () => string | Error) => async () => {
    const got = outcome();
    if (got instanceof Error) throw got;
    return got;
  };
  await expect(retryUntilSuccess(work(answering<string | Error>(new Error('first'), 'done')), FOR_EVER)).resolves.toBe('done');
  await expect(retryUntilSuccess(work(answering(new Error('only'))), NO_TIME)).rejects.toThrow('only');
});

test('an aborted signal ends a wait at once', async () => {
  const stop = new AbortController();
  const waiting = until(() => null, { withinMs: 3_600_000, everyMs: 3_600_000, signal: stop.signal });
  stop.abort();
  await expect(waiting).rejects.toThrow('aborted');
});
