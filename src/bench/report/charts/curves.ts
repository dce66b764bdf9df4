/** The curves of line charts as vega-lite layers: their lines, their intervals, their names and the labels of their points. */

import { type Bound, withBound } from '../../analysis/metrics/bound.ts';
import { numberText } from '../format.ts';
import { spreadLabels } from './axes.ts';
import { type ChartSpec, COLOR, COLORS, TEXT, textColor } from './chart.ts';
import { LABEL_HEIGHT, type LabelBox, labelWidth, overlap } from './label-room.ts';
import type { SweptAxis } from './swept-axis.ts';

export interface ChartPoint {
  /** Position on the horizontal axis. */
  readonly x: number | string;
  /** Position on the vertical axis, in the unit of this axis: a latency, a fraction, a rate or a count. */
  readonly y: number;
  /** Present if `y` is only a bound of the true value. */
  readonly bound?: Pick<Bound, 'side'>;
  /** The signs that follow the value in its label, like `?` for an unreliable one. */
  readonly mark?: string;
  /** Its label has these in place of the value. */
  readonly words?: string;
}

/** A row in which requests failed that the plotted value leaves out. */
export interface FailedRow {
  readonly x: ChartPoint['x'];
  readonly failed: number;
  readonly requests: number;
}

/** An interval from `y` to `high`. */
export interface IntervalPoint extends ChartPoint {
  readonly high: number;
}

export interface ChartCurve {
  /** Name at the right end of the line. The value of the last point is added to it. */
  readonly label: string;
  readonly color: string;
  /** Points in the order of the axis. A series without points is not drawn. */
  readonly points: readonly ChartPoint[];
  /**
   * `strong`, `thin` and `faint` are lines with points; `plain` and `dashed` are lines without points; `rings` are points without a line.
   */
  readonly style: 'strong' | 'thin' | 'plain' | 'faint' | 'dashed' | 'rings';
}

/** What is drawn against a swept parameter, as lines or as bars. */
export interface Plot {
  /** The title of the vertical axis. */
  readonly axis: string;
  /** The axis ends here at the latest, as that of a fraction does at 100 %. */
  readonly ceiling?: number;
  /** Later lines cover earlier ones. Faint lines get no name. */
  readonly series: readonly ChartCurve[];
  /** The 95 % intervals of each strong line. */
  readonly intervals: readonly (readonly IntervalPoint[])[];
  /** The rows of each strong line that get a cross. */
  readonly failures: readonly (readonly FailedRow[])[];
  /** Formats the value of a point; by default as a number with three digits. */
  readonly formatValue?: (value: number) => string;
}

const STROKE = {
  strong: { strokeWidth: 2.5 },
  thin: { strokeWidth: 1.25 },
  plain: { strokeWidth: 1.25 },
  faint: { strokeWidth: 1, opacity: 0.3 },
  dashed: { strokeWidth: 1.75, strokeDash: [5, 4] },
} as const;
/** For a copy of a text that is drawn behind it. */
const WHITE_EDGE = { color: 'white', stroke: 'white', strokeWidth: 5, strokeJoin: 'round' } as const;
/** With more points than this, their values would hide the line. */
const MAX_LABELLED_POINTS = 8;
/** A curve that falls by less than this fraction of the axis counts as flat. */
const MAX_FLAT_FALL = 0.02;
/** A point below this fraction of the axis has its label right above it. */
const NEAR_BOTTOM_FRACTION = 0.07;
/** Distance between the baselines of two labels, in px. */
const LINE_HEIGHT = 15;

export function curveLayers(curves: readonly ChartCurve[]): ChartSpec[] {
  return curves
    .filter((series) => series.points.length > 0)
    .flatMap((series) => vegaMarks(series).map((mark) => ({ data: { values: series.points }, mark })));
}

function vegaMarks({ points, color, style }: ChartCurve): ChartSpec[] {
  // A ring stays visible around the point of a strong line.
  if (style === 'rings') return [{ type: 'point', opacity: 1, color, size: 150, strokeWidth: 1.5 }];
  const line = { type: 'line', color, ...STROKE[style] };
  if (style === 'faint') return [line, { type: 'point', filled: true, opacity: STROKE.faint.opacity, color, size: 16 }];
  // A curve with a single point has no visible line, so it gets its point in every style.
  if ((style === 'dashed' || style === 'plain') && points.length > 1) return [line];
  return [line, { type: 'point', filled: true, opacity: 1, color, size: style === 'strong' ? 64 : 22 }];
}

/** Tell the lines of a legend apart without their colours. */
const SHAPES = ['circle', 'diamond', 'triangle-down', 'cross', 'triangle-right', 'triangle-left'] as const;

/** Draws strong lines whose names are in a legend, for lines that begin and end too close to each other for a name. */
export function legendLayers(curves: readonly ChartCurve[]): ChartSpec[] {
  const values = curves.flatMap(({ label, points }) => points.map(({ x, y }) => ({ x, y, label })));
  const legend = { title: null, orient: 'top', columns: 3, labelFontSize: 11.5, labelColor: COLORS.text, labelLimit: 0, offset: 26 };
  const byLabel = (range: readonly string[]): ChartSpec => {
    return { field: 'label', type: 'nominal', scale: { domain: curves.map(({ label }) => label), range }, legend };
  };
  return [
    ...curves.map(({ points, color }) => ({ data: { values: points }, mark: { type: 'line', color, ...STROKE.strong } })),
    {
      data: { values },
      mark: { type: 'point', filled: true, opacity: 1, size: 80 },
      encoding: { color: byLabel(curves.map(({ color }) => color)), shape: byLabel(SHAPES) },
    },
  ];
}

/** Covers points, each of which has a `color`, with hollow ones. */
export function hollowPoints(values: readonly ChartPoint[], shape: string): ChartSpec[] {
  const mark = { type: 'point', shape, fill: 'white', strokeWidth: 2.5, opacity: 1, size: 150 };
  return values.length === 0 ? [] : [{ data: { values }, mark, encoding: { stroke: COLOR } }];
}

/** Draws 95 % intervals as broad pale lines, from `y` to `high`. */
export function intervalBars(values: readonly IntervalPoint[]): ChartSpec {
  return {
    data: { values },
    mark: { type: 'rule', color: COLORS.measured, strokeWidth: 10, opacity: 0.28 },
    encoding: { y2: { field: 'high' } },
  };
}

/** Draws 95 % intervals as thin lines with a cap at `y` and at `high`. */
export function errorBars(values: readonly IntervalPoint[], color: string): ChartSpec[] {
  const ends = values.flatMap(({ x, y, high }) => [y, high].map((end) => ({ x, y: end })));
  return [
    { data: { values }, mark: { type: 'rule', color }, encoding: { y2: { field: 'high' } } },
    { data: { values: ends }, mark: { type: 'point', shape: 'stroke', color, opacity: 1, size: 80, strokeWidth: 1 } },
  ];
}

export function pointText(point: ChartPoint, format: (value: number) => string): string {
  return `${point.words ?? withBound(format(point.y), point.bound ?? null)}${point.mark ?? ''}`;
}

export interface PlotArea {
  /** Upper end of the vertical axis, in its unit. */
  readonly top: number;
  /** Height of the plot, in px. */
  readonly height: number;
  /** Height of a strip at the lower end that other labels take, in px; by default none. */
  readonly foot?: number;
  /** Positions on the horizontal axis, from left to right. */
  readonly xValues: readonly ChartPoint['x'][];
  /** Formats the value at the end of a line; by default as a number with three digits. */
  readonly formatValue?: (value: number) => string;
  /** Stands between the name and the value; by default a space. */
  readonly separator?: string;
}

/** Puts the name of each series beside its last point. A series that ends before the others gets no name. */
export function endLabels(
  curves: readonly ChartCurve[],
  { xValues, formatValue = numberText, separator = ' ', ...plot }: PlotArea,
): ChartSpec[] {
  const ends = curves.flatMap(({ points, label, ...line }) => {
    const end = points.at(-1);
    return end === undefined ? [] : [{ ...line, ...end, label: `${label}${separator}${pointText(end, formatValue)}`.trim() }];
  });
  const rightmostX = xValues.findLast((x) => ends.some((end) => end.x === x));
  const rightmostEnds = ends.filter((end) => end.x === rightmostX);
  return namesBeside(rightmostEnds, plot);
}

/** Puts the name of each series at the right edge, where it crosses no line, at the height of its last point. */
export function edgeLabels(curves: readonly ChartCurve[], { xValues, formatValue = numberText, ...plot }: PlotArea): ChartSpec[] {
  const x = xValues.at(-1) ?? 0;
  const ends = curves.flatMap(({ points, label, ...line }) => {
    const end = points.at(-1);
    if (end === undefined) return [];
    return [{ ...line, x, y: end.y, label: `${label}: ${pointText(end, formatValue)}${end.x === x ? '' : ` at ${end.x}`}` }];
  });
  return namesBeside(ends, plot);
}

/** Puts the name of each series beside its last point, wherever the series ends. */
export function labelsAtEachEnd(curves: readonly ChartCurve[], plot: PlotArea): ChartSpec[] {
  const byEnd = Map.groupBy(curves, ({ points }) => points.at(-1)?.x);
  return [...byEnd.values()].flatMap((curves) => endLabels(curves, { ...plot, separator: ': ' }));
}

/** Writes a name to the right of each point, far enough apart to be read. */
export function namesBeside(
  points: readonly (ChartPoint & Omit<ChartCurve, 'points'>)[],
  { top, height, foot = 0 }: Pick<PlotArea, 'top' | 'height' | 'foot'>,
  dx = 12,
): ChartSpec[] {
  // The names must stay above the strip of `foot` px, which other labels take. These values are in units of the vertical axis.
  const lowest = foot === 0 ? 0 : ((foot + LINE_HEIGHT / 2) / height) * top;
  const gap = (LINE_HEIGHT / height) * top;
  const aboveLowest = points.map((point) => point.y - lowest);
  const positions = spreadLabels(aboveLowest, gap, top - lowest).map((position) => position + lowest);
  return points.map(({ x, label, color, style }, i) => ({
    data: { values: [{ x, y: positions[i] as number }] },
    mark: {
      type: 'text',
      text: label,
      align: 'left',
      baseline: 'middle',
      dx,
      color: textColor(color),
      fontWeight: style === 'strong' ? 'bold' : 'normal',
    },
  }));
}

type PointLabel = ChartPoint & { readonly text: string; readonly dx: number; readonly dy: number };

/** How far a value may reach beyond the upper edge of the plot, and beyond the last point, in px. Other labels begin there. */
const MAX_OVERHANG_PX = { top: 6, right: 12 };

/**
 * Puts values beside the points of a line, except the last one, which endLabels labels. A value is left out if it has no room beside
 * the others.
 */
export function pointLabels(points: readonly ChartPoint[], color: string, plot: PlotArea, { toPx }: SweptAxis): ChartSpec {
  const { top, height, foot = 0, formatValue = numberText } = plot;
  const labelled = points.length > MAX_LABELLED_POINTS ? [] : points.slice(0, -1);
  const rightLimitPx = toPx(points.at(-1)?.x ?? 0) + MAX_OVERHANG_PX.right;
  // Vertical positions in px count downwards from the top of the plot.
  const lowestTopPx = height - foot - LABEL_HEIGHT;
  const taken: LabelBox[] = [];
  const labels: PointLabel[] = [];
  for (const [i, point] of labelled.entries()) {
    const text = pointText(point, formatValue);
    const width = labelWidth(text);
    const [x, y] = [toPx(point.x), height * (1 - point.y / top)];
    const candidates = candidateOffsets(point, points[i + 1] as ChartPoint, top, width).map(({ dx, dy }): LabelBox => {
      // A label is moved up to stay above the strip of `foot` px, and down if it reaches too far above the plot.
      const upperEdge = Math.max(-MAX_OVERHANG_PX.top, Math.min(y + dy, lowestTopPx));
      return { left: x + dx, top: upperEdge, width, height: LABEL_HEIGHT };
    });
    const box = candidates.find((candidate) => hasRoom(candidate, rightLimitPx, taken));
    if (box === undefined) continue;
    taken.push(box);
    labels.push({ ...point, text, dx: Math.round(box.left - x), dy: Math.round(box.top - y) });
  }
  return labelsBeside(labels, color, 'top');
}

function hasRoom(box: LabelBox, rightLimitPx: number, taken: readonly LabelBox[]): boolean {
  const isWithinLimits = box.left >= 0 && box.left + box.width <= rightLimitPx;
  return isWithinLimits && !taken.some((other) => overlap(box, other));
}

/**
 * Returns the possible distances of a label from its point in px, the best first. The label stands above its point, on the side where the
 * line leaves room. Below, it would hide the model.
 */
function candidateOffsets(point: ChartPoint, next: ChartPoint, top: number, width: number): { dx: number; dy: number }[] {
  const right = { dx: 7, dy: -16 };
  const left = { dx: -width - 2, dy: -19 };
  const middle = { dx: -10, dy: -22 };
  if (point.y < top * NEAR_BOTTOM_FRACTION) return [middle, left, right];
  const isFalling = next.y < point.y - top * MAX_FLAT_FALL;
  return isFalling ? [right, middle, left] : [left, middle, right];
}

/** Draws bold labels with a white edge, so that they stand out from lines behind them. `dx` and `dy` are in px. */
export function labelsBeside(values: readonly PointLabel[], color: string, baseline: 'top' | 'middle'): ChartSpec {
  const offset = { dx: { expr: 'datum.dx' }, dy: { expr: 'datum.dy' } };
  const mark = { type: 'text', align: 'left', baseline, ...offset, color: textColor(color), fontWeight: 'bold' };
  return {
    data: { values },
    encoding: TEXT,
    layer: [{ mark: { ...mark, ...WHITE_EDGE } }, { mark }],
  };
}
