/** The names of a sweep's charts, and the chart in its details. */

import { REPORTED_METRICS } from '../../analysis/metrics/reported-metrics.ts';
import { hasOnlyFailures } from '../../analysis/rows/row-values.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { sweepCaption } from '../captions.ts';
import { slug } from '../format.ts';
import type { LatencyDistribution } from '../input.ts';
import { PARAMETERS } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { barsPanel, parityAtLastAck } from './bars.ts';
import { type Chart, chart, overviewChart, type Panel } from './chart.ts';
import { latencyPanel, meanVsModel } from './latency.ts';
import { latencyDistribution } from './latency-distribution.ts';

/** Height of one row of the histograms, in px. */
const ROW_HEIGHT = 72;
/** Height of the other panels on the web page, in px. */
const PICTURE_HEIGHT = 240;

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

/** Returns the name of the chart that shows all sweeps of this sweep's parameter. */
export function mainChartName({ sweep: { parameter } }: BenchResult): string {
  return parameter === 'quorum' ? 'latency-vs-quorum' : `changes-by-${slug(parameter)}`;
}

/**
 * Returns the overview of a sweep. A single load has only the distribution of its latencies, because bars and lines would show a single
 * point. Returns null for a single load whose writes are not stored, or that only reads.
 */
export function detailsChart(sweep: BenchResult, distributions: readonly LatencyDistribution[], prefix = ''): Chart | null {
  const facts = analyseSweep(sweep);
  const distribution = latencyDistribution(facts, distributions) ?? (facts.rows.some(hasOnlyFailures) ? WITHOUT_LATENCIES : null);
  const histogramsHeight = Math.max(PICTURE_HEIGHT / 2, ROW_HEIGHT * distributions.length);
  if (sweep.sweep.values.length < 2) return distribution && chart(`${prefix}latency-distribution`, distribution, histogramsHeight);
  const name = `${prefix}overview`;
  const latency = latencyPanel(facts);
  const bars = [barsPanel(facts, REPORTED_METRICS.throughput), ...(facts.followers > 0 ? [parityAtLastAck(facts)] : [])];
  const others = [...(distribution === null ? [] : [distribution]), ...bars];
  const title = `Latency, throughput and parity by ${PARAMETERS[sweep.sweep.parameter].noun}`;
  // The web page shows small pictures (`onPage`) in place of the overview. It begins with the latency, so they have the model instead. They
  // leave out the first line of their subtitle, the workload, which the page has as text already.
  const onPage = [meanVsModel(facts) ?? latency, ...others].flatMap((panel, index) => {
    const height = panel === distribution ? histogramsHeight : PICTURE_HEIGHT;
    return chart(`${name}-${index}`, { ...panel, subtitle: panel.subtitle.slice(1) }, height).onPage ?? [];
  });
  return { ...overviewChart(name, { title, subtitle: sweepCaption(sweep) }, [latency, ...others]), onPage };
}
