/**
 * The charts of a sweep: an overview, and each of its panels as a chart of its own.
 *
 * In file names, `gap` stands for an outage of writes.
 */

import { REPORTED_METRICS } from '../../analysis/metrics/reported-metrics.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { sweepCaption } from '../captions.ts';
import { slug } from '../format.ts';
import type { LatencyDistribution } from '../input.ts';
import { PARAMETERS } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { barsPanel, parityAtLastAck } from './bars.ts';
import { type Chart, chart, overviewChart } from './chart.ts';
import { latencyPanel, meanVsModel } from './latency.ts';
import { latencyDistribution } from './latency-distribution.ts';

/** Name, panel and height of a chart. */
type ChartArguments = Readonly<Parameters<typeof chart>>;

/** Height of one row of the histograms, in px. */
const ROW_HEIGHT = 72;
/** Height of a bar chart, in px. */
const BAR_CHART_HEIGHT = 240;

/** Returns what the names of a sweep's charts begin with: its own name, unless it is the only sweep with several rows, or the first unnamed one. */
export function chartPrefix({ kind, sweeps }: RunResult, sweep: BenchResult): string {
  const withSeveralRows = sweeps.filter(({ results }) => results.length > 1);
  const mainSweep = withSeveralRows.length === 1 ? withSeveralRows[0] : withSeveralRows.find(({ name }) => name === 'sweep');
  return kind === 'bench' || sweep === mainSweep ? '' : `${slug(sweep.name)}-`;
}

/** Returns the name of the chart that shows the main metric by what was swept, without the prefix. */
export function mainChartName(result: BenchResult): string {
  return wasLeaderReplaced(result) ? 'gap' : `latency-vs-${slug(result.sweep.parameter)}`;
}

/** Returns true if the leader was replaced during a load. The charts then show the outage, because a mean latency would hide it. */
function wasLeaderReplaced({ results }: BenchResult): boolean {
  return results.some(({ load }) => load.has_new_leader);
}

/**
 * Returns the overview, followed by its panels and the chart of the model. Charts without data are left out.
 *
 * A sweep with a single row has only the distribution of its latencies, because bars and lines would show a single point. A sweep whose
 * leader was replaced has only the chart of its outages.
 */
export function sweepCharts(sweep: BenchResult, distributions: readonly LatencyDistribution[], prefix = ''): readonly Chart[] {
  const facts = analyseSweep(sweep);
  const distribution = latencyDistribution(facts, distributions);
  const histogramsHeight = Math.max(BAR_CHART_HEIGHT / 2, ROW_HEIGHT * distributions.length);
  const histograms: ChartArguments[] = distribution === null ? [] : [[`${prefix}latency-distribution`, distribution, histogramsHeight]];
  if (sweep.results.length < 2) return histograms.map((each) => chart(...each));
  if (wasLeaderReplaced(sweep))
    return [chart(`${prefix}${mainChartName(sweep)}`, barsPanel(facts, REPORTED_METRICS.outage), BAR_CHART_HEIGHT)];
  const panels: ChartArguments[] = [
    [`${prefix}${mainChartName(sweep)}`, latencyPanel(facts)],
    ...histograms,
    [`${prefix}throughput`, barsPanel(facts, REPORTED_METRICS.throughput), BAR_CHART_HEIGHT],
  ];
  if (facts.followers > 0) panels.push([`${prefix}parity-at-last-ack`, parityAtLastAck(facts), BAR_CHART_HEIGHT]);
  const title = `Latency, throughput and parity by ${PARAMETERS[sweep.sweep.parameter].noun}`;
  const contents = panels.map(([, panel]) => panel);
  const overview = overviewChart(`${prefix}overview`, { title, subtitle: sweepCaption(sweep) }, contents);
  const single = panels.map((each) => chart(...each));
  const model = meanVsModel(facts);
  if (model !== null) single.splice(1, 0, chart(`${prefix}model`, model));
  // The web page shows the small pictures of the single charts (`onPage`) in place of the overview. They leave out the first line of their
  // subtitle, the workload, which the page has as text already.
  const onPage = single.flatMap((each) => each.onPage ?? []).map((picture) => ({ ...picture, subtitle: picture.subtitle.slice(1) }));
  return [{ ...overview, onPage }, ...single];
}
