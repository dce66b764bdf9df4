/**
 * A read is stale if a newer write of its key was acknowledged before the read was sent. A delete is a write, too. A failed write makes no
 * read stale, and neither does a write after it was lost. If a read missed only writes that may be lost, it stays unjudged.
 *
 * Loads and the step `stale-reads` apply this rule to their samples, afterwards. writes/readable-writes.ts finds the losses.
 */

import { isNewer, versionOf } from '../../../cluster/model/key-verdict.ts';
import { countBefore } from '../../../lib/bisection.ts';
import type { Ms } from '../../../lib/units.ts';
import type { DumpedRow } from '../../../store/api/api.ts';
import type { Sample } from '../../../store/client/sample.ts';
import type { Bound } from '../metrics/bound.ts';
import type { RowValues } from '../schemas/result-schema.ts';

/** Its times are on the clock of the reads. */
export interface AcknowledgedWrite {
  readonly key: string;
  readonly version: DumpedRow['version'];
  readonly acknowledgedMs: Ms;
  /** True for a delete, and for a write that a failed delete followed. */
  readonly mayLeaveNoValue?: boolean;
  /** From when on the write is lost, or may be lost if `isCertain` is false. Absent if the write has survived. */
  readonly loss?: { readonly fromMs: Ms; readonly isCertain: boolean } | undefined;
}

type Read = Pick<Sample, 'key' | 'version' | 'startMs' | 'endMs'>;

/** `sinceMs` is when the oldest write that the read missed was acknowledged. */
export type Freshness = { readonly kind: 'fresh' | 'unjudged' } | { readonly kind: 'stale'; readonly sinceMs: Ms };

export class ReadJudge {
  /**
   * The writes of each key, as lists (*chains*) that can be searched by bisection: in a chain, both the versions and the times of their
   * acknowledgements ascend. The writes of a chain have the same `loss`, so a key without losses has one chain.
   */
  readonly #chains = new Map<string, AcknowledgedWrite[][]>();

  constructor(writes: readonly AcknowledgedWrite[]) {
    for (const [key, writesOfKey] of Map.groupBy(writes, (write) => write.key)) {
      const byLoss = Map.groupBy(writesOfKey, ({ loss }) => JSON.stringify(loss));
      this.#chains.set(key, [...byLoss.values()].map(ascendingChain));
    }
  }

  /** The read must have succeeded. */
  judge(read: Read): Freshness {
    const newer = (this.#chains.get(read.key) ?? []).flatMap((chain) => firstNewer(chain, read) ?? []);
    const missed = newer.filter(({ acknowledgedMs }) => acknowledgedMs <= read.startMs);
    const notYetLost = missed.filter(({ loss }) => loss === undefined || read.endMs < loss.fromMs);
    if (notYetLost.length > 0) return { kind: 'stale', sinceMs: Math.min(...notYetLost.map(({ acknowledgedMs }) => acknowledgedMs)) };
    // The read missed no write, or only writes that were lost or may have been lost.
    const areAllCertainlyLost = missed.every(({ loss }) => loss?.isCertain);
    return { kind: areAllCertainlyLost ? 'fresh' : 'unjudged' };
  }
}

/** Leaves out the writes that were acknowledged after a newer one, because a read that misses them also misses that one. */
function ascendingChain(writes: readonly AcknowledgedWrite[]): AcknowledgedWrite[] {
  const chain: AcknowledgedWrite[] = [];
  for (const write of writes.toSorted((a, b) => a.acknowledgedMs - b.acknowledgedMs)) {
    const newest = chain.at(-1);
    if (newest === undefined || isNewer(write.version, newest.version)) chain.push(write);
  }
  return chain;
}

/** Searches by bisection, because a load may write one key a million times. */
function firstNewer(chain: readonly AcknowledgedWrite[], read: Read): AcknowledgedWrite | undefined {
  // The read found no value, so it has missed every write that must leave one. This search is short: a load does not delete, so only the
  // first write of a chain can be a delete.
  if (read.version === null) return chain.find(({ mayLeaveNoValue }) => !mayLeaveNoValue);
  const returned = versionOf(read.version);
  return chain[countBefore(chain, ({ version }) => isNewer(version, returned))];
}

/** Returns undefined if no read was judged: all failed, or the run is of an existing database or a user's program. */
export function countStale(reads: readonly Pick<Sample, 'isStale'>[]): number | undefined {
  return reads.some(({ isStale }) => isStale !== undefined) ? reads.filter(({ isStale }) => isStale).length : undefined;
}

export function countUnjudged(reads: readonly Pick<Sample, 'isUnjudged'>[]): number {
  return reads.filter(({ isUnjudged }) => isUnjudged).length;
}

/** Returns null if a count of stale reads is exact. */
export function staleBound(unjudged = 0): Bound | null {
  if (unjudged === 0) return null;
  return { side: 'lower', within: unjudged, doubt: 'whether more reads were stale: some missed a write that may be lost' };
}

/** Returns true if most reads of a row found no value. They count as fresh, so its fraction of stale reads says little. */
export function foundFewValues({ reads }: Pick<RowValues, 'reads'>): boolean {
  return reads !== null && (reads.without_value ?? 0) > reads.successes / 2;
}
