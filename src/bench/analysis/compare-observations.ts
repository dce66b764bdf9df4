/**
 * The figures that `compare` names without a verdict. Stale and failed reads come in bursts, and lost writes and the lag may be bounds,
 * so no interval describes their change.
 */

import type { Trials } from '../stats/confidence-intervals.ts';
import type { Bound } from './bound.ts';
import { greatestLag } from './lag.ts';
import { lostIn } from './loads.ts';
import { readMetric } from './metrics/row-metrics.ts';
import { areOtherLags, areOtherShares } from './noise.ts';
import { poolReads } from './pool-runs.ts';
import type { LossCount, QuorumResult, RunResult } from './result-schema.ts';
import { WHOLE_RUN } from './verdict/finding.ts';

interface ObservedFigure {
  /** The name of its metric. */
  readonly figure: string;
  readonly noun: string;
  readonly unit: 'share' | 'count' | 'ms';
  /** The requests of which a share is taken. */
  readonly among?: 'requests' | 'successes';
}

const LOST_TOTAL: ObservedFigure = { figure: 'lost_total', noun: 'lost writes', unit: 'count' };
const ROW_FIGURES: readonly ObservedFigure[] = [
  { figure: 'lost', noun: 'lost writes', unit: 'count' },
  { figure: 'reads_failed', noun: 'failed reads', unit: 'share', among: 'requests' },
  { figure: 'reads_stale', noun: 'stale reads', unit: 'share', among: 'successes' },
  { figure: 'lag_max', noun: 'the greatest lag', unit: 'ms' },
];
export const OBSERVED_FIGURES = [LOST_TOTAL, ...ROW_FIGURES];

export interface Observed {
  readonly value: number;
  readonly bound: Bound['side'] | null;
}

export interface ObservedDifference extends Pick<ObservedFigure, 'figure' | 'unit'> {
  readonly row: string;
  /** Null if the run did not measure it. */
  readonly a: Observed | null;
  readonly b: Observed | null;
}

/** Takes the rows of all runs of each side. A series has the share of all its reads, and the greatest loss and lag of one run. */
export function compareObservations(a: readonly QuorumResult[], b: readonly QuorumResult[]): ObservedDifference[] {
  const rowsOfB = Map.groupBy(b, ({ row }) => row);
  return ROW_FIGURES.flatMap((observed) =>
    [...Map.groupBy(a, ({ row }) => row)].flatMap(([row, before]) => {
      const after = rowsOfB.get(row);
      if (after === undefined) return [];
      const difference = { row, figure: observed.figure, unit: observed.unit, a: observe(observed, before), b: observe(observed, after) };
      return isNotable(difference, observed, [before, after]) ? [difference] : [];
    }),
  );
}

/** Names the lost writes of all steps if either side has any. A run without an account is unknown. */
export function compareAccounts(a: readonly RunResult[], b: readonly RunResult[]): ObservedDifference[] {
  const greatestIn = (runs: readonly RunResult[]): Observed | null => greatestLoss(runs.map(({ lost_writes: account }) => account));
  const difference = { row: WHOLE_RUN, figure: LOST_TOTAL.figure, unit: LOST_TOTAL.unit, a: greatestIn(a), b: greatestIn(b) };
  return difference.a?.value || difference.b?.value ? [difference] : [];
}

function greatestLoss(counts: readonly (LossCount | undefined)[]): Observed | null {
  const known = counts.filter((each) => each !== undefined);
  if (known.length === 0) return null;
  return { value: Math.max(...known.map(({ lost }) => lost)), bound: counts.every((each) => each?.is_exact) ? null : 'lower' };
}

/**
 * Returns true if the stale reads of this row were counted by a release whose reads asked for the keys of earlier writes, and never
 * fell between two writes of a rate. Such a release did not record the span of the reads.
 */
export function hasOlderStaleMethod({ reads }: QuorumResult): boolean {
  return reads?.stale !== undefined && reads.span_ms === undefined;
}

function observe({ figure, among }: ObservedFigure, rows: readonly QuorumResult[]): Observed | null {
  if (figure === 'lost') return greatestLoss(rows.map(lostIn));
  const readings = rows.flatMap((row) => readMetric(figure, row) ?? []);
  if (readings.length === 0) return null;
  const bound = readings.find((reading) => reading.bound !== null)?.bound?.side ?? null;
  const values = readings.map(({ value }) => value);
  if (among === undefined) return { value: Math.max(...values), bound };
  const reads = poolReads(rows)?.[among] ?? 0;
  return reads === 0 ? null : { value: values.reduce((sum, value) => sum + value, 0) / reads, bound };
}

type Sides = readonly [before: readonly QuorumResult[], after: readonly QuorumResult[]];

/** A harm that only one run has is always named. */
function isNotable({ a, b }: ObservedDifference, { unit, among }: ObservedFigure, [before, after]: Sides): boolean {
  if (unit === 'ms') {
    const peaks = [...before, ...after].map((row) => greatestLag(row.lag));
    return a !== null && b !== null && areOtherLags(a.value, b.value, peaks);
  }
  if (among === undefined) return (a?.value ?? 0) !== (b?.value ?? 0);
  const trialsOf = (share: Observed | null, rows: readonly QuorumResult[]): Trials => {
    const trials = poolReads(rows)?.[among] ?? 0;
    return { hits: Math.round((share?.value ?? 0) * trials), trials };
  };
  return areOtherShares(trialsOf(a, before), trialsOf(b, after));
}
