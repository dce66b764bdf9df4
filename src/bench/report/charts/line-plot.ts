/**
 * Draws lines against a swept parameter, with their intervals, their values and the marks of failed writes.
 *
 * A *strong* line is a main result, and a *faint* line is background, such as a single run behind the mean of several runs.
 */

import type { SweptRow } from '../sweep.ts';
import { CAVEAT_MARK, THIN_MARK } from '../tables/table.ts';
import { fromZero } from './axes.ts';
import { barPlot } from './bars.ts';
import { type ChartSpec, COLOR, COLORS, lineColor, type Panel, TEXT, textColor } from './chart.ts';
import {
  type ChartCurve,
  type ChartPoint,
  curveLayers,
  edgeLabels,
  endLabels,
  errorBars,
  type FailedRow,
  hollowPoints,
  type Plot,
  pointLabels,
} from './curves.ts';
import { areApart, centredBox, isRightOfAxis } from './label-room.ts';
import { type Swept, type SweptAxis, sweptAxis } from './swept-axis.ts';

/** Height of the marks of failed writes, in px. */
const FAILURES_HEIGHT = 18;
/** Distance between the crosses of several lines at one value, in px. */
const CROSS_PITCH = 11;

/** Stores and other categories get bars, because a line would suggest values between them. */
export function sweptPlot(facts: Swept<SweptRow>, plot: Plot): Panel['draw'] {
  return hasNumbers(facts) ? linePlot(facts, plot) : barPlot(facts, plot);
}

function hasNumbers({ rows }: Pick<Swept, 'rows'>): boolean {
  return rows.every(({ x }) => typeof x === 'number');
}

export function intervalLegend(facts: Pick<Swept, 'rows'>): string {
  return `${hasNumbers(facts) ? 'bars' : 'whiskers'}: 95 % interval of the mean`;
}

function linePlot(facts: Swept<SweptRow>, { axis, series, intervals, failures, ...format }: Plot): Panel['draw'] {
  const values = series.flatMap(({ points }) => points.map((point) => point.y));
  const y = fromZero([...values, ...intervals.flat().map(({ high }) => high)], axis);
  const failing = failures.flat();
  const strong = series.filter(({ style }) => style === 'strong');
  const named = series.filter(({ style }) => style !== 'faint');
  return (width, height) => {
    const x = sweptAxis(facts, width);
    const plot = { ...format, top: y.top, height, foot: failing.length > 0 ? FAILURES_HEIGHT : 0, xValues: facts.rows.map((row) => row.x) };
    return {
      encoding: { x: x.encoding, y: y.encoding },
      layer: [
        ...curveLayers(series),
        ...intervals.flatMap((bars, index) => (bars.length === 0 ? [] : errorBars(bars, lineColor(index)))),
        ...hollowPoints(
          pointsWhere(strong, ({ bound }) => bound !== undefined),
          'triangle-up',
        ),
        ...markedPoints(named),
        // The values of several lines would overlap.
        ...(strong.length === 1 ? strong.map(({ points, color }) => pointLabels(points, color, plot, x)) : []),
        ...(strong.length === 1 ? endLabels(named, plot) : edgeLabels(named, plot)),
        ...(failing.length === 0 ? [] : [failures.length === 1 ? failureMarks(failing, x) : failureCrosses(failures)]),
      ],
    };
  };
}

/** Returns points in the colours of their lines. */
function pointsWhere(curves: readonly ChartCurve[], isWanted: (point: ChartPoint) => boolean | undefined): ChartPoint[] {
  return curves.flatMap(({ points, color }) => points.filter(isWanted).map((point) => ({ ...point, color })));
}

/** A thin percentile is a square, and an unreliable point is hollow. Lines in the background get only small squares. */
function markedPoints(curves: readonly ChartCurve[]): ChartSpec[] {
  const { strong = [], others = [] } = Object.groupBy(curves, ({ style }) => (style === 'strong' ? 'strong' : 'others'));
  const withMark = (signs: string): ChartPoint[] => pointsWhere(strong, ({ mark }) => mark === signs);
  const squares = (values: readonly ChartPoint[], size: number): ChartSpec[] =>
    values.length === 0 ? [] : [{ data: { values }, mark: { type: 'square', opacity: 1, size }, encoding: { color: COLOR } }];
  const thinInBackground = pointsWhere(others, ({ mark }) => mark?.includes(THIN_MARK));
  return [
    ...squares(thinInBackground, 36),
    ...squares(withMark(THIN_MARK), 150),
    ...hollowPoints(withMark(THIN_MARK + CAVEAT_MARK), 'square'),
    ...hollowPoints(withMark(CAVEAT_MARK), 'circle'),
  ];
}

/** Draws a cross at the bottom of the plot for each row with failed requests, in the colour of its line. */
function failureCrosses(lines: readonly (readonly FailedRow[])[]): ChartSpec {
  const crosses = lines.flatMap((rows, index) => rows.map(({ x }) => ({ x, y: 0, text: '×', color: textColor(lineColor(index)) })));
  const values = [...Map.groupBy(crosses, ({ x }) => x).values()].flatMap((same) =>
    same.map((cross, index) => ({ ...cross, dx: (index - (same.length - 1) / 2) * CROSS_PITCH })),
  );
  return {
    data: { values },
    mark: { type: 'text', baseline: 'bottom', dx: { expr: 'datum.dx' }, dy: -3, fontSize: 15, fontWeight: 'bold' },
    encoding: { ...TEXT, color: COLOR },
  };
}

/**
 * Draws a text like `× 3 failed` at the bottom of the plot for each row with failed writes, so that even a row without a latency is
 * visible. If the texts would overlap, only the crosses are drawn.
 */
function failureMarks(failing: readonly FailedRow[], { toPx }: SweptAxis): ChartSpec {
  // `dx` moves the text of a mark away from the labels of the vertical axis.
  const labels = failing.map(({ x, failed, requests }) => {
    const text = `× ${failed === requests ? 'all' : failed} failed`;
    const centred = centredBox(text, toPx(x));
    const dx = isRightOfAxis(centred) ? 0 : -centred.left;
    return { mark: { x, y: 0, text, dx }, box: { ...centred, left: centred.left + dx } };
  });
  const hasRoom = areApart(labels.map(({ box }) => box));
  const values = labels.map(({ mark }) => (hasRoom ? mark : { ...mark, text: '×', dx: 0 }));
  return {
    data: { values },
    mark: { type: 'text', color: COLORS.bad, baseline: 'bottom', dx: { expr: 'datum.dx' }, dy: -5, fontWeight: 'bold' },
    encoding: TEXT,
  };
}
