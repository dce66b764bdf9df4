/** Finds thresholds that are met by a value which leaves something out, such as the followers that were down. */
import { count, list } from '../../../lib/text.ts';
import { loadsOf } from '../loads.ts';
import type { ExpectationResult, ParityColumn, QuorumResult, RunResult } from '../result-schema.ts';
import { isCompared, metricsIn } from '../threshold-metrics.ts';
import { type Finding, findingAt, type Place } from './finding.ts';

type Measured = Pick<RunResult, 'sweeps' | 'parity'>;

/** The metrics of each comparison of the replicas that say nothing about a follower which was not compared. */
const PARITY_VALUES: Readonly<Record<ParityColumn['moment'], readonly string[]>> = {
  'last ack': ['parity_at_last_ack'],
  settled: ['parity'],
  looked: ['parity', 'lag', 'mismatch', 'missing', 'stale'],
};

export function partialValues({ threshold }: ExpectationResult, place: Place, run: Measured): Finding[] {
  const metrics = metricsIn(threshold);
  const ofStep = loadsOf(run).find(({ name }) => name === place.step)?.rows ?? [];
  const rows = ofStep.filter(({ row }) => place.row === place.step || place.row === row);
  const comparisons = run.parity.filter(({ step }) => step === place.step);
  const gaps = [
    missingConfirmations(metrics, rows),
    missingReads(metrics, rows),
    missingWrites(metrics, ofStep),
    missingReplicas(metrics, comparisons),
  ];
  return gaps.filter((gap) => gap !== null).map((gap) => findingAt(place, 'unchecked', `${threshold} ${gap}`));
}

function missingConfirmations(metrics: readonly string[], rows: readonly QuorumResult[]): string | null {
  if (!metrics.includes('replication') && !metrics.includes('replication_p95')) return null;
  const missing = rows.reduce((sum, row) => sum + row.replication_unacked, 0);
  return missing === 0 ? null : `leaves out ${count(missing, 'confirmation')} that never came`;
}

function missingReads(metrics: readonly string[], rows: readonly QuorumResult[]): string | null {
  const hasNoReads = rows.length > 0 && rows.every(({ reads }) => reads === null);
  return hasNoReads && metrics.includes('reads_failed') ? 'is met because the load has no reads' : null;
}

function missingWrites(metrics: readonly string[], rows: readonly QuorumResult[]): string | null {
  const hasNoWrites = rows.length > 0 && rows.every(({ successes }) => successes === 0);
  return hasNoWrites && metrics.includes('lost') ? 'says nothing, because no write was acknowledged' : null;
}

function missingReplicas(metrics: readonly string[], comparisons: readonly ParityColumn[]): string | null {
  const used = comparisons.filter(({ moment }) => PARITY_VALUES[moment].some((name) => metrics.includes(name)));
  const missing = used.flatMap(({ rows }) => rows.filter((row) => !isCompared(row)).map(({ node }) => node));
  return missing.length === 0 ? null : `leaves out the data of ${list(missing)}, which kvctl could not compare`;
}
