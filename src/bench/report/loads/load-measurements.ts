/**
 * Turns the loads of a scenario into the measurements that its table and its headline show.
 *
 * Events divide a load into phases: a load with `kill n2` after 3 s has two measurements. A load without events has one, with the same
 * fields as a phase.
 *
 * The `timeline` of a load has its phases and its outages.
 */

import { partAt } from '../../analysis/boundary.ts';
import { lostIn } from '../../analysis/loads.ts';
import { type Measurement, toMeasurement } from '../../analysis/metrics/measurement.ts';
import { withoutFailureCaveat } from '../../analysis/rows/caveats.ts';
import { downCondition } from '../../analysis/rows/row-conditions.ts';
import { MAX_FAILED_SHARE } from '../../analysis/rows/row-reliability.ts';
import { mayHaveStaleReads } from '../../analysis/rows/row-values.ts';
import type { Outage, Phase, Timeline } from '../../analysis/schemas/result-schema.ts';
import type { LabelledLoad } from './labels.ts';

export interface LoadMeasurement extends Omit<Phase, 'down' | 'leader'>, Omit<Measurement, keyof Phase> {
  readonly load: LabelledLoad;
  /** The index of its phase; null for a whole load. */
  readonly phase: number | null;
  readonly leader: string;
  readonly down: string | null | undefined;
  /** The outages that began in it. */
  readonly outages: readonly Outage[];
  readonly isMeanUnreliable: boolean;
}

/** The phases of a longer sweep would hide how its rows differ. */
const MAX_PHASES_OF_SWEEP = 9;

/** Returns the measurements in the order in which they happened. */
export function loadMeasurements(loads: readonly LabelledLoad[]): LoadMeasurement[] {
  return [...Map.groupBy(loads, ({ sweep }) => sweep.step).values()].flatMap((ofStep) => {
    const phases = ofStep.flatMap(phaseMeasurements);
    const isLongSweep = ofStep.length > 1 && phases.length > MAX_PHASES_OF_SWEEP;
    return isLongSweep ? ofStep.flatMap(wholeLoadMeasurements) : phases;
  });
}

export function phaseMeasurements(load: LabelledLoad): LoadMeasurement[] {
  const { timeline } = load;
  if (timeline === undefined) return wholeLoadMeasurements(load);
  return timeline.phases.map((phase, index) => {
    const outages = timeline.outages.filter((outage) => outage.began_in === index);
    const isLastPhase = index === timeline.phases.length - 1;
    return {
      ...phase,
      ...loadFields(load, outages),
      phase: index,
      overheadMs: timeline.overhead_ms,
      down: downCondition(phase.down),
      // Lost writes are counted for the whole load, so only one of its phases may have them.
      lost: isLastPhase ? lostIn(load.lastRow) : undefined,
      // A phase is stored as unreliable if too much of its mean is kvctl's own overhead.
      isMeanUnreliable: phase.is_unreliable === true || omitsTimeouts(phase) || !isRowReliable(load, phase.from_ms),
    };
  });
}

/**
 * Returns one measurement for each stored row of the load, without its phases. It is used for a load that has no timeline, and for the
 * loads of a long sweep. Only a split load without a timeline has several rows here, because the loads of a sweep are never split.
 */
function wholeLoadMeasurements(load: LabelledLoad): LoadMeasurement[] {
  const timedOut = load.timeline === undefined ? 0 : timeoutsIn(load.timeline);
  return load.rows.map((row) => ({
    ...toMeasurement(row),
    ...loadFields(load, load.timeline?.outages ?? []),
    // Metrics such as the rate are read from `wholeRow`. A load with phases gets none, because its overall rate describes no phase.
    wholeRow: load.timeline === undefined ? row : undefined,
    phase: null,
    // These are the `events` that begin a phase, when they began, and when they had taken effect. No event begins a whole load.
    from_ms: 0,
    done_ms: 0,
    events: [],
    leader: load.firstLeader,
    down: row.conditions.down,
    unreplicated: row.unreplicated,
    timed_out: timedOut,
    p95_ms: row.p95_latency_ms,
    isMeanUnreliable: row.verdict !== 'ok',
  }));
}

/** `outages` are those that began in the measurement. */
function loadFields(load: LabelledLoad, outages: readonly Outage[]) {
  const unended = outages.find((outage) => outage.ended_in === null);
  const longest = outages.toSorted((a, b) => a.ms - b.ms).at(-1);
  const worstOutage = unended ?? longest;
  return {
    load,
    conditions: load.conditions,
    readsAtFollowers: load.rows.some(mayHaveStaleReads),
    outages,
    outage: worstOutage && { ms: worstOutage.ms, is_over: worstOutage.ended_in !== null },
    isInLoadWithOutage: Boolean(load.timeline?.outages.length),
  } satisfies Partial<LoadMeasurement>;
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

export function beginsLoad({ phase }: LoadMeasurement): boolean {
  return phase === null || phase === 0;
}

export function endsLoad({ phase, load }: LoadMeasurement): boolean {
  return phase === null || phase + 1 === load.timeline?.phases.length;
}
