/** Turns a metric of rows into a plot, with a line for each sweep. The values and their marks are those of `readMetric`. */
import { list } from '../../../lib/text.ts';
import { type Measurement, toMeasurement } from '../../analysis/metrics/measurement.ts';
import { SAME_MODEL } from '../../analysis/metrics/noise.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { slug } from '../format.ts';
import { PARAMETERS, type SweptRow } from '../sweep.ts';
import { differenceNouns, type Line } from './line-names.ts';
import type { Plot } from './plot.ts';
import { failuresIn, type Point, totalIn } from './point.ts';

type AxisName = keyof typeof PARAMETERS;

/** A row that stands for a load has the measurement of that load. */
export type PlottedRow = SweptRow & { readonly measurement?: Measurement };

/** The rows that share a horizontal axis. */
export interface PlottedLines {
  readonly parameter: AxisName;
  readonly lines: readonly (Line & { readonly rows: readonly PlottedRow[] })[];
  /** Replaces the title of the parameter's axis. */
  readonly axisTitle?: string;
  /** Ends the title, like ` in "crash"`, if the run has loads of other steps, too. */
  readonly place?: string;
  /** The conditions, and then a line for the faults of each step. */
  readonly subtitle: readonly string[];
}

export const MEAN = rowMetric('mean');

/** Returns the name of the chart that shows all sweeps of a parameter; by default that of the latency. */
export function chartName(parameter: AxisName, metric = MEAN): string {
  if (metric !== MEAN) return `${metric.names[0]}-vs-${parameter}`;
  return parameter === 'quorum' ? 'latency-vs-quorum' : `changes-by-${slug(parameter)}`;
}

/** Returns the plot of a metric, and of the `minor` metrics as thin curves. The mean latency also gets its model. */
export function metricPlot(plotted: PlottedLines, metric: RowMetric, minor: readonly RowMetric[] = []): Plot {
  const { parameter, lines, subtitle, place = '' } = plotted;
  const pointsOf = (shown: RowMetric, role: Point['role']): Point[] =>
    lines.flatMap(({ label, rows }) => rowPoints(rows, shown, role, lines.length > 1 ? label : ''));
  const model = metric === MEAN && parameter !== 'load' ? modelPoints(plotted) : [];
  return {
    title: `${metric.title} by ${PARAMETERS[parameter].noun}${place}`,
    subtitle,
    metric: metric === MEAN ? { ...MEAN, axis: 'latency of a write' } : metric,
    lines,
    xAxis: { title: plotted.axisTitle ?? PARAMETERS[parameter].axis, isFraction: parameter === 'loss' },
    points: [...pointsOf(metric, 'main'), ...minor.flatMap((shown) => pointsOf(shown, 'minor')), ...model],
  };
}

/** Returns the plot of a metric as a grid, whose title names the parameters of its rows and of its columns. */
export function metricGrid(plotted: PlottedLines, metric: RowMetric): Plot {
  const { parameter, lines, place = '' } = plotted;
  return { ...metricPlot(plotted, metric), form: 'grid', title: `${metric.title} by ${gridNouns(lines, parameter)}${place}` };
}

export function gridNouns(lines: readonly Line[], parameter: AxisName): string {
  return list([...differenceNouns(lines), PARAMETERS[parameter].noun]);
}

/** Returns a point for each row. Only a main curve has the intervals and the crosses, and in a series also the points of the single runs. */
export function rowPoints(rows: readonly PlottedRow[], metric: RowMetric, role: Point['role'], line = ''): Point[] {
  return rows.flatMap((row) => {
    const measurement = row.measurement ?? toMeasurement(row);
    const point = { line, measure: metric.heading, role, x: row.x, row: row.row, found: readMetric(metric, measurement) };
    if (role !== 'main') return point;
    const { runs } = measurement;
    const ofWrites = metric === MEAN && point.found ? row.ci95_ms : null;
    const interval = runs === undefined ? ofWrites : point.found?.interval;
    const ofRuns = (runs ?? []).map((each): Point => ({ ...point, role: 'run', run: each.run ?? 0, found: readMetric(metric, each) }));
    return [{ ...point, interval, failures: failuresIn(measurement, metric), total: totalIn(measurement, metric) }, ...ofRuns];
  });
}

/** Returns no points if the delays predict different latencies for the lines. In a comparison of engines, they predict the same. */
function modelPoints({ lines }: PlottedLines): Point[] {
  const byPosition = Map.groupBy(
    lines.flatMap(({ rows }) => rows),
    ({ x }) => x,
  );
  const isShared = byPosition.values().every((same) => {
    // A row without a model gives NaN, which equals no other model.
    const models = same.map((row) => row.model_ms ?? Number.NaN);
    return same.length === 1 || Math.max(...models) - Math.min(...models) <= SAME_MODEL * Math.max(...models);
  });
  if (!isShared) return [];
  const rows = (lines[0]?.rows ?? []).map((row) => byPosition.get(row.x)?.find((each) => each.avg_latency_ms !== null) ?? row);
  // A database may keep a table row locked while a commit waits. `row_locks_ms` is the estimated wait for such locks.
  const withLocks = rows.map(({ x, row, model_ms: modelMs, row_locks_ms: locksMs }): Point => {
    const found = locksMs === undefined || modelMs === null ? null : { value: modelMs + locksMs };
    return { line: '', measure: 'with row locks', role: 'model', x, row, found };
  });
  // The model has a gap where no write succeeded.
  const hasLatency = (position: Point['x']): boolean => rows.some(({ x, avg_latency_ms: meanMs }) => x === position && meanMs !== null);
  return [...rowPoints(rows, rowMetric('model'), 'model'), ...withLocks].map((point) =>
    hasLatency(point.x) ? point : { ...point, found: null },
  );
}

/** Returns true for failed requests and lost writes. A matrix of these is mostly zeros, so its lines would cover each other. */
export function suitsGrid({ isClientFailure, covers }: Pick<RowMetric, 'isClientFailure' | 'covers'>): boolean {
  return isClientFailure === true && covers !== undefined;
}
