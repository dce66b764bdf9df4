/** A measured value is exact, a bound, or unknown. The entry of its metric says which (metrics/metric.ts). */

export interface Bound {
  /** With `lower`, the true value may be greater. */
  readonly side: 'lower' | 'upper';
  /** How far the true value can be from a lower bound; absent if there is no limit. */
  readonly within?: number;
  /** What the run leaves open, as a line under "Not checked". */
  readonly doubt: string;
}

export const BOUND_MARKS = { lower: '≥', upper: '≤' } as const;

/** Puts the mark of a bound before a formatted value. */
export function withBound(text: string, bound: Pick<Bound, 'side'> | null): string {
  return bound === null ? text : BOUND_MARKS[bound.side] + text;
}
