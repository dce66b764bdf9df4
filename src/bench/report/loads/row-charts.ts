/**
 * Charts that compare whole loads of a scenario by one metric: a line for each sweep, or a bar for each single load.
 *
 * The *changes* chart has a panel for each metric in which loads differ. `isSwept` is false for a single load.
 */

import { capitalised, list } from '../../../lib/text.ts';
import { REPORTED_METRICS, type ReportedMetric } from '../../analysis/metrics/reported-metrics.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { sweepCaption } from '../captions.ts';
import { fromZeroWithLabelRoom } from '../charts/axes.ts';
import { type Chart, COLORS, chart, type Panel, TEXT } from '../charts/chart.ts';
import { pointText } from '../charts/curves.ts';
import { latencyPanel } from '../charts/latency.ts';
import { metricNote, metricPoint, valueFormatter } from '../charts/metric-points.ts';
import { chartOfPanels, metricPanel } from '../charts/runs.ts';
import { shortLabels } from '../charts/short-labels.ts';
import { chartPrefix } from '../charts/sweep.ts';
import { slug } from '../format.ts';
import { chooseMetrics } from '../headline/named-metrics.ts';
import { isSwept, PARAMETERS } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import { curvesPanel } from './curves-panel.ts';
import { areSteady, groupComparableLoads, isQuorumSweep, type LoadExperiment } from './experiments.ts';
import { chartNote, distinctSweeps, type LabelledLoad, loadLabel } from './labels.ts';
import { loadMeasurements } from './load-measurements.ts';
import { lostInAllSteps } from './losses.ts';
import { notableMetrics } from './notable-metrics.ts';

/** A chart, and the loads that it shows. */
export interface DrawnLoads {
  readonly chart: Chart | null;
  readonly loads: readonly LabelledLoad[];
}

/** Longest label of a bar, in characters. */
const MAX_LABEL = 64;
/** Height of a horizontal bar with its label, in px. */
const BAR_HEIGHT = 56;
const MAX_PANELS = 3;
const UNRELIABLE_SIGN = `${CAVEAT_MARK} not reliable`;

/** The lost writes of a load, including those that later steps lost. Only its last row has them. */
const LOST_IN_ALL_STEPS: ReportedMetric = {
  ...REPORTED_METRICS.lost,
  read: (measurement) => REPORTED_METRICS.lost.read({ ...measurement, lost: measurement.wholeRow && lostInAllSteps(measurement.wholeRow) }),
};

/**
 * Returns a chart with a panel for each metric that the headline names, up to `MAX_PANELS`. Lost writes always come first, if there are
 * any. Returns null if another chart shows the metrics: that of a sweep of the quorum, or a timeline.
 */
export function changesChart(result: RunResult, focus: LoadExperiment, all: readonly LabelledLoad[]): Chart | null {
  if (!hasChangesChart(focus.loads)) return null;
  // The chart of single loads has all of them, even those that the headline does not compare because another step lies between.
  const loads = groupComparableLoads(all).find((group) => group.some((load) => focus.loads.includes(load))) ?? focus.loads;
  const metrics = chooseMetrics(focus).map(({ name }) => REPORTED_METRICS[name]);
  const hasLoss = loads.some(({ lastRow }) => lostInAllSteps(lastRow)?.lost);
  if (hasLoss) metrics.unshift(LOST_IN_ALL_STEPS);
  if (metrics.every((metric) => metric === REPORTED_METRICS.latency)) return latencyChart(result, loads);
  return chartOfMetrics(loads, metrics.slice(0, MAX_PANELS));
}

/** Returns the changes chart of each group of steady loads. The manual names these files, so they exist whatever the headline is about. */
export function changesFiles(all: readonly LabelledLoad[]): Chart[] {
  const groups = groupComparableLoads(all).filter(hasChangesChart);
  return groups.map((loads) => {
    const notable = notableMetrics(loadMeasurements(loads)).map(({ name }) => REPORTED_METRICS[name]);
    return chartOfMetrics(loads, notable.length === 0 ? [REPORTED_METRICS.latency] : notable.slice(0, MAX_PANELS));
  });
}

function hasChangesChart(loads: readonly LabelledLoad[]): boolean {
  return loads.length > 1 && areSteady(loads) && !isQuorumSweep(loads);
}

/** Returns the first sweep of these loads if it has several rows; undefined if the loads are drawn as bars. */
function findDrawnSweep(loads: readonly LabelledLoad[]): BenchResult | undefined {
  const [first] = distinctSweeps(loads);
  return first !== undefined && isSwept(first) && first.results.length > 1 ? first : undefined;
}

function latencyChart(result: RunResult, loads: readonly LabelledLoad[]): Chart {
  return findDrawnSweep(loads) === undefined ? latencyBarsChart(loads) : sweepsChart(result, loads);
}

function chartOfMetrics(loads: readonly LabelledLoad[], metrics: readonly ReportedMetric[]): Chart {
  const sweep = findDrawnSweep(loads);
  const panels = metrics.map((metric) => changesPanel(loads, metric));
  const name = `changes-by-${sweep === undefined ? 'load' : slug(sweep.sweep.parameter)}`;
  const height = sweep === undefined ? BAR_HEIGHT * loads.length : undefined;
  const [firstPanel] = panels;
  if (firstPanel !== undefined && panels.length === 1) return chart(name, firstPanel, height);
  const nouns = capitalised(list(metrics.map(({ noun }) => noun)));
  const variable = sweep === undefined ? 'load' : PARAMETERS[sweep.sweep.parameter].noun;
  return chartOfPanels(name, `${nouns} by ${variable}`, panels, height);
}

function changesPanel(loads: readonly LabelledLoad[], metric: ReportedMetric): Panel {
  const sweep = findDrawnSweep(loads);
  if (sweep === undefined) return loadsPanel(loads, metric);
  if (distinctSweeps(loads).length > 1) return curvesPanel(loads, metric);
  return metricPanel({ sweeps: [sweep], runs: [], caption: sweepCaption(sweep) }, metric);
}

/** Returns a chart of the mean latency for each swept parameter. Without a sweep, one chart compares the single loads. */
export function latencyCharts(result: RunResult, loads: readonly LabelledLoad[]): DrawnLoads[] {
  const groups = byParameter(loads);
  if (groups.length === 0 && loads.length > 1) return [{ chart: latencyBarsChart(loads), loads }];
  return groups.map((group) => ({ chart: sweepsChart(result, group), loads: group }));
}

/** Groups the loads of all sweeps with several loads by the parameter that they vary. */
function byParameter(loads: readonly LabelledLoad[]): LabelledLoad[][] {
  // A split sweep also has several rows, but they are the segments of a single load.
  const ofSweepsWithSeveralLoads = loads.filter(({ sweep }) => !sweep.is_split && sweep.results.length > 1);
  return [...Map.groupBy(ofSweepsWithSeveralLoads, ({ sweep }) => sweep.sweep.parameter).values()];
}

/** Draws the mean latency of sweeps that vary the same parameter, with a line for each. */
function sweepsChart(result: RunResult, loads: readonly LabelledLoad[]): Chart {
  const sweeps = distinctSweeps(loads);
  const first = sweeps[0] as BenchResult;
  const parameter = slug(first.sweep.parameter);
  if (sweeps.length > 1) return chart(`latency-by-${parameter}`, curvesPanel(loads, REPORTED_METRICS.latency));
  return chart(`${chartPrefix(result, first)}latency-vs-${parameter}`, latencyPanel(analyseSweep(first)));
}

function latencyBarsChart(loads: readonly LabelledLoad[]): Chart {
  return chart('latency-by-load', loadsPanel(loads, REPORTED_METRICS.latency), BAR_HEIGHT * loads.length);
}

/** Has a horizontal bar for each load. */
function loadsPanel(loads: readonly LabelledLoad[], metric: ReportedMetric): Panel {
  const { title, axis } = metric;
  const bars = loads.map((load, place) => ({
    place,
    label: loadLabel(load),
    length: metricPoint(load.row, metric)?.y ?? 0,
    text: barText(load, metric),
  }));
  const values = bars.map((bar) => bar.length);
  const { encoding } = fromZeroWithLabelRoom(values, axis, 'length');
  const legend = loads.some(({ row }) => metricPoint(row, metric)?.mark) ? [UNRELIABLE_SIGN] : [];
  const labels = shortLabels(loads.map(loadLabel), MAX_LABEL);
  const textMark = { type: 'text', align: 'left', fontWeight: 'bold' };
  return {
    title,
    subtitle: [chartNote(loads), ...legend],
    alt: `${title}. ${bars.map(({ label, text }) => `${label}: ${text}`).join('; ')}.`,
    draw: () => ({
      data: { values: bars.map((bar) => ({ ...bar, text: `${labels[bar.place]}: ${bar.text}` })) },
      encoding: { y: { field: 'place', type: 'ordinal', axis: null } },
      layer: [
        {
          mark: { type: 'bar', color: COLORS.measured, height: 18, yOffset: 9 },
          encoding: { x: { ...encoding, axis: { title: axis, tickCount: 5 } } },
        },
        { mark: { ...textMark, baseline: 'bottom', dx: 4, dy: -4 }, encoding: { ...TEXT, x: { value: 0 } } },
      ],
    }),
  };
}

function barText({ row }: LabelledLoad, metric: ReportedMetric): string {
  const point = metricPoint(row, metric);
  const isLatency = metric === REPORTED_METRICS.latency;
  const failures = isLatency && row.fails > 0 ? `, ${row.fails} failed` : '';
  if (point === null) return (isLatency ? 'no write succeeded' : 'not measured') + failures;
  const note = metricNote(row, metric);
  return pointText(point, valueFormatter(metric)) + (note === null ? '' : ` (${note})`) + failures;
}
