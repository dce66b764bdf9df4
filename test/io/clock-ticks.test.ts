/** The clock on a model of the timers of Windows, which Wine does not imitate: a sleep ends only at a tick of the system. */
import { afterEach, expect, test, vi } from 'vitest';
import { Clock } from '../../src/io/clock.ts';
import { windows } from '../../src/io/host/windows.ts';
import { hash53 } from '../../src/lib/prng.ts';

const TICK_MS = 15.625;
const TURN_MS = 0.1;
const HEARTBEAT_MS = 100;
const QUORUMS = [1, 2, 3, 4, 5];

afterEach(() => void vi.unstubAllGlobals());

/** Replaces the timers of this process. Returns a function that runs them on a virtual clock until none is left. */
function useTickingTimers(): () => void {
  let now = 0;
  const pending = new Set<{ readonly at: number; readonly run: () => void }>();
  const add = (at: number, run: () => void) => {
    const timer = { at, run };
    pending.add(timer);
    return timer;
  };
  vi.stubGlobal('performance', { now: () => now });
  // libuv counts whole ms.
  vi.stubGlobal('setTimeout', (run: () => void, ms: number) => add(Math.ceil((Math.floor(now) + ms) / TICK_MS) * TICK_MS, run));
  vi.stubGlobal('setImmediate', (run: () => void) => add(now + TURN_MS, run));
  for (const name of ['clearTimeout', 'clearImmediate']) vi.stubGlobal(name, pending.delete.bind(pending));
  return () => {
    while (pending.size > 0) {
      const next = [...pending].reduce((first, each) => (each.at < first.at ? each : first));
      pending.delete(next);
      now = next.at;
      next.run();
    }
    vi.unstubAllGlobals();
  };
}

/**
 * Makes the load of the lab: 100 writes, 10 at a time, with five delayed messages each. Like a leader, it has one clock for messages and
 * heartbeats. Returns how late each message was, and the mean latency as a multiple of that with exact delays.
 */
function measure(quorum: number, longestMs: number, assumedTickMs: number): { lateMs: number[]; ratio: number } {
  const runTimers = useTickingTimers();
  const messages: { readonly sentAt: number; readonly dueAt: number; readonly completesWrite: boolean }[] = [];
  const lateMs: number[] = [];
  let [writes, measuredMs, exactMs, heartbeatAt] = [0, 0, 0, 0];
  const write = (sentAt: number): void => {
    writes += 1;
    const delays = QUORUMS.map((follower) => (longestMs * hash53(writes, `n${follower}`)) / 2 ** 53).sort((a, b) => a - b);
    messages.push(...delays.map((delay, rank) => ({ sentAt, dueAt: sentAt + delay, completesWrite: rank + 1 === quorum })));
    messages.sort((a, b) => a.dueAt - b.dueAt);
  };
  const turn = (): void => {
    const now = clock.now();
    expect(now, 'a wake is never early').toBeGreaterThanOrEqual(Math.min(heartbeatAt, messages[0]!.dueAt));
    if (now >= heartbeatAt) heartbeatAt = now + HEARTBEAT_MS;
    for (const { sentAt, dueAt, completesWrite } of messages.splice(0, messages.filter(({ dueAt }) => dueAt <= now).length)) {
      lateMs.push(now - dueAt);
      if (!completesWrite) continue;
      measuredMs += now - sentAt;
      exactMs += dueAt - sentAt;
      if (writes < 100) write(now);
    }
    if (messages[0] !== undefined) clock.arm(messages[0].dueAt, heartbeatAt);
  };
  const clock: Clock = new Clock(turn, assumedTickMs);
  while (writes < 10) write(0);
  turn();
  runTimers();
  return { lateMs, ratio: measuredMs / exactMs };
}

test.each([1_000, 400, 10])('a sweep with delays up to %d ms is within 10 percent of the model, and no delay is early', (longestMs) => {
  for (const quorum of QUORUMS) {
    const { lateMs, ratio } = measure(quorum, longestMs, windows.timerTickMs);
    expect(lateMs).toHaveLength(500);
    expect(Math.max(...lateMs)).toBeLessThanOrEqual(TURN_MS);
    expect(ratio).toBeLessThan(1.1);
  }
});

test('a clock that ignores the ticks is up to one tick late', () => {
  expect(Math.max(...measure(1, 400, 0).lateMs)).toBeGreaterThan(0.8 * TICK_MS);
});
