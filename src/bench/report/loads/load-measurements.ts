/**
 * Turns loads into the measurements that are the lines of their table.
 *
 * A sweep has a line for each row. Events divide any other load into phases: a load with `kill n2` after 3 s has a line for each of its two
 * phases, and a third line for the whole load. The `timeline` of a load has its phases and its outages.
 */

import { partAt } from '../../analysis/boundary.ts';
import { lostIn, totalOf } from '../../analysis/loads.ts';
import { type Measurement, readCounts, toMeasurement } from '../../analysis/metrics/measurement.ts';
import { poolReads } from '../../analysis/pool-runs.ts';
import { withoutFailureCaveat } from '../../analysis/rows/caveats.ts';
import { downCondition } from '../../analysis/rows/row-conditions.ts';
import { MAX_FAILED_SHARE } from '../../analysis/rows/row-reliability.ts';
import type { Phase, Row, Timeline } from '../../analysis/schemas/result-schema.ts';
import { hasCurve } from '../sweep.ts';
import type { LabelledLoad } from './labels.ts';

export interface LoadMeasurement extends Measurement, Pick<Phase, 'median_ms' | 'p99_ms' | 'unreplicated' | 'timed_out'> {
  readonly load: LabelledLoad;
  /** Absent for a whole load. */
  readonly phase?: Phase & { readonly index: number };
  /** True for the whole load below its phases. */
  readonly isTotal?: true;
  readonly p95_ms?: number | null;
  readonly down?: string | null | undefined;
}

/** Returns the measurements in the order in which they happened. */
export function loadMeasurements(loads: readonly LabelledLoad[]): LoadMeasurement[] {
  return loads.flatMap((load) =>
    load.timeline === undefined || hasCurve(load.sweep)
      ? load.rows.map((row) => rowMeasurement(load, row))
      : [...phaseMeasurements(load), totalMeasurement(load)],
  );
}

export function phaseMeasurements(load: LabelledLoad): LoadMeasurement[] {
  return (load.timeline?.phases ?? []).map((phase, index) => ({
    ...phase,
    load,
    phase: { ...phase, index },
    overheadMs: load.timeline?.overhead_ms,
    down: downCondition(phase.down),
    // A phase is stored as unreliable if too much of its mean is kvctl's own overhead.
    isMeanUnreliable: phase.is_unreliable === true || omitsTimeouts(phase) || !isRowReliable(load, phase.from_ms),
  }));
}

function rowMeasurement(load: LabelledLoad, row: Row): LoadMeasurement {
  return {
    ...toMeasurement(row),
    load,
    down: row.conditions.down,
    unreplicated: row.unreplicated,
    timed_out: load.timeline && timeoutsIn(load.timeline),
    median_ms: row.median_latency_ms,
    p95_ms: row.p95_latency_ms,
    p99_ms: row.p99_latency_ms,
  };
}

/** A split load has no latencies of its own, because each of its rows ran under other settings. */
function totalMeasurement(load: LabelledLoad): LoadMeasurement {
  const { rows, lastRow } = load;
  if (rows.length === 1) return { ...rowMeasurement(load, lastRow), isTotal: true };
  return {
    load,
    isTotal: true,
    writes: totalOf(rows, 'requests'),
    failed: totalOf(rows, 'fails'),
    unreplicated: totalOf(rows, 'unreplicated'),
    ...readCounts(poolReads(rows)),
    lost: lostIn(lastRow),
  };
}

export function timeoutsIn({ phases }: Timeline): number {
  return phases.reduce((sum, phase) => sum + (phase.timed_out ?? 0), 0);
}

/** Returns true if so many writes failed after a long wait that the mean of the others is too low. */
export function omitsTimeouts({ timed_out: timedOut = 0, writes }: Pick<Phase, 'timed_out' | 'writes'>): boolean {
  return timedOut > MAX_FAILED_SHARE * writes;
}

/**
 * Returns true if the row that was running at this time of the load has a reliable mean. Its failed writes are ignored: if they failed
 * after a `kill`, they say nothing against the phase before it.
 */
export function isRowReliable({ row: first, rows }: LabelledLoad, atMs: number): boolean {
  const startsMs = rows.map((row) => row.began_ms - first.began_ms);
  const row = rows[partAt(startsMs, atMs)];
  return row !== undefined && withoutFailureCaveat(row).verdict === 'ok';
}

export function beginsLoad({ phase, isTotal }: LoadMeasurement): boolean {
  return !isTotal && (phase?.index ?? 0) === 0;
}
