/**
 * A thread that wakes this process at a precise time. Node's own timers have steps of 1 ms. To bridge the rest, the event loop
 * would have to turn without sleeping, which takes the processor from whatever is measured. With the thread, a precise wait takes
 * less than half as much processor time (`npm run bench alarm`).
 *
 * The thread takes 20 MB, so a process gets it only after a number of precise waits. All alarms of a process share it.
 */
import { Worker } from 'node:worker_threads';
import type { Ms } from '../lib/units.ts';

/**
 * The number of precise waits after which a process gets the thread. Starting it takes as much processor time as turning for 100 waits.
 * The warm-up of a benchmark must reach this number on any machine, so that the thread does not start during a measurement.
 */
export const ENOUGH_WAITS = 100;

const WORKER_LIMITS = { maxYoungGenerationSizeMb: 1, maxOldGenerationSizeMb: 16 };

/** Stands for no time, in ns. */
const NEVER = 2n ** 62n;

/** The time at which the thread has to wake this process, by process.hrtime, which all threads share. */
const next = new BigInt64Array(new SharedArrayBuffer(8));
/** Each alarm is a function to call, with its time by `performance.now()`. */
const alarms = new Map<() => void, Ms>();
let waits = 0;
let thread: Worker | null = null;

/**
 * Calls `ring` once at this time or a little later. Replaces the time that was set for it before. Returns false, and does
 * nothing, if there is no thread.
 */
export function setAlarm(ring: () => void, at: Ms): boolean {
  if (thread === null) return false;
  alarms.set(ring, at);
  setNext();
  return true;
}

export function clearAlarm(ring: () => void): void {
  alarms.delete(ring);
}

/** Counts a wait for a precise time. */
export function notePreciseWait(): void {
  waits += 1;
  if (waits === ENOUGH_WAITS) startThread();
}

function setNext(): void {
  const leftMs = Math.min(...alarms.values()) - performance.now();
  const at = alarms.size === 0 ? NEVER : process.hrtime.bigint() + BigInt(Math.round(Math.max(0, leftMs) * 1e6));
  Atomics.store(next, 0, at);
  Atomics.notify(next, 0);
}

function ringDue(): void {
  const now = performance.now();
  const due = [...alarms].filter(([, at]) => at <= now).sort(([, a], [, b]) => a - b);
  for (const [ring, at] of due) {
    // One that rang before may have cleared or moved this one.
    if (alarms.get(ring) !== at) continue;
    alarms.delete(ring);
    ring();
  }
  setNext();
}

/** Where no thread can be started, or it ends, the event loop goes on turning. */
function startThread(): void {
  Atomics.store(next, 0, NEVER);
  const started = newWorker();
  if (started === null) return;
  started.once('online', () => {
    thread = started;
  });
  started.on('message', ringDue);
  started.on('error', () => undefined);
  started.once('exit', () => {
    thread = null;
  });
  // It does not keep the process running; a listener for messages would.
  started.unref();
}

function newWorker(): Worker | null {
  try {
    return new Worker(`(${wakeInTime})()`, { eval: true, workerData: next, resourceLimits: WORKER_LIMITS, name: 'alarm' });
  } catch {
    // This user, or this container, may have no more threads.
    return null;
  }
}

/** The program of the thread, which knows nothing else of this file. */
function wakeInTime(): void {
  const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads');
  const time = workerData as BigInt64Array;
  for (;;) {
    const at = Atomics.load(time, 0);
    const leftMs = Number(at - process.hrtime.bigint()) / 1e6;
    if (leftMs > 0 && Atomics.wait(time, 0, at, leftMs) !== 'timed-out') continue;
    parentPort?.postMessage(null);
    Atomics.wait(time, 0, at);
  }
}
