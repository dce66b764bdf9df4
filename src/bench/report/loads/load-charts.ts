/**
 * The charts with which a report of loads begins: one for each swept parameter, the timeline, and one that compares the single loads. The
 * terminal names the first of them.
 *
 * The plan decides which charts exist, and which panels they have. exposure.ts has the only exception.
 */

import { capitalised, list } from '../../../lib/text.ts';
import { CONDITIONS } from '../../analysis/conditions.ts';
import { REPORTED_METRICS, type ReportedMetric } from '../../analysis/metrics/reported-metrics.ts';
import type { BenchResult, Parameter } from '../../analysis/schemas/result-schema.ts';
import { sweepsCaptionParts } from '../captions.ts';
import { fromZero } from '../charts/axes.ts';
import { type Chart, COLORS, type Panel, TEXT } from '../charts/chart.ts';
import { pointText } from '../charts/curves.ts';
import { latencyPanel } from '../charts/latency.ts';
import { chartOfPanels, metricPanel } from '../charts/metric-panels.ts';
import { metricPoint, valueFormatter } from '../charts/metric-points.ts';
import { shortLabels } from '../charts/short-labels.ts';
import { mainChartName } from '../charts/sweep.ts';
import type { RunInput } from '../input.ts';
import { hasCurve, PARAMETERS } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import { exposureOf, hasWrites } from './exposure.ts';
import { chartNote, distinctSweeps, isSteady, type LabelledLoad, labelledLoads, loadLabel } from './labels.ts';
import { timelineChart } from './timeline-chart.ts';

type LabelledLoads = readonly LabelledLoad[];

/** Longest label of a bar, in characters. */
const MAX_LABEL = 40;
/** Height of a horizontal bar with its label, in px. */
const BAR_HEIGHT = 56;

const PERCENTILES = [percentile('Median', 'median_latency_ms'), percentile('p95', 'p95_latency_ms'), percentile('p99', 'p99_latency_ms')];

export function loadCharts({ result, requests, lag }: RunInput): Chart[] {
  const loads = labelledLoads(result);
  const swept = loads.filter(({ sweep }) => hasCurve(sweep));
  const byParameter = Map.groupBy(swept, ({ sweep }) => sweep.sweep.parameter);
  const ofSweeps = [...byParameter].map(([parameter, group]) => parameterChart(parameter, group, result.compares_engines === true));
  // A sweep is drawn as a whole, even if only some of its rows had an event.
  const withEvents = distinctSweeps(loads.filter((load) => !isSteady(load)));
  // A lone load has nothing to be compared with, so it is drawn over time.
  const isLone = loads.length === 1 && swept.length + result.stale_reads.length === 0;
  const overTime = loads.filter(({ sweep }) => isLone || withEvents.includes(sweep));
  const single = loads.filter((load) => !swept.includes(load) && !overTime.includes(load));
  return [...ofSweeps, timelineChart(overTime, requests, lag), single.length > 1 ? singleLoadsChart(single) : null].filter(
    (chart) => chart !== null,
  );
}

/** A single sweep has its percentiles in the panel of the mean. Several sweeps are lines, so each percentile needs a panel. */
function parameterChart(parameter: Parameter, loads: LabelledLoads, comparesEngines: boolean): Chart {
  const sweeps = distinctSweeps(loads) as [BenchResult, ...BenchResult[]];
  const [first] = sweeps;
  const hasSeveralSteps = new Set(sweeps.map(({ step }) => step)).size > 1;
  const labelOf = ({ name, step, sweep }: BenchResult): string =>
    comparesEngines ? name : loadLabel({ step: hasSeveralSteps ? step : '', swept: sweep.fixed ?? {} });
  const caption = sweeps.length === 1 || comparesEngines ? sweepsCaptionParts(sweeps).join(' · ') : chartNote(loads);
  const metrics = metricsOf(loads, { hasPercentiles: sweeps.length > 1, parameter });
  const panels = metrics.map((metric) =>
    metric === REPORTED_METRICS.latency && sweeps.length === 1
      ? latencyPanel(analyseSweep(first))
      : metricPanel({ sweeps, labels: sweeps.map(labelOf), caption }, metric),
  );
  return chartOfPanels(mainChartName(first), titleOf(metrics, PARAMETERS[parameter].noun), panels);
}

function singleLoadsChart(loads: LabelledLoads): Chart {
  const metrics = metricsOf(loads, { hasPercentiles: true });
  const panels = metrics.map((metric) => barsOfLoads(loads, metric));
  return chartOfPanels('changes-by-load', titleOf(metrics, 'load'), panels, BAR_HEIGHT * loads.length);
}

function metricsOf(
  loads: LabelledLoads,
  { hasPercentiles, parameter }: { hasPercentiles: boolean; parameter?: Parameter },
): ReportedMetric[] {
  const { latency, readLatency, throughput, requests, lost, failed, outage, failedReads, stale } = REPORTED_METRICS;
  const exposure = exposureOf(loads);
  const writes = loads.some(hasWrites);
  const isOfLoad = parameter !== undefined && parameter !== 'from' && CONDITIONS[parameter].of === 'load';
  const candidates: readonly (readonly [isShown: boolean, ...metrics: ReportedMetric[]])[] = [
    [writes, latency],
    [!loads.every(hasWrites), readLatency],
    [isOfLoad, writes && parameter !== 'read_share' ? throughput : requests],
    [exposure.outage, outage],
    [exposure.lost, lost],
    [exposure.failed, failed],
    [exposure.failedReads, failedReads],
    [exposure.stale, stale],
    [writes && hasPercentiles, ...PERCENTILES],
  ];
  return candidates.flatMap(([isShown, ...metrics]) => (isShown ? metrics : []));
}

function titleOf(metrics: readonly ReportedMetric[], variable: string): string {
  return `${capitalised(list([...new Set(metrics.map(({ noun }) => noun))]))} by ${variable}`;
}

function percentile(name: string, field: 'median_latency_ms' | 'p95_latency_ms' | 'p99_latency_ms'): ReportedMetric {
  const read: ReportedMetric['read'] = ({ wholeRow }) => (wholeRow?.[field] == null ? null : { value: wholeRow[field], bound: null });
  return { ...REPORTED_METRICS.latency, title: `${name} latency of a write`, axis: 'latency of a write, ms', read };
}

/** Has a horizontal bar for each load. */
function barsOfLoads(loads: LabelledLoads, metric: ReportedMetric): Panel {
  const { title, axis } = metric;
  const points = loads.map(({ row }) => metricPoint(row, metric));
  const texts = points.map((point, place) => {
    if (point !== null) return pointText(point, valueFormatter(metric));
    const load = loads[place] as LabelledLoad;
    if (metric.isLatency && metric !== REPORTED_METRICS.readLatency && !hasWrites(load)) return 'no writes';
    return metric.isLatency && load.row.fails ? 'no write succeeded' : 'not measured';
  });
  const labels = shortLabels(loads.map(loadLabel), MAX_LABEL);
  const bars = points.map((point, place) => ({ place, length: point?.y ?? 0, text: `${labels[place]}: ${texts[place]}` }));
  const lengths = bars.map(({ length }) => length);
  const x = { ...fromZero(lengths, axis, 'length').encoding, axis: { title: axis, tickCount: 5 } };
  const textMark = { type: 'text', align: 'left', fontWeight: 'bold', baseline: 'bottom', dx: 4, dy: -4 };
  return {
    title,
    subtitle: [chartNote(loads), ...(points.some((point) => point?.mark) ? [`${CAVEAT_MARK} not reliable`] : [])],
    alt: `${title}. ${loads.map((load, place) => `${loadLabel(load)}: ${texts[place]}`).join('; ')}.`,
    draw: () => ({
      data: { values: bars },
      encoding: { y: { field: 'place', type: 'ordinal', axis: null } },
      layer: [
        { mark: { type: 'bar', color: COLORS.measured, height: 18, yOffset: 9 }, encoding: { x } },
        { mark: textMark, encoding: { ...TEXT, x: { value: 0 } } },
      ],
    }),
  };
}
