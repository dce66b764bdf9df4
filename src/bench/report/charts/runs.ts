/**
 * Line charts of sweeps of one parameter, with a panel for each metric. The chart of a series (`bench --runs`) has the single runs as faint
 * curves behind the pooled ones.
 *
 * A point with a `mark` has an unreliable value.
 */

import { list } from '../../../lib/text.ts';
import { REPORTED_METRICS, type ReportedMetric, type ReportedMetricName } from '../../analysis/metrics/reported-metrics.ts';
import type { BenchResult } from '../../analysis/schemas/result-schema.ts';
import type { Interval } from '../../stats/confidence-intervals.ts';
import { PARAMETERS, rowsInAxisOrder } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import { type Chart, chart, lineColor, overviewChart, type Panel } from './chart.ts';
import { type ChartCurve, type ChartPoint, pointText } from './curves.ts';
import { meanIntervals, modelCurves } from './latency.ts';
import { failureLegend, linePlot } from './line-plot.ts';
import { metricPoint, noteLegend, valueFormatter } from './metric-points.ts';

export interface PlottedSweeps {
  readonly sweeps: readonly [BenchResult, ...BenchResult[]];
  /** The sweeps of the single runs; none unless `sweeps` are pooled. */
  readonly runs: readonly BenchResult[];
  /** The 95 % intervals of the fractions of stale reads of a series, by the names of the rows. */
  readonly staleIntervals?: ReadonlyMap<string, Interval | null>;
  readonly caption: string;
}

/** Returns the plot of a series. `finding` is the sentence that becomes the title if the plot shows only the latency. */
export function seriesChart(plotted: PlottedSweeps, finding: string): Chart {
  const name = 'latency-vs-quorum';
  const rows = plotted.sweeps.flatMap(({ results }) => results);
  if (rows.every(({ reads }) => reads === null)) return chart(name, { ...metricPanel(plotted, REPORTED_METRICS.latency), title: finding });
  return panelsChart(name, 'Writes, reads and lag', plotted, ['latency', 'stale', 'readLatency', 'lag']);
}

/** Shows what the swept parameter costs the writes, and what it does for the reads. */
export function tradeoffChart(prefix: string, plotted: PlottedSweeps): Chart {
  return panelsChart(`${prefix}latency-and-stale-reads`, 'Latency of writes, and stale reads', plotted, ['latency', 'stale']);
}

/** A metric that no row has gets no panel. */
function panelsChart(name: string, title: string, plotted: PlottedSweeps, names: readonly ReportedMetricName[]): Chart {
  const metrics = names.map((each) => REPORTED_METRICS[each]);
  const measured = metrics.filter((metric) => plotted.sweeps.some((sweep) => sweepPoints(sweep, metric).length > 0));
  const panels = measured.map((metric) => metricPanel(plotted, metric));
  return chartOfPanels(name, title, panels);
}

/** Puts panels side by side. The first line of their subtitles is a caption that they share, and the others are their legends. */
export function chartOfPanels(name: string, title: string, panels: readonly Panel[], height?: number): Chart {
  const caption = panels[0]?.subtitle.slice(0, 1) ?? [];
  const legends = panels.flatMap((panel) => panel.subtitle.slice(1).flatMap((legend) => legend.split(' · ')));
  const subtitle = [...caption, ...new Set(legends)].join(' · ');
  // The web page shows each panel as a small picture of its own (`onPage`) in place of the combined chart. These pictures leave out the
  // caption, which the page has as text already.
  const onPage = panels.flatMap(
    (panel, index) => chart(`${name}-${index}`, { ...panel, subtitle: panel.subtitle.slice(1) }, height).onPage ?? [],
  );
  return { ...overviewChart(name, { title, subtitle }, panels, height), alt: panels.map(({ alt }) => alt).join(' '), onPage };
}

export function metricPanel(plotted: PlottedSweeps, metric: ReportedMetric): Panel {
  const { sweeps, runs, caption } = plotted;
  const { title, axis } = metric;
  const format = valueFormatter(metric);
  // The first sweep gives the swept parameter and the curves of the model for the whole panel.
  const facts = analyseSweep(sweeps[0]);
  const sweepCurve = (sweep: BenchResult, style: ChartCurve['style']): ChartCurve => {
    const color = lineColor(sweeps.findIndex((each) => each.name === sweep.name));
    return { label: sweeps.length > 1 ? sweep.name : '', color, style, points: sweepPoints(sweep, metric) };
  };
  const strong = sweeps.map((sweep) => sweepCurve(sweep, 'strong'));
  const faint = runs.map((run) => sweepCurve(run, 'faint'));
  const models = metric === REPORTED_METRICS.latency ? modelCurves(facts.measured) : [];
  const intervals = sweeps.map((sweep) => intervalPoints(sweep, metric, plotted));
  const legend: string[] = [];
  if (runs.length > 0) legend.push('faint lines: the single runs');
  if (intervals.flat().length > 0) legend.push('bars: 95 % interval of the mean');
  if (strong.some(({ points }) => points.some(({ mark }) => mark))) legend.push(`${CAVEAT_MARK} not reliable`);
  // The mark of failed writes is at the bottom of the plot and names no sweep, so it would be ambiguous with several sweeps.
  const marksFailures = metric === REPORTED_METRICS.latency && sweeps.length === 1;
  if (marksFailures) legend.push(...failureLegend(facts));
  legend.push(...noteLegend(sweeps.flatMap(rowsInAxisOrder), metric));
  const described = strong.map(({ label, points }) => {
    const values = points.map((point) => `${pointText(point, format)} at ${point.x}`);
    return `${label} ${list(values)}`.trim();
  });
  const rows = sweeps.flatMap(rowsInAxisOrder);
  return {
    title: `${title} by ${PARAMETERS[facts.result.sweep.parameter].noun}`,
    subtitle: legend.length === 0 ? [caption] : [caption, legend.join(' · ')],
    alt: `${title}: ${described.join('; ')}.`,
    draw: linePlot({ ...facts, rows }, { axis, series: [...faint, ...models, ...strong], intervals, marksFailures }),
  };
}

/** Returns the 95 % intervals as bars from `y` to `high`. Only the latency and the stale reads have them, the stale reads in percent. */
function intervalPoints(sweep: BenchResult, metric: ReportedMetric, { staleIntervals }: PlottedSweeps): ReturnType<typeof meanIntervals> {
  if (metric === REPORTED_METRICS.latency) return meanIntervals(analyseSweep(sweep).measured);
  if (metric !== REPORTED_METRICS.stale) return [];
  return rowsInAxisOrder(sweep).flatMap(({ row, x }) => {
    const interval = staleIntervals?.get(row);
    return interval == null ? [] : { x, y: 100 * interval[0], high: 100 * interval[1] };
  });
}

function sweepPoints(sweep: BenchResult, metric: ReportedMetric): ChartPoint[] {
  return rowsInAxisOrder(sweep).flatMap((row) => metricPoint(row, metric) ?? []);
}
