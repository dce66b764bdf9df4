/** Words the failed requests and the stale reads of a run that names no metrics. */

import { count } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { hasOnlyReads, mayHaveStaleReads } from '../../analysis/rows/row-values.ts';
import { type LabelledLoad, labelledLoads } from '../loads/labels.ts';
import { wholeMeasurement } from '../loads/load-measurements.ts';
import { explainStaleSteps, staleFailures } from '../loads/stale-reads.ts';
import { explainMetric, type PlacedValue, placeOf } from './by-row.ts';

export function valuesOfLoads(metric: RowMetric, loads: readonly LabelledLoad[]): PlacedValue[] {
  return loads.map((load) => ({ place: placeOf(load), found: readMetric(metric, wholeMeasurement(load)) }));
}

/** Returns a sentence for each kind of request of which some failed, and one about the stale reads if any read can be stale. */
export function explainRequests(run: Run, loads: readonly LabelledLoad[] = labelledLoads(run)): string[] {
  const failures = ['failed', 'reads_failed'].map(rowMetric).flatMap((metric) => {
    const lines = Map.groupBy(valuesOfLoads(metric, loads), ({ place }) => place.line);
    const withFailures = [...lines.values()].filter((line) => line.some(({ found }) => found?.value));
    return explainMetric(
      metric,
      withFailures.flat().filter(({ found }) => found?.counts?.trials),
    );
  });
  const stale = rowMetric('reads_stale_share');
  const judged = valuesOfLoads(
    stale,
    loads.filter(({ rows }) => rows.some(mayHaveStaleReads)),
  ).filter(({ found }) => found);
  return [...failures, ...staleFailures(run), ...explainMetric(stale, judged), ...explainStaleSteps(run), ...explainGets(run)];
}

/** Returns the result of a run in which nothing failed; nothing without requests. */
export function explainNoFailures({ loads }: Run): string[] {
  const rows = loads.flatMap((load) => load.rows);
  if (rows.some(({ requests }) => requests > 0)) return ['No write failed.'];
  return rows.some(({ reads }) => reads?.requests) ? ['No read failed.'] : [];
}

/** Returns the result of a run whose loads made no write; null for any other run. */
export function explainOnlyReads(run: Run): string[] | null {
  if (run.loads.length === 0 || !run.loads.every(({ rows }) => rows.every(hasOnlyReads))) return null;
  const sentences = explainRequests(run);
  return sentences.length > 0 ? sentences : explainNoFailures(run);
}

/** A `get` step has a `contradiction` if its response contradicts an acknowledged write. */
function explainGets({ steps }: Run): string[] {
  const gets = steps.filter(({ kind, status }) => kind === 'get' && status !== 'skipped');
  const missing = gets.filter(({ contradiction }) => contradiction !== undefined).length;
  return missing === 0 ? [] : [`${missing} of ${count(gets.length, '`get` step')} missed an acknowledged write.`];
}
