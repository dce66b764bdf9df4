/** Draws one figure of several sweeps of the same parameter, with a line for each sweep. */

import type { ReportedMetric } from '../../analysis/metrics/reported-metrics.ts';
import { hasOnlyFailures } from '../../analysis/rows/row-values.ts';
import { fromZero } from '../charts/axes.ts';
import { type ChartSpec, COLOR, lineColor, type Panel } from '../charts/chart.ts';
import { type ChartCurve, type ChartPoint, curveLayers, hollowPoints, namesBeside, pointText } from '../charts/curves.ts';
import { metricPoint, noteLegend, valueFormatter } from '../charts/metric-points.ts';
import { shortLabels } from '../charts/short-labels.ts';
import { sweptAxis } from '../charts/swept-axis.ts';
import { PARAMETERS, rowsInAxisOrder, type SweptRow } from '../sweep.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import { chartNote, type LabelledLoad, loadLabel } from './labels.ts';

/** Longest label of a line, in characters. */
const MAX_LABEL = 32;

interface SweepCurve extends ChartCurve {
  readonly rows: readonly SweptRow[];
}

export function curvesPanel(loads: readonly LabelledLoad[], figure: ReportedMetric): Panel {
  const { sweep: result } = loads[0] as LabelledLoad;
  const series = sweepCurves(loads, figure);
  const rows = axisRows(series);
  const points = series.flatMap((line) => line.points.map((point) => ({ ...point, color: line.color })));
  const open = points.filter(({ isOpen }) => isOpen);
  const unreliable = points.filter(({ mark }) => mark);
  const failing = series.flatMap((line) => line.rows).filter(hasFailures);
  const areAllFailures = failing.every(hasOnlyFailures);
  const signs = [
    { legend: areAllFailures ? '× every write failed' : '× writes failed', layers: crosses(series) },
    { legend: '△ at least this value', layers: hollowPoints(open, 'triangle-up') },
    { legend: `${CAVEAT_MARK} or a hollow point: not reliable`, layers: hollowPoints(unreliable, 'circle') },
  ].filter(({ layers }) => layers.length > 0);
  const notes = noteLegend(
    series.flatMap((line) => line.rows),
    figure,
  );
  const legend = [...signs.map((sign) => sign.legend), ...notes].join(' · ');
  const title = `${figure.title} by ${PARAMETERS[result.sweep.parameter].noun}`;
  const values = points.map((point) => point.ms);
  const { top, encoding: y } = fromZero(values, figure.axis);
  const names = series.flatMap((line) => nameOf(line, rows.at(-1) as SweptRow, figure));
  return {
    title,
    subtitle: [chartNote(loads), legend].filter((text) => text !== ''),
    alt: `${title}. ${series.map((line) => describeCurve(line, figure)).join('; ')}.`,
    draw: (width, height) => ({
      encoding: { x: sweptAxis({ rows, result }, width).encoding, y },
      layer: [...curveLayers(series), ...signs.flatMap(({ layers }) => layers), ...namesBeside(names, { top, height })],
    }),
  };
}

function sweepCurves(loads: readonly LabelledLoad[], figure: ReportedMetric): SweepCurve[] {
  const steps = new Map(loads.map(({ sweep, step }) => [sweep, step]));
  // The sweeps share an axis, which has numbers only if all their values are numbers.
  const isNumeric = [...steps.keys()].flatMap(rowsInAxisOrder).every(({ x }) => typeof x === 'number');
  const names = [...steps].map(([sweep, step]) => loadLabel({ step, swept: sweep.sweep.fixed ?? {} }) || sweep.name);
  const labels = shortLabels(names, MAX_LABEL);
  return [...steps.keys()].map((sweep, index) => {
    const rows = rowsInAxisOrder(sweep).map((row) => (isNumeric ? row : { ...row, x: `${row.x}` }));
    const points = rows.flatMap((row) => metricPoint(row, figure) ?? []);
    return { label: labels[index] as string, color: lineColor(index), style: 'strong', rows, points };
  });
}

/** Returns one row for each position on the horizontal axis, from left to right. */
function axisRows(series: readonly SweepCurve[]): SweptRow[] {
  const all = series.flatMap(({ rows }) => rows);
  const distinct = [...new Map(all.map((row) => [row.x, row])).values()];
  return all.every(({ x }) => typeof x === 'number') ? distinct.sort((a, b) => Number(a.x) - Number(b.x)) : distinct;
}

/** A name stands at the right edge, where it crosses no line, at the height of its line's last point. */
function nameOf(line: SweepCurve, edge: SweptRow, figure: ReportedMetric): (SweepCurve & ChartPoint)[] {
  const end = line.points.at(-1);
  if (end === undefined) return [];
  const where = end.x === edge.x ? '' : ` at ${end.x}`;
  return [{ ...line, x: edge.x, ms: end.ms, label: `${line.label}: ${pointText(end, valueFormatter(figure))}${where}` }];
}

function describeCurve({ label, points, rows }: SweepCurve, figure: ReportedMetric): string {
  const values = points.map((point) => {
    const bound = point.isOpen ? 'at least ' : '';
    const caveat = point.mark ? ' (not reliable)' : '';
    return `${bound}${valueFormatter(figure)(point.ms)}${caveat} at ${point.x}`;
  });
  const failures = rows.filter(hasOnlyFailures).map(({ x }) => `every write failed at ${x}`);
  return `${label}: ${[...values, ...failures].join(', ')}`;
}

function hasFailures({ fails }: SweptRow): boolean {
  return fails > 0;
}

/** Marks the rows in which writes failed. Crosses at the same position are stacked on the axis. */
function crosses(series: readonly SweepCurve[]): ChartSpec[] {
  const failed = series.flatMap(({ rows, color }) => rows.filter(hasFailures).map(({ x }) => ({ x, ms: 0, color })));
  const stacks = [...Map.groupBy(failed, ({ x }) => x).values()];
  const values = stacks.flatMap((stack) => stack.map((cross, level) => ({ ...cross, dy: -4 - 15 * level })));
  const mark = { type: 'text', text: '×', baseline: 'bottom', dy: { expr: 'datum.dy' }, fontSize: 18, fontWeight: 'bold' };
  return values.length === 0 ? [] : [{ data: { values }, mark, encoding: { color: COLOR } }];
}
