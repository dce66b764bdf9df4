/**
 * Turns loads into the measurements that are the lines of their table.
 *
 * Each load has a line. Events divide a load into phases, which have their lines below it: a load with `kill n2` after 3 s has two. The
 * `timeline` of a load has its phases and its outages.
 */

import { partAt } from '../../analysis/boundary.ts';
import { lostIn, totalOf } from '../../analysis/loads.ts';
import { marksOf } from '../../analysis/metrics/marks.ts';
import { type Doubt, doubtsOf, type Marks, type Measurement, readCounts, toMeasurement } from '../../analysis/metrics/measurement.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { poolReads } from '../../analysis/pool-runs.ts';
import { withoutFailureCaveat } from '../../analysis/rows/caveats.ts';
import { downCondition } from '../../analysis/rows/row-conditions.ts';
import { MAX_FAILED_SHARE } from '../../analysis/rows/row-reliability.ts';
import { requestsPerSecond, throughputIn } from '../../analysis/rows/row-values.ts';
import type { LossCount, Phase, Row, RowValues, Timeline } from '../../analysis/schemas/result-schema.ts';
import { isOneOfRows, type LabelledLoad } from './labels.ts';

export interface LoadMeasurement extends Measurement, Pick<Phase, 'timed_out'> {
  readonly load: LabelledLoad;
  /** Absent for a whole load. */
  readonly phase?: Phase & { readonly index: number };
  readonly down?: string | null | undefined;
  readonly runs?: readonly LoadMeasurement[] | undefined;
}

export function phaseMeasurements(load: LabelledLoad): LoadMeasurement[] {
  return (load.timeline?.phases ?? []).map((phase, index) => ({
    ...phase,
    load,
    phase: { ...phase, index },
    overheadMs: load.timeline?.overhead_ms,
    down: downCondition(phase.down),
    doubts: phaseDoubts(load, phase),
  }));
}

function phaseDoubts(load: LabelledLoad, phase: Phase): Doubt[] {
  const doubts = doubtsAt(load, phase.from_ms);
  // A phase is stored as unreliable if too much of its mean is kvctl's own overhead.
  if (phase.is_unreliable) doubts.push('short_delays');
  if (omitsTimeouts(phase)) doubts.push('failed_writes');
  return doubts;
}

/** Returns the marks that any value of this metric has in the load, such as each of its outages. */
export function marksInLoad(name: string, load: LabelledLoad): Marks {
  return marksOf(rowMetric(name), wholeMeasurement(load));
}

/** A split load has no latencies of its own, because each of its rows ran under other settings. */
export function wholeMeasurement(load: LabelledLoad): LoadMeasurement {
  const { rows, lastRow, timeline, conditions } = load;
  const doubts = rows.flatMap(doubtsOf);
  const runs = load.runs?.map(comparedMeasurement);
  if (rows.length === 1)
    return { ...toMeasurement(lastRow), load, runs, doubts, down: conditions.down, timed_out: timeline && timeoutsIn(timeline) };
  return {
    load,
    doubts,
    writes: totalOf(rows, 'requests'),
    failed: totalOf(rows, 'fails'),
    unreplicated: totalOf(rows, 'unreplicated'),
    ...readCounts(poolReads(rows)),
    lost: lostIn(lastRow),
    dropped: lastRow.dropped,
    writesPerS: meanRate(rows, throughputIn),
    requestsPerS: meanRate(rows, requestsPerSecond),
  };
}

/** Returns the measurement that a chart compares with those of other loads, and a series with those of other runs. */
export function comparedMeasurement(load: LabelledLoad): LoadMeasurement {
  return { ...wholeMeasurement(load), lost: comparableLosses(load) };
}

/** The rows of a sweep are compared by what each has lost itself. */
export function comparableLosses(load: LabelledLoad): LossCount | undefined {
  return isOneOfRows(load) ? lostIn(load.lastRow) : lostInAllSteps(load.lastRow);
}

/** Returns the writes of a load that it lost itself or that later steps lost; undefined if they were not counted. */
export function lostInAllSteps(lastRow: RowValues): LossCount | undefined {
  if (lastRow.lost_writes === undefined) return lostIn(lastRow);
  const { own: lostInOwnLoad, later } = lastRow.lost_writes;
  return { lost: lostInOwnLoad.lost + later.lost, is_exact: lostInOwnLoad.is_exact && later.is_exact };
}

/** Weights the rate of each row with its duration. */
function meanRate(rows: readonly Row[], rateOf: (row: Row) => number | null): number | null {
  const parts = rows.map((row) => ({ rate: rateOf(row) ?? Number.NaN, ms: row.ended_ms - row.began_ms }));
  const mean = parts.reduce((sum, { rate, ms }) => sum + rate * ms, 0) / parts.reduce((sum, { ms }) => sum + ms, 0);
  return Number.isNaN(mean) ? null : mean;
}

export function timeoutsIn({ phases }: Timeline): number {
  return phases.reduce((sum, phase) => sum + (phase.timed_out ?? 0), 0);
}

/** Returns true if so many writes failed after a long wait that the mean of the others is too low. */
export function omitsTimeouts({ timed_out: timedOut = 0, writes }: Pick<Phase, 'timed_out' | 'writes'>): boolean {
  return timedOut > MAX_FAILED_SHARE * writes;
}

/**
 * Returns the doubts about the row that was running at this time of the load. Its failed writes are ignored: if they failed
 * after a `kill`, they say nothing against the phase before it.
 */
export function doubtsAt({ row: first, rows }: LabelledLoad, atMs: number): Doubt[] {
  const startsMs = rows.map((row) => row.began_ms - first.began_ms);
  const row = rows[partAt(startsMs, atMs)];
  return row === undefined ? [] : doubtsOf(withoutFailureCaveat(row));
}
