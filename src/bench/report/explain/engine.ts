/**
 * Sentences about a real database: what its locks cost, and how its delays differ from those of kvctl's own store.
 *
 * `row_locks_ms` is the estimated wait of a write for a locked table row.
 */

import { descriptorOf, traitsOf } from '../../../traits/traits.ts';
import { msRange } from '../format.ts';
import type { SweepFacts } from '../sweep-analysis.ts';

/** A wait for row locks is mentioned if it exceeds this fraction of the latency that the delays predict, or else of the measured one. */
const NOTABLE_WAIT = 0.05;

export function explainRowLocks({ measured, result, name }: SweepFacts): string | null {
  // A commit at quorum 0 waits for no replica.
  const notable = measured.filter(
    ({ quorum, row_locks_ms: waitMs = 0, model_ms: modelMs, avg_latency_ms: meanMs }) =>
      quorum > 0 && waitMs > NOTABLE_WAIT * (modelMs ?? meanMs ?? 0),
  );
  if (notable.length === 0) return null;
  return (
    `${traitsOf(result.cluster.store).title} keeps a row locked while its commit waits for replicas. That adds about ` +
    `${msRange(notable.map(({ row_locks_ms: waitMs = 0 }) => waitMs))} at ${name(notable)}; more --keys reduce it.`
  );
}

/** Returns the remarks that the description of a database has about its unexpected behaviour; null if it has none. */
export function explainSurprises({ result }: SweepFacts): string | null {
  const surprises = descriptorOf(result.cluster.store)?.report.surprises(result.cluster.engine?.settings ?? {}) ?? [];
  return surprises.length === 0 ? null : surprises.join(' ');
}
