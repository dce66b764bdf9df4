/** The rule that places a time in a part of a load: in a phase, or in a segment. */
import type { Ms } from '../../lib/units.ts';

/** A time on a boundary belongs to the later part, however the two were rounded. */
const ROUNDING_MS: Ms = 0.001;

/**
 * Returns the index of the part that contains a time. The first part also has all earlier times.
 * @param startsMs when each part begins, in ascending order
 */
export function partAt(startsMs: readonly Ms[], atMs: Ms): number {
  return startsMs.findLastIndex((startMs, index) => index === 0 || startMs <= atMs + ROUNDING_MS);
}
