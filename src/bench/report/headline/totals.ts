/** Words how many requests of a run failed, and how many of its reads were stale. The totals include the `stale-reads` steps. */

import { count } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import { type Measurement, NO_REQUESTS, toMeasurement } from '../../analysis/metrics/measurement.ts';
import { hasOnlyReads, mayHaveStaleReads } from '../../analysis/rows/row-values.ts';
import type { Row } from '../../analysis/schemas/result-schema.ts';

type Measured = Pick<Run, 'sweeps'> & Partial<Pick<Run, 'stale_reads' | 'steps'>>;

/** Returns a sentence for each kind of request of which some failed, and one about the stale reads if any read can be stale. */
export function explainTotals(run: Measured): string[] {
  const all = measurementsOf(run, () => true);
  const failures = [failedRequests(all, 'write'), failedRequests(all, 'read')].filter(({ failed }) => failed > 0);
  return [...failures.map(({ text }) => text), ...staleReads(measurementsOf(run, mayHaveStaleReads)), ...staleSteps(run)];
}

/** Returns the total of a run in which nothing failed; nothing without requests. */
export function explainNoFailures(run: Measured): string[] {
  const all = measurementsOf(run, () => true);
  const total = [failedRequests(all, 'write'), failedRequests(all, 'read')].find(({ sent }) => sent > 0);
  return total === undefined ? [] : [total.text];
}

/** Returns the result of a run whose loads made no write; null for any other run. */
export function explainOnlyReads(run: Measured): string[] | null {
  const rows = run.sweeps.flatMap(({ results }) => results);
  if (rows.length === 0 || !rows.every(hasOnlyReads)) return null;
  const totals = explainTotals(run);
  return totals.length > 0 ? totals : explainNoFailures(run);
}

function measurementsOf({ sweeps, stale_reads: steps = [] }: Measured, isCounted: (row: Row) => boolean): Measurement[] {
  const ofSteps = steps.flatMap(({ writes = 0, failed = 0, points }) => [
    { ...NO_REQUESTS, writes, failed },
    ...points.map(({ reads, reads_failed: failedReads = 0, stale }) => ({
      ...NO_REQUESTS,
      reads: reads + failedReads,
      reads_failed: failedReads,
      reads_stale: stale,
    })),
  ]);
  return [...sweeps.flatMap(({ results }) => results.filter(isCounted).map(toMeasurement)), ...ofSteps];
}

function failedRequests(all: readonly Measurement[], noun: 'write' | 'read'): { sent: number; failed: number; text: string } {
  const sent = sum(all, noun === 'write' ? 'writes' : 'reads');
  const failed = sum(all, noun === 'write' ? 'failed' : 'reads_failed');
  return { sent, failed, text: `${failed} of ${count(sent, noun)} failed.` };
}

/** Counts the successful reads. Each read that could not be judged may be stale, too. */
function staleReads(all: readonly Measurement[]): string[] {
  const [stale, reads] = [sum(all, 'reads_stale'), sum(all, 'reads') - sum(all, 'reads_failed')];
  if (reads === 0) return [];
  const bound = sum(all, 'reads_unjudged') > 0 ? 'At least ' : '';
  return [`${bound}${stale} of ${count(reads, 'read')} ${stale === 1 || reads === 1 ? 'was' : 'were'} stale.`];
}

/** A `get` step has a `contradiction` if its response contradicts an acknowledged write. */
function staleSteps({ steps = [] }: Measured): string[] {
  const gets = steps.filter(({ kind, status }) => kind === 'get' && status !== 'skipped');
  const missing = gets.filter(({ contradiction }) => contradiction !== undefined).length;
  return missing === 0 ? [] : [`${missing} of ${count(gets.length, '`get` step')} missed an acknowledged write.`];
}

function sum(
  all: readonly Measurement[],
  field: 'writes' | 'failed' | 'reads' | 'reads_failed' | 'reads_stale' | 'reads_unjudged',
): number {
  return all.reduce((total, measurement) => total + (measurement[field] ?? 0), 0);
}
