/**
 * A measured value is exact, unknown, or only a bound of the true value. For example, an outage that had lasted 900 ms when its load ended
 * is shown as `≥900`. The entry of each metric says when its value is a bound (metric.ts).
 */

export interface Bound {
  /** The question that the run leaves open, such as whether more writes were lost. The report lists it under "Not checked". */
  readonly doubt: string;
  /** With `lower`, the true value may be greater. */
  readonly side: 'lower' | 'upper';
  /** How far the true value can be from a lower bound; absent if there is no limit. */
  readonly within?: number;
}

export const BOUND_MARKS = { lower: '≥', upper: '≤' } as const;

/** Puts ≥ or ≤ before a formatted value. */
export function withBound(text: string, bound: Pick<Bound, 'side'> | null): string {
  return bound === null ? text : BOUND_MARKS[bound.side] + text;
}
