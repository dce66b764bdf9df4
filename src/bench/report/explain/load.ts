/** Sentences about the load: why writes failed, which rows cannot be trusted, and what limits the throughput. */
import { capitalised, count } from '../../../lib/text.ts';
import { figure, ms } from '../format.ts';
import { concurrencyOf } from '../sweep.ts';
import type { Facts } from '../sweep-analysis.ts';

const WHY_WRITES_FAIL: Readonly<Record<string, string>> = {
  quorum_not_met: 'too few followers had them in time, or the leader’s own disk did not',
  unreachable: 'the leader did not respond',
  not_leader: 'the node was no longer the leader',
  not_open: 'the leader did not take writes yet',
  deposed: 'a newer leader replaced it while they waited',
  storage_failed: 'the leader could not store them',
  overloaded: 'too many writes were already waiting',
  draining: 'the leader was shutting down',
  too_many_open_files: 'kvctl may not open more connections; `ulimit -n 4096` allows more in this terminal',
};

/**
 * Explains failed writes, with the error code of requests.csv. Null if none failed, and for runs of versions that did not count
 * the reasons.
 */
export function explainFailures({ rows }: Facts): string | null {
  const counts = new Map<string, number>();
  for (const { errors = {} } of rows)
    for (const [code, failed] of Object.entries(errors)) counts.set(code, (counts.get(code) ?? 0) + failed);
  if (counts.size === 0) return null;
  const causes = [...counts]
    .sort(([, a], [, b]) => b - a)
    .map(([code, failed]) => {
      const why = WHY_WRITES_FAIL[code];
      return `${count(failed, 'write')} failed with ${code}${why === undefined ? '' : `: ${why}`}`;
    });
  return `${causes.join('; ')}.`;
}

/** Returns the reasons why rows are inconclusive, each with the rows that it concerns. */
export function explainCaveats({ rows, name }: Facts): string[] {
  const all = new Set(rows.flatMap(({ reasons }) => reasons));
  return [...all].map((reason) => `${capitalised(name(rows.filter(({ reasons }) => reasons.includes(reason))))}: ${reason}.`);
}

/** Little's law is named as the reason for a throughput of at least this share of the limit that it sets. */
const NEAR_LIMIT = 0.8;

/** Applies Little's law to the slowest row. Rows with reads are left out, because reads are in flight too. */
export function explainLittlesLaw({ measured, result, name }: Facts): string | null {
  const { workload } = result;
  const slowest = [...measured].sort((a, b) => b.avg_latency_ms - a.avg_latency_ms)[0];
  if (
    slowest === undefined ||
    workload.loop !== 'closed' ||
    workload.executor.startsWith('ramping') ||
    slowest.reads !== null ||
    slowest.fails > 0
  )
    return null;
  const inFlight = concurrencyOf(result, slowest);
  const limit = (inFlight / slowest.avg_latency_ms) * 1000;
  // In a short run the last writes matter, when fewer are in flight. Then the law only gives an upper limit.
  if (slowest.writes_per_s < NEAR_LIMIT * limit) return null;
  return (
    `Clients wait for each response, so latency limits the throughput: ${inFlight} at a time and ${ms(slowest.avg_latency_ms)} per write ` +
    `allow ${figure(limit)} writes/s at ${name([slowest])} (Little’s law).`
  );
}
