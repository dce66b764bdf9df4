/** Words where measurements were made, like `at quorum 2`, `in "crash"` or `after "kill n2"`. */

import { count, list } from '../../../lib/text.ts';
import { quorums } from '../format.ts';
import { whereClause } from '../loads/labels.ts';
import { type MeasurementPlace, type PlacedMeasurement, sweptValue } from '../loads/placed-measurement.ts';
import { nameValues } from '../sweep.ts';
import { type MeasurementSeries, withoutVariable } from './series.ts';

/** A sentence lists at most this many items, and otherwise gives only their number. The table has all items. */
export const MAX_LISTED = 4;

/** Leaves out the step if its name is empty. The result is empty for the only load of a run. */
export function describePlace(place: MeasurementPlace): string {
  const parts = [whereClause(place).trim(), describePhase(place)];
  if (place.afterMs !== null) parts.push(`after ${place.afterMs} ms`);
  return joinWords(parts);
}

function describePhase({ events }: MeasurementPlace): string {
  if (events === null) return '';
  const event = events.at(-1);
  return event === undefined ? 'at the start' : `after "${event}"`;
}

/** Returns the place that all measurements of a series have in common. */
export function sharedPlace({ measurements: [first], variable }: MeasurementSeries): MeasurementPlace {
  if (first === undefined) throw new Error('a series has no measurement');
  return withoutVariable(first.place, variable);
}

/**
 * Names some measurements of a series together: rows of a sweep, like `at delay 100 and 110 ms`, or the times of a `stale-reads` step,
 * like `after 0 and 50 ms`. It is not for a series of phases or steps.
 */
export function describeRows({ variable }: MeasurementSeries, rows: readonly PlacedMeasurement[]): string {
  const places = rows.map(({ place }) => place);
  if (variable.kind !== 'parameter') return `after ${list(places.map(({ afterMs }) => `${afterMs}`))} ms`;
  const values = places.map((place) => sweptValue(place, variable.parameter));
  const numbers = values.map(Number);
  if (variable.parameter === 'quorum' && numbers.every(Number.isInteger)) return `at ${quorums(numbers)}`;
  return values.length > MAX_LISTED ? `in ${count(values.length, 'row')}` : `at ${nameValues(variable.parameter, values)}`;
}

export function joinWords(parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join(' ');
}
