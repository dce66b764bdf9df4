/** Charts that compare whole loads of a scenario by one figure: a line for each sweep, or a bar for each single load. */
import { lostIn } from '../../analysis/loads.ts';
import type { BenchResult, RunResult } from '../../analysis/result-schema.ts';
import { fromZeroWithFigures } from '../charts/axes.ts';
import { barsPanel } from '../charts/bars.ts';
import { type Chart, COLORS, chart, type Panel, TEXT } from '../charts/chart.ts';
import { FIGURES, type FigureName } from '../charts/figures.ts';
import { latencyPanel } from '../charts/latency.ts';
import { chartPrefix, hasSuccessor } from '../charts/sweep.ts';
import { latencyText, short, slug } from '../format.ts';
import { isSwept } from '../sweep.ts';
import { factsOf } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../table.ts';
import { chartNote, type LabelledLoad, labelOf, sweepsOf } from './labels.ts';
import { linesPanel } from './lines-panel.ts';

/** Longest label of a bar, in characters. */
const MAX_LABEL = 64;
/** Height of a horizontal bar with its label, in px. */
const BAR_HEIGHT = 56;
const UNRELIABLE_SIGN = `${CAVEAT_MARK} a mean that is not reliable`;

/** Returns a chart of the mean latency for each swept parameter. Without a sweep, one chart compares the single loads. */
export function latencyCharts(result: RunResult, loads: readonly LabelledLoad[]): Chart[] {
  const groups = byParameter(loads);
  if (groups.length === 0 && loads.length > 1) return [meansChart(loads)];
  return groups.map((group) => figureChart(result, group, 'latency'));
}

/** Returns the charts whose files scripts rely on. Their figures cover all phases of a load, so the report does not begin with them. */
export function fileCharts(result: RunResult, loads: readonly LabelledLoad[]): Chart[] {
  const groups = byParameter(loads);
  if (groups.length === 0) {
    // No sweep has several loads. A sweep of one value is then compared with the loads that have no events.
    const comparable = loads.filter(({ sweep, timeline }) => isSwept(sweep) || timeline === undefined);
    return latencyCharts(result, comparable);
  }
  const charts = groups.flatMap((group) => figuresOf(group).map((name) => figureChart(result, group, name)));
  return [...charts, ...situationsChart(loads)];
}

/** Compares the sweeps of the quorum, if there are several: by their outages if a leader was replaced, and otherwise by latency. */
function situationsChart(loads: readonly LabelledLoad[]): Chart[] {
  const ofQuorums = loads.filter(({ sweep }) => sweep.sweep.parameter === 'quorum' && sweep.results.length > 1);
  const sweeps = sweepsOf(ofQuorums);
  if (sweeps.length < 2) return [];
  const figure = sweeps.some(hasSuccessor) ? FIGURES.outage : FIGURES.latency;
  return [chart('situations', linesPanel(ofQuorums, figure))];
}

/** Latency and throughput always get their files, because a script cannot know whether a run will have an outage or a loss. */
function figuresOf(loads: readonly LabelledLoad[]): FigureName[] {
  const figures: FigureName[] = ['latency', 'throughput'];
  if (loads.some(({ timeline }) => timeline !== undefined)) figures.push('outage');
  if (loads.some((load) => lostIn(load))) figures.push('lost');
  return figures;
}

/** Groups the loads of all sweeps with several loads by the parameter that they vary. */
function byParameter(loads: readonly LabelledLoad[]): LabelledLoad[][] {
  const withSiblings = loads.filter(({ sweep }) => !sweep.is_split && sweep.results.length > 1);
  return [...Map.groupBy(withSiblings, ({ sweep }) => sweep.sweep.parameter).values()];
}

function figureChart(result: RunResult, loads: readonly LabelledLoad[], name: FigureName): Chart {
  const [first, other] = sweepsOf(loads) as [BenchResult, BenchResult?];
  const parameter = slug(first.sweep.parameter);
  if (other !== undefined) return chart(`${name}-by-${parameter}`, linesPanel(loads, FIGURES[name]));
  const prefix = chartPrefix(result, first);
  if (name === 'latency') return chart(`${prefix}latency-vs-${parameter}`, latencyPanel(factsOf(first)));
  return chart(prefix + (name === 'outage' ? 'gap' : name), barsPanel(factsOf(first), FIGURES[name]));
}

function meansChart(loads: readonly LabelledLoad[]): Chart {
  const { title, axis } = FIGURES.latency;
  const bars = loads.map((load, place) => {
    const { avg_latency_ms: mean, verdict, fails } = load.row;
    const mark = verdict === 'ok' ? '' : ` ${CAVEAT_MARK}`;
    const latency = mean === null ? 'no write succeeded' : latencyText(mean) + mark;
    return { place, label: labelOf(load), ms: mean ?? 0, text: fails === 0 ? latency : `${latency}, ${fails} failed` };
  });
  const means = bars.map((bar) => bar.ms);
  const { encoding } = fromZeroWithFigures(means, axis, 'ms');
  const legend = loads.some(({ row }) => row.verdict !== 'ok') ? [UNRELIABLE_SIGN] : [];
  const textMark = { type: 'text', align: 'left', fontWeight: 'bold' };
  const panel: Panel = {
    title,
    subtitle: [chartNote(loads), ...legend],
    alt: `${title}. ${bars.map(({ label, text }) => `${label}: ${text}`).join('; ')}.`,
    draw: () => ({
      data: { values: bars.map((bar) => ({ ...bar, text: `${short(bar.label, MAX_LABEL)}: ${bar.text}` })) },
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
  return chart('latency-by-load', panel, BAR_HEIGHT * bars.length);
}
