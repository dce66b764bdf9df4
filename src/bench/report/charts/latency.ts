/** The line chart of latency against the write quorum, or against another parameter of a sweep. */

import { isDisturbed } from '../../analysis/loads.ts';
import { halfInterval } from '../../analysis/rows/row-figures.ts';
import { sweepCaption } from '../captions.ts';
import { describeTrend } from '../explain/latency.ts';
import { latencyText, ms } from '../format.ts';
import { PARAMETERS } from '../sweep.ts';
import type { Facts, MeasuredRow } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import { fromZero } from './axes.ts';
import { type ChartSpec, COLORS, type Panel, TEXT } from './chart.ts';
import { areApart, centredBox, isRightOfAxis } from './label-room.ts';
import { endLabels, errorBars, lines, type Point, pointLabels, type Series } from './series.ts';
import { type SweptAxis, sweptAxis } from './swept-axis.ts';

export function latencyPanel(facts: Facts): Panel {
  return {
    title: titleOf(facts),
    subtitle: [captionOf(facts)],
    alt: latencyAlt(facts),
    draw: (width, height) => drawLatency(facts, percentilesOf(facts.measured), width, height),
  };
}

/** Shows how much of the distance between mean and model is chance. Returns null without a model, or without the drawn delays. */
export function meanVsModel(facts: Facts): Panel | null {
  const points = pointsOf(facts.measured, (row) => (row.model_ms === null ? null : row.floor_ms));
  if (points.length === 0) return null;
  const drawn: Series = { label: 'delays', color: COLORS.text, style: 'rings', points };
  return {
    title: 'The mean, the model, and the delays that this run drew',
    subtitle: [captionOf(facts), 'rings: what the drawn delays cost, without any overhead'],
    alt: `What the drawn delays cost. ${points.map((point) => `${point.x}: ${latencyText(point.ms)}`).join('; ')}.`,
    draw: (width, height) => drawLatency(facts, [drawn], width, height),
  };
}

/** Returns the conditions of the sweep, and a legend of the marks that `drawLatency` makes. */
function captionOf(facts: Facts): string {
  const caveats = facts.measured.some(({ verdict }) => verdict !== 'ok') ? [`${CAVEAT_MARK} not reliable`] : [];
  return [sweepCaption(facts.result), ...caveats, ...failureLegend(facts)].join(' · ');
}

/** Draws the mean over the model and the `background`. */
function drawLatency(facts: Facts, background: readonly Series[], width: number, height: number): ChartSpec {
  const mean: Series = { label: 'mean', color: COLORS.measured, style: 'strong', points: meansOf(facts.measured) };
  const series = [...background, ...modelsOf(facts.measured), mean];
  const intervals = intervalsOf(facts.measured);
  const y = fromZero(
    [...series.flatMap(({ points }) => points.map((point) => point.ms)), ...intervals.map((each) => each.high)],
    intervals.length === 0 ? 'latency of a write, ms' : 'latency of a write, ms (bars: 95 % interval of the mean)',
  );
  const axis = sweptAxis(facts, width);
  const plot = { top: y.top, height, foot: failuresHeight(facts), places: facts.rows.map((row) => row.x) };
  return {
    encoding: { x: axis.encoding, y: y.encoding },
    layer: [
      ...lines(series),
      ...errorBars(intervals),
      pointLabels(mean.points, COLORS.measured, plot, axis),
      ...endLabels(series, plot),
      failureMarks(facts, axis),
    ],
  };
}

export function intervalsOf(measured: readonly MeasuredRow[]): (Point & { readonly high: number })[] {
  return measured.flatMap(({ x, ci95_ms: interval }) => (interval === null ? [] : { x, ms: Math.max(0, interval[0]), high: interval[1] }));
}

export function meansOf(measured: readonly MeasuredRow[]): Series['points'] {
  return measured.map(({ x, avg_latency_ms, verdict }) => ({ x, ms: avg_latency_ms, ...(verdict !== 'ok' && { mark: CAVEAT_MARK }) }));
}

function pointsOf(rows: readonly MeasuredRow[], latencyOf: (row: MeasuredRow) => number | null): Series['points'] {
  return rows.flatMap((row) => {
    const latency = latencyOf(row);
    return latency === null ? [] : [{ x: row.x, ms: latency }];
  });
}

function percentilesOf(rows: readonly MeasuredRow[]): Series[] {
  return [
    { label: 'p99', color: COLORS.quiet, style: 'plain', points: pointsOf(rows, (row) => row.p99_latency_ms) },
    { label: 'p95', color: COLORS.tail, style: 'plain', points: pointsOf(rows, (row) => row.p95_latency_ms) },
    { label: 'median', color: COLORS.kept, style: 'plain', points: pointsOf(rows, (row) => row.median_latency_ms) },
  ];
}

export function modelsOf(rows: readonly MeasuredRow[]): Series[] {
  const withLocks = pointsOf(rows, (row) => (row.row_locks_ms === undefined ? null : (row.model_ms ?? 0) + row.row_locks_ms));
  return [
    { label: 'model', color: COLORS.model, style: 'dashed', points: pointsOf(rows, (row) => row.model_ms) },
    { label: 'with row locks', color: COLORS.model, style: 'dashed', points: withLocks },
  ];
}

/** Height of the marks of failed writes, in px. */
const FAILURES_HEIGHT = 18;

/** Returns the height in px that `failureMarks` take. */
export function failuresHeight({ rows }: Facts): number {
  return rows.some((row) => row.fails > 0) ? FAILURES_HEIGHT : 0;
}

/** The marks lose their words if these have no room. */
export function failureLegend({ rows }: Facts): string[] {
  return rows.some((row) => row.fails > 0) ? ['× writes failed'] : [];
}

/** Marks failed writes at the lower end of the axis, where a row without a latency would have no point. Words need room. */
export function failureMarks({ rows }: Facts, { placeOf }: SweptAxis): ChartSpec {
  const failing = rows.filter((row) => row.fails > 0);
  const worded = failing.map(({ x, fails, requests }) => {
    const text = `× ${fails === requests ? 'all' : fails} failed`;
    const centred = centredBox(text, placeOf(x));
    const dx = isRightOfAxis(centred) ? 0 : -centred.left;
    return { mark: { x, ms: 0, text, dx }, box: { ...centred, left: centred.left + dx } };
  });
  const hasRoom = areApart(worded.map(({ box }) => box));
  const values = worded.map(({ mark }) => (hasRoom ? mark : { ...mark, text: '×', dx: 0 }));
  return {
    data: { values },
    mark: { type: 'text', color: COLORS.bad, baseline: 'bottom', dx: { expr: 'datum.dx' }, dy: -5, fontWeight: 'bold' },
    encoding: TEXT,
  };
}

function latencyAlt(facts: Facts): string {
  const points = facts.measured.map((row) => {
    const half = halfInterval(row);
    const model = row.model_ms === null ? '' : `, model ${ms(row.model_ms)}`;
    return `${facts.name([row])}: ${ms(row.avg_latency_ms)}${half === null ? '' : ` ± ${ms(half)}`}${model}`;
  });
  const noun = PARAMETERS[facts.result.sweep.parameter].noun;
  return `Mean write latency against the ${noun}. ${points.length === 0 ? 'No write succeeded.' : `${points.join('; ')}.`}`;
}

/** Only an undisturbed sweep of the quorum has a trend in its title. */
function titleOf(facts: Facts): string {
  const plain = `Latency by ${PARAMETERS[facts.result.sweep.parameter].noun}`;
  const hasPhases = facts.rows.some(({ load }) => isDisturbed(load));
  if (hasPhases) return `${plain}, over all phases of a row`;
  return facts.isQuorumSweep ? describeTrend(facts) : plain;
}
