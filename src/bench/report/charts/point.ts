/**
 * The points of which a plot consists, and what their marks look like and mean. No other file decides how a mark is drawn, so it looks
 * the same in every chart.
 */
import { BOUND_MARKS } from '../../analysis/metrics/bound.ts';
import type { Measurement, MetricValue } from '../../analysis/metrics/measurement.ts';
import type { ShownMetric } from '../../analysis/metrics/metric.ts';
import type { FindingKind } from '../../analysis/verdict/finding.ts';
import type { Interval } from '../../stats/confidence-intervals.ts';
import { CAVEAT_MARK, THIN_MARK, THIN_MEANING } from '../tables/table.ts';

export interface Point {
  /** What is compared, such as an engine or a step. Empty if the plot has one such line, and for a model that all lines share. */
  readonly line: string;
  /** What the value is, such as `p95`. The points of one line, measure and run form a *curve*. */
  readonly measure: string;
  /** `main` is a result, `minor` a thin curve such as a percentile, `model` a prediction, and `run` a single run of a series. */
  readonly role: 'main' | 'minor' | 'model' | 'run';
  readonly run?: number;
  readonly x: number | string;
  /** The name of the row in which it was measured. */
  readonly row?: string;
  /** Null if it was not measured. Its curve then has a gap. */
  readonly found: MetricValue | null;
  /** For a count of failures, the requests among which they were counted. */
  readonly total?: number | undefined;
  /** The 95 % interval of the value. */
  readonly interval?: Interval | null | undefined;
  /** Present if the point gets a cross. */
  readonly failures?: Failures | undefined;
  /** Printed at the point in place of its value. */
  readonly label?: string;
}

interface Failures {
  readonly of: 'writes' | 'reads';
  readonly failed: number;
  readonly requests: number;
}

/** A point as the specification of a plot has it. */
export interface Datum extends Pick<Point, 'line' | 'measure' | 'role' | 'x' | 'label' | 'failures'> {
  readonly run: number;
  /** The name of its curve in the picture. */
  readonly name: string;
  /** Numbers the parts of its curve between the gaps. */
  readonly piece: number;
  /** True if it is the only point of its piece, which then has no visible line. */
  readonly isAlone: boolean;
  readonly y: number | null;
  /** The value with its bound and its marks; `-` if there is none. */
  readonly text: string;
  readonly low?: number;
  readonly high?: number;
  readonly color: string;
  readonly shape: string;
  readonly isHollow: boolean;
  readonly hasSign: boolean;
}

export const CROSS = '×';

/** Returns the failed requests that the metric leaves out, or all writes if they all failed. A metric that counts failed writes has none. */
export function failuresIn(
  { writes, failed, reads, reads_failed: failedReads }: Measurement,
  { omitsFailed, covers }: ShownMetric,
): Failures | undefined {
  if (covers === 'failed_writes') return undefined;
  if (omitsFailed === 'reads' && failedReads > 0) return { of: 'reads', failed: failedReads, requests: reads };
  return failed > 0 && (omitsFailed === 'writes' || failed === writes) ? { of: 'writes', failed, requests: writes } : undefined;
}

/** Returns the requests of which a count of failed, dropped or lost ones is a part; undefined for any other metric. */
export function totalIn(
  { writes, failed, reads, dropped = 0, unreplicated = 0 }: Measurement,
  { unit, covers }: ShownMetric,
): number | undefined {
  const totals: Partial<Record<FindingKind, number>> = {
    failed_writes: writes,
    failed_reads: reads,
    dropped_requests: writes + reads + dropped,
    // A database has reported an unreplicated write as successful, so that write can be lost, too.
    lost_writes: writes - failed + unreplicated,
  };
  return unit === 'count' && covers !== undefined ? totals[covers] : undefined;
}

export function hasSign({ found }: Point): boolean {
  return Boolean(found?.isUnreliable || found?.isThin || found?.bound);
}

/** Returns true for a zero that has no mark, bound or cross. */
export function isExactZero(point: Point): boolean {
  return point.found?.value === 0 && !hasSign(point) && point.failures === undefined;
}

/** Returns the name of the symbol in Vega-Lite. An unreliable point has the same symbol, but is hollow. */
export function shapeOf({ found }: Point): string {
  if (found?.bound) return found.bound.side === 'lower' ? 'triangle-up' : 'triangle-down';
  return found?.isThin ? 'square' : 'circle';
}

const SIGNS: readonly { sign: string; symbol: string; meaning: string; isOn: (found: MetricValue) => boolean | undefined }[] = [
  { sign: CAVEAT_MARK, symbol: 'a hollow point', meaning: 'not reliable', isOn: ({ isUnreliable }) => isUnreliable },
  { sign: THIN_MARK, symbol: 'a square', meaning: THIN_MEANING, isOn: ({ isThin }) => isThin },
  { sign: BOUND_MARKS.lower, symbol: '▲', meaning: 'the true value may be greater', isOn: ({ bound }) => bound?.side === 'lower' },
  { sign: BOUND_MARKS.upper, symbol: '▼', meaning: 'the true value may be less', isOn: ({ bound }) => bound?.side === 'upper' },
];

/** Explains the signs that these values have. `hasSymbols` is false where the values are only written. */
export function signLegend(values: readonly (MetricValue | null)[], hasSymbols: boolean): string[] {
  const used = SIGNS.filter(({ isOn }) => values.some((found) => found !== null && isOn(found)));
  return used.map(({ sign, symbol, meaning }) => (hasSymbols ? `${sign} or ${symbol}: ${meaning}` : `${sign} ${meaning}`));
}

export function crossLegend(points: readonly Point[]): string[] {
  const failed = new Set(points.flatMap(({ failures }) => failures?.of ?? []));
  return failed.size === 0 ? [] : [`${CROSS} ${[...failed].join(' or ')} failed`];
}
