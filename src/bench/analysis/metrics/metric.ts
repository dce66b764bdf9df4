/**
 * A metric is one entry in row-metrics.ts or step-metrics.ts. Thresholds, the verdict, the tables, the charts, the headline, `compare`,
 * the CSV files and docs/scenario-reference.md read that entry.
 */

import type { ParityColumn, Row } from '../schemas/result-schema.ts';
import type { FindingKind } from '../verdict/finding.ts';
import type { Bound } from './bound.ts';
import { judge, type Lookup, measuredSide, type TermValue, type Threshold, type ThresholdTerm, termNamed, termsIn } from './threshold.ts';

/** `Data` is what a step has measured. */
export interface Metric<Data = never> extends ThresholdTerm {
  /** For the manual, in Markdown. */
  readonly meaning: string;
  /** Null if it was not measured. `argument` is the 95 of `p(95)`. */
  readonly value: (data: Data, argument: number) => TermValue;
  /** If false, the value meets no threshold: `failed==0` must not pass without a write. */
  readonly isMeasured?: (data: Data) => boolean;
  /** Completes the hint "`NAME` needs …" for a threshold that got no value, or only a lower bound. */
  readonly needs?: string;
  /** Set if it has no value after a change of the leader. */
  readonly needsOneLeader?: true;
  /** By default, less is better. */
  readonly better?: 'more' | 'neither';
  /** Returns null if the value is exact. Every output takes its ≥ or ≤ from here. A threshold is judged by `value` alone. */
  readonly bound?: (data: Data) => Bound | null;
  /** Set if the value leaves out failed writes or failed reads, as a latency does. A met threshold must not hide these failures. */
  readonly omitsFailed?: 'writes' | 'reads';
  /** The slowest requests fail first, so with a threshold on a latency, verdict/decide.ts accepts fewer failures. */
  readonly isLatency?: true;
  /**
   * The kind of finding (a problem of the run) that is accepted if a threshold on this metric is met. For example, failed writes do not
   * fail a run that meets `failed<5`, because `failed` covers `failed_writes`. The report suggests the first metric that covers a kind.
   */
  readonly covers?: FindingKind;
  /** True if it is the number or the fraction of the stale reads of a load. */
  readonly countsStale?: true;
  /** Says what the value leaves out, in words that follow the threshold; null if it is complete. */
  readonly whyPartial?: (scope: Scope) => string | null;
  /** Returns the node that has the value, if it is the worst of several nodes. */
  readonly worstNode?: (scope: Scope) => string | undefined;
  /** How a slow machine changes the value, for `accept_slow_machine`; absent if it does not. */
  readonly whenSlow?: 'higher' | 'lower';
  /** The value on a machine that takes no time, if it is known. */
  readonly ideal?: (data: Data, argument: number) => number | null;
}

/** A metric that the field `metrics` of a scenario can name. */
export interface ShownMetric<Data = never> extends Metric<Data> {
  readonly heading: string;
  /** Begins the title of its table, the title of its chart, and its sentence in the headline. */
  readonly title: string;
  /** The label of its axis, without the unit; by default its title. */
  readonly axis?: string;
  /** Decides how its values are written and drawn. A `share` is a fraction from 0 to 1, and a `word` has no chart. */
  readonly unit: 'count' | 'share' | 'ms' | 'per second' | 'word';
  /** True if any value above 0 is a failure for the clients, as for lost writes. */
  readonly isClientFailure?: true;
  /** Present if it is a percentile: its rank, and the successful requests or the followers' confirmations from which it is taken. */
  readonly percentile?: { readonly rank: number; readonly of: 'writes' | 'reads' | 'confirmations' };
  /** Set if a series has the extreme of its runs. Otherwise it has their mean, or the fraction of all their requests. */
  readonly pooledAs?: 'greatest' | 'least';
  /** The failures that it counts or times. A scenario whose first metric it is asks for these failures, and so expects them. */
  readonly asksFor?: 'failed_writes' | 'failed_reads';
}

/** What a threshold was judged on. */
export interface Scope {
  /** The rows of the threshold, and all rows of their load. Both are empty unless the threshold is about a load. */
  readonly rows: readonly Row[];
  readonly rowsOfLoad: readonly Row[];
  /** The comparisons of the replicas in its step. */
  readonly comparisons: readonly ParityColumn[];
}

/** Returns the function with which a threshold gets the values of these metrics. */
export function lookupOf<Data>(metrics: readonly Metric<Data>[], data: Data): Lookup {
  return cached((name, argument) => {
    const metric = termNamed(metrics, name);
    return metric === undefined || metric.isMeasured?.(data) === false ? null : metric.value(data, argument ?? 0);
  });
}

/**
 * For `lost<5`, returns `lower` if the measured `lost` is only a lower bound. Undefined if it is exact, or if it stands in a formula.
 */
export function boundSideOfMetric<Data>(
  { comparison }: Threshold,
  metrics: readonly Metric<Data>[],
  data: Data,
): Bound['side'] | undefined {
  const side = measuredSide(comparison);
  return side.type === 'Identifier' ? termNamed(metrics, side.name)?.bound?.(data)?.side : undefined;
}

/**
 * Returns the bounds whose true value might miss a threshold that their measured value meets. For example, `reads_stale<5` is met by 3
 * stale reads, but is in doubt if further reads could not be judged.
 */
export function doubtsAbout<Data>(threshold: Threshold, metrics: readonly Metric<Data>[], data: Data): Bound[] {
  const measured = lookupOf(metrics, data);
  return [...new Set(termsIn(threshold.text, metrics))].flatMap(({ names, bound: findBound }) => {
    const bound = findBound?.(data) ?? null;
    if (bound === null) return [];
    const atWorst: Lookup = (name, argument) => {
      const value = measured(name, argument);
      return names.includes(name) && typeof value === 'number' ? farthestValue(value, bound) : value;
    };
    return judge(threshold, atWorst).isMet ? [] : [bound];
  });
}

/** Returns the possible true value that is farthest from a measured one. No metric is below 0. */
function farthestValue(value: number, { side, within }: Bound): TermValue {
  if (side === 'upper') return 0;
  return within === undefined ? { atLeast: value } : value + within;
}

/**
 * The amounts by which a slow machine may have worsened a value, from 0.001 to about a million in steps of 2 %. Each is tried, because
 * a threshold like `abs(mean-model)<50` is met only within a range.
 */
const SLOWDOWNS = Array.from({ length: 1_050 }, (_, step) => 0.001 * 1.02 ** step);

/** Returns true if a faster machine could have met the threshold. No value gets better than its ideal, and a lower bound stays as it is. */
export function isMetWhenFaster<Data>(threshold: Threshold, metrics: readonly Metric<Data>[], data: Data): boolean {
  const measured = lookupOf(metrics, data);
  const ideal = cached((name, argument) => termNamed(metrics, name)?.ideal?.(data, argument ?? 0) ?? null);
  return SLOWDOWNS.some((slowdown) => {
    const faster: Lookup = (name, argument) => {
      const value = measured(name, argument);
      const whenSlow = termNamed(metrics, name)?.whenSlow;
      if (typeof value !== 'number' || whenSlow === undefined) return value;
      return movedTowardIdeal(value, slowdown, whenSlow, ideal(name, argument));
    };
    return judge(threshold, faster).isMet;
  });
}

/** Takes a slowdown out of a value, but stops at the ideal. Without a known ideal, a value can fall to 0, or rise without a limit. */
function movedTowardIdeal(value: number, slowdown: number, whenSlow: 'higher' | 'lower', ideal: number | null): number {
  if (whenSlow === 'higher') {
    const aboveIdeal = Math.max(0, value - (ideal ?? 0));
    return value - Math.min(slowdown, aboveIdeal);
  }
  const belowIdeal = Math.max(0, (ideal ?? Infinity) - value);
  return value + Math.min(slowdown, belowIdeal);
}

/** A percentile sorts all latencies, so each value is computed once. */
function cached<Result>(compute: (name: string, argument: number | null) => Result): typeof compute {
  const known = new Map<string, Result>();
  return (name, argument) => {
    const key = `${name}(${argument})`;
    if (!known.has(key)) known.set(key, compute(name, argument));
    return known.get(key) as Result;
  };
}
