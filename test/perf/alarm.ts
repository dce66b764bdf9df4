/**
 * `npm run bench alarm`: what it costs to wake at a precise time, and how late that is, in one process: first as long as the event loop turns for the
 * rest of each wait, and then with the thread that sleeps instead (src/io/alarm.ts).
 */
import { clearAlarm, ENOUGH_WAITS, setAlarm } from '../../src/io/alarm.ts';
import { sleepUntil } from '../../src/io/clock.ts';
import { percentile } from '../../src/lib/quantile.ts';

const WAITS = ENOUGH_WAITS - 1;
/** The longest wait, in ms: about 250 a second. */
const LONGEST_MS = 8;
const GOAL = 0.5;

const { signal } = new AbortController();
const without = await measure('the event loop turns');
const ring = () => undefined;
while (!setAlarm(ring, performance.now())) await sleepUntil(performance.now() + 1, signal);
clearAlarm(ring);
const ratio = (await measure('a thread sleeps')) / without;
process.stdout.write(`ratio ${ratio.toFixed(2)} (goal ${GOAL}): ${ratio <= GOAL ? 'met' : 'missed'}\n`);

/** Returns the processor time of a wait in µs. */
async function measure(name: string): Promise<number> {
  const before = process.cpuUsage();
  const late: number[] = [];
  for (let index = 0; index < WAITS; index++) {
    const at = performance.now() + ((index * 0.618) % 1) * LONGEST_MS;
    await sleepUntil(at, signal);
    late.push(performance.now() - at);
  }
  const { user, system } = process.cpuUsage(before);
  const cpuUs = (user + system) / WAITS;
  late.sort((a, b) => a - b);
  const meanMs = late.reduce((sum, each) => sum + each, 0) / WAITS;
  const [mean, p99] = [meanMs, percentile(late, 99)].map((ms) => ms.toFixed(3));
  process.stdout.write(
    `${name.padEnd(21)} ${cpuUs.toFixed(0).padStart(4)} µs of processor time a wait, ${mean} ms late on average, p99 ${p99} ms\n`,
  );
  return cpuUs;
}
