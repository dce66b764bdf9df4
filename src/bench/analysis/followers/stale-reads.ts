/**
 * Computes the share of stale reads: reads at a follower that did not see a write although the write had been acknowledged before. Beside
 * it stands the share that the simulated delays predict.
 *
 * The prediction for one read: with quorum k a write is acknowledged after the k-th smallest of its delays. A follower still lacks it at
 * time t after that if its own delay is longer than the k-th smallest plus t. The delays are those that were drawn for the very writes
 * that were read, and t is the time at which the read was really sent, so measurement and prediction differ only by what the software adds.
 * Source: P. Bailis et al., Probabilistically Bounded Staleness for Practical Partial Quorums, VLDB 2012 (t-visibility).
 */

import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { Ms } from '../../../lib/units.ts';
import { wilson } from '../../stats/confidence-intervals.ts';
import { mean } from '../../stats/statistics.ts';
import type { StalePoint } from '../schemas/result-schema.ts';

export interface StaleRead {
  /** Version of the acknowledged write that the read should see, `epoch.seq`. */
  readonly version: string;
  readonly follower: string;
  /** When the read should have been sent and when it was sent, counted from the moment at which the client got the answer to the write. */
  readonly afterMs: Ms;
  readonly sentMs: Ms;
  /** Null if the read failed. */
  readonly isStale: boolean | null;
}

/**
 * Returns one point for each distinct `afterMs`, in ascending order. There is no prediction without a trace, or if `isBeyondModel`:
 * the model knows neither lost messages nor slow disks.
 */
export function stalePoints(
  step: { readonly step: string; readonly afterMs: readonly Ms[] },
  reads: readonly StaleRead[],
  trace: readonly WriteTrace[],
  isBeyondModel: boolean,
): StalePoint[] {
  const writes = new Map(trace.map((write) => [write.version, write]));
  const times = [...new Set(step.afterMs)].sort((a, b) => a - b);
  return times.map((afterMs) => {
    const sent = reads.filter((read) => read.afterMs === afterMs);
    const made = sent.filter((read) => read.isStale !== null);
    const stale = made.filter((read) => read.isStale).length;
    const predicted = isBeyondModel ? [] : made.flatMap((read) => predict(read, writes.get(read.version)));
    return {
      row: `${step.step} after=${afterMs}ms`,
      after_ms: afterMs,
      sent_ms: made.length === 0 ? afterMs : mean(made.map((read) => read.sentMs)),
      reads: made.length,
      reads_failed: sent.length - made.length,
      stale,
      share: made.length === 0 ? null : stale / made.length,
      ci95: made.length === 0 ? null : wilson({ hits: stale, trials: made.length }),
      model: predicted.length === 0 ? null : mean(predicted),
    };
  });
}

function predict({ follower, sentMs }: StaleRead, write: WriteTrace | undefined): number[] {
  const own = write?.followers[follower];
  if (write === undefined || own === undefined) return [];
  // A follower that never acknowledged was down: a delay was drawn for it, but no write could wait for it.
  const delays = Object.values(write.followers).flatMap(({ delayMs, ackedMs }) => (ackedMs === null ? [] : [delayMs]));
  delays.sort((a, b) => a - b);
  const floorMs = write.need === 0 ? 0 : delays[write.need - 1];
  return floorMs === undefined ? [] : [own.delayMs > floorMs + sentMs ? 1 : 0];
}
