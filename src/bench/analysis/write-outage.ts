/**
 * Finds the longest time without a successful write: how long clients were kept from writing, for example because the leader had died.
 *
 * Only time in which a write was wanted counts, from the moment when it was due. So an open loop of one write per second has no gap of a
 * second while all is well, and in a closed loop, where a client always waits, it is the longest time between two successes.
 */

import type { Sample } from '../../store/client/sample.ts';
import type { QuorumResult } from './result-schema.ts';

/** `at_ms` counts from the beginning of the load. */
type Gap = NonNullable<QuorumResult['gap']>;

/**
 * Returns null if no write succeeded: then all that is known is that the load was too short.
 * @param writes the measured writes, in any order
 */
export function longestGap(writes: readonly Sample[]): Gap | null {
  if (!writes.some(({ ok }) => ok)) return null;
  let longest: Gap = { ms: 0, at_ms: 0, is_over: true };
  for (const gap of gapsOf(writes)) if (gap.ms > longest.ms) longest = gap;
  return longest;
}

/**
 * Returns all gaps in their order. A gap begins when the load begins, or with a success; but if no write waits for its response then,
 * only when the next one is due. It ends with the next success, or with the last response to a write.
 */
export function* gapsOf(writes: readonly Sample[]): Generator<Gap> {
  const successes = writes.filter(({ ok }) => ok).map(({ endMs }) => endMs);
  successes.sort((a, b) => a - b);
  const byDue = writes.toSorted((a, b) => a.intendedMs - b.intendedMs);
  const lastAnswerMs = writes.reduce((last, { endMs }) => Math.max(last, endMs), 0);
  let next = 0;
  /** Until when a write waits that is due by now. */
  let waitingUntilMs = 0;
  for (const [i, afterMs] of [0, ...successes].entries()) {
    for (; next < byDue.length && (byDue[next] as Sample).intendedMs <= afterMs; next++) {
      waitingUntilMs = Math.max(waitingUntilMs, (byDue[next] as Sample).endMs);
    }
    const fromMs = waitingUntilMs > afterMs ? afterMs : byDue[next]?.intendedMs;
    if (fromMs === undefined) break;
    const successMs = successes[i];
    yield { ms: (successMs ?? lastAnswerMs) - fromMs, at_ms: fromMs, is_over: successMs !== undefined };
  }
}
