/** How the mean latencies of several runs of one measurement differ. What differs between runs, no single run can know. */
import { levelNameOf } from '../../databases/traits.ts';
import { mean, meanInterval95, notBelowZero } from '../stats/statistics.ts';
import type { RunResult } from './result-schema.ts';

export interface Spread {
  /** The name of the row in every run, for example `quorum=3` or `synchronous_commit=on`. */
  readonly row: string;
  /** The mean latency of each run in which a write succeeded, in the order of the runs. */
  readonly means_ms: readonly number[];
  readonly mean_ms: number | null;
  /** 95 % interval of the mean of very many such runs; null with fewer than two. */
  readonly ci95_ms: readonly [low: number, high: number] | null;
  readonly lowest_ms: number | null;
  readonly highest_ms: number | null;
  readonly inconclusive: number;
}

/** Returns one row for each row of the sweeps, and after them one for each level of `synchronous_commit` on an existing PostgreSQL. */
export function spreadOf(results: readonly Pick<RunResult, 'sweeps' | 'database'>[]): Spread[] {
  const rows = results.flatMap(({ sweeps }) => sweeps.flatMap((sweep) => sweep.results));
  const levels = results.flatMap(({ database }) => database?.commit_levels ?? []);
  const name = levelNameOf(results[0]?.sweeps[0]?.cluster.store);
  // A level has no expected latency, so it is never inconclusive.
  const rowsOfLevels = levels.map(({ level, avg_latency_ms }) => ({ row: `${name}=${level}`, avg_latency_ms, verdict: 'ok' }));
  return [...Map.groupBy([...rows, ...rowsOfLevels], ({ row }) => row)].map(([row, runs]) => {
    const means = runs.flatMap(({ avg_latency_ms }) => avg_latency_ms ?? []);
    const hasMeans = means.length > 0;
    return {
      row,
      means_ms: means,
      mean_ms: hasMeans ? mean(means) : null,
      ci95_ms: notBelowZero(meanInterval95(means)),
      lowest_ms: hasMeans ? Math.min(...means) : null,
      highest_ms: hasMeans ? Math.max(...means) : null,
      inconclusive: runs.filter(({ verdict }) => verdict === 'inconclusive').length,
    };
  });
}

/** Returns the lines of a series in CSV and NDJSON. */
export function seriesRows(results: readonly RunResult[]): Omit<Spread, 'means_ms'>[] {
  return spreadOf(results).map(({ means_ms: _, ...row }) => row);
}
