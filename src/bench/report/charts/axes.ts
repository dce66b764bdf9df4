/** The axes of charts, and the positions of labels beside points. */
import type { Parameter } from '../../analysis/result-schema.ts';
import { PARAMETERS, type SweptRow } from '../sweep.ts';
import { fitted, onAxis, SIZE, UPRIGHT_TITLE } from './chart.ts';

/** The part of `Facts` that an axis needs. */
interface Swept {
  readonly rows: readonly SweptRow[];
  readonly result: { readonly sweep: { readonly parameter: Parameter } };
}

/** If the largest value is at least this many times the smallest, the axis is logarithmic. */
const LOGARITHMIC_FROM = 20;
/** If the highest bar takes more than this share of the axis, the figure on it would touch the text above the plot. */
const FULL = 0.9;
/** Distance between the labels of two categories, in px. */
const LABEL_GAP = 6;
/** Room for the label of a quorum of two digits, in px. */
const QUORUM_LABEL_PX = 26;
/** Font size of an axis' title, and how far it may reach beyond the plot, in px. */
const TITLE_SIZE = 11.5;
const TITLE_BEYOND = 120;

/**
 * Returns an axis with a tick at each value of the sweep. Numbers are placed by their distance, or by their ratio if they are far apart;
 * other values are placed side by side.
 * @param width width of the plot in px
 */
export function sweptAxis({ rows, result }: Swept, width: number): Readonly<Record<string, unknown>> {
  const { parameter } = result.sweep;
  const title = fitted(PARAMETERS[parameter].axis, width + TITLE_BEYOND, TITLE_SIZE);
  const values = rows.flatMap((row) => (typeof row.x === 'number' ? [row.x] : []));
  if (values.length < rows.length) {
    const domain = rows.map((row) => row.x);
    const labels = categoryLabels(width, domain.length);
    return {
      field: 'x',
      type: 'ordinal',
      sort: null,
      scale: { type: 'point', domain, padding: 0.5 },
      axis: { ...labels, title },
    };
  }
  return parameter === 'quorum' ? quorumAxis(values, width) : numberAxis(values, title);
}

/** The axis is linear, so that the model of uniform delays is a straight line. */
export function quorumAxis(quorums: readonly number[], width: number): Readonly<Record<string, unknown>> {
  const values = ascending(quorums);
  const title = fitted(PARAMETERS.quorum.axis, width + TITLE_BEYOND, TITLE_SIZE);
  return linearAxis(values, 0.3, { values: withRoom(values, width), format: 'd', title });
}

function numberAxis(numbers: readonly number[], title: string | string[]): Readonly<Record<string, unknown>> {
  const values = ascending(numbers);
  const [low, high] = [values[0] ?? 0, values.at(-1) ?? 0];
  const axis = { values, format: ',~f', title };
  if (low <= 0 || values.length < 3 || high / low < LOGARITHMIC_FROM) return linearAxis(values, 0, axis);
  const margin = (high / low) ** 0.06;
  return { field: 'x', type: 'quantitative', scale: { type: 'log', domain: [low / margin, high * margin], nice: false }, axis };
}

function linearAxis(values: readonly number[], leastMargin: number, axis: object): Readonly<Record<string, unknown>> {
  const [low, high] = [values[0] ?? 0, values.at(-1) ?? 0];
  const margin = Math.max(leastMargin, (high - low) * 0.06) || Math.abs(high) / 2 || 0.5;
  return { field: 'x', type: 'quantitative', scale: { domain: [low - margin, high + margin], nice: false, zero: false }, axis };
}

function ascending(numbers: readonly number[]): number[] {
  return [...new Set(numbers)].sort((a, b) => a - b);
}

/** Returns those of the ascending quorums whose labels have room on a linear axis. */
function withRoom(quorums: readonly number[], width: number): number[] {
  const leastStep = (QUORUM_LABEL_PX * ((quorums.at(-1) ?? 0) - (quorums[0] ?? 0))) / width;
  const shown: number[] = [];
  for (const quorum of quorums) if (quorum - (shown.at(-1) ?? Number.NEGATIVE_INFINITY) >= leastStep) shown.push(quorum);
  return shown;
}

/** Returns an axis with a band for each value, for bar charts. */
export function sweptBands({ rows, result }: Swept, width: number): Readonly<Record<string, unknown>> {
  const { parameter } = result.sweep;
  const domain = rows.map((row) => row.x);
  const shown = parameter === 'quorum' ? withRoom(ascending(rows.map(({ quorum }) => quorum)), width) : domain;
  const labels = shown.length < domain.length ? { labelAngle: 0, values: shown } : categoryLabels(width, domain.length);
  const title = parameter === 'quorum' ? 'write quorum k' : fitted(PARAMETERS[parameter].axis, width, TITLE_SIZE);
  return {
    field: 'x',
    type: 'ordinal',
    sort: null,
    scale: { domain, padding: 0 },
    axis: { ...labels, title },
  };
}

/** A text with a delay per node gets one line for each node, cut to the width of its category. */
function categoryLabels(width: number, n: number) {
  const labelExpr = `split(replace(datum.label, regexp(',(?=[^,=]*=)', 'g'), ';'), ';')`;
  return { labelAngle: 0, labelExpr, labelLimit: Math.max(20, width / Math.max(1, n) - LABEL_GAP) };
}

/**
 * Returns the width of the bars: `share` of their band, but with fewer than five bars no wider than five bars would be on a plot of the
 * usual width.
 */
export function barWidth(rows: readonly SweptRow[], share: number, width: number): Readonly<Record<string, unknown>> {
  return { width: { band: share * Math.min(1, (rows.length / 5) * (SIZE.width / width)) } };
}

/** Returns the same axis as fromZero, with room for a figure above the highest bar. */
export function fromZeroWithFigures(values: readonly number[], title: string, field: string): ZeroBased {
  const highest = Math.max(0, ...values);
  const hasRoom = highest <= FULL * roundUp(highest);
  return fromZero(hasRoom ? values : [highest / FULL], title, field);
}

/** Returns a vertical axis from zero to a round number above the largest value. */
export function fromZero(values: readonly number[], title: string, field = 'ms'): ZeroBased {
  const highest = Math.max(0, ...values);
  const top = roundUp(highest);
  // If nothing was measured, figures on the axis would suggest a scale.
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
 * values, and as near to them as possible by least squares. All numbers are in units of the axis. Takes O(n log n).
 *
 * Subtracting i gaps from the i-th position leaves only the constraint on the order, so this is an isotonic regression, solved by the pool
 * adjacent violators algorithm.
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
  const room = Math.max(0, top - (values.length - 1) * gap);
  const shifted = pools.flatMap(({ sum, size }) => new Array<number>(size).fill(Math.min(room, Math.max(0, sum / size))));
  const positions = new Array<number>(values.length);
  order.forEach(({ index }, i) => {
    positions[index] = (shifted[i] as number) + i * gap;
  });
  return positions;
}
