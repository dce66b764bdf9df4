/** The vertical axes of charts, and the positions of labels beside points. swept-axis.ts has the horizontal axis of a sweep. */
import type { SweptRow } from '../sweep.ts';
import { onAxis, SIZE, UPRIGHT_TITLE } from './chart.ts';

/** If the highest bar takes more than this fraction of the axis, its label would touch the text above the plot. */
const MAX_BAR_FRACTION = 0.9;
const RAISED_TITLE_Y = -22;

/**
 * Returns the width of the bars. Each bar has a *band*, its equal part of the horizontal axis, and fills `bandFraction` of it. Few bars, or
 * a wide plot, would make the bars very broad, so none is wider than five bars would be on a plot of the usual width.
 */
export function barWidth(rows: readonly SweptRow[], bandFraction: number, width: number): Readonly<Record<string, unknown>> {
  return { width: { band: bandFraction * Math.min(1, (rows.length / 5) * (SIZE.width / width)) } };
}

/** Returns the same axis as fromZero, with room for a label above the highest bar. */
export function fromZeroWithLabelRoom(values: readonly number[], title: string, field: string, ceiling = Infinity): ZeroBased {
  const highest = Math.max(0, ...values);
  const hasRoom = highest <= MAX_BAR_FRACTION * roundUp(highest);
  const withRoom = hasRoom ? highest : highest / MAX_BAR_FRACTION;
  if (withRoom <= ceiling) return fromZero([withRoom], title, field);
  // The axis cannot grow, so the label stands above the plot, and the title moves up.
  return { top: ceiling, encoding: onAxis(field, [0, ceiling], { title, tickCount: 5, ...UPRIGHT_TITLE, titleY: RAISED_TITLE_Y }) };
}

/** Returns a vertical axis from zero to a round number above the largest value. */
export function fromZero(values: readonly number[], title: string, field = 'y'): ZeroBased {
  const highest = Math.max(0, ...values);
  const top = roundUp(highest);
  // If nothing was measured, numbers on the axis would suggest a scale.
  return { top, encoding: onAxis(field, [0, top], { title, tickCount: 5, labels: highest > 0, ...UPRIGHT_TITLE }) };
}

interface ZeroBased {
  readonly top: number;
  readonly encoding: Readonly<Record<string, unknown>>;
}

/** Returns the next larger of 1, 1.2, 1.5, 2, 2.5, 3, 4, 5, 6 and 8 times a power of ten; 1 for 0, so that an empty axis has a length. */
export function roundUp(value: number): number {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  const step = [1, 1.2, 1.5, 2, 2.5, 3, 4, 5, 6, 8, 10].find((candidate) => candidate * power >= value * (1 - 1e-9)) ?? 10;
  return step * power;
}

/** Into how many steps an axis is divided, by the leading digits of its end. All others get 5. */
const STEPS: ReadonlyMap<number, number> = new Map([
  [3, 3],
  [6, 3],
  [1.2, 4],
  [2, 4],
  [4, 4],
  [8, 4],
]);

/** Returns evenly spaced round values from 0 to `top`, which must come from roundUp. */
export function ticksTo(top: number): readonly number[] {
  const leading = Number((top / 10 ** Math.floor(Math.log10(top))).toPrecision(3));
  const steps = STEPS.get(leading) ?? 5;
  return Array.from({ length: steps + 1 }, (_, i) => Number(((top * i) / steps).toPrecision(6)));
}

/**
 * Returns positions for labels beside points of a vertical axis. They are between 0 and `top`, at least `gap` apart, in the order of the
 * values, and as near to them as possible by least squares. With a gap of 10, the values 50 and 52 get 46 and 56. All numbers are in units
 * of the axis. Takes O(n log n).
 *
 * It first subtracts i gaps from the i-th lowest value, so that the results only have to ascend. Neighbours that descend are merged into a
 * *pool*, whose members all get their mean (isotonic regression by "pool adjacent violators"). Then the gaps are added again.
 */
export function spreadLabels(values: readonly number[], gap: number, top: number): number[] {
  const order = values.map((value, index) => ({ value, index })).sort((a, b) => a.value - b.value);
  const pools: { sum: number; size: number }[] = [];
  order.forEach(({ value }, i) => {
    let pool = { sum: value - i * gap, size: 1 };
    for (let below = pools.at(-1); below !== undefined && below.sum / below.size > pool.sum / pool.size; below = pools.at(-1)) {
      pools.pop();
      pool = { sum: below.sum + pool.sum, size: below.size + pool.size };
    }
    pools.push(pool);
  });
  const highestAllowed = Math.max(0, top - (values.length - 1) * gap);
  const shifted = pools.flatMap(({ sum, size }) => {
    const meanOnAxis = Math.min(highestAllowed, Math.max(0, sum / size));
    return new Array<number>(size).fill(meanOnAxis);
  });
  const positions = new Array<number>(values.length);
  order.forEach(({ index }, i) => {
    positions[index] = (shifted[i] as number) + i * gap;
  });
  return positions;
}
