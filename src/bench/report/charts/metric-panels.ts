/**
 * The panel of one metric against a swept parameter, with a line for each sweep. The chart of a series (`bench --runs`) has the single
 * runs as faint curves behind the pooled ones.
 */

import { list } from '../../../lib/text.ts';
import { SAME_MODEL } from '../../analysis/metrics/noise.ts';
import type { RowMetric } from '../../analysis/metrics/row-metric.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import type { BenchResult } from '../../analysis/schemas/result-schema.ts';
import type { Interval } from '../../stats/confidence-intervals.ts';
import { latencyText, slug } from '../format.ts';
import { PARAMETERS, rowsInAxisOrder, type SweptRow } from '../sweep.ts';
import type { MeasuredRow } from '../sweep-analysis.ts';
import { barPlot } from './bars.ts';
import { type Chart, COLORS, chart, lineColor, type Panel } from './chart.ts';
import { type ChartCurve, type IntervalPoint, pointText } from './curves.ts';
import { meanIntervals, modelCurves } from './latency.ts';
import { intervalLegend, sweptPlot } from './line-plot.ts';
import { axisTitle, failedRows, failureLegend, markLegend, metricPoint, type PlottedRow, valueFormatter } from './metric-points.ts';
import { shortLabels } from './short-labels.ts';

type AxisName = keyof typeof PARAMETERS;

export interface PlottedLines {
  readonly parameter: AxisName;
  readonly lines: readonly { readonly label: string; readonly rows: readonly PlottedRow[] }[];
  /** Ends the title, like ` in "crash"`, if the run has loads of other steps, too. */
  readonly place?: string;
  /** The conditions, and then a line for the faults of each step. */
  readonly caption: readonly string[];
  /** The sweeps of the single runs, if the lines are pooled. Each has the label of its line as its name. */
  readonly runs?: readonly BenchResult[];
  /** The 95 % intervals of the fractions of stale reads of a series, by the names of the rows. */
  readonly staleIntervals?: ReadonlyMap<string, Interval | null>;
  /** The chart of the mean also has these. */
  readonly percentiles?: readonly RowMetric[];
}

/** Longest label of a line, in characters. */
const MAX_LABEL = 24;
const MEAN = rowMetric('mean');
const STALE = rowMetric('reads_stale_share');

/** Returns the name of the chart that shows all sweeps of a parameter; by default that of the latency. */
export function chartName(parameter: AxisName, metric = MEAN): string {
  if (metric !== MEAN) return `${metric.names[0]}-vs-${parameter}`;
  return parameter === 'quorum' ? 'latency-vs-quorum' : `changes-by-${slug(parameter)}`;
}

/** Returns the charts of a series: that of the latency, and with reads also those of the reads and the lag. */
export function seriesCharts(sweeps: readonly BenchResult[], frame: Omit<PlottedLines, 'parameter' | 'lines'>): Chart[] {
  const parameter = sweeps[0]?.sweep.parameter;
  if (parameter === undefined) return [];
  const rows = sweeps.flatMap(rowsInAxisOrder);
  const isMeasured = (metric: RowMetric): boolean => rows.some((row) => metricPoint(row, metric) !== null);
  const ofReads = [MEAN, rowMetric('reads_mean'), STALE, rowMetric('lag_max')].filter(isMeasured);
  const metrics = rows.every(({ reads }) => reads === null) ? [MEAN] : ofReads;
  const plotted = { ...frame, parameter, lines: sweeps.map((sweep) => ({ label: sweep.name, rows: rowsInAxisOrder(sweep) })) };
  return metrics.map((metric, index) =>
    chart(index === 0 ? chartName('quorum') : chartName(parameter, metric), metricPanel(plotted, metric)),
  );
}

/** Counts get bars, because a line of equal counts would hide another. */
export function metricPanel(plotted: PlottedLines, metric: RowMetric, hasBars = metric.unit === 'count'): Panel {
  const { parameter, runs = [], caption, percentiles = [] } = plotted;
  const isMean = metric === MEAN;
  // The lines share an axis, which has numbers only if all their values are numbers.
  const isNumeric = plotted.lines.every((line) => line.rows.every(({ x }) => typeof x === 'number'));
  const onAxis = (rows: readonly PlottedRow[]): readonly PlottedRow[] =>
    isNumeric ? rows : rows.map((row) => ({ ...row, x: `${row.x}` }));
  const lines = plotted.lines.map((line) => onAxis(line.rows));
  const rows = isNumeric ? lines.flat().sort((a, b) => Number(a.x) - Number(b.x)) : lines.flat();
  const names = plotted.lines.map(({ label }) => label);
  const labels = lines.length === 1 ? [''] : shortLabels(names, MAX_LABEL);
  const curveOf = (ofLine: readonly PlottedRow[], index: number, style: ChartCurve['style'], shown = metric): ChartCurve => {
    const label = shown === metric ? (labels[index] ?? '') : `${labels[index]} ${shown.heading}`.trim();
    return { label, color: lineColor(index), style, points: ofLine.flatMap((row) => metricPoint(row, shown) ?? []) };
  };
  const strong = lines.map((line, index) => curveOf(line, index, 'strong'));
  const thin = isMean ? percentiles.flatMap((shown) => lines.map((line, index) => curveOf(line, index, 'thin', shown))) : [];
  const faint = runs.map((run) => curveOf(onAxis(rowsInAxisOrder(run)), names.indexOf(run.name), 'faint'));
  // A model that several lines share has a colour that none of them has.
  const modelColor = lines.length === 1 ? COLORS.model : COLORS.quiet;
  const models = isMean && parameter !== 'load' && haveOneModel(rows) ? modelCurves(withMean(lines[0] ?? []), modelColor) : [];
  const intervals = lines.map((line) => intervalPoints(line, metric, plotted));
  const failures = lines.map((line) => failedRows(line, metric));
  const points = strong.flatMap((curve) => curve.points);
  const legend = [
    ...(runs.length > 0 ? ['faint lines: the single runs'] : []),
    ...(intervals.flat().length > 0 ? [intervalLegend({ rows })] : []),
    ...markLegend([...points, ...thin.flatMap((curve) => curve.points)]),
    ...(points.some(({ bound }) => bound) ? ['≥, ≤ or a triangle: only a bound of the true value'] : []),
    ...failureLegend(failures, metric),
  ];
  const formatValue = valueFormatter(metric);
  const described = strong.map(({ label, points: ofCurve }) => {
    const values = ofCurve.map((point) => `${pointText(point, metric.isLatency ? latencyText : formatValue)} at ${point.x}`);
    return `${label} ${values.length === 0 ? 'not measured' : list(values)}`.trim();
  });
  const plot = {
    axis: axisTitle(metric),
    series: [...faint, ...thin, ...models, ...strong],
    intervals,
    failures,
    formatValue,
    ...(metric.unit === 'share' && { ceiling: 100 }),
  };
  return {
    title: `${metric.title} by ${PARAMETERS[parameter].noun}${plotted.place ?? ''}`,
    subtitle: legend.length === 0 ? caption : [...caption, legend.join(' · ')],
    alt: `${metric.title}: ${described.join('; ')}.`,
    draw: (hasBars ? barPlot : sweptPlot)({ rows, result: { sweep: { parameter } } }, plot),
  };
}

function withMean(rows: readonly SweptRow[]): MeasuredRow[] {
  return rows.filter((row): row is MeasuredRow => row.avg_latency_ms !== null);
}

/** Returns true if the delays predict the same latency for all sweeps, as they do in a comparison of engines. */
function haveOneModel(rows: readonly SweptRow[]): boolean {
  return [...Map.groupBy(rows, ({ x }) => x).values()].every((same) => {
    // A row without a model gives NaN, which equals no other model.
    const models = same.map((row) => row.model_ms ?? Number.NaN);
    return same.length === 1 || Math.max(...models) - Math.min(...models) <= SAME_MODEL * Math.max(...models);
  });
}

/** Returns the 95 % intervals from `y` to `high`. Only the latency and the stale reads have them, the stale reads in percent. */
function intervalPoints(rows: readonly SweptRow[], metric: RowMetric, { staleIntervals }: PlottedLines): IntervalPoint[] {
  if (metric === MEAN) return meanIntervals(withMean(rows));
  if (metric !== STALE) return [];
  return rows.flatMap(({ row, x }) => {
    const interval = staleIntervals?.get(row);
    return interval == null ? [] : { x, y: 100 * interval[0], high: 100 * interval[1] };
  });
}
