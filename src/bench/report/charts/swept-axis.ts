/**
 * The horizontal axis of a sweep: where its values lie, and which of them get a label.
 *
 * `x` is the swept value of a row: a number, or a text such as `0-100`. The `pitch` is the distance between two neighbouring values in px.
 */
import { PARAMETERS, type SweptRow } from '../sweep.ts';
import { type ChartSpec, SIZE, wrapToWidth } from './chart.ts';
import { areApart, centredBox, keepLabelsThatFit, LABEL_HEIGHT, type LabelBox, labelWidth } from './label-room.ts';
import { shortLabels } from './short-labels.ts';

/** The part of `SweepFacts` that an axis needs. */
export interface Swept<Row = Pick<SweptRow, 'x'>> {
  readonly rows: readonly Row[];
  readonly result: { readonly sweep: { readonly parameter: keyof typeof PARAMETERS } };
}

type AxisValue = SweptRow['x'];

export interface SweptAxis {
  readonly encoding: ChartSpec;
  /** Returns the distance of a value from the left edge of the plot, in px. */
  readonly toPx: (value: AxisValue) => number;
  /** True if its labels are slanted, and so need more height. */
  readonly isSlanted?: boolean;
}

/** A scale does not suit the values if their smallest gap is less than this fraction of the mean gap. */
const MIN_EVENNESS = 0.25;
/** Least distance between two points on a plot of the usual width, in px. A point is 8 px wide, and a small plot half as wide. */
const MIN_GAP = 18;
/** From this ratio of the smallest gap to the mean gap on, values are evenly spaced. Putting them side by side would gain no room. */
const EVENLY_SPACED = 0.99;
/** Room before the first and after the last value, as a fraction of their distance. */
const MARGIN = 0.06;
/** Font size of an axis' title, and how far it may reach beyond the plot, in px. */
const TITLE_SIZE = 11.5;
const TITLE_BEYOND = 120;
/** Longest slanted label, in characters. */
const MAX_SLANTED = 24;
/** Least distance between two labels that are slanted by 45 degrees, in px. */
const SLANTED_PITCH = LABEL_HEIGHT * Math.SQRT2;
/** A text with a delay per node gets one line for each node. */
const BETWEEN_NODES = /,(?=[^,=]*=)/;

/**
 * Returns an axis for points. Numbers get the first scale that keeps them apart: a linear one (1, 2, 4), or a logarithmic one (1, 10, 100).
 * If neither does (0, 1, 100), they stand side by side at equal distances, as texts always do. Quorums always get a linear scale.
 * @param width width of the plot in px
 */
export function sweptAxis({ rows, result }: Swept, width: number): SweptAxis {
  const { parameter } = result.sweep;
  const titled = (remark: string) => wrapToWidth(PARAMETERS[parameter].axis + remark, width + TITLE_BEYOND, TITLE_SIZE);
  const values = [...new Set(rows.map(({ x }) => x))];
  const pointsAt = (domain: readonly AxisValue[], remark: string) =>
    sideBySide(domain, { type: 'point', padding: 0.5 }, titled(remark), width);
  if (!values.every((value) => typeof value === 'number')) return pointsAt(values, '');
  if (parameter === 'quorum') return quorumAxis(values, width);
  const numbers = ascending(values);
  if (suitLinearScale(numbers)) return numberAxis(numbers, linearScale(numbers, 0), titled(''), width);
  const suitLogarithmicScale = numbers.every((value) => value > 0) && suitLinearScale(numbers.map(Math.log));
  if (suitLogarithmicScale) return numberAxis(numbers, logarithmicScale(numbers), titled('; logarithmic axis'), width);
  return pointsAt(numbers, '; not to scale');
}

/** The axis is linear, so that the model of uniform delays is a straight line. */
export function quorumAxis(quorums: readonly number[], width: number, parameter: 'quorum' | 'read_quorum' = 'quorum'): SweptAxis {
  const values = ascending(quorums);
  return numberAxis(values, linearScale(values, 0.3), wrapToWidth(PARAMETERS[parameter].axis, width + TITLE_BEYOND, TITLE_SIZE), width);
}

/** Returns an axis with a band for each value, for bar charts. */
export function sweptBands({ rows, result }: Swept, width: number): SweptAxis {
  const { parameter } = result.sweep;
  const title = wrapToWidth(PARAMETERS[parameter].axis, width + TITLE_BEYOND, TITLE_SIZE);
  return sideBySide([...new Set(rows.map(({ x }) => x))], { type: 'band', padding: 0 }, title, width);
}

function ascending(numbers: readonly number[]): number[] {
  return [...new Set(numbers)].sort((a, b) => a - b);
}

/**
 * Returns true if a linear scale keeps these ascending numbers apart, as it does for 1, 2 and 4, but not for 1, 2 and 100. It ignores the
 * real width of the plot, so that all sizes of a chart have one scale.
 */
function suitLinearScale(numbers: readonly number[]): boolean {
  const gaps = numbers.slice(1).map((value, index) => value - (numbers[index] as number));
  if (gaps.length === 0) return true;
  const smallestOfRange = Math.min(...gaps) / gaps.reduce((sum, gap) => sum + gap);
  // The ratio of the smallest gap to the mean gap, which is 1 for evenly spaced numbers.
  const evenness = smallestOfRange * gaps.length;
  if (evenness >= EVENLY_SPACED) return true;
  if (evenness < MIN_EVENNESS) return false;

  const smallestPx = (smallestOfRange * SIZE.width) / (1 + 2 * MARGIN);
  return smallestPx >= MIN_GAP;
}

interface Scale {
  readonly spec: ChartSpec;
  /** Returns the position of a number, from 0 at the left edge to 1 at the right one. */
  readonly toFraction: (value: number) => number;
}

/** `values` are ascending. `leastMargin` is the least room before the first and after the last value, in the unit of the values. */
function linearScale(values: readonly number[], leastMargin: number): Scale {
  const [low, high] = [values[0] ?? 0, values.at(-1) ?? 0];
  let margin = Math.max(leastMargin, (high - low) * MARGIN);
  // A single value spans no range. Its margin is half of the value, or 0.5 if the value is 0.
  if (margin === 0) margin = high === 0 ? 0.5 : Math.abs(high) / 2;
  const [from, to] = [low - margin, high + margin];
  return { spec: { domain: [from, to], nice: false, zero: false }, toFraction: (value) => (value - from) / (to - from) };
}

function logarithmicScale(values: readonly number[]): Scale {
  const [low, high] = [values[0] ?? 1, values.at(-1) ?? 1];
  const margin = (high / low) ** MARGIN;
  const [from, to] = [low / margin, high * margin];
  return { spec: { type: 'log', domain: [from, to], nice: false }, toFraction: (value) => Math.log(value / from) / Math.log(to / from) };
}

function numberAxis(values: readonly number[], { spec, toFraction }: Scale, title: string | string[], width: number): SweptAxis {
  const toPx = (value: AxisValue): number => toFraction(Number(value)) * width;
  const axis = { ...numberLabels(values, toPx), title };
  return { encoding: { field: 'x', type: 'quantitative', scale: spec, axis }, toPx };
}

function sideBySide(domain: readonly AxisValue[], scale: ChartSpec, title: string | string[], width: number): SweptAxis {
  const pitch = width / Math.max(1, domain.length);
  const toPx = (value: AxisValue): number => (domain.indexOf(value) + 0.5) * pitch;
  const labels = domain.every((value) => typeof value === 'number') ? numberLabels(domain, toPx) : textLabels(domain, toPx, pitch);
  const encoding = { field: 'x', type: 'ordinal', sort: null, scale: { ...scale, domain }, axis: { ...labels, title } };
  return { encoding, toPx, isSlanted: labels['labelAngle'] !== 0 };
}

function numberLabels(values: readonly number[], toPx: SweptAxis['toPx']): ChartSpec {
  const textOf = (value: number): string => value.toLocaleString('en-US', { maximumSignificantDigits: 12 });
  const haveAllRoom = areApart(values.map((value) => centredBox(textOf(value), toPx(value))));
  // If each label gets the room of the longest, evenly spaced values keep evenly spaced labels.
  const longest = values.map(textOf).reduce((a, b) => (b.length > a.length ? b : a), '');
  const shown = haveAllRoom ? values : keepLabelsThatFit(values, (value) => centredBox(longest, toPx(value)));
  return { ...labelsAt(shown, shown.map(textOf)), labelAngle: 0 };
}

/** Labels that are wider than their categories are slanted. */
function textLabels(values: readonly AxisValue[], toPx: SweptAxis['toPx'], pitch: number): ChartSpec {
  const lines = values.map((value) => `${value}`.split(BETWEEN_NODES));
  if (lines.flat().every((line) => labelWidth(line) <= pitch)) return { ...labelsAt(values, lines), labelAngle: 0 };
  const texts = shortLabels(values.map(String), MAX_SLANTED);
  const boxOf = (value: AxisValue): LabelBox => ({ left: toPx(value), top: 0, width: SLANTED_PITCH, height: LABEL_HEIGHT });
  const shown = keepLabelsThatFit(values, boxOf);
  const labels = shown.map((value) => texts[values.indexOf(value)] as string);
  return { ...labelsAt(shown, labels), labelAngle: -45, labelAlign: 'right', labelBaseline: 'middle' };
}

/** Returns the fields of an axis that show exactly these labels. Without them, vega would round, cut and drop labels. */
function labelsAt(values: readonly AxisValue[], labels: readonly (string | string[])[]): ChartSpec {
  const labelExpr = `${JSON.stringify(labels)}[indexof(${JSON.stringify(values)}, datum.value)]`;
  return { values, labelExpr, labelLimit: 0, labelOverlap: false, labelFlush: false };
}
