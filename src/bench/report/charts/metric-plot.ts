/** Turns a metric of rows into a plot, with a line for each sweep. The values and their marks are those of `readMetric`. */
import { type Measurement, toMeasurement } from '../../analysis/metrics/measurement.ts';
import { SAME_MODEL } from '../../analysis/metrics/noise.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { slug } from '../format.ts';
import { PARAMETERS, type SweptRow } from '../sweep.ts';
import type { Plot } from './plot.ts';
import { failuresIn, type Point } from './point.ts';

type AxisName = keyof typeof PARAMETERS;

/** A row that stands for a load has the measurement of that load. */
export type PlottedRow = SweptRow & { readonly measurement?: Measurement };

/** The rows that share a horizontal axis. */
export interface PlottedLines {
  readonly parameter: AxisName;
  readonly lines: readonly { readonly label: string; readonly rows: readonly PlottedRow[] }[];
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
    xAxis: { title: PARAMETERS[parameter].axis },
    points: [...pointsOf(metric, 'main'), ...minor.flatMap((shown) => pointsOf(shown, 'minor')), ...model],
  };
}

/** A row without a value has a point only in a main curve, which also has the intervals and the crosses. */
export function rowPoints(rows: readonly PlottedRow[], metric: RowMetric, role: Point['role'], line = ''): Point[] {
  return rows.flatMap((row) => {
    const measurement = row.measurement ?? toMeasurement(row);
    const point = { line, measure: metric.heading, role, x: row.x, found: readMetric(metric, measurement) };
    if (role !== 'main') return point.found === null ? [] : point;
    return { ...point, interval: metric === MEAN && point.found ? row.ci95_ms : null, failures: failuresIn(measurement, metric) };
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
  const rows = isShared ? (lines[0]?.rows ?? []).filter((row) => row.avg_latency_ms !== null) : [];
  // A database may keep a table row locked while a commit waits. `row_locks_ms` is the estimated wait for such locks.
  const withLocks = rows.flatMap(({ x, model_ms: modelMs, row_locks_ms: locksMs }): Point[] =>
    locksMs === undefined ? [] : [{ line: '', measure: 'with row locks', role: 'model', x, found: { value: (modelMs ?? 0) + locksMs } }],
  );
  return [...rowPoints(rows, rowMetric('model'), 'model'), ...withLocks];
}

/** Returns true for failed requests and lost writes. A matrix of these is mostly zeros, so its lines would cover each other. */
export function suitsGrid({ isClientFailure, covers }: Pick<RowMetric, 'isClientFailure' | 'covers'>): boolean {
  return isClientFailure === true && covers !== undefined;
}
