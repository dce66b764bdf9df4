/**
 * The rows of a series (`--runs`) in CSV, NDJSON and JSON. Programs read columns by their position, so a new field goes to the end.
 *
 * The `spread` of a `PooledRow` also lists the mean latency of each run. The parity counts the followers that were in sync with the leader.
 */

import { reasonsForMarks } from '../../analysis/late-crash.ts';
import { allLostOf, withLoads } from '../../analysis/loads.ts';
import { type Measurement, type MetricValue, toMeasurement } from '../../analysis/metrics/measurement.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { namedRowMetrics, ROW_METRICS, rowMetric } from '../../analysis/metrics/row-metrics.ts';
import type { PooledRow, PooledRuns } from '../../analysis/pool-runs.ts';
import type { RunResult } from '../../analysis/schemas/result-schema.ts';
import { labelledLoads } from '../loads/labels.ts';
import { wholeMeasurement } from '../loads/load-measurements.ts';
import { asOneRun } from '../loads/series-run.ts';
import { parityOfRuns, type RepeatedParity } from '../tables/parity-table.ts';

/** An item of `spread` in JSON. A value that is unknown or does not apply is null. docs/run-files.md describes the fields. */
export type Spread = ReturnType<typeof placedFields> & { readonly means_ms: readonly number[] };

/** The metrics whose column has another name than in the files of a single run, or that have none there. */
const RENAMED: ReadonlyMap<RowMetric, string> = new Map([
  [rowMetric('mean'), 'mean_ms'],
  [rowMetric('reads_stale_share'), 'stale_share'],
  [rowMetric('level'), 'fewest_in_sync'],
]);

/** Each metric that has a column in the files of a run has one here, except the percentiles. */
const COLUMNS: readonly (readonly [column: string, metric: RowMetric])[] = ROW_METRICS.flatMap((metric) => {
  const column = RENAMED.get(metric) ?? metric.column;
  return column === undefined || metric.percentile !== undefined ? [] : [[column, metric] as const];
});

/** These columns describe all runs together. So they have the sum of a count and the longest outage, where a report has the mean. */
function ofAllRuns(metric: RowMetric, found: MetricValue | null): MetricValue | null {
  if (found?.runs === undefined || metric.pooledAs !== undefined) return found;
  const numbers = found.runs.map(({ value }) => Number(value));
  if (metric === rowMetric('gap')) return { ...found, value: Math.max(...numbers) };
  return metric.unit === 'count' ? { ...found, value: numbers.reduce((sum, each) => sum + each, 0) } : found;
}

type Values = ReadonlyMap<string, MetricValue | null>;

/** Returns for each row three columns for each metric that the scenario names: the value that the report shows, and its interval. */
function namedValues([first, ...others]: readonly RunResult[]): Map<string, Values> {
  if (first?.metrics === undefined) return new Map();
  const entries = labelledLoads(asOneRun([first, ...others], first)).map((load) => {
    const measurement = wholeMeasurement(load);
    const columns = namedRowMetrics(first).flatMap((metric) => {
      const found = readMetric(metric, measurement);
      const [low = null, high = null] = found?.interval?.map((value) => ({ value, bound: found.bound })) ?? [];
      return Object.entries({ pooled: found, low, high }).map(([suffix, each]) => [`${metric.names[0]}_${suffix}`, each] as const);
    });
    return [load.row.row, new Map(columns)] as const;
  });
  return new Map(entries);
}

/** The column `lost` has all lost writes of a load, as in the file of one run. Until the run has settled that count, it is a lower bound. */
function withAllLost(measurement: Measurement): Measurement {
  const { lost, wholeRow, runs } = measurement;
  const all = (wholeRow && allLostOf(wholeRow)) ?? (lost && { ...lost, is_exact: false });
  return { ...measurement, lost: all, runs: runs?.map(withAllLost) };
}

export function seriesSpread({ rows, results }: PooledRuns): Spread[] {
  const parity = parityOfRuns(results.flatMap((result) => withLoads(result).loads));
  const named = namedValues(results);
  // The parity of a split load belongs to its last row.
  const lastRows = new Map(rows.map(({ name, row }) => [row?.load.name ?? name, name]));
  const parityByRow = new Map([...parity].map(([load, ofRuns]) => [lastRows.get(load), ofRuns]));
  return rows.map((pooled) => {
    // `row` has the values of a sweep. It is undefined for a level of PostgreSQL's `synchronous_commit`, which belongs to no sweep.
    const measurement = pooled.row && withAllLost(toMeasurement(pooled.row));
    const values: Values = new Map([
      ...COLUMNS.map(([column, metric]) => [column, measurement ? ofAllRuns(metric, readMetric(metric, measurement)) : null] as const),
      ...(named.get(pooled.name) ?? []),
    ]);
    const placed = placedFields(pooled, values, parityByRow.get(pooled.name));
    const others = [...values].filter(([column]) => !(column in placed)).map(([column, found]) => [column, found?.value ?? null] as const);
    return { ...placed, means_ms: pooled.meansMs, ...Object.fromEntries(others) };
  });
}

export function seriesRows(pooled: PooledRuns): Omit<Spread, 'means_ms'>[] {
  return seriesSpread(pooled).map(({ means_ms: _, ...row }) => row);
}

/** Returns the header of a series without rows. */
export function seriesColumns(): string[] {
  const writes = { requests: 0, successes: 0, fails: 0, avg_latency_ms: null, ci95_ms: null };
  const row = { name: '', meansMs: [], writes, row: undefined, inconclusiveRuns: 0, leftOutRuns: 0, staleInterval: null };
  return Object.keys(seriesRows({ results: [], sweeps: [], rows: [row] })[0] ?? {});
}

/** Returns the fields whose positions never change. The columns of all other metrics follow them. */
function placedFields(pooled: PooledRow, values: Values, parity: RepeatedParity | undefined) {
  const { name, meansMs, writes, row, staleInterval } = pooled;
  const hasMeans = meansMs.length > 0;
  const numberIn = (column: string): number | null => (values.get(column)?.value as number | undefined) ?? null;
  return {
    row: name,
    mean_ms: writes.avg_latency_ms,
    ci95_ms: writes.ci95_ms,
    lowest_ms: hasMeans ? Math.min(...meansMs) : null,
    highest_ms: hasMeans ? Math.max(...meansMs) : null,
    inconclusive: pooled.inconclusiveRuns,
    runs: meansMs.length,
    runs_left_out: pooled.leftOutRuns,
    ci95_low_ms: writes.ci95_ms?.[0] ?? null,
    ci95_high_ms: writes.ci95_ms?.[1] ?? null,
    model_ms: row?.model_ms ?? null,
    row_locks_ms: row?.row_locks_ms ?? null,
    requests: writes.requests,
    successes: writes.successes,
    fails: writes.fails,
    unreplicated: numberIn('unreplicated'),
    errors: row?.errors ?? null,
    reads_requests: numberIn('reads_requests') ?? 0,
    reads_successes: row?.reads?.successes ?? 0,
    reads_fails: numberIn('reads_fails') ?? 0,
    reads_avg_latency_ms: numberIn('reads_avg_latency_ms'),
    reads_stale: numberIn('reads_stale'),
    stale_share: numberIn('stale_share'),
    stale_share_ci95_low: staleInterval?.[0] ?? null,
    stale_share_ci95_high: staleInterval?.[1] ?? null,
    lag_max_ms: numberIn('lag_max_ms'),
    lower_bounds: [...values].flatMap(([column, found]) => (found?.bound?.side === 'lower' ? column : [])).join(' '),
    ...parityFields(parity),
    reasons: [...new Set(row && reasonsForMarks(row))].join('; '),
  };
}

function parityFields(parity: RepeatedParity | undefined) {
  return {
    followers: parity?.followers ?? null,
    fewest_in_sync: parity?.fewestInSync ?? null,
    most_in_sync: parity?.mostInSync ?? null,
    runs_compared: parity?.comparedRuns ?? null,
    runs_ended_in_sync: parity?.runsEndedInSync ?? null,
  };
}
