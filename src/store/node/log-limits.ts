/** Limits the log lines about writes, so that a load cannot fill the disk. The log says where lines were omitted. */
import type { Log } from '../../io/log.ts';
import type { Ms } from '../../lib/units.ts';

export const BURST_WRITES = 1_000;
const WRITES_PER_SECOND = 5;
const MISSED_QUORUM_INTERVAL_MS: Ms = 1_000;

/**
 * Selects the writes whose steps are logged. It is a token bucket in which an omitted write takes a token, too, so that a fast load adds
 * no lines after its first writes, however long it lasts.
 */
export class WriteBudget {
  omittedSinceStart = 0;
  readonly #log: Log;
  #tokens = BURST_WRITES;
  #updatedAt: Ms = 0;
  #omitted = 0;

  constructor(log: Log) {
    this.#log = log;
  }

  /** Counts a write, and returns true if it is to be logged. */
  take(now: Ms): boolean {
    const earned = ((now - this.#updatedAt) / 1_000) * WRITES_PER_SECOND;
    const available = Math.min(BURST_WRITES, this.#tokens + earned);
    // The debt is paid one second after the load has ended.
    this.#tokens = Math.max(1 - WRITES_PER_SECOND, available - 1);
    this.#updatedAt = now;
    if (available < 1) {
      if (this.#omitted === 0) this.#log.debug(`omits writes while more than ${WRITES_PER_SECOND} arrive per second`);
      this.#omitted += 1;
      this.omittedSinceStart += 1;
      return false;
    }
    if (this.#omitted > 0) this.#log.debug({ omitted: this.#omitted }, 'logs writes again');
    this.#omitted = 0;
    return true;
  }
}

/** Returns a function that logs a write which has missed its quorum. Further ones within a second are only counted. */
export function missedQuorumLogger(log: Log): (fields: object) => void {
  let missed = 0;
  const endInterval = (): void => {
    if (missed > 1) log.warn({ writes: missed - 1 }, 'quorum missed by further writes');
    missed = 0;
  };
  return (fields) => {
    missed += 1;
    if (missed > 1) return;
    log.warn(fields, 'quorum missed');
    setTimeout(endInterval, MISSED_QUORUM_INTERVAL_MS).unref();
  };
}
