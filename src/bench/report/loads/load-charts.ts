/**
 * The charts of a report of loads. Each metric has one for each swept parameter, and one that compares the loads without a sweep. The
 * timeline shows the loads with events, and those with `after`.
 */

import { CONDITIONS } from '../../analysis/conditions.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { isAmong, namedRowMetrics, REQUEST_RATE, rowMetric } from '../../analysis/metrics/row-metrics.ts';
import type { BenchResult, Parameter } from '../../analysis/schemas/result-schema.ts';
import { actionLines, sweepsCaptionParts } from '../captions.ts';
import { type Chart, chart } from '../charts/chart.ts';
import { lineNames } from '../charts/line-names.ts';
import { chartName, MEAN, metricGrid, metricPlot, type PlottedLines, type PlottedRow, suitsGrid } from '../charts/metric-plot.ts';
import { plot } from '../charts/plot.ts';
import { latencyPanel } from '../charts/sweep-charts.ts';
import { isScenario } from '../classify.ts';
import type { RunInput } from '../input.ts';
import { hasCurve } from '../sweep.ts';
import { exposureOf, hasReads, hasWrites } from './exposure.ts';
import {
  chartNote,
  distinctSweeps,
  gatheringLines,
  inStep,
  interruptionLines,
  isSteady,
  type LabelledLoad,
  labelledLoads,
  loadLabel,
} from './labels.ts';
import { comparedMeasurement, wholeMeasurement } from './load-measurements.ts';
import { crossedSteps } from './matrix.ts';
import { timelineChart } from './timelines.ts';

type LabelledLoads = readonly LabelledLoad[];

/** The loads that share a horizontal axis. */
interface Comparison extends PlottedLines {
  readonly loads: LabelledLoads;
}

/** `main` begins with the chart that the terminal names. `others` are those of the planned metrics that the scenario does not name. */
export function loadCharts(input: RunInput): { readonly main: Chart[]; readonly others: Chart[] } {
  const { result } = input;
  const loads = labelledLoads(result);
  const named = namedRowMetrics(result).filter(({ unit }) => unit !== 'word');
  // A series has no timeline, so it draws each load in a plot, even a single one.
  const isSeries = result.runs !== undefined;
  const swept = loads.filter(({ sweep }) => hasCurve(sweep) || (isSeries && !isScenario(result)));
  const byParameter = Map.groupBy(swept, ({ sweep }) => sweep.sweep.parameter);
  const ofSweeps = [...byParameter].map(([parameter, group]) => compareSweeps(parameter, group, result.compares_engines === true));
  // A sweep is drawn as a whole, even if only some of its rows had an event.
  const withEvents = distinctSweeps(loads.filter((load) => !isSteady(load)));
  // A lone load has nothing to be compared with, so it is drawn over time.
  const isLone = loads.length === 1 && swept.length === 0 && (result.stale_reads.length === 0 || named.length > 0);
  const overTime = loads.filter(({ sweep, after }) => isLone || after.length > 0 || withEvents.includes(sweep));
  const single = loads.filter((load) => !swept.includes(load) && (named.length > 0 || isSeries || isSteady(load)));
  const ofLoads = single.length > (isSeries ? 0 : 1) ? [compareLoads(single)] : [];
  const timeline = [isSeries ? null : timelineChart(overTime, input, named[0])].filter((each) => each !== null);
  const percentiles = named.filter((metric) => metric.hasArgument || metric === rowMetric('median'));
  const isNamed = (metric: RowMetric): boolean => named.some((each) => isAmong(each, [metric]));
  const plannedCharts = (all: readonly Comparison[]): Chart[] =>
    all.flatMap((each) => plannedMetrics(each).flatMap((metric) => (isNamed(metric) ? [] : figure(each, metric, percentiles))));
  if (named.length === 0) return { main: [...plannedCharts(ofSweeps), ...timeline, ...plannedCharts(ofLoads)], others: [] };
  const all = [...ofSweeps, ...ofLoads];
  const hasValues = ({ lines }: Comparison, metric: RowMetric): boolean =>
    lines.some(({ rows }) => rows.some(({ measurement }) => measurement && readMetric(metric, measurement) !== null));
  const ofNamed = named.flatMap((metric) => all.filter((each) => hasValues(each, metric)).map((each) => figure(each, metric, percentiles)));
  return { main: [...ofNamed, ...timeline], others: plannedCharts(all) };
}

/** The latency of a single sweep has its percentiles, and that of loads without writes is the latency of their reads. */
function figure(comparison: Comparison, metric: RowMetric, percentiles: readonly RowMetric[]): Chart {
  const { parameter, loads, lines } = comparison;
  const name = chartName(parameter, metric);
  const isGrid = suitsGrid(metric) && lines.length > 1 && crossedSteps(loads).length > 0;
  if (metric !== MEAN) return chart(name, plot(isGrid ? metricGrid(comparison, metric) : metricPlot(comparison, metric)));
  if (!loads.some(hasWrites)) return chart(name, plot(metricPlot(comparison, rowMetric('reads_mean'))));
  const isOneSweep = lines.length === 1 && parameter !== 'load';
  return chart(
    name,
    isOneSweep ? latencyPanel(loads[0]?.sweep as BenchResult, comparison.place) : plot(metricPlot(comparison, MEAN, percentiles)),
  );
}

function compareSweeps(parameter: Parameter, loads: LabelledLoads, comparesEngines: boolean): Comparison {
  const sweeps = distinctSweeps(loads);
  const hasSeveralSteps = new Set(sweeps.map(({ step }) => step)).size > 1;
  const lines = sweeps.map((sweep) => {
    const place = { step: hasSeveralSteps ? sweep.step : '', swept: sweep.sweep.fixed ?? {} };
    const line = comparesEngines ? { label: sweep.name } : { label: loadLabel(place), ...place };
    const rows = loads.filter((load) => load.sweep === sweep).map(plottedRow);
    // The sort keeps the order of texts.
    return { ...line, rows: rows.sort((a, b) => (typeof a.x === 'number' ? a.x - Number(b.x) : 0)) };
  });
  const conditions = sweeps.length === 1 || comparesEngines ? sweepsCaptionParts(sweeps).join(' · ') : chartNote(loads);
  return {
    parameter,
    loads,
    lines,
    place: inStep(loads),
    subtitle: [conditions, ...actionLines(loads), ...gatheringLines(loads), ...interruptionLines(loads)],
  };
}

function compareLoads(loads: LabelledLoads): Comparison {
  const bars = loads.map((load) => ({ label: loadLabel(load), step: load.step, swept: load.swept }));
  const { names, title } = lineNames(bars);
  const rows = loads.map((load, index) => ({
    ...plottedRow(load),
    x: title === undefined ? loadLabel(load) || load.sweep.step : `${names[index]}`,
  }));
  return {
    parameter: 'load',
    ...(title !== undefined && { axisTitle: title, place: inStep(loads) }),
    loads,
    lines: [{ label: '', rows }],
    subtitle: [chartNote(loads), ...actionLines(loads), ...gatheringLines(loads), ...interruptionLines(loads)],
  };
}

/** A split load has no mean, although its first row has one. */
function plottedRow(load: LabelledLoad): PlottedRow {
  const measurement = comparedMeasurement(load);
  return { ...load.row, avg_latency_ms: measurement.mean_ms ?? null, measurement };
}

function plannedMetrics({ loads, parameter }: Comparison): RowMetric[] {
  const exposure = exposureOf(loads);
  const writes = loads.some(hasWrites);
  const isOfLoad = parameter !== 'from' && parameter !== 'load' && CONDITIONS[parameter].of === 'load';
  // The report of a single run has the reads and the lag in its details, which a series lacks.
  const isPooledWithReads = (name: string): boolean =>
    loads.some((load) => load.runs !== undefined && hasReads(load) && readMetric(rowMetric(name), wholeMeasurement(load)) !== null);
  const candidates: readonly (readonly [isShown: boolean, metric: RowMetric])[] = [
    [true, MEAN],
    [writes && (!loads.every(hasWrites) || isPooledWithReads('reads_mean')), rowMetric('reads_mean')],
    [isOfLoad, writes && parameter !== 'read_share' ? rowMetric('rate') : REQUEST_RATE],
    [exposure.outage, rowMetric('gap')],
    [exposure.lost, rowMetric('lost')],
    [exposure.failed, rowMetric('failed_share')],
    [exposure.failedReads, rowMetric('reads_failed_share')],
    [exposure.stale || isPooledWithReads('reads_stale_share'), rowMetric('reads_stale_share')],
    [isPooledWithReads('lag_max'), rowMetric('lag_max')],
  ];
  return candidates.flatMap(([isShown, metric]) => (isShown ? metric : []));
}
