/**
 * Makes the Vega-Lite specification of a list of points, as lines, bars or a grid. Every chart but the timeline is such a plot.
 *
 * The specification has one table, with a `Datum` for each point, and its layers select from that table. Only labels have data of their
 * own (labels.ts), because Vega-Lite cannot keep them apart.
 */
import { list } from '../../../lib/text.ts';
import { withBound } from '../../analysis/metrics/bound.ts';
import type { ShownMetric } from '../../analysis/metrics/metric.ts';
import { countText, numberText } from '../format.ts';
import { markSigns, valueText } from '../metric-text.ts';
import { type Caption, type ChartSpec, COLOR, FONT_SIZE, type Panel, type Size, TEXT, widthOf } from './chart.ts';
import { COLORS, darker, distinctColors, lineColor, paler } from './colors.ts';
import { areNamesLeft, barLabels, heightForNames, lineLabels } from './labels.ts';
import { type Line, lineNames } from './line-names.ts';
import { CROSS, crossLegend, type Datum, hasSign, isExactZero, type Point, shapeOf, signLegend } from './point.ts';
import { bandAxis, numberAxis, positionText, type XAxis } from './x-axis.ts';

export interface Plot extends Pick<Caption, 'title' | 'subtitle'>, Partial<Pick<Caption, 'legend' | 'alt'>> {
  readonly points: readonly Point[];
  /** What the lines of the points stand for. By default, only their labels are known. */
  readonly lines?: readonly Line[];
  /** Names the vertical axis, and decides how the values are written. */
  readonly metric: ShownMetric;
  readonly xAxis: XAxis;
  /** By default, counts get bars, because a line of equal counts would hide another. So do positions that are not numbers. */
  readonly form?: 'bars' | 'grid' | undefined;
  /** The vertical axis reaches at least this value. */
  readonly top?: number;
}

/** A plot with the title of the names of its lines, if these are values. */
type NamedPlot = Plot & { readonly namesTitle: string | undefined };

/** The colours of the thin curves of a single line. */
const MINOR_COLORS: Readonly<Record<string, string>> = { median: '#009E73', p95: '#B0578A', p99: COLORS.quiet };

export function plot(input: Plot): Panel {
  const { title, subtitle, metric } = input;
  const isNumeric = input.points.every(({ x }) => typeof x === 'number');
  const form = input.form ?? (isNumeric && metric.unit !== 'count' ? 'lines' : 'bars');
  const pieces = piecesOf(input.points);
  const all = form === 'grid' ? withEmptyCells(input.points) : input.points;
  // A missing value is only a gap, unless it is a result or has a cross.
  const isShown = ({ role, found, failures }: Point): boolean => found !== null || role === 'main' || failures !== undefined;
  const points = all.filter((point) => isShown(point) && (point.role !== 'run' || form !== 'grid'));
  const labels = [...new Set(points.map(({ line }) => line))].filter((line) => line !== '');
  const { names, title: namesTitle } = lineNames(labels.map((label) => input.lines?.find((line) => line.label === label) ?? { label }));
  const data = tableOf(points, metric, { isNumeric, labels, names, pieces });
  const draw = { lines: drawLines, bars: drawBars, grid: drawGrid }[form];
  const hasRunLines = form === 'lines' && data.some(({ role, isAlone }) => role === 'run' && !isAlone);
  const legend = [
    ...(data.some(({ role }) => role === 'run') ? [`faint ${hasRunLines ? 'lines' : 'points'}: the single runs`] : []),
    ...(form === 'lines' && data.some(({ role, line }) => role === 'model' && line !== '') ? ['dashed: the model of each line'] : []),
    ...(input.legend ?? []),
    ...(form !== 'grid' && data.some(({ high }) => high !== undefined)
      ? [`error bars: 95 % interval${metric.isLatency ? ' of the mean' : ''}`]
      : []),
    ...signLegend(
      points.map(({ found }) => found),
      form !== 'grid',
    ),
    ...crossLegend(points),
    ...(form !== 'lines' && points.some(({ found }) => found === null) ? ['- not measured'] : []),
  ];
  return {
    title,
    subtitle,
    legend,
    points,
    alt: input.alt ?? describe(input),
    draw: (size) => draw(data, size, { ...input, points, namesTitle }),
  };
}

/** A grid has a cell for each line and position, also if that combination did not run. */
function withEmptyCells(points: readonly Point[]): Point[] {
  const results = points.filter(({ role }) => role === 'main');
  const positions = [...new Set(results.map(({ x }) => x))];
  const empty = [...Map.groupBy(results, ({ line }) => line)].flatMap(([line, ofLine]) => {
    const lacking = positions.filter((x) => !ofLine.some((point) => point.x === x));
    return lacking.map((x): Point => ({ line, measure: ofLine[0]?.measure ?? '', role: 'main', x, found: null }));
  });
  return [...points, ...empty];
}

type Piece = Pick<Datum, 'piece' | 'isAlone'>;

/** Divides each curve at its missing values, and returns the piece of each measured point. */
function piecesOf(points: readonly Point[]): Map<Point, Piece> {
  const curves = Map.groupBy(points, ({ line, measure, role, run }) => JSON.stringify([line, measure, role, run]));
  const entries = [...curves.values()].flatMap((curve) => {
    const { gaps = [], measured = [] } = Object.groupBy(curve, ({ found }) => (found === null ? 'gaps' : 'measured'));
    const pieces = Map.groupBy(measured, ({ x }) => gaps.filter((gap) => gap.x < x).length);
    return [...pieces].flatMap(([piece, ofPiece]) => ofPiece.map((point) => [point, { piece, isAlone: ofPiece.length === 1 }] as const));
  });
  return new Map(entries);
}

function describe({ points, metric, xAxis }: Plot): string {
  const results = points.filter(({ role }) => role === 'main');
  const lines = [...Map.groupBy(results, ({ line }) => line)].map(([line, ofLine]) => {
    const values = ofLine.flatMap(({ found, x }) =>
      found === null ? [] : `${valueText(metric, found)}${markSigns(found)} at ${positionText(x, xAxis)}${xAxis.unit ?? ''}`,
    );
    return `${line} ${values.length === 0 ? 'not measured' : list(values)}`.trim();
  });
  return `${metric.title}: ${lines.join('; ') || 'not measured'}.`;
}

interface Arrangement {
  readonly isNumeric: boolean;
  /** The labels of the lines, and their names in the same order. */
  readonly labels: readonly string[];
  readonly names: readonly string[];
  readonly pieces: ReadonlyMap<Point, Piece>;
}

function tableOf(points: readonly Point[], metric: ShownMetric, { isNumeric, labels: lines, names, pieces }: Arrangement): Datum[] {
  const colorOf = ({ line, role, measure }: Point): string => {
    if (line !== '') return role === 'model' ? darker(lineColor(lines.indexOf(line))) : lineColor(lines.indexOf(line));
    if (role === 'model') return lines.length > 0 ? darker(COLORS.quiet) : COLORS.model;
    if (role === 'minor') return MINOR_COLORS[measure] ?? COLORS.text;
    return metric.isClientFailure && metric.unit === 'count' ? COLORS.bad : COLORS.measured;
  };
  return points.map((point) => {
    const { line, measure, role, run = 0, x, found, interval, failures, label } = point;
    const name = line === '' ? measure : `${names[lines.indexOf(line)]} ${role === 'main' || role === 'run' ? '' : measure}`.trim();
    return {
      ...{ line, measure, role, run, name, x: isNumeric ? x : `${x}`, y: found === null ? null : Number(found.value) },
      ...(pieces.get(point) ?? { piece: 0, isAlone: true }),
      text: pointText(point, metric),
      // With few requests, an interval can reach below 0.
      ...(interval && { low: Math.max(0, interval[0]), high: interval[1] }),
      ...(failures && { failures }),
      ...(label !== undefined && { label }),
      ...{ color: colorOf(point), shape: shapeOf(point), isHollow: found?.isUnreliable === true, hasSign: hasSign(point) },
    };
  });
}

/** Only the axis has the unit of a latency or a rate. */
function pointText({ found }: Point, metric: ShownMetric): string {
  if (found === null) return '-';
  const isBare = found.words === undefined && (metric.isLatency || metric.unit === 'per second');
  return (isBare ? withBound(numberText(Number(found.value)), found.bound ?? null) : valueText(metric, found)) + markSigns(found);
}

/** The highest value takes this fraction of the vertical axis, which leaves room for its label. */
const FILLED = 0.93;

function valueAxis(data: readonly Datum[], { metric, top: least = 0 }: Plot): { top: number; y: ChartSpec } {
  const { unit, axis = metric.title.toLowerCase() } = metric;
  const highest = Math.max(least, ...data.flatMap(({ y, high }) => [y ?? 0, high ?? 0]));
  const top = (highest || 1) / FILLED;
  const format = { share: '~%', count: ',d' }[unit as string] ?? ',~f';
  // If nothing was measured, numbers on the axis would suggest a scale.
  const ticks = data.every(({ y }) => y === null) ? { values: [] } : { tickCount: 5, ...(unit === 'count' && { tickMinStep: 1 }) };
  const title = unit === 'ms' ? `${axis}, ms` : axis;
  return { top, y: { field: 'y', type: 'quantitative', scale: { domain: [0, top], nice: false }, axis: { title, format, ...ticks } } };
}

/** Returns a layer that draws the measured points for which a Vega expression is true. */
function layerOf(test: string, mark: ChartSpec, encoding: ChartSpec): ChartSpec {
  return { transform: [{ filter: `isValid(datum.y) && ${test}` }], mark, encoding };
}

function errorBars(data: readonly Datum[], color: ChartSpec): ChartSpec[] {
  if (data.every(({ high }) => high === undefined)) return [];
  const cap = { type: 'point', shape: 'stroke', opacity: 1, size: 80, strokeWidth: 1 };
  return [
    layerOf('isValid(datum.high)', { type: 'rule' }, { y: { field: 'low' }, y2: { field: 'high' }, stroke: color }),
    ...['low', 'high'].map((field) => layerOf('isValid(datum.high)', cap, { y: { field }, stroke: color })),
  ];
}

function symbols(test: string): ChartSpec {
  const mark = {
    type: 'point',
    opacity: { expr: "datum.role === 'run' ? 0.4 : 1" },
    shape: { expr: 'datum.shape' },
    size: { expr: "datum.role !== 'main' ? 22 : datum.hasSign ? 90 : 40" },
    strokeWidth: { expr: "datum.role === 'main' ? 2 : 1" },
    fill: { expr: "datum.isHollow ? 'white' : datum.color" },
  };
  return layerOf(test, mark, { stroke: COLOR });
}

const STROKES = {
  run: { strokeWidth: 1, opacity: 0.3 },
  minor: { strokeWidth: 1.25 },
  model: { strokeWidth: 1.5, strokeDash: [5, 4] },
  main: { strokeWidth: 2.5 },
} as const;

function drawLines(data: readonly Datum[], { width, height }: Size, input: NamedPlot): ChartSpec {
  const size = { width, height: Math.max(height, heightForNames(data)) };
  const { top, y } = valueAxis(data, input);
  const { x, toPx } = numberAxis(data, input.xAxis, size.width);
  const area = { ...size, top, toPx };
  // The numbers of the axis make way for the names.
  const axis = { ...(y['axis'] as ChartSpec), ...(areNamesLeft(data, area) && { orient: 'right', titleX: -size.width }) };
  // Later curves cover earlier ones. Among several lines, a model is dark, and would be hidden below the result that it predicts.
  const roles = ['run', 'minor', ...(data.some(({ line }) => line !== '') ? ['main', 'model'] : ['model', 'main'])] as Point['role'][];
  const detail = ['line', 'measure', 'run', 'piece'].map((field) => ({ field, type: 'nominal' }));
  const curves = roles
    .filter((role) => data.some((datum) => datum.role === role))
    .map((role) => layerOf(`datum.role === '${role}'`, { type: 'line', ...STROKES[role] }, { stroke: COLOR, detail }));
  const points = [symbols("datum.role !== 'main' && (datum.hasSign || datum.isAlone)"), symbols("datum.role === 'main'")];
  const drawing = { encoding: { x, y: { ...y, axis } }, layer: [...curves, ...errorBars(data, COLOR), ...points] };
  return { ...size, data: { values: data }, layer: [drawing, ...lineLabels(data, area, input)] };
}

/** The part of its band that a group of bars fills, and the width of the widest bar in px. */
const GROUP_FRACTION = 0.8;
const MAX_BAR_WIDTH = 70;
/** The distance of the points of single runs from the middle of their bar, as a fraction of its width. */
const RUN_OFFSET = 0.28;
/** A bar that is no result is paler. */
const MINOR_OPACITY = 0.55;
/** What an entry of the legend needs besides its name, in px. */
const LEGEND_ENTRY = 26;

function drawBars(data: readonly Datum[], { width, height: fullHeight }: Size, input: NamedPlot): ChartSpec {
  const { top, y } = valueAxis(data, input);
  const { x, toPx, pitch, heightLeft } = bandAxis(data, input.xAxis, width);
  const height = Math.round(heightLeft * fullHeight);
  const bars = data.filter(({ role }) => role !== 'run');
  const curves = new Map(bars.map(({ name, role, color }) => [name, role === 'main' ? color : paler(color, MINOR_OPACITY)]));
  const names = [...curves.keys()];
  const colors = distinctColors([...curves.values()]);
  const barWidth = Math.min(MAX_BAR_WIDTH, (GROUP_FRACTION * pitch) / Math.max(1, names.length));
  const values = data.map((datum) => {
    const index = names.indexOf(datum.name);
    const dx = (index - (names.length - 1) / 2) * barWidth;
    // The single runs stand beside the interval, and are dark, so that they can be seen on their bar.
    if (datum.role === 'run') return { ...datum, color: COLORS.text, dx: dx + RUN_OFFSET * barWidth };
    return { ...datum, color: colors[index] as string, dx };
  });
  // The legend stands below the plot, so that it takes none of its width.
  const columns = Math.max(1, Math.floor(width / (Math.max(...names.map((name) => widthOf(name))) + LEGEND_ENTRY)));
  const legend = { symbolType: 'square', orient: 'bottom', direction: 'horizontal', columns, title: input.namesTitle ?? null };
  const fill = { field: 'name', type: 'nominal', scale: { domain: names, range: colors }, legend: names.length > 1 ? legend : null };
  const bar = { type: 'bar', size: 0.92 * barWidth };
  const layer = [
    layerOf("datum.role !== 'run'", bar, { fill, y: { ...y, stack: null } }),
    ...errorBars(data, { value: COLORS.text }),
    symbols("(datum.hasSign || datum.role === 'run')"),
  ].map((each) => ({ ...each, mark: { ...(each['mark'] as ChartSpec), xOffset: { expr: 'datum.dx' } } }));
  const labels = barLabels(withoutRuns(values), { width, height, top, toPx });
  return { width, height, data: { values }, layer: [{ encoding: { x, y }, layer }, ...labels] };
}

/** Single runs get no label. That of their bar stands above them, as it does above an interval. */
function withoutRuns<Bar extends Datum>(data: readonly Bar[]): Bar[] {
  return data.flatMap((bar) => {
    if (bar.role !== 'main') return bar.role === 'run' ? [] : bar;
    const ofRuns = data.filter(({ role, name, x }) => role === 'run' && name === bar.name && x === bar.x);
    return { ...bar, high: Math.max(bar.high ?? bar.y ?? 0, ...ofRuns.map(({ y }) => y ?? 0)) };
  });
}

/** The colours of a cell and of its text. The shades go from the lowest quarter of the values to the highest. */
const CELLS = {
  zero: { fill: '#FAF6F0', color: COLORS.quiet },
  missing: { fill: '#CCCCCC', color: COLORS.text },
  shades: [
    { fill: '#FDBB84', color: COLORS.text },
    { fill: '#FC8D59', color: COLORS.text },
    { fill: '#D7301F', color: '#FFFFFF' },
    { fill: '#A50F15', color: '#FFFFFF' },
  ],
} as const;
/** In px. */
const CELL_HEIGHT = { least: 20, most: 80 } as const;

/** Draws a row of cells for each line. */
function drawGrid(data: readonly Datum[], size: Size, { xAxis, points, metric, namesTitle }: NamedPlot): ChartSpec {
  const highest = Math.max(0, ...data.map(({ y }) => y ?? 0)) || 1;
  const values = data.map((datum, index) => {
    const shade = CELLS.shades[Math.max(0, Math.ceil(((datum.y ?? 0) / highest) * CELLS.shades.length) - 1)];
    const point = points[index] as Point;
    const ofValue = isExactZero(point) ? CELLS.zero : shade;
    const total = datum.y === null || point.total === undefined ? '' : ` of ${countText(point.total)}`;
    return { ...datum, ...(datum.y === null ? CELLS.missing : ofValue), text: datum.text + total + (datum.failures ? ` ${CROSS}` : '') };
  });
  const names = [...new Set(data.map(({ name }) => name))];
  const textWidth = Math.max(...values.map(({ text }) => widthOf(text))) + 6;
  // Each cell keeps its text, so many columns widen the plot.
  const width = Math.max(0.9 * size.width, new Set(data.map(({ x }) => x)).size * textWidth);
  const { x, pitch } = bandAxis(data, xAxis, width);
  const cellHeight = Math.max(CELL_HEIGHT.least, Math.min(CELL_HEIGHT.most, size.height / names.length));
  const fontSize = Math.min(16, 0.6 * cellHeight, (FONT_SIZE * pitch) / textWidth);
  const axis = { title: namesTitle ?? metric.axis ?? metric.title.toLowerCase(), titleY: -6, labelColor: COLORS.text };
  const y = { field: 'name', type: 'nominal', scale: { domain: names }, axis };
  const layer = [
    { mark: { type: 'rect', stroke: 'white', strokeWidth: 3 }, encoding: { fill: { ...COLOR, field: 'fill' } } },
    { mark: { type: 'text', fontWeight: 'bold', fontSize }, encoding: { text: TEXT, color: COLOR } },
  ];
  return { width, height: cellHeight * names.length, data: { values }, encoding: { x, y }, layer };
}
