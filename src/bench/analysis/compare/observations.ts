/**
 * The metrics whose values `kvctl compare` shows without calling them better or worse. Stale and failed reads come in bursts, and of lost
 * writes and the lag often only a lower bound is known, so no interval describes their change.
 */
import { Z95 } from '../../stats/confidence-intervals.ts';
import { greatestLag } from '../followers/lag.ts';
import { hasLateCrash } from '../late-crash.ts';
import { lostIn } from '../loads.ts';
import type { Bound } from '../metrics/bound.ts';
import { doubtsOf, type Measurement, NO_REQUESTS, readCounts } from '../metrics/measurement.ts';
import type { Observation } from '../metrics/noise.ts';
import { type RowMetric, readMetric } from '../metrics/row-metric.ts';
import { ROW_METRICS, rowMetric } from '../metrics/row-metrics.ts';
import { poolReads } from '../pool-runs.ts';
import type { LossCount, Row, RunResult } from '../schemas/result-schema.ts';
import { WHOLE_RUN } from '../verdict/finding.ts';

const LOST_TOTAL: RowMetric = { ...rowMetric('lost'), observedAs: 'lost_total' };
const OBSERVED_ROW_METRICS = ROW_METRICS.filter(({ observedAs }) => observedAs !== undefined);
export const OBSERVED_METRICS: readonly RowMetric[] = [LOST_TOTAL, ...OBSERVED_ROW_METRICS];

export interface ObservedValue {
  readonly value: number;
  readonly bound: Bound['side'] | null;
  /** Present if the value has the mark `?`. */
  readonly is_unreliable?: true;
}

export interface ObservedDifference {
  readonly row: string;
  readonly figure: RowMetric['observedAs'];
  readonly unit: RowMetric['unit'];
  /** Null if the run did not measure it. */
  readonly a: ObservedValue | null;
  readonly b: ObservedValue | null;
}

/** Takes the rows of all runs of each side. */
export function compareObservations(a: readonly Row[], b: readonly Row[]): ObservedDifference[] {
  const rowsOfA = Map.groupBy(a, ({ row }) => row);
  const rowsOfB = Map.groupBy(b, ({ row }) => row);
  const differences: ObservedDifference[] = [];
  for (const metric of OBSERVED_ROW_METRICS) {
    for (const [row, runsOfA] of rowsOfA) {
      const runsOfB = rowsOfB.get(row);
      if (runsOfB === undefined) continue;
      const before = observe(metric, pooledMeasurement(runsOfA));
      const after = observe(metric, pooledMeasurement(runsOfB));
      if (isNotable(metric, before, after)) differences.push(toObservedDifference(row, metric, before, after));
    }
  }
  return differences;
}

/** Returns the lost writes of all steps if either side has any, even if both have the same. A run without a total is unknown. */
export function compareLossTotals(a: readonly RunResult[], b: readonly RunResult[]): ObservedDifference[] {
  const before = greatestLossTotal(a);
  const after = greatestLossTotal(b);
  return isAboveZero(before) || isAboveZero(after) ? [toObservedDifference(WHOLE_RUN, LOST_TOTAL, before, after)] : [];
}

function greatestLossTotal(runs: readonly RunResult[]): Observation | undefined {
  const lost = greatestLoss(runs.map((run) => run.lost_writes));
  return observe(LOST_TOTAL, { ...NO_REQUESTS, lost, doubts: runs.some(hasLateCrash) ? ['late_crash'] : [] });
}

function observe(metric: RowMetric, measurement: Measurement): Observation | undefined {
  const found = readMetric(metric, measurement);
  return found === null ? undefined : { ...found, value: Number(found.value), measurement };
}

function isAboveZero(measured: Observation | undefined): boolean {
  return measured !== undefined && measured.value > 0;
}

/** The text of `compare` names a loss that is equal in both runs, but its field `observations` lists only differences. */
export function isDifference({ a, b }: ObservedDifference): boolean {
  return a?.value !== b?.value;
}

/** Pools one row of several runs: the counts of reads are added up, and the loss and the lag are the greatest of any run. */
function pooledMeasurement(rows: readonly Row[]): Measurement {
  const peaks = rows.flatMap((row) => greatestLag(row.lag) ?? []);
  const lost = greatestLoss(rows.map(lostIn));
  return { ...NO_REQUESTS, ...readCounts(poolReads(rows)), lag: greatestLag(peaks), lost, doubts: rows.flatMap(doubtsOf) };
}

function greatestLoss(counts: readonly (LossCount | undefined)[]): LossCount | undefined {
  const known = counts.filter((each) => each !== undefined);
  if (known.length === 0) return undefined;
  return { lost: Math.max(...known.map(({ lost }) => lost)), is_exact: counts.every((each) => each?.is_exact) };
}

/**
 * Returns true if a difference is worth showing. Lost writes, failed reads and stale reads (`isClientFailure`) are shown whenever only one
 * side has any. Every other difference must exceed the noise, at a confidence of 95 %.
 */
function isNotable(
  { isClientFailure, isBeyondNoise = () => true }: RowMetric,
  a: Observation | undefined,
  b: Observation | undefined,
): boolean {
  if (isClientFailure && isAboveZero(a) !== isAboveZero(b)) return true;
  if (a === undefined || b === undefined || a.value === b.value) return false;
  return a.value > b.value ? isBeyondNoise(a, b, Z95) : isBeyondNoise(b, a, Z95);
}

function toObservedDifference(
  row: string,
  { observedAs, unit }: RowMetric,
  a: Observation | undefined,
  b: Observation | undefined,
): ObservedDifference {
  return { row, figure: observedAs, unit, a: toObservedValue(a), b: toObservedValue(b) };
}

function toObservedValue(measured: Observation | undefined): ObservedValue | null {
  if (measured === undefined) return null;
  return { value: measured.value, bound: measured.bound?.side ?? null, ...(measured.isUnreliable && { is_unreliable: true }) };
}
