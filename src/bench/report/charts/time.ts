/**
 * The chart of a whole run over time: the latency of every request at the time when it was to start, with what was done to the cluster.
 *
 * A failed request has no latency. It is shown as a cross in a row above the others, or as a triangle if it is unreplicated.
 */

import { count } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import { lostIn } from '../../analysis/loads.ts';
import type { LossCount } from '../../analysis/schemas/result-schema.ts';
import { lostClause, ms } from '../format.ts';
import type { RawRequest as TimePoint } from '../input.ts';
import { roundUp, ticksTo } from './axes.ts';
import { type Chart, type ChartSpec, COLOR, COLORS, onAxis, stackedChart, TEXT, UPRIGHT_TITLE } from './chart.ts';
import { markStrip, marksInOrder, type TimeScale } from './time-marks.ts';

/** Sizes in px. */
const WIDTH = 880;
const WRITES_HEIGHT = 260;
const READS_HEIGHT = 140;
/** Largest number of points of one kind. A chart with many more opens slowly and shows nothing more. */
const MAX_POINTS = 2_500;
/**
 * Distances from the upper edge of a panel, in px: where latencies end, and where failed requests are. They are not fractions of the height,
 * because the label of the failed requests must not touch the highest tick.
 */
const AXIS_TOP_PX = 26;
const FAILED_ROW_PX = 10;
/** If the largest latency is more than this many times the median, the axis is logarithmic. */
const MAX_LINEAR_RATIO = 60;

/** Returns null if no request was made. */
export function timeChart(result: Run, points: readonly TimePoint[]): Chart | null {
  if (points.length === 0) return null;
  const writes = points.filter((point) => point.op === 'put');
  const reads = points.filter((point) => point.op === 'get');
  const title = writes.length === 0 ? outcomeText(reads, 'read') : outcomeText(writes, 'write') + lostClause(lossesOfLoads(result));
  const alt = `${title}. ${altText(result, writes, reads)}`;
  const scale = timeScale(result, points);
  const { strip, lines } = markStrip(result, scale);
  const panels: RequestsPanel[] = [];
  if (writes.length > 0) panels.push(requestsPanel(writes, scale, latencyAxis('latency of a write, ms', writes, WRITES_HEIGHT)));
  if (reads.length > 0) panels.push(requestsPanel(reads, scale, latencyAxis('latency of a read, ms', reads, READS_HEIGHT)));
  const ofReads = reads.length === 0 ? '' : `, ${count(reads.length, 'read')}`;
  const thinning = panels.some(({ isThinned }) => isThinned) ? ' · of points that cover each other one is drawn' : '';
  const subtitle = `${count(writes.length, 'write')}${ofReads}, each at the time when it was to start${thinning}`;
  const views = panels.map(({ layer, height }, i) => ({
    height,
    spec: { layer: [...lines, ...layer], encoding: { x: timeAxis(scale, i === panels.length - 1) } },
  }));
  return stackedChart({ name: 'time', title, subtitle: [subtitle], alt }, WIDTH, strip === null ? views : [strip, ...views]);
}

/**
 * Returns three counts of lost writes for each load: those that it lost itself, those that later steps lost, and those of earlier loads
 * that it destroyed. Writes of other steps are left out, because the chart does not have them.
 */
function lossesOfLoads({ loads }: Run): (LossCount | undefined)[] {
  return loads.flatMap(({ lastRow }) => [lostIn(lastRow), lastRow.lost_writes?.later, lastRow.lost_writes?.of_earlier_rows]);
}

function timeScale(result: Run, points: readonly TimePoint[]): TimeScale {
  const ends = [
    ...points.map((point) => point.at_ms),
    ...result.marks.flatMap((mark) => [mark.at_ms, mark.until_ms ?? 0]),
    ...result.loads.map(({ lastRow }) => lastRow.ended_ms),
    ...result.steps.map((step) => step.ended_ms ?? 0),
  ];
  // A million values are too many for the arguments of Math.max.
  const end = ends.reduce((latest, each) => Math.max(latest, each), 0);
  return { endMs: end > 0 ? end : 1, width: WIDTH };
}

function timeAxis({ endMs }: TimeScale, hasLabels: boolean): ChartSpec {
  return onAxis('s', [0, endMs / 1000], hasLabels ? { title: 'time since the run began, s', tickCount: 10, grid: false } : null);
}

interface RequestsPanel {
  readonly height: number;
  readonly isThinned: boolean;
  readonly layer: readonly ChartSpec[];
}

interface PanelOptions {
  /** Limits the points of each kind. */
  readonly most?: number;
  /** Gives each successful request the colour of its node. */
  readonly colorOf?: ((node: string) => string) | undefined;
  /** The writes among the points that were lost. Each gets a ring. */
  readonly lost?: readonly TimePoint[];
}

/** Draws the latencies, and above the end of their axis the failed requests. */
export function requestsPanel(
  points: readonly TimePoint[],
  scale: TimeScale,
  axis: LatencyAxis,
  options: PanelOptions = {},
): RequestsPanel {
  const { most = MAX_POINTS, colorOf, lost = [] } = options;
  const { height } = axis;
  const title = axis.title === null ? null : addScaleRemark(axis.title, axis);
  const successful = points.filter((point) => point.ok);
  const failed = points.filter((point) => !point.ok);
  const xOf = (point: TimePoint) => (point.at_ms / scale.endMs) * scale.width;
  const shownSuccessful = thinOut(successful, (point) => [xOf(point), axis.toFraction(point.latency_ms) * height], most);
  // Crosses and triangles share one row. They are thinned out as if they had different heights, so that a cross never removes a triangle.
  const shownFailed = thinOut(failed, (point) => [xOf(point), point.isUnreplicated ? height : 0], most);
  const toPosition = (point: TimePoint, value: number) => ({ s: point.at_ms / 1000, ms: value });
  const toDot = (point: TimePoint) => {
    const position = toPosition(point, point.latency_ms);
    return colorOf === undefined ? position : { ...position, color: colorOf(point.node ?? '') };
  };
  const failedRowY = axis.toLatency(1 - FAILED_ROW_PX / height);
  const { crosses = [], triangles } = Object.groupBy(shownFailed, (point) => (point.isUnreplicated ? 'triangles' : 'crosses'));
  const y = {
    field: 'ms',
    type: 'quantitative',
    scale: axis.scale,
    // If no request succeeded, numbers on the axis would suggest a scale.
    axis: { title, values: successful.length === 0 ? [] : axis.ticks, format: ',.6~f', ...UPRIGHT_TITLE },
  };
  const unreplicated = {
    data: { values: triangles?.map((point) => toPosition(point, failedRowY)) },
    mark: { type: 'point', shape: 'triangle-up', color: COLORS.text, strokeWidth: 1.2, size: 50 },
    encoding: { y },
  };
  const layer = [
    {
      data: { values: shownSuccessful.map(toDot) },
      mark: { type: 'point', filled: true, color: COLORS.measured, opacity: 0.6, size: 14 },
      encoding: colorOf === undefined ? { y } : { y, color: COLOR },
    },
    {
      data: { values: crosses.map((point) => toPosition(point, failedRowY)) },
      mark: { type: 'point', shape: 'cross', angle: 45, filled: true, color: COLORS.bad, opacity: 0.8, size: 50 },
      encoding: { y },
    },
    {
      data: { values: failed.length === 0 ? [] : [{ s: 0, ms: failedRowY, text: `× ${failed.length} failed` }] },
      mark: { type: 'text', align: 'right', baseline: 'middle', dx: -8, color: COLORS.bad, fontWeight: 'bold' },
      encoding: { y, ...TEXT },
    },
  ];
  const yOf = (point: TimePoint) => (point.ok ? point.latency_ms : failedRowY);
  const shownLost = thinOut(lost, (point) => [xOf(point), axis.toFraction(yOf(point)) * height], most);
  const rings = {
    data: { values: shownLost.map((point) => toPosition(point, yOf(point))) },
    mark: { type: 'point', color: COLORS.bad, opacity: 1, strokeWidth: 1.5, size: 70 },
    encoding: { y },
  };
  const isThinned = shownSuccessful.length < successful.length || shownFailed.length < failed.length;
  return { height, isThinned, layer: [...layer, ...(triangles ? [unreplicated] : []), ...(lost.length > 0 ? [rings] : [])] };
}

export interface LatencyAxis {
  readonly title: string | null;
  /** Of the panel, in px. */
  readonly height: number;
  readonly scale: ChartSpec;
  readonly ticks: readonly number[];
  /** Returns the value at a fraction of the panel's height. */
  readonly toLatency: (fraction: number) => number;
  /** Returns the fraction of the panel's height at which a value is drawn. */
  readonly toFraction: (value: number) => number;
}

/** Returns an axis with room for the latencies of these requests. */
export function latencyAxis(title: string | null, points: readonly TimePoint[], height: number): LatencyAxis {
  const sorted = Float64Array.from(points.flatMap((point) => (point.ok ? point.latency_ms : []))).sort();
  const least = sorted[0] ?? 0;
  const median = sorted[Math.floor(sorted.length / 2)] ?? 0;
  const most = sorted.at(-1) ?? 0;
  // The latencies use only this fraction of the panel's height, because the failed requests are drawn above them.
  const usedFraction = 1 - AXIS_TOP_PX / height;
  // A logarithmic axis cannot show a latency of 0.
  const isLogarithmic = least > 0 && most > MAX_LINEAR_RATIO * median;
  return { title, height, ...(isLogarithmic ? logarithmicScale(least, most, usedFraction) : linearScale(most, usedFraction)) };
}

type LatencyScale = Omit<LatencyAxis, 'title' | 'height'>;

/** Has a tick at each power of ten. Latencies from 3 to 400 ms get the ticks 1, 10, 100 and 1,000. */
function logarithmicScale(least: number, most: number, usedFraction: number): LatencyScale {
  const low = 10 ** Math.floor(Math.log10(least));
  const high = 10 ** Math.ceil(Math.log10(most));
  const decades = Math.log10(high / low);
  const toLatency = (fraction: number) => low * 10 ** ((fraction / usedFraction) * decades);
  const toFraction = (latency: number) => (Math.log10(latency / low) / decades) * usedFraction;
  const ticks = Array.from({ length: Math.round(decades) + 1 }, (_, i) => low * 10 ** i);
  return { scale: { type: 'log', domain: [low, toLatency(1)], nice: false }, ticks, toLatency, toFraction };
}

function linearScale(most: number, usedFraction: number): LatencyScale {
  const top = roundUp(most);
  const toLatency = (fraction: number) => (fraction / usedFraction) * top;
  const toFraction = (latency: number) => (latency / top) * usedFraction;
  return { scale: { domain: [0, toLatency(1)], nice: false }, ticks: ticksTo(top), toLatency, toFraction };
}

/** Adds to the heading of a plot that its axis is logarithmic, if it is. */
export function addScaleRemark(heading: string, { scale }: LatencyAxis): string {
  return scale['type'] === 'log' ? `${heading}; logarithmic axis` : heading;
}

export function outcomeText(points: readonly TimePoint[], noun: string): string {
  const failed = points.filter((point) => !point.ok);
  const all = points.length === 1 ? `The ${noun}` : `All ${count(points.length, noun)}`;
  if (failed.length === 0) return `${all} succeeded`;
  const failures = failed.length === points.length ? `${all} failed` : `${failed.length} of ${count(points.length, noun)} failed`;
  const unreplicated = failed.filter((point) => point.isUnreplicated).length;
  if (unreplicated === 0) return failures;
  return failed.length === 1 ? `${failures}, unreplicated (△)` : `${failures}, ${unreplicated} of them unreplicated (△)`;
}

function altText({ marks }: Run, writes: readonly TimePoint[], reads: readonly TimePoint[]): string {
  const kinds = [
    { noun: 'write', points: writes },
    { noun: 'read', points: reads },
  ].flatMap(({ noun, points }) => {
    const slowest = points.reduce((most, point) => (point.ok ? Math.max(most, point.latency_ms) : most), 0);
    const outcome = points.some(({ ok }) => ok) ? `the slowest took ${ms(slowest)}` : 'none of which succeeded';
    return points.length === 0 ? [] : [`${count(points.length, noun)}, ${outcome}`];
  });
  const done = marksInOrder(marks)
    .slice(0, 12)
    .map((mark) => `${mark.text} at ${ms(mark.at_ms)}`);
  return `Latency against the time since the run began: ${kinds.join('; ')}.${done.length === 0 ? '' : ` Marks: ${done.join('; ')}.`}`;
}

/** Sizes of grid cells in px. The first one that leaves few enough points is used. */
const CELL_SIZES = [1, 2, 3, 4, 6, 8, 12, 16, 24, 32, 48] as const;

/** Factor that keeps the columns of the grid apart. It is larger than the number of cells in a column. */
const COLUMN_STRIDE = 1e5;

/**
 * Tries to reduce the points to `maxPoints`. It keeps the first point in every cell of a grid, so that points are only removed where others
 * cover them, and outliers stay. It uses the finest grid that leaves few enough points, or else the coarsest grid, which leaves more.
 */
export function thinOut<T>(points: readonly T[], toPx: (point: T) => readonly [x: number, y: number], maxPoints: number): readonly T[] {
  if (points.length <= maxPoints) return points;
  // Each grid thins out what the finer one left, so that most of a million points are visited only once or twice.
  let kept: readonly T[] = points;
  for (const cell of CELL_SIZES) {
    const taken = new Set<number>();
    kept = kept.filter((point) => {
      const [x, y] = toPx(point);
      const cellId = Math.floor(x / cell) * COLUMN_STRIDE + Math.floor(y / cell);
      if (taken.has(cellId)) return false;
      taken.add(cellId);
      return true;
    });
    if (kept.length <= maxPoints) return kept;
  }
  return kept;
}
