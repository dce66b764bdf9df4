/**
 * Draws lines against a swept parameter, with their intervals, their values and the marks of failed writes.
 *
 * A *strong* line is a main result, and a *faint* line is background, such as a single run behind the mean of several runs.
 */

import type { SweptRow } from '../sweep.ts';
import type { SweepFacts } from '../sweep-analysis.ts';
import { fromZero } from './axes.ts';
import { barPlot } from './bars.ts';
import { type ChartSpec, COLORS, lineColor, type Panel, TEXT } from './chart.ts';
import {
  type ChartCurve,
  type ChartPoint,
  curveLayers,
  edgeLabels,
  endLabels,
  errorBars,
  hollowPoints,
  type Plot,
  pointLabels,
} from './curves.ts';
import { areApart, centredBox, isRightOfAxis } from './label-room.ts';
import { type Swept, type SweptAxis, sweptAxis } from './swept-axis.ts';

/** Height of the marks of failed writes, in px. */
const FAILURES_HEIGHT = 18;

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

function linePlot(facts: Swept<SweptRow>, { axis, series, intervals, marksFailures, ...format }: Plot): Panel['draw'] {
  const values = series.flatMap(({ points }) => points.map((point) => point.y));
  const y = fromZero([...values, ...intervals.flat().map(({ high }) => high)], axis);
  const failing = marksFailures ? facts.rows.filter(({ fails }) => fails > 0) : [];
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
        ...hollowPoints(marked(strong, 'bound'), 'triangle-up'),
        ...hollowPoints(marked(strong, 'mark'), 'circle'),
        // The values of several lines would overlap.
        ...(strong.length === 1 ? strong.map(({ points, color }) => pointLabels(points, color, plot, x)) : []),
        ...(strong.length === 1 ? endLabels(named, plot) : edgeLabels(named, plot)),
        ...(marksFailures ? [failureMarks(failing, x)] : []),
      ],
    };
  };
}

/** Returns the points that are bounds, or not reliable (`mark`), in the colours of their lines. */
function marked(curves: readonly ChartCurve[], sign: 'bound' | 'mark'): ChartPoint[] {
  return curves.flatMap(({ points, color }) => points.filter((point) => point[sign]).map((point) => ({ ...point, color })));
}

/** Explains the crosses of failed writes, which lose their words in a crowded plot. */
export function failureLegend({ rows }: Pick<SweepFacts, 'rows'>): string[] {
  return rows.some((row) => row.fails > 0) ? ['× writes failed'] : [];
}

/**
 * Draws a text like `× 3 failed` at the bottom of the plot for each row with failed writes, so that even a row without a latency is
 * visible. If the texts would overlap, only the crosses are drawn.
 */
function failureMarks(failing: SweepFacts['rows'], { toPx }: SweptAxis): ChartSpec {
  // `dx` moves the text of a mark away from the labels of the vertical axis.
  const labels = failing.map(({ x, fails, requests }) => {
    const text = `× ${fails === requests ? 'all' : fails} failed`;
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
