/** A measured value is exact, a bound, or unknown. The entry of its metric says which (metrics/metric.ts). */
import type { Doubt } from '../verdict/finding.ts';

export interface Bound extends Doubt {
  /** With `lower`, the true value may be greater. */
  readonly side: 'lower' | 'upper';
  /** How far the true value can be from a lower bound; absent if there is no limit. */
  readonly within?: number;
}

export const BOUND_MARKS = { lower: '≥', upper: '≤' } as const;

/** Puts the mark of a bound before a formatted value. */
export function withBound(text: string, bound: Pick<Bound, 'side'> | null): string {
  return bound === null ? text : BOUND_MARKS[bound.side] + text;
}
