/**
 * Sentences about a real database: what its locks cost, and how its delays differ from those of kvctl's own store.
 *
 * `row_locks_ms` is the estimated wait of a write for a locked table row. A measured row whose `verdict` is not `ok` has an unreliable
 * mean.
 */

import { descriptorOf, traitsOf } from '../../../databases/traits.ts';
import { list } from '../../../lib/text.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { ms, msRange } from '../format.ts';
import type { SweepFacts } from '../sweep-analysis.ts';

/** A wait for row locks is mentioned if it exceeds this fraction of the latency that the delays predict. */
const NOTABLE_WAIT = 0.05;

export function explainRowLocks({ measured, result, name }: SweepFacts): string | null {
  // A commit at quorum 0 waits for no replica.
  const notable = measured.filter(
    ({ quorum, row_locks_ms: waitMs = 0, model_ms: modelMs }) => quorum > 0 && modelMs !== null && waitMs > NOTABLE_WAIT * modelMs,
  );
  if (notable.length === 0) return null;
  return (
    `${traitsOf(result.cluster.store).title} keeps a row locked while its commit waits for replicas. That adds about ` +
    `${msRange(notable.map(({ row_locks_ms: waitMs = 0 }) => waitMs))} at ${name(notable)}; more --keys reduce it.`
  );
}

/** Returns the fixed remarks that the description of a database has about its unexpected behaviour; null if it has none. */
export function explainSurprises({ result }: SweepFacts): string | null {
  const surprises = descriptorOf(result.cluster.store)?.report.surprises ?? [];
  return surprises.length === 0 ? null : surprises.join(' ');
}

/** Returns the sweeps of a comparison of databases in which a write succeeded; none with fewer than two of them. */
export function comparedEngines(result: RunResult): readonly BenchResult[] {
  const measured = result.sweeps.filter(({ results }) => results.some((row) => row.avg_latency_ms !== null));
  return measured.length > 1 ? measured : [];
}

/** Compares the latency of the highest quorum that all databases ran, and names the means that are not reliable. Without a full stop. */
export function describeEngineLatencies(sweeps: readonly BenchResult[]): string {
  const measured = sweeps.map(({ name, results }) => ({ name, rows: results.filter((row) => row.avg_latency_ms !== null) }));
  const [firstQuorums = new Set<number>(), ...otherQuorums] = measured.map(({ rows }) => new Set(rows.map(({ quorum }) => quorum)));
  const common = otherQuorums.reduce((shared, quorums) => shared.intersection(quorums), firstQuorums);
  if (common.size === 0) return 'No quorum was measured on every database';
  const quorum = Math.max(...common);
  const compared = measured.flatMap(({ name, rows }) => rows.filter((row) => row.quorum === quorum).map((row) => ({ name, row })));
  const areAllUnreliable = compared.every(({ row }) => row.verdict !== 'ok');
  const texts = compared.map(({ name, row }) => {
    const caveat = !areAllUnreliable && row.verdict !== 'ok' ? ' (inconclusive)' : '';
    return `${ms(row.avg_latency_ms ?? 0)} on ${name}${caveat}`;
  });
  return `${areAllUnreliable ? 'Unreliable: a' : 'A'} write with quorum ${quorum} takes ${list(texts)}`;
}
