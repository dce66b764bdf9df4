/**
 * The charts of stale reads: a metric of the reads at followers, by the time since its acknowledgement or by the quorum.
 *
 * A `StalePoint` counts the reads that were planned `after_ms` after the acknowledgement; `sent_ms` is when they were really sent. Its
 * `share` is the fraction of stale reads, which is null if no read was answered. Its `model` is the fraction that the simulated delays
 * predict.
 */
import { count, list } from '../../../lib/text.ts';
import { percent } from '../../../lib/units.ts';
import { readQuorumOf } from '../../analysis/followers/stale-reads.ts';
import { STALE_SHARE, type StaleMetric } from '../../analysis/metrics/step-metrics.ts';
import type { StalePoint, StaleReads } from '../../analysis/schemas/result-schema.ts';
import { ms } from '../format.ts';
import { valueText } from '../metric-text.ts';
import { nameValues, PARAMETERS } from '../sweep.ts';
import { roundUp } from './axes.ts';
import { type Chart, type ChartSpec, COLORS, chart, lineColor, onAxis, UPRIGHT_TITLE } from './chart.ts';
import { type ChartCurve, curveLayers, endLabels, intervalBars, labelsAtEachEnd, legendLayers } from './curves.ts';
import { shortLabels } from './short-labels.ts';
import { quorumAxis } from './swept-axis.ts';

/** If the last time is at least this many times the first one, the axis is logarithmic. */
const LOGARITHMIC_FROM = 25;
/** Smallest distance between two labels of the axis, in px. */
const TICK_GAP = 34;
const MAX_LABEL = 32;
const INTERVAL_LEGEND = 'shaded: 95 % interval (Wilson)';
const MODEL_LEGEND = 'from the delays that were drawn for these very writes';

type AnsweredPoint = StalePoint & { readonly share: number };

/** A point with the name of its line, its position on both axes, and the horizontal one in words. */
type PlacedPoint = StalePoint & { readonly label: string; readonly x: number; readonly y: number; readonly place: string };

interface LabelledReads {
  readonly reads: StaleReads;
  readonly label: string;
}

interface StaleChartFrame {
  readonly metric: StaleMetric;
  readonly cluster: string;
  /** Ends the title, like ` in "reads"`, if the run also has loads. */
  readonly place?: string;
}

interface StaleChartOptions extends StaleChartFrame {
  readonly title: string;
  readonly axis: (points: readonly PlacedPoint[], width: number) => ChartSpec;
  /** Draws the names of a single line and its model. */
  readonly names: typeof endLabels;
}

/** Returns a line for each step, by the time after the acknowledgement. The title of a single line of stale reads states its result. */
export function staleCurvesChart(name: string, steps: readonly LabelledReads[], frame: StaleChartFrame): Chart | null {
  const points = placed(steps, frame, (point) => ({ x: point.sent_ms, place: `${point.after_ms} ms` }));
  const only = steps.length === 1 ? steps[0] : undefined;
  const title =
    only && frame.metric === STALE_SHARE ? staleFinding(only.reads) : `${frame.metric.title} by the time after the acknowledgement`;
  return curvesChart(name, points, { ...frame, title, axis: timeAxis, names: endLabels });
}

/** Returns a chart by one of the two quorums, for steps that read at a single time after the ack. Steps with the same label share a line. */
export function staleByQuorumChart(
  name: string,
  steps: readonly LabelledReads[],
  parameter: 'quorum' | 'read_quorum',
  frame: StaleChartFrame,
): Chart | null {
  const points = placed(steps, frame, (_, reads) => {
    const x = parameter === 'quorum' ? reads.quorum : readQuorumOf(reads);
    return { x, place: nameValues(parameter, [`${x}`]) };
  }).sort((a, b) => a.x - b.x);
  const quorums = points.map(({ x }) => x);
  const title = `${frame.metric.title} ${points[0]?.after_ms ?? 0} ms after the acknowledgement, by ${PARAMETERS[parameter].noun}`;
  return curvesChart(name, points, {
    ...frame,
    title,
    axis: (_, width) => quorumAxis(quorums, width, parameter).encoding,
    names: labelsAtEachEnd,
  });
}

function placed(
  steps: readonly LabelledReads[],
  { metric }: StaleChartFrame,
  placeOf: (point: StalePoint, reads: StaleReads) => Pick<PlacedPoint, 'x' | 'place'>,
): PlacedPoint[] {
  return steps.flatMap(({ reads, label }) =>
    reads.points
      .toSorted((a, b) => a.sent_ms - b.sent_ms)
      .flatMap((point) => {
        const y = metric.value({ ...reads, ...point }, 0);
        return typeof y === 'number' ? { ...point, ...placeOf(point, reads), label, y } : [];
      }),
  );
}

function pointsWithResponses({ points }: StaleReads): readonly AnsweredPoint[] {
  return points.filter((point): point is AnsweredPoint => point.share !== null).sort((a, b) => a.sent_ms - b.sent_ms);
}

/**
 * Draws a line for each label. Several lines meet at zero, so a legend has their names, each has its model as rings, and intervals
 * have no room. Returns null if no read was answered.
 */
function curvesChart(
  name: string,
  points: readonly PlacedPoint[],
  { metric, title: subject, place = '', cluster, axis, names }: StaleChartOptions,
): Chart | null {
  if (points.length === 0) return null;
  const title = subject + place;
  const byLabel = [...Map.groupBy(points, ({ label }) => label || 'measured')];
  const labels = shortLabels(
    byLabel.map(([label]) => label),
    MAX_LABEL,
  );
  const measured = byLabel.map(([, ofLabel], index): ChartCurve => {
    return { label: labels[index] as string, color: lineColor(index), style: 'strong', points: ofLabel.map(({ x, y }) => ({ x, y })) };
  });
  const isSingle = measured.length === 1;
  const ofShare = metric === STALE_SHARE ? points : [];
  const predicted = modelPoints(ofShare);
  const intervals = ofShare.flatMap(({ x, ci95 }) => (ci95 === null || !isSingle ? [] : [{ x, y: ci95[0], high: ci95[1] }]));
  const model: ChartCurve = { label: 'model', color: COLORS.model, style: 'dashed', points: predicted };
  const rings = byLabel.map(([label, ofLabel], index): ChartCurve => {
    return { label, color: lineColor(index), style: 'rings', points: metric === STALE_SHARE ? modelPoints(ofLabel) : [] };
  });
  const legend = isSingle ? `${INTERVAL_LEGEND} · model: ${MODEL_LEGEND}` : `rings: the model, ${MODEL_LEGEND}`;
  const highest = Math.max(...[...points, ...predicted].map((point) => point.y), ...intervals.map(({ high }) => high));
  const isFraction = metric.unit === 'share';
  const top = Math.min(isFraction ? 1 : Infinity, roundUp(highest));
  const y = onAxis('y', [0, top], {
    title: metric.axis ?? metric.title.toLowerCase(),
    format: isFraction ? '~%' : '~f',
    tickCount: 5,
    ...UPRIGHT_TITLE,
  });
  const formatValue = (value: number): string => valueText(metric, { value });
  const xValues = points.map(({ x }) => x);
  const described = byLabel.map(
    ([label, ofLabel]) => `${label}: ${ofLabel.map((point) => `${formatValue(point.y)} at ${point.place}`).join(', ')}`,
  );
  return chart(name, {
    title,
    subtitle: predicted.length + intervals.length === 0 ? [cluster] : [cluster, legend],
    alt: `${title}. ${described.join('; ')}.`,
    draw: (width, height) => ({
      encoding: { x: axis(points, width), y },
      layer: isSingle
        ? [
            intervalBars(intervals),
            ...curveLayers([...measured, model]),
            ...names([...measured, model], { top, height, xValues, formatValue }),
          ]
        : [...legendLayers(measured), ...curveLayers(rings)],
    }),
  });
}

function modelPoints(points: readonly PlacedPoint[]): ChartCurve['points'] {
  return points.flatMap(({ x, model }) => (model === null ? [] : [{ x, y: model }]));
}

/** Returns a title like `40 % of the reads at a follower miss the write right after its ack, none from 100 ms on`. */
function staleFinding(reads: StaleReads): string {
  const points = pointsWithResponses(reads);
  const first = points[0];
  if (first === undefined) return 'No read was answered';
  const place = readQuorumOf(reads) > 1 ? count(readQuorumOf(reads), 'follower') : list(reads.nodes ?? ['a follower']);
  // From this point on, no read was stale. It is undefined if the last point still has stale reads.
  const freshFrom = points.find((_, i) => points.slice(i).every((point) => point.stale === 0));
  if (freshFrom === first) return `No read at ${place} missed the write`;

  const start =
    `${percent(first.share)} of the reads at ${place} miss the write ` +
    `${first.after_ms === 0 ? 'right' : ms(first.after_ms)} after its ack`;
  if (freshFrom !== undefined) return `${start}, none from ${ms(freshFrom.after_ms)} on`;

  const last = points.at(-1) ?? first;
  return first === last ? start : `${start}, and still ${percent(last.share)} after ${ms(last.after_ms)}`;
}

/** The axis has ticks at the times that the scenario asked for, as far as there is room for their labels. */
function timeAxis(points: readonly StalePoint[], width: number): ChartSpec {
  // The last time is a divisor below, so it must not be 0.
  const lastMs = Math.max(...points.map((point) => point.sent_ms), 1e-3);
  const positiveTimes = points.map((point) => point.after_ms).filter((time) => time > 0);
  const smallestMs = Math.min(...positiveTimes, lastMs);
  const isLogarithmic = points.length > 2 && lastMs / smallestMs >= LOGARITHMIC_FROM;

  const toPx = (timeMs: number): number => {
    if (!isLogarithmic) return (timeMs / lastMs) * width;
    // The scale `symlog` is linear up to the smallest time and logarithmic after it, so that it can show 0.
    return (Math.log1p(timeMs / smallestMs) / Math.log1p(lastMs / smallestMs)) * width;
  };

  const ticks: number[] = [];
  for (const { after_ms: timeMs } of points.toSorted((a, b) => a.after_ms - b.after_ms)) {
    const previous = ticks.at(-1);
    // The ticks are planned times, but the axis ends at the last time at which reads were really sent.
    const isOnAxis = timeMs <= lastMs;
    if (previous === undefined || (isOnAxis && toPx(timeMs) - toPx(previous) >= TICK_GAP)) ticks.push(timeMs);
  }

  const linear = { domain: [0, lastMs], nice: false };
  const scale = isLogarithmic ? { type: 'symlog', constant: smallestMs, ...linear } : linear;
  const axis = { values: ticks, format: ',.6~f', title: 'time from the write’s acknowledgement to the read, ms' };
  return { field: 'x', type: 'quantitative', scale, axis };
}
