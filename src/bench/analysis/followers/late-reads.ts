/**
 * A read of `read_after` that leaves late gives its follower more time than the file has asked for, and so can be fresh by mistake. With a
 * delay of 200 ms, a read after 100 ms is stale, but not if a busy machine sends it 150 ms late.
 */
import { type Distribution, quantileOf } from '../../../lib/distribution.ts';
import { count } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Sample } from '../../../store/client/sample.ts';
import type { RowValues } from '../schemas/result-schema.ts';

/** The fraction of a follower's lag by which a read may be late. About the same fraction of the reads can change by that. */
const MAX_LATE_FRACTION = 0.1;
/** Even an idle machine needs this long if several reads are due at once. */
const MIN_TOLERANCE_MS = 1;

/** Returns how late a read may leave for each follower. */
export function tolerancesOf(delays: ReadonlyMap<string, Distribution>, replayDelayMs: Ms): Map<string, Ms> {
  const toleranceOf = (delay: Distribution): Ms =>
    Math.max(MIN_TOLERANCE_MS, MAX_LATE_FRACTION * Math.max(quantileOf(delay, 0.5), replayDelayMs));
  return new Map([...delays].map(([id, delay]) => [id, toleranceOf(delay)]));
}

/** Returns the number of fresh reads that left too late; undefined unless they are reads of `read_after`. A stale read is stale in any case. */
export function countLateReads(reads: readonly Sample[], tolerances: ReadonlyMap<string, Ms> = new Map()): number | undefined {
  if (reads[0]?.afterMs === undefined) return undefined;
  return reads.filter(({ isStale, lateMs = 0, node = '' }) => isStale === false && lateMs > (tolerances.get(node) ?? Infinity)).length;
}

export function readsOwnWrites({ reads }: Pick<RowValues, 'reads'>): boolean {
  return reads?.late !== undefined;
}

/** Returns nothing if no read was late. */
export function describeLateReads({ reads }: Partial<Pick<RowValues, 'reads'>>): string[] {
  return reads?.late ? [`${count(reads.late, 'read')} left so late that the follower may have got the write meanwhile`] : [];
}
