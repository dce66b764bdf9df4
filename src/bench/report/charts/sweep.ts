/** The names of a sweep's charts, and the chart in its details. */

import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { hasOnlyFailures } from '../../analysis/rows/row-values.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { actionLines, sweepCaption } from '../captions.ts';
import { slug } from '../format.ts';
import type { LatencyDistribution } from '../input.ts';
import { PARAMETERS } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { parityAtLastAck } from './bars.ts';
import { type Chart, chart, overviewChart, type Panel } from './chart.ts';
import { latencyPanel, meanVsModel } from './latency.ts';
import { latencyDistribution } from './latency-distribution.ts';
import { metricPanel } from './metric-panels.ts';

/** Height of one row of the histograms, in px. */
const ROW_HEIGHT = 72;
const MIN_HEIGHT = 120;

const WITHOUT_LATENCIES: Panel = {
  title: 'Distribution of the latency',
  subtitle: [],
  alt: 'No write succeeded.',
  draw: () => ({ data: { values: [{}] }, mark: { type: 'text', text: 'No write succeeded.' } }),
};

/** Returns what the name of a sweep's own chart begins with: its name, unless it is the only sweep with several rows, or the first unnamed one. */
export function chartPrefix({ kind, sweeps }: RunResult, sweep: BenchResult): string {
  const withSeveralRows = sweeps.filter((each) => each.sweep.values.length > 1);
  const mainSweep = withSeveralRows.length === 1 ? withSeveralRows[0] : withSeveralRows.find(({ name }) => name === 'sweep');
  return kind === 'bench' || sweep === mainSweep ? '' : `${slug(sweep.name)}-`;
}

/**
 * Returns the overview of a sweep. A single load has only the distribution of its latencies, because bars and lines would show a single
 * point. Returns null for a single load whose writes are not stored, or that only reads.
 */
export function detailsChart(sweep: BenchResult, distributions: readonly LatencyDistribution[], prefix = ''): Chart | null {
  const facts = analyseSweep(sweep);
  const actions = actionLines(facts.rows);
  const histograms = latencyDistribution(facts, distributions) ?? (facts.rows.some(hasOnlyFailures) ? WITHOUT_LATENCIES : null);
  const distribution = histograms && { ...histograms, subtitle: histograms.subtitle.toSpliced(1, 0, ...actions) };
  const height = Math.max(MIN_HEIGHT, ROW_HEIGHT * distributions.length);
  if (sweep.sweep.values.length < 2) return distribution && chart(`${prefix}latency-distribution`, distribution, height);
  const { parameter } = sweep.sweep;
  const caption = [sweepCaption(sweep), ...actions];
  const latency = latencyPanel(facts);
  const model = meanVsModel(facts);
  const throughput = metricPanel({ parameter, lines: [{ label: '', rows: facts.rows }], caption }, rowMetric('rate'), true);
  const parity = facts.followers > 0 ? parityAtLastAck(facts) : null;
  // The web page shows these charts in place of the overview. It begins with the latency, so they have the model instead.
  const panels = [
    model ? chart(`${prefix}model`, model) : chart(`${prefix}latency`, latency),
    distribution && chart(`${prefix}latency-distribution`, distribution, height),
    chart(`${prefix}throughput`, throughput),
    parity && chart(`${prefix}parity`, parity),
  ];
  const titles = { title: `Latency, throughput and parity by ${PARAMETERS[parameter].noun}`, subtitle: caption.join(' · ') };
  const overview = overviewChart(
    `${prefix}overview`,
    titles,
    [latency, distribution, throughput, parity].filter((panel) => panel !== null),
  );
  return { ...overview, panels: panels.filter((panel) => panel !== null) };
}
