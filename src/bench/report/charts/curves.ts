/** Lines with their names and figures: the layers that the line charts share. */

import { BOUND_MARK, numberText } from '../format.ts';
import { spreadLabels } from './axes.ts';
import { type ChartSpec, COLOR, COLORS, TEXT } from './chart.ts';
import { LABEL_HEIGHT, type LabelBox, labelWidth, overlap } from './label-room.ts';
import type { SweptAxis } from './swept-axis.ts';

export interface ChartPoint {
  /** Position on the horizontal axis. */
  readonly x: number | string;
  readonly ms: number;
  /** True if the value is a lower bound. */
  readonly isOpen?: boolean;
  /** Follows the figure in its label. */
  readonly mark?: string;
}

export interface ChartCurve {
  /** Name at the right end of the line. The figure of the last point is added to it. */
  readonly label: string;
  readonly color: string;
  /** Points in the order of the axis. A series without points is not drawn. */
  readonly points: readonly ChartPoint[];
  /** `plain` is `thin` without points. */
  readonly style: 'strong' | 'thin' | 'plain' | 'faint' | 'dashed' | 'rings';
}

const STROKE = {
  strong: { strokeWidth: 2.5 },
  thin: { strokeWidth: 1.25 },
  plain: { strokeWidth: 1.25 },
  faint: { strokeWidth: 1, opacity: 0.3 },
  dashed: { strokeWidth: 1.75, strokeDash: [5, 4] },
} as const;
/** With more points than this, their figures would hide the line. */
const MAX_LABELLED = 8;
/** Shares of the axis. A line that falls by less than the first counts as flat; a point below the second has its label above it. */
const FLAT = 0.02;
const AT_FOOT = 0.07;
/** Distance between the baselines of two labels, in px. */
const LINE_HEIGHT = 15;

export function curveLayers(all: readonly ChartCurve[]): ChartSpec[] {
  return all
    .filter((series) => series.points.length > 0)
    .flatMap((series) => vegaMarks(series).map((mark) => ({ data: { values: series.points }, mark })));
}

function vegaMarks({ points, color, style }: ChartCurve): ChartSpec[] {
  // A ring stays visible around the point of a strong line.
  if (style === 'rings') return [{ type: 'point', opacity: 1, color, size: 150, strokeWidth: 1.5 }];
  const line = { type: 'line', color, ...STROKE[style] };
  if (style === 'faint') return [line, { type: 'point', filled: true, opacity: STROKE.faint.opacity, color, size: 16 }];
  if ((style === 'dashed' || style === 'plain') && points.length > 1) return [line];
  return [line, { type: 'point', filled: true, opacity: 1, color, size: style === 'strong' ? 64 : 22 }];
}

/** Covers points, each of which has a `color`, with hollow ones. */
export function hollowPoints(values: readonly ChartPoint[], shape: string): ChartSpec[] {
  const mark = { type: 'point', shape, fill: 'white', strokeWidth: 2.5, opacity: 1, size: 150 };
  return values.length === 0 ? [] : [{ data: { values }, mark, encoding: { stroke: COLOR } }];
}

/** Draws 95 % intervals as broad pale lines, from `ms` to `high`. */
export function intervalBars(values: readonly (ChartPoint & { readonly high: number })[]): ChartSpec {
  return {
    data: { values },
    mark: { type: 'rule', color: COLORS.measured, strokeWidth: 10, opacity: 0.28 },
    encoding: { y2: { field: 'high' } },
  };
}

/** Draws 95 % intervals as thin lines with a cap at `ms` and at `high`. */
export function errorBars(values: readonly (ChartPoint & { readonly high: number })[], color: string): ChartSpec[] {
  const ends = values.flatMap(({ x, ms, high }) => [ms, high].map((end) => ({ x, ms: end })));
  return [
    { data: { values }, mark: { type: 'rule', color }, encoding: { y2: { field: 'high' } } },
    { data: { values: ends }, mark: { type: 'point', shape: 'stroke', color, opacity: 1, size: 80, strokeWidth: 1 } },
  ];
}

export function pointText(point: ChartPoint, format: (value: number) => string): string {
  return `${point.isOpen ? BOUND_MARK : ''}${format(point.ms)}${point.mark ?? ''}`;
}

export interface PlotArea {
  readonly top: number;
  /** Height of the plot, in px. */
  readonly height: number;
  /** Height of a strip at the lower end that other labels take, in px; by default none. */
  readonly foot?: number;
  /** Positions on the horizontal axis, from left to right. */
  readonly places: readonly ChartPoint['x'][];
  /** Formats the value at the end of a line; by default as a number with three digits. */
  readonly formatValue?: (value: number) => string;
  /** Stands between the name and the figure; by default a space. */
  readonly separator?: string;
}

/** Puts the name of each series beside its last point. A series that ends before the others gets no name. */
export function endLabels(
  all: readonly ChartCurve[],
  { places, formatValue: figureOf = numberText, separator = ' ', ...plot }: PlotArea,
): ChartSpec[] {
  const ends = all.flatMap(({ points, label, ...line }) => {
    const end = points.at(-1);
    return end === undefined ? [] : [{ ...line, ...end, label: `${label}${separator}${pointText(end, figureOf)}`.trim() }];
  });
  const right = places.findLast((place) => ends.some((end) => end.x === place));
  return namesBeside(
    ends.filter((end) => end.x === right),
    plot,
  );
}

/** Puts the name of each series beside its last point, wherever the series ends. */
export function labelsAtEachEnd(all: readonly ChartCurve[], plot: PlotArea): ChartSpec[] {
  const byEnd = Map.groupBy(all, ({ points }) => points.at(-1)?.x);
  return [...byEnd.values()].flatMap((own) => endLabels(own, { ...plot, separator: ': ' }));
}

/** Writes a name to the right of each point, far enough apart to be read. */
export function namesBeside(
  points: readonly (ChartPoint & Omit<ChartCurve, 'points'>)[],
  { top, height, foot = 0 }: Pick<PlotArea, 'top' | 'height' | 'foot'>,
  dx = 12,
): ChartSpec[] {
  const lowest = foot === 0 ? 0 : ((foot + LINE_HEIGHT / 2) / height) * top;
  const aboveLowest = points.map((point) => point.ms - lowest);
  const positions = spreadLabels(aboveLowest, (LINE_HEIGHT / height) * top, top - lowest).map((position) => position + lowest);
  return points.map(({ x, label, color, style }, i) => ({
    data: { values: [{ x, ms: positions[i] }] },
    mark: {
      type: 'text',
      text: label,
      align: 'left',
      baseline: 'middle',
      dx,
      color,
      fontWeight: style === 'strong' ? 'bold' : 'normal',
    },
  }));
}

/** How far a figure may reach beyond the upper edge of the plot, and beyond the last point, in px. Other labels begin there. */
const BEYOND = { top: 6, right: 12 };

/**
 * Puts figures beside the points of a line, except the last one, which endLabels labels. A figure is left out if it has no room beside
 * the others.
 */
export function pointLabels(points: readonly ChartPoint[], color: string, plot: PlotArea, { toPx: placeOf }: SweptAxis): ChartSpec {
  const { top, height, foot = 0 } = plot;
  const labelled = points.length > MAX_LABELLED ? [] : points.slice(0, -1);
  const right = placeOf(points.at(-1)?.x ?? 0) + BEYOND.right;
  const taken: LabelBox[] = [];
  const hasRoom = (box: LabelBox): boolean => box.left >= 0 && box.left + box.width <= right && !taken.some((other) => overlap(box, other));
  const beside = labelled.flatMap((point, i) => {
    const text = pointText(point, numberText);
    const width = labelWidth(text);
    const [x, y] = [placeOf(point.x), height * (1 - point.ms / top)];
    const boxes = offsetsFor(point, points[i + 1] as ChartPoint, top, width).map(({ dx, dy }): LabelBox => {
      const upperEdge = Math.max(-BEYOND.top, Math.min(y + dy, height - foot - LABEL_HEIGHT));
      return { left: x + dx, top: upperEdge, width, height: LABEL_HEIGHT };
    });
    const box = boxes.find(hasRoom);
    if (box === undefined) return [];
    taken.push(box);
    return { ...point, text, dx: Math.round(box.left - x), dy: Math.round(box.top - y) };
  });
  return labelsBeside(beside, color, 'top');
}

/**
 * Returns the possible distances of a label from its point in px, the best first. The label stands above its point, on the side where the
 * line leaves room. Below, it would hide the model.
 */
function offsetsFor(point: ChartPoint, next: ChartPoint, top: number, width: number): { dx: number; dy: number }[] {
  const right = { dx: 7, dy: -16 };
  const left = { dx: -width - 2, dy: -19 };
  const middle = { dx: -10, dy: -22 };
  if (point.ms < top * AT_FOOT) return [middle, left, right];
  const isFalling = next.ms < point.ms - top * FLAT;
  return isFalling ? [right, middle, left] : [left, middle, right];
}

/** Draws bold labels with a white edge, so that they stand out from lines behind them. `dx` and `dy` are in px. */
export function labelsBeside(
  values: readonly { readonly text: string; readonly dx: number; readonly dy: number }[],
  color: string,
  baseline: 'top' | 'middle',
): ChartSpec {
  const offset = { dx: { expr: 'datum.dx' }, dy: { expr: 'datum.dy' } };
  const mark = { type: 'text', align: 'left', baseline, ...offset, color, fontWeight: 'bold' };
  return {
    data: { values },
    encoding: TEXT,
    layer: [{ mark: { ...mark, color: 'white', stroke: 'white', strokeWidth: 5, strokeJoin: 'round' } }, { mark }],
  };
}
