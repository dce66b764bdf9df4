/** The charts of a series (`bench --runs`), which have the single runs as faint curves behind the pooled ones. */
import type { RowMetric } from '../../analysis/metrics/row-metric.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import type { PooledRuns } from '../../analysis/pool-runs.ts';
import { rowsInAxisOrder } from '../sweep.ts';
import { type Chart, chart } from './chart.ts';
import { chartName, MEAN, metricPlot, rowPoints } from './metric-plot.ts';
import { plot } from './plot.ts';

const STALE = rowMetric('reads_stale_share');

/** Returns the chart of the latency, and with reads also those of the reads and the lag. */
export function seriesCharts({ sweeps, results, rows: pooledRows }: PooledRuns, caption: string): Chart[] {
  const parameter = sweeps[0]?.sweep.parameter;
  if (parameter === undefined) return [];
  const lines = sweeps.map((sweep) => ({ label: sweep.name, rows: rowsInAxisOrder(sweep) }));
  const rows = lines.flatMap((line) => line.rows);
  const isMeasured = (metric: RowMetric): boolean => rowPoints(rows, metric, 'minor').some(({ found }) => found !== null);
  const ofReads = [MEAN, rowMetric('reads_mean'), STALE, rowMetric('lag_max')].filter(isMeasured);
  const metrics = rows.every(({ reads }) => reads === null) ? [MEAN] : ofReads;
  return metrics.map((metric, index) => {
    const pooled = metricPlot({ parameter, lines, subtitle: [caption] }, metric);
    // The plot of the stale reads has one point for each row, in their order.
    const staleInterval = (position: number) => pooledRows.find(({ name }) => name === rows[position]?.row)?.staleInterval;
    const points =
      metric === STALE ? pooled.points.map((point, position) => ({ ...point, interval: staleInterval(position) })) : pooled.points;
    const ofRuns = results.flatMap((result, run) =>
      result.sweeps
        .flatMap((sweep) => rowPoints(rowsInAxisOrder(sweep), metric, 'run', lines.length > 1 ? sweep.name : ''))
        .map((point) => ({ ...point, run: run + 1 })),
    );
    return chart(index === 0 ? chartName('quorum') : chartName(parameter, metric), plot({ ...pooled, points: [...points, ...ofRuns] }));
  });
}
