/** The figures of a row as charts draw them. A share is drawn in %. */

import { FIGURES, type Figure } from '../../analysis/metrics/figures.ts';
import { lineOfRow } from '../../analysis/metrics/line.ts';
import { figure, latencyText, ms } from '../format.ts';
import type { SweptRow } from '../sweep.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import type { Point } from './series.ts';

interface Measurement {
  /** In the unit of the figure's axis. */
  readonly value: number;
  /** True if the value is a lower bound. */
  readonly isOpen: boolean;
  readonly isUnreliable: boolean;
  /** What a reader needs besides the value, like `n4, down`. */
  readonly note: string | null;
}

/** Returns null if the row lacks the figure. */
export function measure(row: SweptRow, entry: Figure): Measurement | null {
  const line = lineOfRow(row);
  const reading = entry.read(line);
  if (reading === null) return null;
  const isOfAwayFollower = entry === FIGURES.lag && line.lag?.away !== undefined;
  return {
    value: entry.unit === 'share' ? 100 * reading.value : reading.value,
    isOpen: reading.bound !== null,
    isUnreliable: reading.isUnreliable === true,
    note: isOfAwayFollower ? `${line.lag?.node}, ${line.lag?.away}` : null,
  };
}

/** Formats the value of a `Measurement`. The axis has the unit of a rate. */
export function formatOf({ unit, isLatency }: Figure): (value: number) => string {
  if (unit === 'share') return (value) => `${figure(value)} %`;
  if (unit === 'ms') return isLatency ? latencyText : ms;
  return unit === 'count' ? String : figure;
}

/** Returns the legend for the notes of these rows, like `Greatest lag of a follower: n4, down`. */
export function noteLegend(rows: readonly SweptRow[], entry: Figure): string[] {
  const notes = new Set(rows.flatMap((row) => measure(row, entry)?.note ?? []));
  return notes.size === 0 ? [] : [`${entry.title}: ${[...notes].join('; ')}`];
}

/** The layers of all line charts read the vertical position from `ms`, whatever its unit is. */
export function pointOf(row: SweptRow, entry: Figure): Point | null {
  const measured = measure(row, entry);
  if (measured === null) return null;
  return { x: row.x, ms: measured.value, isOpen: measured.isOpen, mark: measured.isUnreliable ? CAVEAT_MARK : '' };
}
