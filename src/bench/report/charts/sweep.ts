/** The charts of a sweep: an overview, and each of its panels as a chart of its own. */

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
type Drawn = Readonly<Parameters<typeof chart>>;

/** Height of one row of the histograms, in px. */
const ROW_HEIGHT = 72;
/** Height of a bar chart, in px. */
const LOW = 240;

/** Returns what the names of a sweep's charts begin with: its own name, unless it is the only sweep with several rows. */
export function chartPrefix({ kind, sweeps }: RunResult, sweep: BenchResult): string {
  const wide = sweeps.filter(({ results }) => results.length > 1);
  return kind === 'bench' || (wide.length === 1 && sweep === wide[0]) ? '' : `${slug(sweep.name)}-`;
}

/** Returns the name of the chart that shows the main figure by what was swept, without the prefix. */
export function mainChartName(result: BenchResult): string {
  return hasSuccessor(result) ? 'gap' : `latency-vs-${slug(result.sweep.parameter)}`;
}

/** Where the leader was replaced, a mean latency says nothing; how long no write succeeded does. */
export function hasSuccessor({ results }: BenchResult): boolean {
  return results.some(({ load }) => load.has_new_leader);
}

/**
 * Returns the overview, followed by its panels and the chart of the model. Charts without data are left out. A sweep with a single row has the distribution of its
 * latencies only, because bars and lines would show a single point, and one whose leader was replaced has only how long no write succeeded.
 */
export function sweepCharts(sweep: BenchResult, distributions: readonly LatencyDistribution[], prefix = ''): readonly Chart[] {
  const facts = analyseSweep(sweep);
  const distribution = latencyDistribution(facts, distributions);
  const histogramsHeight = Math.max(LOW / 2, ROW_HEIGHT * distributions.length);
  const histograms: Drawn[] = distribution === null ? [] : [[`${prefix}latency-distribution`, distribution, histogramsHeight]];
  if (sweep.results.length < 2) return histograms.map((each) => chart(...each));
  if (hasSuccessor(sweep)) return [chart(`${prefix}${mainChartName(sweep)}`, barsPanel(facts, REPORTED_METRICS.outage), LOW)];
  const panels: Drawn[] = [
    [`${prefix}${mainChartName(sweep)}`, latencyPanel(facts)],
    ...histograms,
    [`${prefix}throughput`, barsPanel(facts, REPORTED_METRICS.throughput), LOW],
  ];
  if (facts.followers > 0) panels.push([`${prefix}parity-at-last-ack`, parityAtLastAck(facts), LOW]);
  const title = `Latency, throughput and parity by ${PARAMETERS[sweep.sweep.parameter].noun}`;
  const contents = panels.map(([, panel]) => panel);
  const overview = overviewChart(`${prefix}overview`, { title, subtitle: sweepCaption(sweep) }, contents);
  const single = panels.map((each) => chart(...each));
  const model = meanVsModel(facts);
  if (model !== null) single.splice(1, 0, chart(`${prefix}model`, model));
  // The workload is text of the page already.
  const onPage = single.flatMap((each) => each.onPage ?? []).map((picture) => ({ ...picture, subtitle: picture.subtitle.slice(1) }));
  return [{ ...overview, onPage }, ...single];
}
