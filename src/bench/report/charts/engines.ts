/** The chart of a run that measured the same quorums on different databases: a line for each, and what the delays alone take. */

import { list } from '../../../lib/text.ts';
import type { BenchResult } from '../../analysis/schemas/result-schema.ts';
import { sweepsCaptionParts } from '../captions.ts';
import { describeEngineLatencies } from '../explain/engine.ts';
import { ms } from '../format.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import { fromZero } from './axes.ts';
import { type Chart, COLORS, chart, lineColor } from './chart.ts';
import { type ChartCurve, curveLayers, endLabels, hollowPoints } from './curves.ts';
import { latencyPoints, meanPoints } from './latency.ts';
import { sweptAxis } from './swept-axis.ts';

/** Returns null without sweeps. */
export function enginesChart(sweeps: readonly BenchResult[]): Chart | null {
  const facts = sweeps.map(analyseSweep);
  const [first] = facts;
  if (first === undefined) return null;
  const series: ChartCurve[] = facts.map(({ measured, result: { name } }, index) => ({
    label: name,
    color: lineColor(index),
    style: 'strong',
    points: meanPoints(measured),
  }));
  // The line of the model is that of the first database.
  const model = latencyPoints(first.measured, (row) => row.model_ms);
  const all: ChartCurve[] = [{ label: 'model', color: COLORS.model, style: 'dashed', points: model }, ...series];
  const alt = series.map(({ label, points }) => `${label}: ${list(points.map((point) => ms(point.y)))}`).join('; ');
  // A point has a `mark` if its mean is not reliable.
  const unreliable = series.flatMap(({ points, color }) => points.filter(({ mark }) => mark).map((point) => ({ ...point, color })));
  const caveat = unreliable.length === 0 ? '' : ` · ${CAVEAT_MARK} or a hollow point: not reliable`;
  return chart('engines', {
    title: describeEngineLatencies(sweeps),
    subtitle: [sweepsCaptionParts(sweeps).join(' · ') + caveat],
    alt: `Mean write latency against the write quorum. ${alt}.`,
    draw: (width, height) => {
      const values = all.flatMap(({ points }) => points.map((point) => point.y));
      const y = fromZero(values, 'mean latency of a write, ms');
      return {
        encoding: { x: sweptAxis(first, width).encoding, y: y.encoding },
        layer: [
          ...curveLayers(all),
          ...hollowPoints(unreliable, 'circle'),
          ...endLabels(all, { top: y.top, height, xValues: first.rows.map((row) => row.x) }),
        ],
      };
    },
  });
}
