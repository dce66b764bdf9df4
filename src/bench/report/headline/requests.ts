/** Words the failed requests and the stale reads of a run. */

import { count } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { findRowMetric, isAmong, rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { hasOnlyReads, mayHaveStaleReads } from '../../analysis/rows/row-values.ts';
import { type LabelledLoad, labelledLoads } from '../loads/labels.ts';
import { wholeMeasurement } from '../loads/load-measurements.ts';
import { crossedSteps, withoutCrossedSteps } from '../loads/matrix.ts';
import { explainStaleSteps, staleFailures } from '../loads/stale-reads.ts';
import { explainMetric, explainTotal, type PlacedValue, placeOf } from './by-row.ts';

/** In a series, only the last row of a split load has the values of the whole load, so the other rows are left out for these. */
export function valuesOfLoads(metric: RowMetric, loads: readonly LabelledLoad[]): PlacedValue[] {
  return loads.flatMap((load, index) => {
    const found = readMetric(metric, wholeMeasurement(load));
    return found === null && !metric.isOfPhases && loads[index + 1]?.name === load.name ? [] : { place: placeOf(load), found };
  });
}

/**
 * Returns a sentence for each kind of request of which some failed.
 * @param worded the name of a metric whose value in each row another sentence gives
 */
export function explainFailedRequests(run: Run, loads: readonly LabelledLoad[], worded = ''): string[] {
  const wordedMetric = findRowMetric(worded);
  const ofLoads = Object.entries({ failed: 'write', reads_failed: 'read' }).flatMap(([name, noun]) => {
    const metric = rowMetric(name);
    const totals = crossedSteps(loads).flatMap((rows) => {
      const values = valuesOfLoads(metric, rows).flatMap(({ found }) => found ?? []);
      return explainTotal(noun, rows, values);
    });
    if (wordedMetric !== undefined && isAmong(metric, [wordedMetric])) return totals;
    const lines = Map.groupBy(valuesOfLoads(metric, withoutCrossedSteps(loads)), ({ place }) => place.line);
    const withFailures = [...lines.values()].filter((line) => line.some(({ found }) => found?.value));
    const withRequests = withFailures.flat().filter(({ found }) => found?.counts?.trials);
    return [...explainMetric(metric, withRequests), ...totals];
  });
  return [...ofLoads, ...staleFailures(run)];
}

/** Returns the sentences about the failed requests, and one about the stale reads if any read can be stale. */
export function explainRequests(run: Run, loads: readonly LabelledLoad[] = labelledLoads(run)): string[] {
  const stale = rowMetric('reads_stale_share');
  const judged = valuesOfLoads(
    stale,
    withoutCrossedSteps(loads).filter(({ rows }) => rows.some(mayHaveStaleReads)),
  ).filter(({ found }) => found);
  return [...explainFailedRequests(run, loads), ...explainMetric(stale, judged), ...explainStaleSteps(run), ...explainGets(run)];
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
