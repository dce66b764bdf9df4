/** Pools the runs of a series: the rows of one name, which differ only in their seeds, become one row. */
import { mean, meanInterval95, notBelowZero } from '../stats/statistics.ts';
import { reliabilityOf } from './caveats.ts';
import { sharedConditions } from './conditions.ts';
import { totalOf } from './loads.ts';
import type { BenchResult, QuorumResult, ReadResult, RunResult } from './result-schema.ts';

/**
 * Returns the sweeps of a series. A pooled row has the mean of the runs' mean latencies with its interval, the sums of their counts,
 * their greatest lag, and all their caveats. Percentiles cannot be pooled, so they are null. Its other members are those of the first run.
 */
export function poolSweeps(results: readonly RunResult[]): BenchResult[] {
  const measured = results.flatMap(({ sweeps }) => sweeps).filter((sweep) => sweep.results.length > 0);
  return [...Map.groupBy(measured, ({ name }) => name).values()].map((runs) => {
    const rows = runs.flatMap((sweep) => sweep.results);
    const { answer: _, ...first } = runs[0] as BenchResult;
    return { ...first, results: [...Map.groupBy(rows, ({ row }) => row).values()].map(poolRows) };
  });
}

const NO_PERCENTILES = { median_latency_ms: null, p95_latency_ms: null, p99_latency_ms: null, p999_latency_ms: null } as const;

function poolRows(rows: readonly QuorumResult[]): QuorumResult {
  const { batch_ci95_ms: _, ...first } = rows[0] as QuorumResult;
  const means = rows.flatMap((row) => row.avg_latency_ms ?? []);
  const errorCodes = new Set(rows.flatMap(({ errors = {} }) => Object.keys(errors)));
  // Without simulated delays, as on an existing database, a model follows from the measurement itself.
  const hasOneModel = rows.every((row) => row.model_ms === first.model_ms && row.conditions.delay !== undefined);
  return {
    ...first,
    ...poolRequests(rows),
    ...reliabilityOf(rows.flatMap(({ caveats }) => caveats)),
    conditions: sharedConditions(rows),
    ci95_ms: notBelowZero(meanInterval95(means)),
    model_ms: hasOneModel ? first.model_ms : null,
    errors: Object.fromEntries([...errorCodes].map((code) => [code, sum(rows, ({ errors }) => errors?.[code])])),
    unreplicated: totalOf(rows, 'unreplicated'),
    reads: poolReads(rows),
    lag: rows.flatMap(({ lag = [] }) => lag),
  };
}

/** Returns null without reads. */
export function poolReads(rows: readonly QuorumResult[]): ReadResult | null {
  const all = rows.flatMap(({ reads }) => reads ?? []);
  if (all.length === 0) return null;
  const pooled = poolRequests(all);
  if (all.every(({ stale }) => stale === undefined)) return pooled;
  return { ...pooled, stale: sum(all, ({ stale }) => stale), unjudged: sum(all, ({ unjudged }) => unjudged) };
}

function poolRequests(all: readonly ReadResult[]): ReadResult {
  const means = all.flatMap((each) => each.avg_latency_ms ?? []);
  return {
    requests: sum(all, ({ requests }) => requests),
    successes: sum(all, ({ successes }) => successes),
    fails: sum(all, ({ fails }) => fails),
    avg_latency_ms: means.length === 0 ? null : mean(means),
    ...NO_PERCENTILES,
  };
}

function sum<Item>(items: readonly Item[], countIn: (item: Item) => number | undefined): number {
  return items.reduce((total, item) => total + (countIn(item) ?? 0), 0);
}
