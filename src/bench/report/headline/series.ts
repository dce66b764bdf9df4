/**
 * Arranges the measurements of an experiment in series. A sentence compares only within a series. In this sweep, each line and each column
 * is a series, and a diagonal is none:
 *
 *               start    kill n2    kill n4
 *   quorum 1     128   →   762    →   711
 *                 │         │          │
 *   quorum 2     140   →   790    →   805
 */

import type { Parameter } from '../../analysis/schemas/result-schema.ts';
import { type MeasurementPlace, type PlacedMeasurement, sweptValue } from '../loads/placed-measurement.ts';
import { numberOnAxis } from '../sweep.ts';

/** The one thing in which the measurements of a series differ. */
export type Variable =
  | { readonly kind: 'parameter'; readonly parameter: Parameter }
  | { readonly kind: 'phase' }
  | { readonly kind: 'step' }
  /** The time of a read after the acknowledgement, in a `stale-reads` step. */
  | { readonly kind: 'time' };

/**
 * Measurements whose places differ in only one thing, the `variable`: the phase of a load, the step, a swept parameter, or the time of a
 * read after its write.
 */
export interface MeasurementSeries {
  readonly variable: Variable;
  readonly measurements: readonly PlacedMeasurement[];
  /** False for the rows of a sweep whose values are no numbers, such as stores. */
  readonly isOrdered: boolean;
}

/** Returns for each variable the series along it. A variable that has only one value is left out. */
export function findSeries(measurements: readonly PlacedMeasurement[]): MeasurementSeries[][] {
  const parameters = new Set(measurements.flatMap(({ place }) => Object.keys(place.swept) as Parameter[]));
  // The last parameter of a sweep is on the axis of its plot, so it comes first.
  const sweptVariables = [...parameters].reverse().map((parameter): Variable => ({ kind: 'parameter', parameter }));
  const variables: Variable[] = [...sweptVariables, { kind: 'phase' }, { kind: 'step' }, { kind: 'time' }];
  return variables.map((variable) => findSeriesAlong(variable, measurements)).filter((parallel) => parallel.length > 0);
}

function findSeriesAlong(variable: Variable, measurements: readonly PlacedMeasurement[]): MeasurementSeries[] {
  const groups = Map.groupBy(measurements, ({ place }) => JSON.stringify(withoutVariable(place, variable)));
  const comparable = [...groups.values()].filter(hasSeveralPlaces);
  return comparable.map((group) => toSeries(variable, group));
}

function hasSeveralPlaces(measurements: readonly PlacedMeasurement[]): boolean {
  return new Set(measurements.map(({ place }) => JSON.stringify(place))).size > 1;
}

/** Returns what a measurement has in common with the others of its series. */
export function withoutVariable(place: MeasurementPlace, variable: Variable): MeasurementPlace {
  switch (variable.kind) {
    case 'parameter':
      return { ...place, swept: Object.fromEntries(Object.entries(place.swept).filter(([name]) => name !== variable.parameter)) };
    case 'phase':
      return { ...place, events: null };
    case 'step':
      return { ...place, step: '' };
    case 'time':
      return { ...place, afterMs: null };
  }
}

/** Sorts the rows of a sweep by their values if these are numbers. Other measurements are in their order already. */
function toSeries(variable: Variable, measurements: readonly PlacedMeasurement[]): MeasurementSeries {
  if (variable.kind !== 'parameter') return { variable, measurements, isOrdered: true };
  const { parameter } = variable;
  const position = ({ place }: PlacedMeasurement): number => numberOnAxis(parameter, sweptValue(place, parameter));
  if (measurements.some((each) => Number.isNaN(position(each)))) return { variable, measurements, isOrdered: false };
  return { variable, measurements: measurements.toSorted((a, b) => position(a) - position(b)), isOrdered: true };
}
