/**
 * Detects when the usual way to compute the rate of a row, or the interval of its mean, does not hold. The report then adds a note, and
 * the verdict stays the same.
 */
import { latencyOf, type Sample } from '../../../store/client/sample.ts';
import type { Interval } from '../../stats/confidence-intervals.ts';
import { areCorrelated } from '../../stats/correlated.ts';
import type { Row } from '../schemas/result-schema.ts';

/** If the clients had a request in flight for less than this fraction of the load, they were idle enough to distort its rate. */
const MIN_OCCUPIED = 0.6;
/** Under a constant delay, only the small overhead correlates. An interval whose ends differ by less than this factor is kept. */
const NEGLIGIBLE_RATIO = 1.1;

/**
 * After its last request, a closed loop only waits, and one client after the other becomes idle. Returns true if this ramp-down took
 * most of the load, so that its rate is below what the clients sustain.
 */
export function isMostlyRampDown(samples: readonly Sample[]): boolean {
  const requests = samples.filter(({ phase }) => phase === 'load');
  if (requests.length === 0) return false;
  const beganMs = requests.reduce((first, { startMs }) => Math.min(first, startMs), Infinity);
  const lastSentMs = requests.reduce((last, { startMs }) => Math.max(last, startMs), beganMs);
  const endedMs = requests.reduce((last, { endMs }) => Math.max(last, endMs), beganMs);
  const sendingMs = lastSentMs - beganMs;
  const rampDownMs = endedMs - lastSentMs;
  if (rampDownMs <= sendingMs) return false;
  // When the last request was sent, each client had one in flight.
  const clients = requests.filter(({ endMs }) => endMs > lastSentMs).length;
  const occupiedMs = requests.reduce((sum, request) => sum + latencyOf(request), 0);
  return occupiedMs < MIN_OCCUPIED * clients * (endedMs - beganMs);
}

/**
 * If slow writes follow each other, the `usual` 95 % interval of the mean is too narrow. The row then shows none, and keeps it in
 * `batch_ci95_ms`. Returns these two fields, or null if the usual interval holds.
 */
export function correlatedInterval(latencies: readonly number[], usual: Interval | null): Pick<Row, 'ci95_ms' | 'batch_ci95_ms'> | null {
  if (usual === null || usual[1] < NEGLIGIBLE_RATIO * usual[0]) return null;
  return areCorrelated(latencies) ? { ci95_ms: null, batch_ci95_ms: usual } : null;
}

/**
 * Undoes `correlatedInterval`, to compare the rows of one run. A row with a growing queue has correlated latencies, and without an
 * interval it would never count as slower than another row.
 */
export function withBatchInterval<Values extends Pick<Row, 'ci95_ms' | 'batch_ci95_ms'>>(row: Values): Values {
  return { ...row, ci95_ms: row.batch_ci95_ms ?? row.ci95_ms };
}
