/** Chooses the scale of a plot's horizontal axis. Vega-Lite draws the axis, and leaves out the labels that have no room. */
import { exactPercent } from '../../../lib/units.ts';
import { type ChartSpec, SIZES, widthOf, wrapToWidth } from './chart.ts';
import type { Point } from './point.ts';
import { shortLabels } from './short-labels.ts';

export interface XAxis {
  readonly title: string;
  /** Follows a position in the description of the chart, like ` ms`. */
  readonly unit?: string;
  /** True if the positions are fractions, which are shown as percentages. */
  readonly isFraction?: boolean;
  /** The values that were swept; by default the positions of all points. Empty if the positions were measured. */
  readonly ticks?: readonly number[];
}

export function positionText(x: Point['x'], { isFraction }: XAxis): string {
  return isFraction && typeof x === 'number' ? exactPercent(x) : `${x}`;
}

type Positioned = readonly Pick<Point, 'x'>[];

interface Scaled {
  /** The encoding. */
  readonly x: ChartSpec;
  /** Returns the distance of a position from the left edge of the plot. */
  readonly toPx: (x: Point['x']) => number;
}

/** Room before the first and after the last value, as a fraction of the width. */
const MARGIN = 0.085;
/** How far the title may reach beyond the plot, in px. */
const TITLE_OVERHANG = 140;
/** A scale does not suit the values if their smallest gap is less than this fraction of the mean gap. */
const MIN_EVENNESS = 0.25;

/**
 * Returns the first scale that keeps the swept values apart: a linear one (1, 2, 4), or a logarithmic one (0, 1, 10, 100). If neither
 * does (1, 2, 100, 101), they stand at equal distances.
 */
export function numberAxis(points: Positioned, { title, ticks, isFraction }: XAxis, width: number): Scaled {
  const positions = ascending(points.map(({ x }) => Number(x)));
  const swept = ticks === undefined ? positions : ascending(ticks);
  const constant = (swept.find((value) => value > 0) ?? 1) / (swept[0] === 0 ? 1 : 1000);
  const domain = [Math.min(swept[0] ?? 0, positions[0] ?? 0), positions.at(-1) ?? 0];
  const linear = { scale: { domain, nice: false, zero: false }, remark: '', place: (value: number) => value };
  const logarithmic = {
    scale: { ...linear.scale, type: 'symlog', constant },
    remark: '; logarithmic axis',
    place: (value: number) => Math.log1p(value / constant),
  };
  const even = { scale: { type: 'point', domain: swept }, remark: '; not to scale', place: (value: number) => swept.indexOf(value) };
  const suitable = [linear, logarithmic].find(({ place }) => areApart(swept.map(place)));
  const { scale, remark, place } = suitable ?? (ticks === undefined ? even : logarithmic);
  const margin = Math.round(MARGIN * width);
  const inner = width - 2 * margin;
  const isEven = scale === even.scale;
  // The padding of a scale with equal distances counts in these distances.
  const padding = isEven ? (margin * (swept.length - 1)) / inner : margin;
  const [low = 0, high = 0] = domain.map(place);
  const axis = {
    title: wrapToWidth(title + remark, width + TITLE_OVERHANG),
    ...(swept.length > 0 ? { values: swept } : { tickCount: 5 }),
    ...{ format: ',.12~r', labelAngle: 0, labelPadding: 9 },
    ...(isFraction && { labelExpr: "format(100 * datum.value, '.12~r') + ' %'" }),
  };
  return {
    x: { field: 'x', type: isEven ? 'ordinal' : 'quantitative', scale: { ...scale, padding }, axis },
    toPx: (x) => margin + inner * (high === low ? 0.5 : (place(Number(x)) - low) / (high - low)),
  };
}

function ascending(numbers: readonly number[]): number[] {
  return [...new Set(numbers)].sort((a, b) => a - b);
}

/** The smallest gap must also leave room for a point in a chart's file, unless all gaps are equal. */
function areApart(places: readonly number[]): boolean {
  const gaps = places.slice(1).map((place, index) => place - (places[index] as number));
  const smallest = Math.min(...gaps) / gaps.reduce((sum, gap) => sum + gap, 0);
  const evenness = smallest * gaps.length;
  return gaps.length === 0 || evenness > 0.99 || (evenness >= MIN_EVENNESS && smallest * SIZES.file.width >= 20);
}

/** The most lines of a horizontal label, and the most characters of a slanted one. */
const MAX_LINES = 3;
const MAX_SLANTED = 24;

/** Returns an axis with a band of `pitch` px for each position. Slanted labels leave the fraction `heightLeft` of the height to the plot. */
export function bandAxis(points: Positioned, xAxis: XAxis, width: number): Scaled & { pitch: number; heightLeft: number } {
  const positions = [...new Set(points.map(({ x }) => x))];
  const isNumeric = positions.every((x) => typeof x === 'number');
  const domain = isNumeric ? ascending(positions as number[]) : positions;
  const pitch = width / Math.max(1, domain.length);
  const texts = domain.map((x) => positionText(x, xAxis));
  const wrapped = texts.map((text) => (isNumeric ? [text] : wrapToWidth(text, pitch)));
  const isSlanted = !isNumeric && wrapped.some((lines) => lines.length > MAX_LINES || lines.some((line) => widthOf(line) > pitch));
  const labels = isSlanted ? shortLabels(texts, MAX_SLANTED) : wrapped;
  const axis = {
    title: wrapToWidth(xAxis.title, width + TITLE_OVERHANG),
    labelExpr: `${JSON.stringify(labels)}[indexof(${JSON.stringify(domain)}, datum.value)]`,
    // Vega-Lite compares upright boxes, which overlap although slanted labels do not.
    ...(isSlanted ? { labelAngle: -45, labelOverlap: false, values: everyNth(domain, Math.ceil(18 / pitch)) } : { labelAngle: 0 }),
  };
  const x = { field: 'x', type: 'ordinal', scale: { type: 'band', domain, padding: 0 }, axis };
  return { x, pitch, heightLeft: isSlanted ? 0.7 : 1, toPx: (position) => (domain.indexOf(position) + 0.5) * pitch };
}

function everyNth<Item>(items: readonly Item[], n: number): Item[] {
  return items.filter((_, index) => index % n === 0);
}
