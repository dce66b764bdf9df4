/**
 * Draws one metric of several sweeps of the same parameter, with a curve for each sweep. A scenario that sweeps the delay once with all
 * nodes up and once with a node down gets two curves.
 */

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

/** Longest label of a curve, in characters. */
const MAX_LABEL = 32;

/** The curve of one sweep. Its `rows` also include those without a point, in which every write failed. */
interface SweepCurve extends ChartCurve {
  readonly rows: readonly SweptRow[];
}

export function curvesPanel(loads: readonly LabelledLoad[], metric: ReportedMetric): Panel {
  const { sweep: result } = loads[0] as LabelledLoad;
  const curves = sweepCurves(loads, metric);
  const rows = axisRows(curves);
  const points = curves.flatMap((curve) => curve.points.map((point) => ({ ...point, color: curve.color })));
  // A point `isOpen` if its value is only a lower bound, and it has a `mark` if its value is not reliable.
  const lowerBounds = points.filter(({ isOpen }) => isOpen);
  const unreliable = points.filter(({ mark }) => mark);
  const failing = curves.flatMap((curve) => curve.rows).filter(hasFailures);
  const areAllFailures = failing.every(hasOnlyFailures);
  // The signs that are drawn over the curves, each with its legend. A sign that no point has is left out.
  const signs = [
    { legend: areAllFailures ? '× every write failed' : '× writes failed', layers: crosses(curves) },
    { legend: '△ at least this value', layers: hollowPoints(lowerBounds, 'triangle-up') },
    { legend: `${CAVEAT_MARK} or a hollow point: not reliable`, layers: hollowPoints(unreliable, 'circle') },
  ].filter(({ layers }) => layers.length > 0);
  const notes = noteLegend(
    curves.flatMap((curve) => curve.rows),
    metric,
  );
  const legend = [...signs.map((sign) => sign.legend), ...notes].join(' · ');
  const title = `${metric.title} by ${PARAMETERS[result.sweep.parameter].noun}`;
  const values = points.map((point) => point.y);
  const { top, encoding: y } = fromZero(values, metric.axis);
  const names = curves.flatMap((curve) => endLabel(curve, rows.at(-1) as SweptRow, metric));
  return {
    title,
    subtitle: [chartNote(loads), legend].filter((text) => text !== ''),
    alt: `${title}. ${curves.map((curve) => describeCurve(curve, metric)).join('; ')}.`,
    draw: (width, height) => ({
      encoding: { x: sweptAxis({ rows, result }, width).encoding, y },
      layer: [...curveLayers(curves), ...signs.flatMap(({ layers }) => layers), ...namesBeside(names, { top, height })],
    }),
  };
}

function sweepCurves(loads: readonly LabelledLoad[], metric: ReportedMetric): SweepCurve[] {
  const steps = new Map(loads.map(({ sweep, step }) => [sweep, step]));
  // The sweeps share an axis, which has numbers only if all their values are numbers.
  const isNumeric = [...steps.keys()].flatMap(rowsInAxisOrder).every(({ x }) => typeof x === 'number');
  const names = [...steps].map(([sweep, step]) => loadLabel({ step, swept: sweep.sweep.fixed ?? {} }) || sweep.name);
  const labels = shortLabels(names, MAX_LABEL);
  return [...steps.keys()].map((sweep, index) => {
    const rows = rowsInAxisOrder(sweep).map((row) => (isNumeric ? row : { ...row, x: `${row.x}` }));
    const points = rows.flatMap((row) => metricPoint(row, metric) ?? []);
    return { label: labels[index] as string, color: lineColor(index), style: 'strong', rows, points };
  });
}

/** Returns one row for each position on the horizontal axis, from left to right. */
function axisRows(curves: readonly SweepCurve[]): SweptRow[] {
  const all = curves.flatMap(({ rows }) => rows);
  const distinct = [...new Map(all.map((row) => [row.x, row])).values()];
  return all.every(({ x }) => typeof x === 'number') ? distinct.sort((a, b) => Number(a.x) - Number(b.x)) : distinct;
}

/**
 * Returns the label of a curve; none if it has no point. It stands at the right edge, where it crosses no curve, at the height of the last
 * point.
 */
function endLabel(curve: SweepCurve, edge: SweptRow, metric: ReportedMetric): (SweepCurve & ChartPoint)[] {
  const end = curve.points.at(-1);
  if (end === undefined) return [];
  const where = end.x === edge.x ? '' : ` at ${end.x}`;
  return [{ ...curve, x: edge.x, y: end.y, label: `${curve.label}: ${pointText(end, valueFormatter(metric))}${where}` }];
}

function describeCurve({ label, points, rows }: SweepCurve, metric: ReportedMetric): string {
  const values = points.map((point) => {
    const bound = point.isOpen ? 'at least ' : '';
    const caveat = point.mark ? ' (not reliable)' : '';
    return `${bound}${valueFormatter(metric)(point.y)}${caveat} at ${point.x}`;
  });
  const failures = rows.filter(hasOnlyFailures).map(({ x }) => `every write failed at ${x}`);
  return `${label}: ${[...values, ...failures].join(', ')}`;
}

function hasFailures({ fails }: SweptRow): boolean {
  return fails > 0;
}

/** Marks the rows in which writes failed. Crosses at the same position are stacked on the axis. */
function crosses(curves: readonly SweepCurve[]): ChartSpec[] {
  // The field `ms` is the vertical position, whatever the metric is.
  const failed = curves.flatMap(({ rows, color }) => rows.filter(hasFailures).map(({ x }) => ({ x, y: 0, color })));
  const stacks = [...Map.groupBy(failed, ({ x }) => x).values()];
  const values = stacks.flatMap((stack) => stack.map((cross, level) => ({ ...cross, dy: -4 - 15 * level })));
  const mark = { type: 'text', text: '×', baseline: 'bottom', dy: { expr: 'datum.dy' }, fontSize: 18, fontWeight: 'bold' };
  return values.length === 0 ? [] : [{ data: { values }, mark, encoding: { color: COLOR } }];
}
