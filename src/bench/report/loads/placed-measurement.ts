/** A measurement (a row, a phase, or the reads at one time) with its place in the run, by which the headline names it. */

import type { Conditions } from '../../analysis/conditions.ts';
import type { Measurement } from '../../analysis/metrics/measurement.ts';
import type { Parameter } from '../../analysis/schemas/result-schema.ts';

/** Where in the run a measurement was made. */
export interface MeasurementPlace {
  /** The name of its step. */
  readonly step: string;
  /** The values that its step sweeps, like `{ delay: '100', quorum: '2' }`; none for a single load. */
  readonly swept: Conditions;
  /**
   * For a phase, the events of its load so far, like `['kill n2', 'kill n4']`. The last one began it, and the first phase has none.
   * Null for a whole load.
   */
  readonly events: readonly string[] | null;
  /** For the reads of a `stale-reads` step, their time after the acknowledgement; otherwise null. */
  readonly afterMs: number | null;
}

export interface PlacedMeasurement extends Measurement {
  readonly place: MeasurementPlace;
  /** The event that alone distinguishes it from the previous phase or load; absent if there is none, or if several things changed. */
  readonly event?: string | undefined;
}

/** Returns the value as the scenario file has it; empty if the step does not sweep this parameter. */
export function sweptValue({ swept }: MeasurementPlace, parameter: Parameter): string {
  const values: Partial<Record<Parameter, string | null | undefined>> = swept;
  return values[parameter] ?? '';
}
