/**
 * Panels that show one metric against a swept parameter, with a line for each sweep. The chart of a series (`bench --runs`) has the single
 * runs as faint curves behind the pooled ones.
 *
 * A point with a `mark` has an unreliable value, and one that `isOpen` is a lower bound.
 */

import { list } from '../../../lib/text.ts';
import { SAME_MODEL } from '../../analysis/metrics/noise.ts';
import { REPORTED_METRICS, type ReportedMetric } from '../../analysis/metrics/reported-metrics.ts';
import type { BenchResult } from '../../analysis/schemas/result-schema.ts';
import type { Interval } from '../../stats/confidence-intervals.ts';
import { PARAMETERS, rowsInAxisOrder, type SweptRow } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import { type Chart, chart, lineColor, overviewChart, type Panel } from './chart.ts';
import { type ChartCurve, type IntervalPoint, pointText } from './curves.ts';
import { meanIntervals, modelCurves } from './latency.ts';
import { failureLegend, linePlot } from './line-plot.ts';
import { metricPoint, noteLegend, valueFormatter } from './metric-points.ts';
import { shortLabels } from './short-labels.ts';

export interface PlottedSweeps {
  /** They sweep the same parameter. */
  readonly sweeps: readonly [BenchResult, ...BenchResult[]];
  /** The name of each line; by default that of its sweep. */
  readonly labels?: readonly string[];
  /** The sweeps of the single runs, if `sweeps` are pooled. */
  readonly runs?: readonly BenchResult[];
  /** The 95 % intervals of the fractions of stale reads of a series, by the names of the rows. */
  readonly staleIntervals?: ReadonlyMap<string, Interval | null>;
  readonly caption: string;
}

/** Longest label of a line, in characters. */
const MAX_LABEL = 24;

/** Returns the plot of a series. A metric that no row has gets no panel. */
export function seriesChart(plotted: PlottedSweeps): Chart {
  const { latency, stale, readLatency, lag } = REPORTED_METRICS;
  const rows = plotted.sweeps.flatMap(rowsInAxisOrder);
  const isMeasured = (metric: ReportedMetric): boolean => rows.some((row) => metricPoint(row, metric) !== null);
  const metrics = rows.every(({ reads }) => reads === null) ? [latency] : [latency, stale, readLatency, lag].filter(isMeasured);
  const panels = metrics.map((metric) => metricPanel(plotted, metric));
  return chartOfPanels('latency-vs-quorum', 'Writes, reads and lag', panels);
}

/**
 * Puts panels side by side; a single panel keeps its own title. The first line of their subtitles is a caption that they share, and the
 * others are their legends.
 */
export function chartOfPanels(name: string, title: string, panels: readonly Panel[], height?: number): Chart {
  const [first] = panels;
  if (first !== undefined && panels.length === 1) return chart(name, first, height);
  const lines = panels.flatMap(({ subtitle }) => subtitle);
  const subtitle = [...new Set(lines.flatMap((line) => line.split(' · ')))].filter((phrase) => phrase !== '').join(' · ');
  // The web page shows each panel as a small picture of its own (`onPage`) in place of the combined chart. These pictures leave out the
  // caption, which the page has as text already.
  const onPage = panels.flatMap(
    (panel, index) => chart(`${name}-${index}`, { ...panel, subtitle: panel.subtitle.slice(1) }, height).onPage ?? [],
  );
  return { ...overviewChart(name, { title, subtitle }, panels, height), alt: panels.map(({ alt }) => alt).join(' '), onPage };
}

export function metricPanel(plotted: PlottedSweeps, metric: ReportedMetric): Panel {
  const { sweeps, runs = [], caption } = plotted;
  const [result] = sweeps;
  const isMean = metric === REPORTED_METRICS.latency;
  const rows = sweeps.flatMap(rowsInAxisOrder);
  // The sweeps share an axis, which has numbers only if all their values are numbers.
  const isNumeric = rows.every(({ x }) => typeof x === 'number');
  const onAxis = <Point extends Pick<SweptRow, 'x'>>(point: Point): Point => (isNumeric ? point : { ...point, x: `${point.x}` });
  const labels = sweeps.length === 1 ? [''] : shortLabels(plotted.labels ?? sweeps.map(({ name }) => name), MAX_LABEL);
  const curveOf = (sweep: BenchResult, index: number, style: ChartCurve['style']): ChartCurve => {
    const points = rowsInAxisOrder(sweep).flatMap((row) => metricPoint(onAxis(row), metric) ?? []);
    return { label: labels[index] ?? '', color: lineColor(index), style, points };
  };
  const strong = sweeps.map((sweep, index) => curveOf(sweep, index, 'strong'));
  const indexOfPooled = (run: BenchResult): number => sweeps.findIndex(({ name }) => name === run.name);
  const faint = runs.map((run) => curveOf(run, indexOfPooled(run), 'faint'));
  const models = isMean && haveOneModel(rows) ? modelCurves(analyseSweep(result).measured.map(onAxis)) : [];
  const intervals = sweeps.map((sweep) => intervalPoints(sweep, metric, plotted).map(onAxis));
  // The mark of failed writes is at the bottom of the plot and names no sweep, so it would be ambiguous with several sweeps.
  const marksFailures = isMean && sweeps.length === 1;
  const points = strong.flatMap((curve) => curve.points);
  const legend = [
    ...(runs.length > 0 ? ['faint lines: the single runs'] : []),
    ...(intervals.flat().length > 0 ? ['bars: 95 % interval of the mean'] : []),
    ...(points.some(({ mark }) => mark) ? [`${CAVEAT_MARK} or a hollow point: not reliable`] : []),
    ...(points.some(({ isOpen }) => isOpen) ? ['△ at least this value'] : []),
    ...(marksFailures ? failureLegend({ rows }) : []),
    ...noteLegend(rows, metric),
  ];
  const format = valueFormatter(metric);
  const described = strong.map(({ label, points: ofCurve }) => {
    const values = ofCurve.map((point) => `${pointText(point, format)} at ${point.x}`);
    return `${label} ${values.length === 0 ? 'not measured' : list(values)}`.trim();
  });
  const axisRows = isNumeric ? rows.toSorted((a, b) => Number(a.x) - Number(b.x)) : rows.map(onAxis);
  return {
    title: `${metric.title} by ${PARAMETERS[result.sweep.parameter].noun}`,
    subtitle: legend.length === 0 ? [caption] : [caption, legend.join(' · ')],
    alt: `${metric.title}: ${described.join('; ')}.`,
    draw: linePlot(
      { result, rows: axisRows },
      {
        axis: metric.axis,
        series: [...faint, ...models, ...strong],
        intervals,
        marksFailures,
        ...(metric.unit === 'count' && { formatValue: String }),
      },
    ),
  };
}

/** Returns true if the delays predict the same latency for all sweeps, as they do in a comparison of engines. */
function haveOneModel(rows: readonly SweptRow[]): boolean {
  return [...Map.groupBy(rows, ({ x }) => x).values()].every((same) => {
    // A row without a model gives NaN, which equals no other model.
    const models = same.map((row) => row.model_ms ?? Number.NaN);
    return same.length === 1 || Math.max(...models) - Math.min(...models) <= SAME_MODEL * Math.max(...models);
  });
}

/** Returns the 95 % intervals as bars from `y` to `high`. Only the latency and the stale reads have them, the stale reads in percent. */
function intervalPoints(sweep: BenchResult, metric: ReportedMetric, { staleIntervals }: PlottedSweeps): IntervalPoint[] {
  if (metric === REPORTED_METRICS.latency) return meanIntervals(analyseSweep(sweep).measured);
  if (metric !== REPORTED_METRICS.stale) return [];
  return rowsInAxisOrder(sweep).flatMap(({ row, x }) => {
    const interval = staleIntervals?.get(row);
    return interval == null ? [] : { x, y: 100 * interval[0], high: 100 * interval[1] };
  });
}
