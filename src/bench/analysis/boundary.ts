/**
 * Finds the part of a load that contains a time. The parts are its phases (between two events) or its segments (between two settings).
 */
import type { Ms } from '../../lib/units.ts';

/** A time on a boundary belongs to the later part, even if rounding has put it up to this much before the boundary. */
const ROUNDING_MS: Ms = 0.001;

/**
 * Returns the index of the part that contains a time. The first part also has all earlier times.
 * @param startsMs when each part begins, in ascending order
 */
export function partAt(startsMs: readonly Ms[], atMs: Ms): number {
  return startsMs.findLastIndex((startMs, index) => index === 0 || startMs <= atMs + ROUNDING_MS);
}
