/**
 * For the step `stale-reads`: computes the fraction of the reads at a follower that missed a write which had been acknowledged before, and
 * the fraction that the simulated delays predict.
 *
 * The prediction for one read: with quorum k a write is acknowledged after the k-th smallest of its delays. A follower still lacks it at
 * time t after that if its own delay is longer than the k-th smallest plus t. The delays are those that were drawn for the very writes
 * that were read, and t is the time at which the read was really sent, so measurement and prediction differ only by what the software adds.
 * A read that asks several followers is stale if each of them lacks the write.
 * Source: P. Bailis et al., Probabilistically Bounded Staleness for Practical Partial Quorums, VLDB 2012 (t-visibility).
 */

import { versionOf } from '../../../cluster/model/key-verdict.ts';
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { Ms } from '../../../lib/units.ts';
import { measured, type Sample } from '../../../store/client/sample.ts';
import { wilson } from '../../stats/confidence-intervals.ts';
import { mean } from '../../stats/statistics.ts';
import type { StalePoint, StaleReads } from '../schemas/result-schema.ts';
import { ReadJudge } from './staleness.ts';

/** A result stores its read quorum only if it is above 1. */
export function readQuorumOf({ read_quorum: readQuorum = 1 }: StaleReads): number {
  return readQuorum;
}

export interface StaleRead {
  /** Version of the acknowledged write that the read should see, `epoch.seq`. */
  readonly version: string;
  /** The follower whose value, or whose failure, the read returned. */
  readonly follower: string;
  /** All followers that it asked; absent with a read quorum of 1. */
  readonly asked?: readonly string[];
  /** When the read should have been sent and when it was sent, counted from the moment at which the client got the answer to the write. */
  readonly afterMs: Ms;
  readonly sentMs: Ms;
  /** Null if the read failed. */
  readonly isStale: boolean | null;
}

/** Joins each read of the step with its write. No later write of the key can precede the read, so only this write can make it stale. */
export function staleReadsOf(samples: readonly Sample[]): StaleRead[] {
  const writes = new Map(measured(samples, 'put').map((write) => [write.index, write]));
  return measured(samples, 'get').flatMap((read): StaleRead[] => {
    const { key, version, endMs } = writes.get(read.index) as Sample;
    if (version === null) return [];
    const { node: follower = '', asked, afterMs = 0, lateMs = 0 } = read;
    const judge = new ReadJudge([{ key, version: versionOf(version), acknowledgedMs: endMs }]);
    const isStale = read.ok ? judge.judge(read).kind === 'stale' : null;
    return [{ version, follower, ...(asked && { asked }), afterMs, sentMs: afterMs + lateMs, isStale }];
  });
}

/**
 * Returns one point for each distinct `afterMs`, in ascending order. There is no prediction without a trace, or if `isBeyondModel`:
 * the model knows neither lost messages, nor slow disks, nor followers that get no messages.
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
    const answered = sent.filter((read) => read.isStale !== null);
    const stale = answered.filter((read) => read.isStale).length;
    const predicted = isBeyondModel ? [] : answered.flatMap((read) => predictStale(read, writes.get(read.version)));
    return {
      row: `${step.step} after=${afterMs}ms`,
      after_ms: afterMs,
      sent_ms: answered.length === 0 ? afterMs : mean(answered.map((read) => read.sentMs)),
      reads: answered.length,
      reads_failed: sent.length - answered.length,
      stale,
      share: answered.length === 0 ? null : stale / answered.length,
      ci95: answered.length === 0 ? null : wilson({ hits: stale, trials: answered.length }),
      model: predicted.length === 0 ? null : mean(predicted),
    };
  });
}

/** Returns `[1]` if the delays predict a stale read, `[0]` for a fresh one, and `[]` if the trace does not allow a prediction. */
function predictStale({ follower, asked = [follower], sentMs }: StaleRead, write: WriteTrace | undefined): number[] {
  const delaysOfAsked = asked.flatMap((id) => write?.followers[id]?.delayMs ?? []);
  if (write === undefined || delaysOfAsked.length < asked.length) return [];
  // A follower that has not acknowledged was down or late: a delay was drawn for it, but the write did not wait for it.
  const delays = Object.values(write.followers).flatMap(({ delayMs, ackedMs }) => (ackedMs === null ? [] : [delayMs]));
  delays.sort((a, b) => a - b);
  // `need` is the quorum of the write, so this is the time after which it was acknowledged.
  const floorMs = write.need === 0 ? 0 : delays[write.need - 1];
  if (floorMs === undefined) return [];
  const arrivesAfterRead = delaysOfAsked.every((delayMs) => delayMs > floorMs + sentMs);
  return [arrivesAfterRead ? 1 : 0];
}
