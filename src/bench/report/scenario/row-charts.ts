/** Charts that compare whole loads of a scenario by one figure: a line for each sweep, or a bar for each single load. */
import { lostIn } from '../../analysis/loads.ts';
import type { BenchResult, RunResult } from '../../analysis/result-schema.ts';
import { fromZero, fromZeroWithFigures, sweptAxis } from '../charts/axes.ts';
import { barChart } from '../charts/bars.ts';
import { type Chart, type ChartSpec, COLOR, COLORS, chart, lineColor, type Panel, TEXT } from '../charts/chart.ts';
import { latencyVsQuorum } from '../charts/latency.ts';
import { lines, ownEndLabels, type Point, type Series } from '../charts/series.ts';
import { chartPrefix, hasSuccessor } from '../charts/sweep.ts';
import { figure, latencyText, ms, short, slug } from '../format.ts';
import { PARAMETERS, type SweptRow, workloadText } from '../sweep.ts';
import { type Facts, factsOf } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../table.ts';
import { type LabelledLoad, labelOf, sharedCluster, sweepsOf } from './labels.ts';
import { isSwept } from './settings.ts';

interface Figure {
  readonly title: string;
  readonly axis: string;
  readonly format: (value: number) => string;
  readonly pointOf: (row: SweptRow) => Omit<Point, 'x'> | null;
}

type FigureName = 'lost' | 'outage' | 'throughput' | 'latency';

const FIGURES: Readonly<Record<FigureName, Figure>> = {
  lost: {
    title: 'Acknowledged writes that were lost',
    axis: 'lost writes, at least',
    format: String,
    pointOf: ({ lost }) => (lost === undefined ? null : { ms: lost }),
  },
  outage: {
    title: 'Longest time without a successful write',
    axis: 'longest time without a successful write, ms',
    format: ms,
    pointOf: ({ gap }) => (gap == null ? null : { ms: gap.ms, isOpen: !gap.is_over }),
  },
  throughput: {
    title: 'Throughput',
    axis: 'acknowledged writes per second',
    format: figure,
    pointOf: ({ writes_per_s: rate }) => ({ ms: rate }),
  },
  latency: {
    title: 'Mean latency of a write',
    axis: 'mean latency of a write, ms',
    format: latencyText,
    pointOf: ({ avg_latency_ms: mean, verdict }) => (mean === null ? null : { ms: mean, ...(verdict !== 'ok' && { mark: CAVEAT_MARK }) }),
  },
};

/** Longest label of a line, in characters. */
const MAX_LABEL = 32;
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
  const charts = byParameter(loads).flatMap((group) => figuresOf(group).map((name) => figureChart(result, group, name)));
  const comparable = loads.filter(({ sweep, timeline }) => isSwept(sweep) || timeline === undefined);
  if (charts.length === 0) return latencyCharts(result, comparable);
  const ofQuorums = loads.filter(({ sweep }) => sweep.sweep.parameter === 'quorum' && sweep.results.length > 1);
  const sweeps = sweepsOf(ofQuorums);
  if (sweeps.length > 1) charts.push(chart('situations', linesPanel(ofQuorums, sweeps.some(hasSuccessor) ? 'outage' : 'latency')));
  return charts;
}

function figuresOf(loads: readonly LabelledLoad[]): FigureName[] {
  if (loads.some((load) => lostIn(load))) return ['lost'];
  if (loads.some(({ timeline }) => timeline?.outages.length)) return ['outage'];
  return ['latency', 'throughput'];
}

/** Groups the loads of all sweeps with several rows by the parameter that they vary. */
function byParameter(loads: readonly LabelledLoad[]): LabelledLoad[][] {
  const swept = loads.filter(({ sweep, rows }) => sweep.results.length > rows.length);
  return [...Map.groupBy(swept, ({ sweep }) => sweep.sweep.parameter).values()];
}

function figureChart(result: RunResult, loads: readonly LabelledLoad[], name: FigureName): Chart {
  const [first, other] = sweepsOf(loads) as [BenchResult, BenchResult?];
  const parameter = slug(first.sweep.parameter);
  if (other !== undefined) return chart(`${name}-by-${parameter}`, linesPanel(loads, name));
  const prefix = chartPrefix(result, first);
  if (name === 'latency') return chart(`${prefix}latency-vs-${parameter}`, latencyVsQuorum(factsOf(first)));
  return chart(prefix + (name === 'outage' ? 'gap' : name), barsPanel(factsOf(first), FIGURES[name]));
}

function barsPanel(facts: Facts, { title, axis, format, pointOf }: Figure): Panel {
  const bars = facts.rows.map((row) => {
    const point = pointOf(row);
    const bound = point?.isOpen ? '> ' : '';
    return { x: row.x, height: point?.ms ?? 0, text: point === null ? '-' : bound + format(point.ms), color: COLORS.measured };
  });
  const alt = `${title}. ${bars.map(({ x, text }) => `${x}: ${text}`).join('; ')}.`;
  return { title, subtitle: [workloadText(facts.result)], alt, draw: (width) => barChart(facts, width, bars, axis) };
}

function meansChart(loads: readonly LabelledLoad[]): Chart {
  const { title, axis } = FIGURES.latency;
  const bars = loads.map((load, place) => {
    const { avg_latency_ms: mean, verdict, fails } = load.row;
    const mark = verdict === 'ok' ? '' : ` ${CAVEAT_MARK}`;
    const latency = mean === null ? 'no write succeeded' : latencyText(mean) + mark;
    return { place, label: labelOf(load), ms: mean ?? 0, text: fails === 0 ? latency : `${latency}, ${fails} failed` };
  });
  const { encoding } = fromZeroWithFigures(
    bars.map((bar) => bar.ms),
    axis,
    'ms',
  );
  const textMark = { type: 'text', align: 'left', fontWeight: 'bold' };
  return chart(
    'latency-by-load',
    {
      title,
      subtitle: [sharedCluster(loads), ...(loads.some(({ row }) => row.verdict !== 'ok') ? [UNRELIABLE_SIGN] : [])],
      alt: `${title}. ${bars.map(({ label, text }) => `${label}: ${text}`).join('; ')}.`,
      draw: () => ({
        data: { values: bars.map((bar) => ({ ...bar, text: `${short(bar.label, 2 * MAX_LABEL)}: ${bar.text}` })) },
        encoding: { y: { field: 'place', type: 'ordinal', axis: null } },
        layer: [
          {
            mark: { type: 'bar', color: COLORS.measured, height: 18, yOffset: 9 },
            encoding: { x: { ...encoding, axis: { title: axis, tickCount: 5 } } },
          },
          { mark: { ...textMark, baseline: 'bottom', dx: 4, dy: -4 }, encoding: { ...TEXT, x: { value: 0 } } },
        ],
      }),
    },
    BAR_HEIGHT * bars.length,
  );
}

function linesPanel(loads: readonly LabelledLoad[], name: FigureName): Panel {
  const { title, axis, format, pointOf } = FIGURES[name];
  const sweeps = sweepsOf(loads);
  const labels = new Map(loads.map(({ sweep, step }) => [sweep, labelOf({ step, swept: sweep.sweep.fixed ?? {} })]));
  const all = sweeps.map(factsOf);
  const { result } = all[0] as Facts;
  // The sweeps may have different values, of which some are numbers.
  const isNumeric = all.every(({ rows }) => rows.every(({ x }) => typeof x === 'number'));
  const placed = all.map(({ rows }) => rows.map((row) => (isNumeric ? row : { ...row, x: row.value })));
  const distinct = [...new Map(placed.flat().map((row) => [row.x, row])).values()];
  const rows = isNumeric ? distinct.sort((a, b) => Number(a.x) - Number(b.x)) : distinct;
  const series = sweeps.map(
    (sweep, index): Series => ({
      label: short(labels.get(sweep) || sweep.name, MAX_LABEL),
      color: lineColor(index),
      style: 'strong',
      points: (placed[index] ?? []).flatMap((row) => {
        const point = pointOf(row);
        return point === null ? [] : [{ x: row.x, ...point }];
      }),
    }),
  );
  const crosses = placed.flatMap((own, index) =>
    own
      .filter(({ successes, requests }) => successes === 0 && requests > 0)
      .map(({ x }) => ({ x, ms: 0, text: '×', color: lineColor(index) })),
  );
  const points = series.flatMap((each) => each.points.map((point) => ({ ...point, color: each.color })));
  const signs = [
    ...(crosses.length === 0 ? [] : ['× every write failed']),
    ...(points.some(({ isOpen }) => isOpen) ? ['△ longer: the load ended first'] : []),
    ...(points.some(({ mark }) => mark) ? [UNRELIABLE_SIGN] : []),
  ];
  const said = series.map(
    (each) =>
      `${each.label}: ${each.points.map((point) => `${point.isOpen ? 'more than ' : ''}${format(point.ms)} at ${point.x}`).join(', ')}`,
  );
  const heading = `${title} by ${PARAMETERS[result.sweep.parameter].noun}`;
  return {
    title: heading,
    subtitle: [sharedCluster(loads), ...(signs.length === 0 ? [] : [signs.join(' · ')])],
    alt: `${heading}. ${said.join('; ')}.`,
    draw: (width, height) => {
      const y = fromZero(
        points.map((point) => point.ms),
        axis,
      );
      const plot = { top: y.top, height, places: rows.map(({ x }) => x), figureOf: format };
      const inner = series.flatMap((each) => each.points.slice(0, -1).map((point) => ({ ...point, color: each.color })));
      return {
        encoding: { x: sweptAxis({ rows, result }, width), y: y.encoding },
        layer: [
          ...lines(series),
          ...openTriangles(points.filter(({ isOpen }) => isOpen)),
          ...ownEndLabels(series, plot),
          ...signLayer(
            inner.flatMap((point) => (point.mark ? [{ ...point, text: point.mark, dy: -6 }] : [])),
            12,
          ),
          ...signLayer(
            [...Map.groupBy(crosses, ({ x }) => x).values()].flatMap((own) => own.map((cross, i) => ({ ...cross, dy: -4 - 15 * i }))),
            18,
          ),
        ],
      };
    },
  };
}

/** Covers the points that are only lower bounds. */
function openTriangles(values: readonly Point[]): ChartSpec[] {
  const mark = { type: 'point', shape: 'triangle-up', fill: 'white', strokeWidth: 2.5, opacity: 1, size: 150 };
  return values.length === 0 ? [] : [{ data: { values }, mark, encoding: { stroke: COLOR } }];
}

function signLayer(values: readonly (Point & { readonly text: string; readonly dy: number })[], fontSize: number): ChartSpec[] {
  const mark = { type: 'text', baseline: 'bottom', dy: { expr: 'datum.dy' }, fontSize, fontWeight: 'bold' };
  return values.length === 0 ? [] : [{ data: { values }, mark, encoding: { ...TEXT, color: COLOR } }];
}
