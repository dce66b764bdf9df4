/**
 * Decides which figures differ between any two lines of a table. These get their optional columns, and are the candidates for the
 * headline.
 *
 * A difference must be beyond chance, and must hold for every value that a bound allows.
 */

import { FIGURE_NAMES, FIGURES, type FigureName, readingsOf } from '../../analysis/metrics/figures.ts';
import type { Line, Reading } from '../../analysis/metrics/line.ts';
import { withContinuityCorrection, zAmong } from '../../analysis/metrics/noise.ts';

export interface NotableFigure<Of extends Line> {
  readonly name: FigureName;
  /** Of the lines that have one, in their order. */
  readonly readings: readonly Reading<Of>[];
  readonly isHarmful: boolean;
  readonly isDiffering: boolean;
  /** Returns true if `high` exceeds `low` by more than noise. */
  readonly exceeds: (high: Reading, low: Reading) => boolean;
}

/** Returns the figures that show a harm or differ between these lines, and those whose equal values are a result. */
export function notableFigures<Of extends Line>(lines: readonly Of[]): NotableFigure<Of>[] {
  return FIGURE_NAMES.flatMap((name) => {
    const { isMirror, isAsked } = FIGURES[name];
    const figure = compareLines(name, lines);
    const measured = figure.readings.map(({ line }) => line);
    if (measured.length === 0 || isMirror?.(measured)) return [];
    return figure.isHarmful || figure.isDiffering || isAsked?.(lines) ? figure : [];
  });
}

export function compareLines<Of extends Line>(name: FigureName, lines: readonly Of[]): NotableFigure<Of> {
  const { isHarm = false, isBeyondNoise } = FIGURES[name];
  const readings = readingsOf(FIGURES[name], lines);
  const z = zAmong(readings.length);
  const exceeds = (high: Reading, low: Reading): boolean => {
    const greatest = atMost(low);
    return high.value > greatest.value && isBeyondNoise(withContinuityCorrection(high), greatest, z);
  };
  return {
    name,
    readings,
    isHarmful: isHarm && readings.some(({ value }) => value > 0),
    isDiffering: readings.some((high) => readings.some((low) => exceeds(high, low))),
    exceeds,
  };
}

/** Returns the greatest value that the reading allows. The figures have only lower bounds. */
function atMost(reading: Reading): Reading {
  const { value, bound, counts } = reading;
  if (bound === null) return reading;
  const greatest = value + (bound.within ?? Number.POSITIVE_INFINITY);
  if (counts === undefined) return { ...reading, value: greatest };
  return { ...reading, value: greatest, counts: { ...counts, hits: Math.round(greatest * counts.trials) } };
}

/** Returns true for an outage that lasted until the end of its load. Its length only says how long that load was. */
export function isUnended({ line, value }: Reading): boolean {
  return line.outage?.is_over === false && line.outage.ms === value;
}
