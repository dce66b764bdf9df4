/** Charts of one figure by the swept value: bars for a single sweep, and a line for each of several. */
import type { BenchResult, RunResult } from '../../analysis/result-schema.ts';
import { fromZero, fromZeroWithFigures, sweptAxis } from '../charts/axes.ts';
import { barChart, gaps, throughput } from '../charts/bars.ts';
import { type Chart, type ChartSpec, COLOR, COLORS, chart, lineColor, type Panel, TEXT } from '../charts/chart.ts';
import { latencyVsQuorum } from '../charts/latency.ts';
import { endLabels, lines, type Point, type Series } from '../charts/series.ts';
import { chartPrefix, hasSuccessor } from '../charts/sweep.ts';
import { figure, ms, short, slug } from '../format.ts';
import { nameRows, PARAMETERS, type SweptRow, workloadText } from '../sweep.ts';
import { type Facts, factsOf } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../table.ts';
import { ComparedLoads } from './labels.ts';
import { clusterNote, isSwept } from './settings.ts';

export type FigureName = 'lost' | 'outage' | 'throughput' | 'latency';

interface Figure {
  readonly title: string;
  readonly axis: string;
  readonly format: (value: number) => string;
  readonly pointOf: (row: SweptRow) => Omit<Point, 'x'> | null;
  /** The name and the panel of its chart for a single sweep. */
  readonly single: (facts: Facts) => readonly [name: string, panel: Panel];
}

const FIGURES: Readonly<Record<FigureName, Figure>> = {
  lost: {
    title: 'Acknowledged writes that were lost',
    axis: 'lost writes, at least',
    format: String,
    pointOf: ({ lost }) => (lost === undefined ? null : { ms: lost }),
    single: (facts) => ['lost', lostBars(facts)],
  },
  outage: {
    title: 'Longest time without a successful write',
    axis: 'longest time without a successful write, ms',
    format: ms,
    pointOf: ({ gap }) => (gap == null ? null : { ms: gap.ms, isOpen: !gap.is_over }),
    single: (facts) => ['gap', gaps(facts)],
  },
  throughput: {
    title: 'Throughput',
    axis: 'acknowledged writes per second',
    format: figure,
    pointOf: ({ writes_per_s: rate }) => ({ ms: rate }),
    single: (facts) => ['throughput', throughput(facts)],
  },
  latency: {
    title: 'Mean latency of a write',
    axis: 'mean latency of a write, ms',
    format: ms,
    pointOf: ({ avg_latency_ms: mean, verdict }) => (mean === null ? null : { ms: mean, ...(verdict !== 'ok' && { mark: CAVEAT_MARK }) }),
    single: (facts) => [`latency-vs-${slug(facts.result.sweep.parameter)}`, latencyVsQuorum(facts)],
  },
};

/** Longest label of a line, in characters. */
const MAX_LABEL = 32;
/** Height of a horizontal bar with its label, in px. */
const BAR_HEIGHT = 56;
const UNRELIABLE_SIGN = `${CAVEAT_MARK} a mean that is not reliable`;

/** All compared sweeps vary the same parameter. */
export function rowChart(result: RunResult, compared: ComparedLoads, name: FigureName): Chart {
  const [first, other] = compared.sweeps as [BenchResult, BenchResult?];
  if (other !== undefined) return chart(`${name}-by-${slug(first.sweep.parameter)}`, linesPanel(compared, FIGURES[name]));
  const [own, panel] = FIGURES[name].single(factsOf(first));
  return chart(`${chartPrefix(result, first)}${own}`, panel);
}

/** Compares all sweeps of the quorum, under a name that does not depend on their results. Returns null unless there are several. */
export function situationsChart(result: RunResult): Chart | null {
  const sweeps = result.sweeps.filter(({ sweep, results }) => sweep.parameter === 'quorum' && results.length > 1);
  if (sweeps.length < 2) return null;
  const shown = sweeps.some(hasSuccessor) ? FIGURES.outage : FIGURES.latency;
  return chart('situations', linesPanel(new ComparedLoads(result, sweeps), shown));
}

/** Returns a horizontal bar with the mean of each load, for loads that are not rows of a sweep. */
export function meansChart(compared: ComparedLoads): Chart {
  const { title, axis } = FIGURES.latency;
  const bars = compared.loads.map(({ sweep, row }, place) => ({
    place,
    label: `${compared.lineLabel(sweep)}${isSwept(sweep) ? `, ${nameRows(sweep.sweep.parameter, [row])}` : ''}`,
    ms: row.avg_latency_ms ?? 0,
    text: row.avg_latency_ms === null ? '-' : `${ms(row.avg_latency_ms)}${row.verdict === 'ok' ? '' : ` ${CAVEAT_MARK}`}`,
  }));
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
      subtitle: [
        clusterNote(compared.loads.map(({ settings }) => settings)),
        ...(compared.loads.some(({ row }) => row.verdict !== 'ok') ? [UNRELIABLE_SIGN] : []),
      ],
      alt: `${title}. ${bars.map(({ label, text }) => `${label}: ${text}`).join('; ')}.`,
      draw: () => ({
        data: { values: bars.map((bar) => ({ ...bar, text: `${short(bar.label, 2 * MAX_LABEL)}: ${bar.text}` })) },
        encoding: { y: { field: 'place', type: 'ordinal', axis: null } },
        layer: [
          {
            mark: { type: 'bar', color: COLORS.measured, height: 18, yOffset: 9 },
            encoding: { x: { ...encoding, axis: { title: axis } } },
          },
          { mark: { ...textMark, baseline: 'bottom', dx: 4, dy: -4 }, encoding: { ...TEXT, x: { value: 0 } } },
        ],
      }),
    },
    BAR_HEIGHT * bars.length,
  );
}

function lostBars(facts: Facts): Panel {
  const { title, axis } = FIGURES.lost;
  const textOf = ({ lost }: SweptRow): string => lost?.toString() ?? 'not counted';
  const bars = facts.rows.map((row) => ({
    x: row.x,
    height: row.lost ?? 0,
    text: textOf(row),
    color: row.lost ? COLORS.bad : COLORS.quiet,
  }));
  return {
    title,
    subtitle: [workloadText(facts.result)],
    alt: `${title}. ${facts.rows.map((row) => `${facts.name([row])}: ${textOf(row)}`).join('; ')}.`,
    draw: (width) => barChart(facts, width, bars, axis),
  };
}

function linesPanel(compared: ComparedLoads, { title, axis, format, pointOf }: Figure): Panel {
  const { sweeps } = compared;
  const all = sweeps.map(factsOf);
  const { result } = all[0] as Facts;
  // The sweeps may have different values, of which some are numbers.
  const isNumeric = all.every(({ rows }) => rows.every(({ x }) => typeof x === 'number'));
  const placed = all.map(({ rows }) => rows.map((row) => (isNumeric ? row : { ...row, x: row.value })));
  const distinct = [...new Map(placed.flat().map((row) => [row.x, row])).values()];
  const rows = isNumeric ? distinct.sort((a, b) => Number(a.x) - Number(b.x)) : distinct;
  const series = sweeps.map(
    (sweep, index): Series => ({
      label: short(compared.lineLabel(sweep), MAX_LABEL),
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
    subtitle: [clusterNote(sweeps.map((sweep) => compared.settingsOf(sweep))), ...(signs.length === 0 ? [] : [signs.join(' · ')])],
    alt: `${heading}. ${said.join('; ')}.`,
    draw: (width, height) => {
      const y = fromZero(
        points.map((point) => point.ms),
        axis,
      );
      const plot = { top: y.top, height, places: rows.map(({ x }) => x), figureOf: format, separator: ': ' };
      const inner = series.flatMap((each) => each.points.slice(0, -1).map((point) => ({ ...point, color: each.color })));
      return {
        encoding: { x: sweptAxis({ rows, result }, width), y: y.encoding },
        layer: [
          ...lines(series),
          ...openTriangles(points.filter(({ isOpen }) => isOpen)),
          // A line ends where writes begin to fail, and has its name there.
          ...[...Map.groupBy(series, (each) => each.points.at(-1)?.x).values()].flatMap((own) => endLabels(own, plot)),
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
