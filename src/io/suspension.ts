/**
 * Detects a suspension of this process. The monotonic clock goes on meanwhile, so every timeout would expire, and another program would
 * get the blame.
 *
 * A timer looks at the clock ten times a second. A *stall* is the time by which it is late. A long stall counts as a suspension if the
 * process neither worked nor waited for a processor, so a busy machine causes none. Only Linux reports that wait: elsewhere, a wait of
 * more than a second counts as a suspension. On every system, so does a synchronous wait of that length for a child process.
 *
 * If kvctl is suspended for more than a second, as when the machine sleeps or after Ctrl-Z, this time does not count towards a timeout. If
 * `chaos` leaves out a fault because kvctl was suspended, its report says so.
 *
 * Only commands start the watch. For a node, a pause is a fault that is injected on purpose, and its time counts.
 */
import type { Ms } from '../lib/units.ts';
import { host } from './host/host.ts';

interface Look {
  readonly uptimeMs: Ms;
  /** How much of that time the process has worked or waited for a processor. */
  readonly busyMs: Ms;
}

/** Its times are those of `performance.now()`. */
interface Suspension {
  readonly fromMs: Ms;
  readonly toMs: Ms;
}

const LOOK_MS: Ms = 100;
const MIN_SUSPENSION_MS: Ms = 1_000;

/** Null until the watch is started. */
let lastLook: Look | null = null;
const suspensions: Suspension[] = [];
const stallMeters = new Set<{ longestMs: Ms }>();

/** Starts the watch, unless it runs. It does not keep the process alive. */
export function watchSuspensions(): void {
  if (lastLook !== null) return;
  look();
  setInterval(look, LOOK_MS).unref();
}

function look(): void {
  const { user, system } = process.cpuUsage();
  const now = { busyMs: (user + system) / 1000 + host.processorWaitMs(), uptimeMs: uptimeMs() };
  const before = lastLook ?? now;
  lastLook = now;
  const stallMs = now.uptimeMs - before.uptimeMs - LOOK_MS;
  for (const meter of stallMeters) meter.longestMs = Math.max(meter.longestMs, stallMs);
  const stillMs = stallMs - (now.busyMs - before.busyMs);
  if (stillMs <= MIN_SUSPENSION_MS) return;
  const toMs = performance.now();
  suspensions.push({ fromMs: toMs - stillMs, toMs });
}

function uptimeMs(): Ms {
  return 1000 * process.uptime();
}

/** Returns how long the process was suspended between two times of `performance.now()`. */
export function stillMsBetween(fromMs: Ms, toMs: Ms = performance.now()): Ms {
  // After a suspension, other timers may fire before that of the watch.
  if (lastLook !== null && uptimeMs() - lastLook.uptimeMs > MIN_SUSPENSION_MS) look();
  return suspensions.reduce((sum, still) => sum + Math.max(0, Math.min(toMs, still.toMs) - Math.max(fromMs, still.fromMs)), 0);
}

/** Returns `performance.now()` without the suspensions so far. Deadlines use this clock. */
export function awakeNow(): Ms {
  const nowMs = performance.now();
  return nowMs - stillMsBetween(0, nowMs);
}

/** Like `setTimeout`, but a suspension does not count. Returns the function that cancels the timer. */
export function afterAwake(ms: Ms, run: () => void, { keepsAlive = true } = {}): () => void {
  let timer: NodeJS.Timeout;
  const wait = (waitMs: Ms): void => {
    const fromMs = performance.now();
    const ring = (): void => {
      const stillMs = stillMsBetween(fromMs);
      const leftMs = fromMs + waitMs + stillMs - performance.now();
      if (stillMs > 0 && leftMs > 0) wait(leftMs);
      else run();
    };
    timer = setTimeout(ring, Math.max(0, waitMs));
    if (!keepsAlive) timer.unref();
  };
  wait(ms);
  return () => clearTimeout(timer);
}

/** Returns a function that ends the measurement, and returns the longest stall. A stall distorts a latency, whatever its cause. */
export function measureStalls(): () => Ms {
  watchSuspensions();
  look();
  const meter = { longestMs: 0 };
  stallMeters.add(meter);
  return () => {
    look();
    stallMeters.delete(meter);
    return meter.longestMs;
  };
}
