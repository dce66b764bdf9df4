/** The thread that wakes a process, and what a clock does once it is there. As in clock.test.ts, only that no call is early is asserted. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { clearAlarm, ENOUGH_WAITS, setAlarm } from '../../src/io/alarm.ts';
import { Clock, sleepUntil } from '../../src/io/clock.ts';
import { NODE } from '../cli/kvctl.ts';
import { until } from '../cluster/sandbox.ts';

const NEVER = Number.POSITIVE_INFINITY;
/** Only a clock whose timers have no ticks uses the thread. Those of Windows have ticks. */
const NO_TICK_MS = 0;

/** Starts the thread by waits that are over at once, as on a machine that is too busy for an idle turn of the event loop. */
async function startThread(): Promise<void> {
  for (let wait = 0; wait < ENOUGH_WAITS; wait += 1) {
    await new Promise<void>((resolve) => new Clock(resolve, NO_TICK_MS).arm(performance.now(), NEVER));
  }
  const ring = () => undefined;
  await until('the thread is there', () => setAlarm(ring, performance.now()));
  clearAlarm(ring);
}

test('each alarm rings once, in the order of their times, and not early; one that was cleared does not', async () => {
  await startThread();
  const rung: [name: string, lateMs: number][] = [];
  const begunMs = performance.now();
  const alarmAt = (name: string, afterMs: number) => {
    const ring = () => void rung.push([name, performance.now() - begunMs - afterMs]);
    expect(setAlarm(ring, begunMs + afterMs)).toBe(true);
    return ring;
  };
  alarmAt('last', 12.5);
  alarmAt('first', 3.2);
  clearAlarm(alarmAt('cleared', 1.1));
  const moved = alarmAt('moved', 2.2);
  setAlarm(moved, begunMs + 8.3);
  await until('the last one has rung', () => rung.some(([name]) => name === 'last'));
  expect(rung.map(([name]) => name)).toEqual(['first', 'moved', 'last']);
  expect(rung.filter(([, lateMs]) => lateMs < 0)).toEqual([]);
});

test('a clock with an alarm wakes once for each time, never early, whatever it was told before', async () => {
  await startThread();
  const early: number[] = [];
  for (let round = 0; round < 300; round += 1) {
    let wakes = 0;
    const at = performance.now() + (round % 37) / 10;
    await new Promise<void>((resolve) => {
      const clock = new Clock(() => {
        wakes += 1;
        resolve();
      });
      clock.arm(at + 5, NEVER);
      clock.arm(at, NEVER);
    });
    if (performance.now() < at || wakes !== 1) early.push(at);
  }
  expect(early).toEqual([]);
});

test('an interrupted caller stops waiting', async () => {
  const signal = AbortSignal.timeout(1);
  await sleepUntil(performance.now() + 3_600_000, signal);
  await sleepUntil(performance.now() + 3_600_000, AbortSignal.abort());
  expect(signal.aborted).toBe(true);
});

/** Runs a program in a process that has made enough precise waits for the thread. */
function runProgram(program: string, ...options: string[]) {
  const url = (name: string) => JSON.stringify(new URL(`../../src/io/${name}`, import.meta.url).href);
  const imports = `import { ENOUGH_WAITS, notePreciseWait, setAlarm } from ${url('alarm.ts')}; import { sleepUntil } from ${url('clock.ts')};
for (let wait = 0; wait < ENOUGH_WAITS; wait += 1) notePreciseWait();`;
  return spawnSync(NODE, [...options, '--input-type=module', '--eval', `${imports}\n${program}`], { encoding: 'utf8', timeout: 25_000 });
}

test('a process ends although it has the thread', () => {
  const program = `const look = () => (setAlarm(() => {}, performance.now()) ? process.stdout.write('there') : setTimeout(look, 5));
look();`;
  expect(runProgram(program)).toMatchObject({ status: 0, stdout: 'there' });
});

test('where no thread may be started, the event loop turns instead', () => {
  const program = `const at = performance.now() + 20.4;
await sleepUntil(at, new AbortController().signal);
process.stdout.write(String(performance.now() >= at && !setAlarm(() => {}, at)));`;
  expect(runProgram(program, '--permission', '--allow-fs-read=*')).toMatchObject({ status: 0, stdout: 'true' });
});
