/**
 * The line chart of latency against the write quorum, or against another parameter of a sweep.
 *
 * `model_ms` follows from the configured delays, and `floor_ms` from the delays that this run drew. A row whose `verdict` is not `ok` has
 * an unreliable mean.
 */

import { isDisturbed } from '../../analysis/loads.ts';
import { marksOf } from '../../analysis/metrics/marks.ts';
import { toMeasurement } from '../../analysis/metrics/measurement.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { halfInterval } from '../../analysis/rows/row-values.ts';
import { actionLines, sweepCaption } from '../captions.ts';
import { describeTrend } from '../explain/latency.ts';
import { latencyText, ms } from '../format.ts';
import { withMarks } from '../metric-text.ts';
import { PARAMETERS } from '../sweep.ts';
import type { MeasuredRow, SweepFacts } from '../sweep-analysis.ts';
import { COLORS, type Panel } from './chart.ts';
import type { ChartCurve, ChartPoint, IntervalPoint } from './curves.ts';
import { intervalLegend, sweptPlot } from './line-plot.ts';
import { failedRows, failureLegend, markLegend, metricPoint } from './metric-points.ts';

const MEAN = rowMetric('mean');

/** `place` ends the title, like ` in "crash"`. */
export function latencyPanel(facts: SweepFacts, place = ''): Panel {
  const percentiles = percentileCurves(facts.measured);
  return {
    title: latencyTitle(facts, place),
    subtitle: [latencyCaption(facts, percentiles), ...actionLines(facts.rows)],
    alt: latencyAlt(facts),
    draw: drawLatency(facts, percentiles),
  };
}

/** Shows how much of the distance between mean and model is chance. Returns null without a model, or without the drawn delays. */
export function meanVsModel(facts: SweepFacts): Panel | null {
  const points = latencyPoints(facts.measured, (row) => (row.model_ms === null ? null : row.floor_ms));
  if (points.length === 0) return null;
  const drawn: ChartCurve = { label: 'delays', color: COLORS.text, style: 'rings', points };
  return {
    title: 'The mean, the model, and the delays that this run drew',
    subtitle: [latencyCaption(facts), ...actionLines(facts.rows), 'delays: what the drawn delays cost, without any overhead'],
    alt: `What the drawn delays cost. ${points.map((point) => `${point.x}: ${latencyText(point.y)}`).join('; ')}.`,
    draw: drawLatency(facts, [drawn]),
  };
}

/** Returns the conditions of the sweep, and a legend of the marks that `drawLatency` makes. */
function latencyCaption(facts: SweepFacts, background: readonly ChartCurve[] = []): string {
  const marks = markLegend([...meanPoints(facts.measured), ...background.flatMap(({ points }) => points)]);
  return [sweepCaption(facts.result), ...marks, ...failureLegend([failedRows(facts.rows, MEAN)], MEAN)].join(' · ');
}

/** Draws the mean over the model and the `background`. */
function drawLatency(facts: SweepFacts, background: readonly ChartCurve[]): Panel['draw'] {
  const mean: ChartCurve = { label: 'mean', color: COLORS.measured, style: 'strong', points: meanPoints(facts.measured) };
  const series = [...background, ...modelCurves(facts.measured), mean];
  const intervals = meanIntervals(facts.measured);
  const axis = intervals.length === 0 ? 'latency of a write, ms' : `latency of a write, ms (${intervalLegend(facts)})`;
  return sweptPlot(facts, { axis, series, intervals: [intervals], failures: [failedRows(facts.rows, MEAN)] });
}

/** Returns the 95 % interval of each mean that has one. With few writes it can reach below 0, and is cut off there. */
export function meanIntervals(measured: readonly MeasuredRow[]): IntervalPoint[] {
  const points: IntervalPoint[] = [];
  for (const { x, ci95_ms: interval } of measured) {
    if (interval !== null) points.push({ x, y: Math.max(0, interval[0]), high: interval[1] });
  }
  return points;
}

export function meanPoints(measured: readonly MeasuredRow[]): ChartPoint[] {
  return measured.flatMap((row) => metricPoint(row, MEAN) ?? []);
}

/** Returns a point for each row that has this latency. */
export function latencyPoints(rows: readonly MeasuredRow[], latencyOf: (row: MeasuredRow) => number | null): ChartCurve['points'] {
  return rows.flatMap((row) => {
    const latency = latencyOf(row);
    return latency === null ? [] : [{ x: row.x, y: latency }];
  });
}

function percentileCurves(rows: readonly MeasuredRow[]): ChartCurve[] {
  const pointsOf = (name: string): ChartPoint[] => rows.flatMap((row) => metricPoint(row, rowMetric(name)) ?? []);
  return [
    { label: 'p99', color: COLORS.quiet, style: 'plain', points: pointsOf('p99') },
    { label: 'p95', color: COLORS.tail, style: 'plain', points: pointsOf('p95') },
    { label: 'median', color: COLORS.kept, style: 'plain', points: pointsOf('median') },
  ];
}

export function modelCurves(rows: readonly MeasuredRow[], color: string = COLORS.model): ChartCurve[] {
  // A database may keep a table row locked while a commit waits. `row_locks_ms` is the estimated wait for such locks.
  const withLocks = latencyPoints(rows, (row) => (row.row_locks_ms === undefined ? null : (row.model_ms ?? 0) + row.row_locks_ms));
  return [
    { label: 'model', color, style: 'dashed', points: latencyPoints(rows, (row) => row.model_ms) },
    { label: 'with row locks', color, style: 'dashed', points: withLocks },
  ];
}

function latencyAlt(facts: SweepFacts): string {
  const points = facts.measured.map((row) => {
    const half = halfInterval(row);
    const model = row.model_ms === null ? '' : `, model ${ms(row.model_ms)}`;
    return `${facts.name([row])}: ${withMarks(ms(row.avg_latency_ms), marksOf(MEAN, toMeasurement(row)))}${half === null ? '' : ` ± ${ms(half)}`}${model}`;
  });
  const noun = PARAMETERS[facts.result.sweep.parameter].noun;
  return `Mean write latency against the ${noun}. ${points.length === 0 ? 'No write succeeded.' : `${points.join('; ')}.`}`;
}

/** The title states the trend only for a steady sweep of the quorum, and only if the trend does not rest on an unreliable mean. */
function latencyTitle(facts: SweepFacts, place: string): string {
  const title = `Latency by ${PARAMETERS[facts.result.sweep.parameter].noun}${place}`;
  const hasDisturbedLoad = facts.rows.some(({ load }) => isDisturbed(load));
  if (hasDisturbedLoad) return `${title}, over all phases of a row`;
  return facts.isQuorumSweep && !facts.isUnreliable ? describeTrend(facts) + place : title;
}
