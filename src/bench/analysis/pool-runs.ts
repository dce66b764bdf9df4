/**
 * Pools the runs of a series: the rows of one name, which differ only in their seeds, become one row. The table, the plot, CSV and JSON of
 * a series all show these rows.
 *
 * A *fragment* is a row that Ctrl-C has cut short. A read is *judged* if kvctl could decide whether it was stale.
 */
import { type Interval, wilson } from '../stats/confidence-intervals.ts';
import { mean, meanInterval95, notBelowZero } from '../stats/statistics.ts';
import { equalConditions } from './conditions.ts';
import { totalOf } from './loads.ts';
import { reliabilityOf } from './rows/caveats.ts';
import { NO_PERCENTILES } from './rows/row-reliability.ts';
import { isInterruptedRow } from './rows/row-values.ts';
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
    // `answer` is dropped, because it has the tradeoffs between the quorums as the first run alone has measured them.
    const { answer: _, ...first } = runs[0] as BenchResult;
    return { ...first, results: [...Map.groupBy(rows, ({ row }) => row).values()].map(poolRows) };
  });
}

/**
 * A pooled row has the rows of its `runs`, from which `readMetric` pools any metric. Its own fields serve the trend and the notes: the mean
 * of the runs' mean latencies with its interval, the sums of their requests, and all their caveats. The others are those of the first run.
 */
function poolRows(rows: readonly Row[]): Row & { readonly runs: readonly Row[] } {
  // `batch_ci95_ms` is dropped, because it is an interval of the first run's mean, and not of the pooled mean.
  const { batch_ci95_ms: _, ...first } = rows[0] as Row;
  const errorCodes = new Set(rows.flatMap(({ errors = {} }) => Object.keys(errors)));
  // The predicted latency is kept only if it comes from simulated delays, and is equal in all runs. On an existing database, each run
  // derives it from its own measurement.
  const hasOneModel = rows.every((row) => row.model_ms === first.model_ms && row.conditions.delay !== undefined);
  const lockWaits = rows.flatMap((row) => row.row_locks_ms ?? []);
  return {
    ...first,
    ...poolWrites(rows),
    ...reliabilityOf(rows.flatMap(({ caveats }) => caveats)),
    ...(lockWaits.length > 0 && { row_locks_ms: mean(lockWaits) }),
    late_crash: rows.find((row) => row.late_crash !== undefined)?.late_crash,
    conditions: equalConditions(rows),
    model_ms: hasOneModel ? first.model_ms : null,
    errors: Object.fromEntries([...errorCodes].map((code) => [code, sum(rows, ({ errors }) => errors?.[code])])),
    unreplicated: totalOf(rows, 'unreplicated'),
    reads: poolReads(rows),
    runs: rows,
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
  const atLeast = fractionInterval(judged, ({ stale = 0 }) => stale);
  const atMost = fractionInterval(judged, ({ stale = 0, unjudged = 0 }) => stale + unjudged);
  return atLeast === null || atMost === null ? null : [atLeast[0], atMost[1]];
}

/**
 * Returns the 95 % interval of the fraction of the successful reads that `hitsIn` counts.
 *
 * Stale reads come in bursts, so the interval is computed from the differences between the runs. A few runs can agree by chance, which
 * would make it too narrow. It is therefore widened to cover Wilson's interval, which treats all reads as independent.
 */
function fractionInterval(runs: readonly ReadResult[], hitsIn: (reads: ReadResult) => number): Interval | null {
  const total = { hits: sum(runs, hitsIn), trials: sum(runs, ({ successes }) => successes) };
  const fraction = total.hits / total.trials;
  const trialsPerRun = total.trials / runs.length;
  // Each run contributes the overall fraction, shifted by how many more hits it has than that fraction predicts for its reads.
  const fractionPerRun = runs.map((reads) => {
    const excessHits = hitsIn(reads) - fraction * reads.successes;
    return fraction + excessHits / trialsPerRun;
  });
  const ofRuns = meanInterval95(fractionPerRun);
  if (ofRuns === null) return null;
  const ofReads = wilson(total);
  const low = Math.min(ofRuns[0], ofReads[0]);
  const high = Math.max(ofRuns[1], ofReads[1]);
  return [Math.max(0, low), Math.min(1, high)];
}

type Requests = Pick<ReadResult, 'requests' | 'successes' | 'fails' | 'avg_latency_ms'>;

function poolWrites(all: readonly Requests[]): ReadResult & Pick<Row, 'ci95_ms'> {
  return { ...poolRequests(all), ci95_ms: notBelowZero(meanInterval95(meansOf(all))) };
}

function poolRequests(all: readonly Requests[]): ReadResult {
  const means = meansOf(all);
  return {
    requests: sum(all, ({ requests }) => requests),
    successes: sum(all, ({ successes }) => successes),
    fails: sum(all, ({ fails }) => fails),
    avg_latency_ms: means.length === 0 ? null : mean(means),
    ...NO_PERCENTILES,
  };
}

function meansOf(all: readonly Pick<Requests, 'avg_latency_ms'>[]): number[] {
  return all.flatMap((each) => each.avg_latency_ms ?? []);
}

function sum<Item>(items: readonly Item[], countIn: (item: Item) => number | undefined): number {
  return items.reduce((total, item) => total + (countIn(item) ?? 0), 0);
}
