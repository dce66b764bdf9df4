/**
 * Pools the runs of a series: the rows of one name, which differ only in their seeds, become one row. The table, the plot, CSV and JSON of
 * a series all show these rows.
 *
 * A *fragment* is a row that Ctrl-C has cut short. A read is *judged* if kvctl could decide whether it was stale.
 */

import type { Interval } from '../stats/confidence-intervals.ts';
import { mean, meanInterval95, notBelowZero } from '../stats/statistics.ts';
import { equalConditions } from './conditions.ts';
import { totalOf } from './loads.ts';
import { fractionInterval } from './metrics/pool-values.ts';
import { reliabilityOf } from './rows/caveats.ts';
import { NO_PERCENTILES } from './rows/row-reliability.ts';
import { followersOf, isInterruptedRow } from './rows/row-values.ts';
import { type BenchResult, INTERRUPTED, type ReadResult, type Row, type RunFacts, type RunResult } from './schemas/result-schema.ts';

export interface PooledRuns {
  /** The runs without the rows that were left out. */
  readonly results: readonly RunResult[];
  readonly sweeps: readonly BenchResult[];
  /** The rows of the sweeps, and after them those that belong to no sweep. */
  readonly rows: readonly PooledRow[];
}

/** One row of a sweep, such as quorum 3, combined over all runs of a series. */
export interface PooledRow {
  /** Its name in every run, for example `quorum=3` or `synchronous_commit=on`. */
  readonly name: string;
  /** The mean latency of each run in which a write succeeded, in the order of the runs. */
  readonly meansMs: readonly number[];
  readonly writes: Pick<Row, 'requests' | 'successes' | 'fails' | 'avg_latency_ms' | 'ci95_ms'>;
  /** The row in `sweeps`; undefined if it belongs to no sweep. */
  readonly row: Row | undefined;
  readonly inconclusiveRuns: number;
  /** The runs in which this row was interrupted, and is left out. */
  readonly leftOutRuns: number;
  /** 95 % interval of the fraction of stale reads; null unless two runs have judged reads. */
  readonly staleInterval: Interval | null;
}

export function poolRuns(all: readonly RunResult[]): PooledRuns {
  const leftOutByRun = fragmentsToLeaveOut(all);
  const leftOutRunsOf = (name: string): number => leftOutByRun.flat().filter((each) => each === name).length;
  const results = all.map((result, run) => withoutRows(result, leftOutByRun[run] ?? []));
  const sweeps = poolSweeps(results);
  const byName = Map.groupBy(results.flatMap(rowsIn), ({ row }) => row);
  const rows = rowsIn({ sweeps }).map((row): PooledRow => {
    const rowsOfRuns = byName.get(row.row) ?? [];
    return {
      name: row.row,
      meansMs: meansOf(rowsOfRuns),
      writes: row,
      row,
      inconclusiveRuns: rowsOfRuns.filter(({ verdict }) => verdict === 'inconclusive').length,
      leftOutRuns: leftOutRunsOf(row.row),
      staleInterval: staleIntervalOf(rowsOfRuns),
    };
  });
  const others = [...Map.groupBy(results.flatMap(otherRowsIn), ({ row }) => row)].map(([name, rowsOfRuns]): PooledRow => {
    // Such a row has no expected latency, so it is never inconclusive.
    const ofRuns = { meansMs: meansOf(rowsOfRuns), inconclusiveRuns: 0, leftOutRuns: leftOutRunsOf(name) };
    return { name, ...ofRuns, writes: poolWrites(rowsOfRuns), row: undefined, staleInterval: null };
  });
  return { results, sweeps, rows: [...rows, ...others] };
}

/**
 * Returns for each run the names of its interrupted rows that another run has completed. An interrupted row has only the writes
 * that ended first, which are the fast ones, so it would lower the mean of the series.
 */
export function fragmentsToLeaveOut(results: readonly RunResult[]): string[][] {
  const runs = results.map(completenessOfRows);
  const completeRows = runs.flat().filter(({ isComplete }) => isComplete);
  const completed = new Set(completeRows.map(({ name }) => name));
  return runs.map((rows) => rows.filter(({ name, isComplete }) => !isComplete && completed.has(name)).map(({ name }) => name));
}

/** A row of a sweep records its own interruption. For any other row, only the step of the same name records it. */
function completenessOfRows(result: RunResult): { readonly name: string; readonly isComplete: boolean }[] {
  const isStepInterrupted = (name: string): boolean => result.steps.some(({ step, detail }) => step === name && detail === INTERRUPTED);
  const ofSweeps = rowsIn(result).map((row) => ({ name: row.row, isComplete: !isInterruptedRow(row) }));
  const ofOthers = otherRowsIn(result).map(({ row }) => ({ name: row, isComplete: !isStepInterrupted(row) }));
  return [...ofSweeps, ...ofOthers];
}

export function withoutRows(result: RunResult, names: readonly string[]): RunResult {
  const isKept = ({ row }: { readonly row: string }): boolean => !names.includes(row);
  const sweeps = result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.filter(isKept) }));
  const { facts } = result;
  return { ...result, sweeps, ...(facts && { facts: { ...facts, otherRows: facts.otherRows.filter(isKept) } }) };
}

function otherRowsIn({ facts }: RunResult): RunFacts['otherRows'] {
  return facts?.otherRows ?? [];
}

function rowsIn({ sweeps }: Pick<RunResult, 'sweeps'>): Row[] {
  return sweeps.flatMap(({ results }) => results);
}

function poolSweeps(results: readonly RunResult[]): BenchResult[] {
  const measured = results.flatMap(({ sweeps }) => sweeps).filter((sweep) => sweep.results.length > 0);
  return [...Map.groupBy(measured, ({ name }) => name).values()].map((runs) => {
    const rows = rowsIn({ sweeps: runs });
    // The longest run has all values of a split load. `answer` is dropped, because it has the tradeoffs as one run alone has measured them.
    const { answer: _, ...longest } = runs.reduce((a, b) => (b.results.length > a.results.length ? b : a));
    return { ...longest, results: [...Map.groupBy(rows, ({ row }) => row).values()].map(poolRows) };
  });
}

/**
 * A pooled row has the rows of its `runs`, from which `readMetric` pools any metric. Its own fields serve the trend and the notes. Only
 * its name and its place are those of one run. A field that is not pooled here is empty, so that no report can show one run as the series.
 */
function poolRows(rows: readonly Row[]): Row & { readonly runs: readonly Row[] } {
  const [{ row: name, value, delay, model_ms: modelMs, load, parity_at_last_ack: parity }] = rows as [Row];
  const errorCodes = [...new Set(rows.flatMap(({ errors = {} }) => Object.keys(errors)))].sort();
  // The predicted latency is kept only if it comes from simulated delays, and is equal in all runs. On an existing database, each run
  // derives it from its own measurement.
  const hasOneModel = rows.every((row) => row.model_ms === modelMs && row.conditions.delay !== undefined);
  const meanOf = (read: (row: Row) => number | null | undefined): number | null => meanOrNull(rows.flatMap((row) => read(row) ?? []));
  const overheadMs = meanOf((row) => row.overhead_ms?.mean);
  const caveats = new Map(rows.flatMap((row) => row.caveats.map((caveat) => [JSON.stringify(caveat), caveat] as const)));
  const unreachable = Math.max(...rows.map((row) => row.parity_at_last_ack.unreachable));
  return {
    ...{ row: name, value, delay, began_ms: 0, ended_ms: 0, runs: rows },
    ...{ max_latency_ms: null, writes_per_s: 0, replication_ms: null, replication_samples: 0, replication_unacked: 0, settle_ms: null },
    ...{ generator_busy: 0, leader_busy: null, thin: [] },
    ...poolWrites(rows),
    ...reliabilityOf([...caveats.keys()].sort().flatMap((key) => caveats.get(key) ?? [])),
    ...(rows.some((row) => row.is_ramp_down) && { is_ramp_down: true }),
    load: {
      name: load.name,
      has_actions: load.has_actions,
      has_new_leader: rows.some((row) => row.load.has_new_leader),
      ended_without_leader: rows.some((row) => row.load.ended_without_leader),
    },
    conditions: equalConditions(rows),
    quorum: Math.min(...rows.map(({ quorum }) => quorum)),
    may_be_away: Math.min(...rows.map((row) => row.may_be_away)),
    cut_off: Math.max(...rows.map((row) => row.cut_off ?? 0)),
    parity_at_last_ack: {
      match: 0,
      lag: 0,
      mismatch: 0,
      missing: 0,
      stale: 0,
      unreachable,
      unknown: followersOf({ parity_at_last_ack: parity }) - unreachable,
    },
    model_ms: hasOneModel ? modelMs : null,
    floor_ms: meanOf((row) => row.floor_ms),
    overhead_ms: overheadMs === null ? null : { mean: overheadMs, p99: meanOf((row) => row.overhead_ms?.p99) ?? overheadMs },
    row_locks_ms: meanOf((row) => row.row_locks_ms) ?? undefined,
    late_crash: rows.find((row) => row.late_crash !== undefined)?.late_crash,
    errors: Object.fromEntries(errorCodes.map((code) => [code, sum(rows, ({ errors }) => errors?.[code])])),
    dropped: sum(rows, ({ dropped }) => dropped),
    unreplicated: totalOf(rows, 'unreplicated'),
    reads: poolReads(rows),
  };
}

/** Returns null without reads. */
export function poolReads(rows: readonly Row[]): ReadResult | null {
  const all = rows.flatMap(({ reads }) => reads ?? []);
  if (all.length === 0) return null;
  const pooled = { ...poolRequests(all), ...(all.some(({ late }) => late !== undefined) && { late: sum(all, ({ late }) => late) }) };
  if (all.every(({ stale }) => stale === undefined)) return pooled;
  const judged = { ...pooled, stale: sum(all, ({ stale }) => stale), unjudged: sum(all, ({ unjudged }) => unjudged) };
  const isCounted = all.every(({ successes, backwards }) => backwards !== undefined || successes === 0);
  return isCounted ? { ...judged, backwards: sum(all, ({ backwards }) => backwards) } : judged;
}

/** The upper end allows for the reads that could not be judged. */
function staleIntervalOf(rows: readonly Row[]): Interval | null {
  const judged = rows.flatMap(({ reads }) => (reads?.stale === undefined ? [] : reads));
  const atLeast = fractionInterval(judged.map(({ stale = 0, successes }) => ({ hits: stale, trials: successes })));
  const atMost = fractionInterval(judged.map(({ stale = 0, unjudged = 0, successes }) => ({ hits: stale + unjudged, trials: successes })));
  return atLeast === null || atMost === null ? null : [atLeast[0], atMost[1]];
}

type Requests = Pick<ReadResult, 'requests' | 'successes' | 'fails' | 'avg_latency_ms'>;

function poolWrites(all: readonly Requests[]): ReadResult & Pick<Row, 'ci95_ms'> {
  return { ...poolRequests(all), ci95_ms: notBelowZero(meanInterval95(meansOf(all))) };
}

function poolRequests(all: readonly Requests[]): ReadResult {
  return {
    requests: sum(all, ({ requests }) => requests),
    successes: sum(all, ({ successes }) => successes),
    fails: sum(all, ({ fails }) => fails),
    avg_latency_ms: meanOrNull(meansOf(all)),
    ...NO_PERCENTILES,
  };
}

function meansOf(all: readonly Pick<Requests, 'avg_latency_ms'>[]): number[] {
  return all.flatMap((each) => each.avg_latency_ms ?? []);
}

function meanOrNull(numbers: readonly number[]): number | null {
  return numbers.length === 0 ? null : mean(numbers);
}

function sum<Item>(items: readonly Item[], countIn: (item: Item) => number | undefined): number {
  return items.reduce((total, item) => total + (countIn(item) ?? 0), 0);
}
