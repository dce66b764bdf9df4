import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Log } from '../../../src/io/log.ts';
import { BURST_WRITES, missedQuorumLogger, WriteBudget } from '../../../src/store/node/log-limits.ts';

function logInto(lines: object[]): Log {
  return pino({ level: 'debug' }, { write: (line: string) => void lines.push(JSON.parse(line)) });
}

test('a load of an hour logs only its first writes, and a write one second later is logged again', () => {
  const lines: object[] = [];
  const budget = new WriteBudget(logInto(lines));
  const times = Array.from({ length: 360_000 }, (_, index) => index * 10);
  const logged = times.filter((now) => budget.take(now)).length;
  expect(logged).toBeGreaterThanOrEqual(BURST_WRITES);
  expect(logged).toBeLessThan(1.1 * BURST_WRITES);
  expect(budget.take(3_601_000)).toBe(true);
  expect(budget.omittedSinceStart).toBe(times.length - logged);
  expect(lines).toMatchObject([{ msg: expect.stringContaining('omits writes') }, { omitted: times.length - logged }]);
});

test('of the writes that miss their quorum within a second, the first is logged and the others are counted', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lines: object[] = [];
  const logMissed = missedQuorumLogger(logInto(lines));
  for (const keys of [['a', 'b', 'c'], ['d']]) {
    for (const key of keys) logMissed({ key });
    vi.advanceTimersByTime(1_000);
  }
  expect(lines).toMatchObject([{ key: 'a' }, { writes: 2 }, { key: 'd' }]);
});
