/** Charts that compare whole loads of a scenario by one figure: a line for each sweep, or a bar for each single load. */

import { capitalised, list } from '../../../lib/text.ts';
import { hasLost, type Run } from '../../analysis/loads.ts';
import { FIGURES, type Figure, type FigureName } from '../../analysis/metrics/figures.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { sweepCaption } from '../captions.ts';
import { fromZeroWithFigures } from '../charts/axes.ts';
import { barsPanel } from '../charts/bars.ts';
import { type Chart, COLORS, chart, type Panel, TEXT } from '../charts/chart.ts';
import { formatOf, noteOf, pointOf } from '../charts/figures.ts';
import { latencyPanel } from '../charts/latency.ts';
import { chartOfPanels, figurePanel } from '../charts/runs.ts';
import { pointText } from '../charts/series.ts';
import { shortLabels } from '../charts/short-labels.ts';
import { chartPrefix, hasSuccessor } from '../charts/sweep.ts';
import { slug } from '../format.ts';
import { isSwept, PARAMETERS } from '../sweep.ts';
import { factsOf } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import { namedFigures } from './changes.ts';
import { notableFigures } from './differing-figures.ts';
import { areSteady, type Focus, focusOf, isQuorumSweep } from './focus.ts';
import { chartNote, type LabelledLoad, labelOf, sweepsOf } from './labels.ts';
import { linesPanel } from './lines-panel.ts';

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

/**
 * Returns a chart with a panel for each figure that the headline names. Null if another chart shows them: that of a
 * sweep of the quorum, or a timeline.
 */
export function changesChart(result: RunResult, focus: Focus): Chart | null {
  return chartOfFigures(result, focus.loads, namedFigures(focus));
}

/** Returns the same chart for the loads alone, with all their notable figures. Scripts rely on its file, whatever the headline is about. */
export function changesFile(result: Run, loads: readonly LabelledLoad[]): Chart | null {
  const focus = focusOf({ ...result, stale_reads: [] }, loads);
  return focus && chartOfFigures(result, focus.loads, notableFigures(focus.lines).slice(0, MAX_PANELS));
}

function chartOfFigures(result: RunResult, compared: readonly LabelledLoad[], figures: readonly { name: FigureName }[]): Chart | null {
  if (compared.length < 2 || isQuorumSweep(compared) || !areSteady(compared)) return null;
  const names = figures.map(({ name }) => name);
  const [first, other] = sweepsOf(compared) as [BenchResult, BenchResult?];
  const areRows = isSwept(first) && first.results.length > 1;
  const height = areRows ? undefined : BAR_HEIGHT * compared.length;
  const panelOf = (name: FigureName): Panel => {
    if (!areRows) return loadsPanel(compared, FIGURES[name]);
    if (other !== undefined) return linesPanel(compared, FIGURES[name]);
    return figurePanel({ sweeps: [first], runs: [], caption: sweepCaption(first) }, name);
  };
  const [only, second] = names;
  if (only === undefined) return null;
  if (only === 'latency' && second === undefined) return areRows ? figureChart(result, compared, only) : meansChart(compared);
  const name = `changes-by-${areRows ? slug(first.sweep.parameter) : 'load'}`;
  if (second === undefined) return chart(name, panelOf(only), height);
  const nouns = capitalised(list(names.map((each) => FIGURES[each].noun)));
  const title = `${nouns} by ${areRows ? PARAMETERS[first.sweep.parameter].noun : 'load'}`;
  return chartOfPanels(name, title, names.map(panelOf), height);
}

/** Returns a chart of the mean latency for each swept parameter. Without a sweep, one chart compares the single loads. */
export function latencyCharts(result: RunResult, loads: readonly LabelledLoad[]): DrawnLoads[] {
  const groups = byParameter(loads);
  if (groups.length === 0 && loads.length > 1) return [{ chart: meansChart(loads), loads }];
  return groups.map((group) => ({ chart: figureChart(result, group, 'latency'), loads: group }));
}

/** Returns the charts whose files scripts rely on. Their figures cover all phases of a load, so the report does not begin with them. */
export function fileCharts(result: RunResult, loads: readonly LabelledLoad[]): Chart[] {
  const groups = byParameter(loads);
  if (groups.length === 0) {
    // No sweep has several loads. A sweep of one value is then compared with the loads that have no events.
    const comparable = loads.filter(({ sweep, timeline }) => isSwept(sweep) || timeline === undefined);
    return latencyCharts(result, comparable).flatMap((drawn) => drawn.chart ?? []);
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
  if (loads.some(hasLost)) figures.push('lost');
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
  return chart('latency-by-load', loadsPanel(loads, FIGURES.latency), BAR_HEIGHT * loads.length);
}

/** Has a horizontal bar for each load. */
function loadsPanel(loads: readonly LabelledLoad[], figure: Figure): Panel {
  const { title, axis } = figure;
  const bars = loads.map((load, place) => ({
    place,
    label: labelOf(load),
    ms: pointOf(load.row, figure)?.ms ?? 0,
    text: barText(load, figure),
  }));
  const values = bars.map((bar) => bar.ms);
  const { encoding } = fromZeroWithFigures(values, axis, 'ms');
  const legend = loads.some(({ row }) => pointOf(row, figure)?.mark) ? [UNRELIABLE_SIGN] : [];
  const labels = shortLabels(loads.map(labelOf), MAX_LABEL);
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

function barText({ row }: LabelledLoad, figure: Figure): string {
  const point = pointOf(row, figure);
  const isLatency = figure === FIGURES.latency;
  const failures = isLatency && row.fails > 0 ? `, ${row.fails} failed` : '';
  if (point === null) return (isLatency ? 'no write succeeded' : 'not measured') + failures;
  const note = noteOf(row, figure);
  return pointText(point, formatOf(figure)) + (note === null ? '' : ` (${note})`) + failures;
}
