/** The charts of a single sweep: its latency, and in its details the model, the distribution, the throughput and the parity. */
import { percentile } from '../../../lib/quantile.ts';
import { isDisturbed, type Run } from '../../analysis/loads.ts';
import { marksOf } from '../../analysis/metrics/marks.ts';
import { toMeasurement } from '../../analysis/metrics/measurement.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { hasOnlyFailures } from '../../analysis/rows/row-values.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { actionLines, sweepCaption } from '../captions.ts';
import { describeTrend } from '../explain/latency.ts';
import { latencyText, slug } from '../format.ts';
import type { LatencyDistribution, RunInput } from '../input.ts';
import { withMarks } from '../metric-text.ts';
import { PARAMETERS } from '../sweep.ts';
import { analyseSweep, type SweepFacts } from '../sweep-analysis.ts';
import { type Chart, chart, overviewChart, type Panel } from './chart.ts';
import { MEAN, metricPlot, type PlottedLines, type PlottedRow } from './metric-plot.ts';
import { plot } from './plot.ts';
import { failuresIn, type Point } from './point.ts';

const PERCENTILES = ['median', 'p95', 'p99'].map(rowMetric);

function plotted({ result, rows: own }: SweepFacts, rows: readonly PlottedRow[] = own): PlottedLines {
  return { parameter: result.sweep.parameter, lines: [{ label: '', rows }], subtitle: [sweepCaption(result), ...actionLines(own)] };
}

/** `place` ends the title, like ` in "crash"`. */
export function latencyPanel(sweep: BenchResult, place = ''): Panel {
  const facts = analyseSweep(sweep);
  return plot({ ...metricPlot(plotted(facts), MEAN, PERCENTILES), title: latencyTitle(facts, place) });
}

/** The title states the trend only for a steady sweep of the quorum, and only if the trend does not rest on an unreliable mean. */
function latencyTitle(facts: SweepFacts, place: string): string {
  const title = `Latency by ${PARAMETERS[facts.result.sweep.parameter].noun}${place}`;
  if (facts.rows.some(({ load }) => isDisturbed(load))) return `${title}, over all phases of a row`;
  return facts.isQuorumSweep && !facts.isUnreliable ? describeTrend(facts) + place : title;
}

/**
 * Returns the overview of a sweep. A single load has only the distribution of its latencies, because bars and lines would show a single
 * point. Returns null for a single load whose writes are not stored, or that only reads.
 */
export function detailsChart({ result, distributions }: RunInput, sweep: BenchResult): Chart | null {
  const facts = analyseSweep(sweep);
  const prefix = chartPrefix(result, sweep);
  const named = (name: string, panel: Panel | null): Chart | null => panel && chart(prefix + name, panel);
  const distribution = distributionPanel(facts, distributions.get(sweep.name) ?? []);
  if (sweep.sweep.values.length < 2) return named('latency-distribution', distribution);
  const latency = latencyPanel(sweep);
  const throughput = plot({ ...metricPlot(plotted(facts), rowMetric('rate')), form: 'bars' });
  const parity = facts.followers > 0 ? parityPanel(facts, result) : null;
  // The web page shows these charts in place of the overview. It begins with the latency, so they have the model instead.
  const panels = [
    named('model', modelPanel(facts)) ?? named('latency', latency),
    named('latency-distribution', distribution),
    named('throughput', throughput),
    named('parity', parity),
  ];
  const title = `Latency, throughput and parity by ${PARAMETERS[sweep.sweep.parameter].noun}`;
  const shown = [latency, distribution, throughput, parity].filter((panel) => panel !== null);
  return { ...overviewChart(`${prefix}overview`, { ...latency, title }, shown), panels: panels.filter((panel) => panel !== null) };
}

/** Returns what the name of a sweep's own chart begins with: its name, unless it is the only sweep with several rows, or the first unnamed one. */
function chartPrefix({ kind, sweeps }: RunResult, sweep: BenchResult): string {
  const withSeveralRows = sweeps.filter((each) => each.sweep.values.length > 1);
  const mainSweep = withSeveralRows.length === 1 ? withSeveralRows[0] : withSeveralRows.find(({ name }) => name === 'sweep');
  return kind === 'bench' || sweep === mainSweep ? '' : `${slug(sweep.name)}-`;
}

/** Shows how much of the distance between mean and model is chance. Returns null without a model, or without the drawn delays. */
function modelPanel(facts: SweepFacts): Panel | null {
  if (!facts.measured.some((row) => row.model_ms !== null && row.floor_ms !== null)) return null;
  return plot({
    ...metricPlot(plotted(facts), MEAN, [{ ...rowMetric('floor'), heading: 'delays' }]),
    title: 'The mean, the model, and the delays that this run drew',
    legend: ['delays: what the drawn delays cost, without any overhead'],
  });
}

function parityPanel(facts: SweepFacts, { loads }: Run): Panel {
  const rows = facts.rows.map((row) => {
    const load = loads.find(({ lastRow }) => lastRow.row === row.row);
    return { ...row, measurement: { ...toMeasurement(row), ...(load && { load }) } };
  });
  // The leader's trace records each acknowledgement of a follower. Without a trace, the followers were read after the load.
  const isExact = rows.every(({ successes, parity_method: method }) => successes === 0 || method?.source === 'trace');
  const title = `Followers in sync when ${isExact ? 'the last write was acknowledged' : 'they were read after the last write'}`;
  const metric = { ...rowMetric('level'), title, axis: 'followers in sync' };
  return plot({ ...metricPlot(plotted(facts, rows), metric), title, top: facts.followers });
}

/** The slowest hundredth is left out, because a single stall would press all other writes onto the axis. */
const RANKS = [1, ...Array.from({ length: 19 }, (_, index) => 5 * (index + 1)), 99];

/** Draws a curve of percentiles for each row, and that of its model. Returns null if no write is stored, unless all writes failed. */
function distributionPanel(facts: SweepFacts, distributions: readonly LatencyDistribution[]): Panel | null {
  const described: string[] = [];
  const points = facts.rows.flatMap((row): Point[] => {
    const { latencies = [], modelPercentile } = distributions.find((each) => each.row === row.row) ?? {};
    const measurement = toMeasurement(row);
    const curve = { line: facts.rows.length > 1 ? facts.name([row]) : '', measure: facts.rows.length > 1 ? '' : 'measured' };
    const failures = failuresIn(measurement, MEAN);
    if (latencies.length === 0) return hasOnlyFailures(row) ? [{ ...curve, role: 'minor', x: 99, found: null, failures }] : [];
    const sorted = Float64Array.from(latencies).sort();
    const foundAt = (rank: number) => ({ value: percentile(sorted, rank), ...marksOf(rowMetric(`p${rank}`), measurement) });
    described.push(`${facts.name([row])}: ${withMarks(latencyText(foundAt(50).value), foundAt(50))}`);
    return RANKS.flatMap((x): Point[] => [
      { ...curve, role: 'minor', x, found: foundAt(x), failures: x === 99 ? failures : undefined },
      ...(modelPercentile ? [{ ...curve, measure: 'model', role: 'model', x, found: { value: modelPercentile(x) } } as const] : []),
    ]);
  });
  if (points.length === 0) return null;
  return plot({
    ...metricPlot(plotted(facts), MEAN),
    title: 'Distribution of the write latency',
    alt: `Percentiles of the write latency. ${described.length === 0 ? 'No write succeeded' : `Medians: ${described.join('; ')}`}.`,
    xAxis: { title: 'percentile: % of the writes that were faster', ticks: [1, 25, 50, 75, 99] },
    lines: facts.rows.map((row) => ({ label: facts.name([row]), swept: { [facts.result.sweep.parameter]: row.value } })),
    points,
  });
}
