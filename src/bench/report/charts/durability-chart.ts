/** The chart of `bench --durability`: the lost writes against the latency, with one point for each quorum. */
import { count } from '../../../lib/text.ts';
import { percent } from '../../../lib/units.ts';
import { describeStore } from '../../../store/api/store.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import type { DurabilityResult } from '../../analysis/schemas/result-schema.ts';
import { type AcknowledgedRow, durabilityChartTitle, measuredRows } from '../durability.ts';
import { ms } from '../format.ts';
import { type Chart, chart } from './chart.ts';
import { plot } from './plot.ts';
import type { Point } from './point.ts';

export const DURABILITY_CHART = 'loss-vs-latency';

/** Returns null if no write was acknowledged. */
export function durabilityChart(result: DurabilityResult): Chart | null {
  const { cluster, trials } = result;
  const rows = measuredRows(result);
  if (rows.length === 0) return null;
  const conditions = [
    'the leader dies at the ack',
    `${count(trials, 'trial')} per quorum and kind of promotion`,
    count(cluster.followers, 'follower'),
    `delay ${cluster.delay} ms`,
    describeStore(cluster),
  ];
  const panel = plot({
    title: durabilityChartTitle(result),
    subtitle: [conditions.join(' · ')],
    legend: ['k: write quorum', 'expected: (N − k)/N of the writes, at the latency of the model'],
    alt: altText(rows),
    metric: { ...rowMetric('lost'), unit: 'share' },
    top: 1,
    xAxis: { title: 'latency of a write, ms', ticks: [] },
    points: [...rows.flatMap(safePoint), ...rows.flatMap(unsafePoint), ...rows.map(expectedPoint)],
  });
  return chart(DURABILITY_CHART, panel);
}

function unsafePoint({ quorum, avg_latency_ms: x, alone: { share, ci95 } }: AcknowledgedRow): Point[] {
  if (share === null) return [];
  return [{ line: 'unsafe promotion', measure: 'lost', role: 'main', x, found: { value: share }, interval: ci95, label: `k = ${quorum}` }];
}

function safePoint({ avg_latency_ms: x, safe: { lost, trials, refused } }: AcknowledgedRow): Point[] {
  const point = { line: 'safe promotion', measure: 'lost', role: 'main', x } as const;
  if (trials > 0) return [{ ...point, found: { value: lost / trials } }];
  return refused > 0 ? [{ ...point, found: null, label: 'refused' }] : [];
}

function expectedPoint({ model_ms: x, alone: { expected } }: AcknowledgedRow): Point {
  return { line: '', measure: 'expected', role: 'model', x, found: { value: expected } };
}

function altText(rows: readonly AcknowledgedRow[]): string {
  const points = rows.map(({ quorum, avg_latency_ms: mean, alone, safe }) => {
    const withoutPromotion = safe.refused > 0 ? 'the safe promotion was refused' : 'no safe promotion was tried';
    const safely = safe.trials === 0 ? withoutPromotion : `${safe.lost} of ${safe.trials} lost safely`;
    const share = alone.share === null ? 'nothing is known' : `${percent(alone.share)} lost unsafely (expected ${percent(alone.expected)})`;
    return `quorum ${quorum}: ${ms(mean)}, ${share}, ${safely}`;
  });
  return `Acknowledged writes lost against the latency of a write, a point per quorum. ${points.join('; ')}.`;
}
