/**
 * Compares two runs, or two series of runs, row by row: which changes of latency, failures and lost writes are more than noise.
 *
 * The baseline is a, and the other side is b. Latencies are compared in latencies.ts. A fraction, or *share*, is counted as `Trials`: 3
 * failed writes of 100 are 3 `hits` in 100 `trials`.
 */
import { latencyOf, measured, type Sample, sequenceOf } from '../../../store/client/sample.ts';
import { type Interval, newcombe, type Trials, welch } from '../../stats/confidence-intervals.ts';
import type { DurabilityTrial } from '../durability.ts';
import type { Load } from '../loads.ts';
import { ROW_METRICS } from '../metrics/row-metrics.ts';
import { termNamed } from '../metrics/threshold.ts';
import { longFailures } from '../rows/long-failures.ts';
import { latencyDoubtOf, NO_DOUBT } from './bounds.ts';
import { compareLatencies, type MetricDifference, NO_INTERVAL, type SamplingUnit, type TimedRow, type TimedWrite } from './latencies.ts';

/** The metrics of a row that are compared as a fraction of its requests, such as the failed writes. */
export const ROW_FRACTIONS = ROW_METRICS.flatMap(({ names: [name], comparedShare }) =>
  comparedShare ? { figure: name, name, ...comparedShare } : [],
);

/**
 * The fractions of a row, and those of `bench --durability`. `figure` is the name in JSON and CSV, and `name` the one in tables and
 * limits.
 */
export const COMPARED_FRACTIONS = [
  ...ROW_FRACTIONS,
  { figure: 'lost_alone', name: 'lost_unsafely', noun: 'writes lost in an unsafe promotion' },
  { figure: 'lost_safely', name: 'lost_safely', noun: 'writes lost in a safe promotion' },
];

/** How one metric of one row differs between run a and run b. `figure` is the name of the metric. */
export interface MetricComparison {
  readonly row: string;
  readonly figure: string;
  /** Latencies are in milliseconds. A `share` is a fraction from 0 to 1. */
  readonly unit: 'ms' | 'share';
  /** Null if the run has nothing to compute it from, for example because no write succeeded. */
  readonly a: number | null;
  readonly b: number | null;
  /** b minus a. */
  readonly change: number | null;
  /** Ends of the 95 % interval of the change, which also covers disturbances; null if there are too few writes or runs for one. */
  readonly ci95_low: number | null;
  readonly ci95_high: number | null;
  readonly verdict: 'better' | 'worse' | 'same' | 'inconclusive';
  /** True if one of the runs marked the latencies of this row as unreliable. */
  readonly is_doubted: boolean;
  /** The run whose latencies are unreliable; null unless `is_doubted`. */
  readonly doubted_run: 'a' | 'b' | 'both' | null;
  /** True if write i met the same random numbers in both runs, so that their writes were compared pair by pair. */
  readonly is_paired: boolean;
  /** The least and the greatest change that the measurements allow, for judging limits. Null if the runs set no such bound. */
  readonly at_least: number | null;
  readonly at_most: number | null;
  /** Like `change`, but a write that timed out counts with the time that it waited. */
  readonly change_with_timeouts: number | null;
}

export interface ComparedRowData extends TimedRow {
  /** For example `quorum=3`; rows of the same name are compared. */
  readonly row: string;
  readonly shares: Readonly<Partial<Record<string, Trials>>>;
}

/** Returns the rows of a run from its requests by row. */
export function rowsOfSamples(samples: ReadonlyMap<string, readonly Sample[]>, loads: readonly Load[]): ComparedRowData[] {
  const results = loads.flatMap(({ rows }) => rows);
  return [...samples].map(([row, requests]) => {
    const result = results.find((each) => each.row === row);
    const writes = timedWrites(measured(requests, 'put'));
    return {
      row,
      writes,
      shares: Object.fromEntries(ROW_FRACTIONS.map(({ figure, count }) => [figure, count(requests, result)])),
      doubt: result === undefined ? NO_DOUBT : latencyDoubtOf(result, writes.filter(({ isTimeout }) => isTimeout).length),
    };
  });
}

/**
 * Returns the successful writes in the order of their versions. A failed write has no version, so a timeout keeps the place at which it
 * was sent. A write that timed out while kvctl was suspended says nothing about the cluster, and is left out.
 */
function timedWrites(writes: readonly Sample[]): TimedWrite[] {
  const timeouts = new Set(longFailures(writes).filter(({ wasSuspended }) => !wasSuspended));
  const successes = writes.filter(({ ok }) => ok).sort((x, y) => sequenceOf(x) - sequenceOf(y));
  const asSent = [...successes, ...timeouts].sort((x, y) => x.index - y.index);
  let nextSuccess = 0;
  return asSent.map((sent) => {
    if (timeouts.has(sent)) return { latencyMs: latencyOf(sent), delayMs: null, isTimeout: true };
    const success = successes[nextSuccess++] as Sample;
    return { latencyMs: latencyOf(success), delayMs: success.floorMs };
  });
}

/** Returns the rows that have no requests because their quorum could not be set. */
export function unmeasuredRows(loads: readonly Load[]): ComparedRowData[] {
  const rows = loads.flatMap((load) => load.rows).filter(({ not_set: why }) => why !== undefined);
  return rows.map(({ row }) => ({ row, writes: [], shares: {}, doubt: NO_DOUBT }));
}

/** Returns the rows of a run of `bench --durability`. A promotion that was refused lost nothing and proves nothing, so it is left out. */
export function rowsOfTrials(trials: readonly DurabilityTrial[]): ComparedRowData[] {
  return [...Map.groupBy(trials, ({ quorum }) => `quorum=${quorum}`)].map(([row, quorumTrials]) => {
    const lossesOf = (mode: DurabilityTrial['way']): Trials => {
      const promotions = quorumTrials.filter((trial) => trial.way === mode && trial.fate !== 'refused');
      return { hits: promotions.filter(({ fate }) => fate === 'lost').length, trials: promotions.length };
    };
    // `alone` is the stored name of an unsafe promotion, in which a follower leads with only its own data.
    return { row, writes: [], doubt: NO_DOUBT, shares: { lost_alone: lossesOf('alone'), lost_safely: lossesOf('safe') } };
  });
}

/** The rows of each run of a series. A single run is a series of one. */
type ComparedRuns = readonly (readonly ComparedRowData[])[];

/**
 * Returns the changes of the rows that both sides have, in the order of a. `minChange` is the smallest change that counts, from 0 to 1:
 * 0.01 is 1 % of a latency, and one percentage point of a fraction.
 */
export function compareRuns(a: ComparedRuns, b: ComparedRuns, minChange: number): MetricComparison[] {
  const samplingUnit = a.length === 1 && b.length === 1 ? 'write' : 'run';
  const rowsOfB = Map.groupBy(b.flat(), ({ row }) => row);
  return [...Map.groupBy(a.flat(), ({ row }) => row)].flatMap(([row, before]) => {
    const after = rowsOfB.get(row);
    if (after === undefined) return [];
    const latency = { row, unit: 'ms', doubted_run: unreliableSide(before, after) } as const;
    const share = { row, unit: 'share', doubted_run: null } as const;
    return [
      ...compareLatencies(before, after, samplingUnit).map((difference) => toChange(latency, difference, minChange)),
      ...compareFractions(before, after, samplingUnit).map((difference) => toChange(share, difference, minChange)),
    ];
  });
}

/** The order of the fields is that of the columns of CSV. */
function toChange(
  subject: Pick<MetricComparison, 'row' | 'unit' | 'doubted_run'>,
  difference: MetricDifference,
  minChange: number,
): MetricComparison {
  const { row, unit, doubted_run } = subject;
  const { figure, a, b, isPaired, ci95, bounds, atMost } = difference;
  const change = a === null || b === null ? null : b - a;
  return {
    row,
    figure,
    unit,
    a,
    b,
    is_paired: isPaired,
    change,
    ci95_low: ci95?.[0] ?? null,
    ci95_high: ci95?.[1] ?? null,
    verdict: judgeInterval(figure, bounds, absoluteChange(minChange, { unit, a })),
    is_doubted: doubted_run !== null,
    doubted_run,
    at_least: Number.isFinite(bounds[0]) ? bounds[0] : null,
    at_most: Number.isFinite(atMost) ? atMost : null,
    change_with_timeouts: difference.changeWithTimeouts ?? change,
  };
}

function unreliableSide(a: readonly TimedRow[], b: readonly TimedRow[]): MetricComparison['doubted_run'] {
  const isMeanUnreliable = ({ doubt }: TimedRow): boolean => doubt.isMeanUnreliable;
  if (a.some(isMeanUnreliable)) return b.some(isMeanUnreliable) ? 'both' : 'a';
  return b.some(isMeanUnreliable) ? 'b' : null;
}

function compareFractions(a: readonly ComparedRowData[], b: readonly ComparedRowData[], samplingUnit: SamplingUnit): MetricDifference[] {
  return COMPARED_FRACTIONS.flatMap(({ figure }): MetricDifference[] => {
    const trialsOf = (runs: readonly ComparedRowData[]): Trials[] =>
      runs.flatMap(({ shares }) => shares[figure] ?? []).filter(({ trials }) => trials > 0);
    const before = trialsOf(a);
    const after = trialsOf(b);
    if (before.length + after.length === 0) return [];
    const from = before.length === 0 ? null : fractionOf(total(before));
    const to = after.length === 0 ? null : fractionOf(total(after));
    const ci95 = from === null || to === null ? null : intervalOfChange(before, after, samplingUnit);
    const bounds = ci95 ?? NO_INTERVAL.bounds;
    // A limit is met if it allows a change of `atMost`. With 2 failures in a and none in b, the interval can reach above 0. But a run
    // without failures must meet every limit on them, so its `atMost` is capped at 0.
    const atMost = to === 0 ? Math.min(0, bounds[1]) : bounds[1];
    return [{ figure, a: from, b: to, isPaired: false, ci95, bounds, atMost }];
  });
}

/** Returns null if a series has too few runs. */
function intervalOfChange(before: readonly Trials[], after: readonly Trials[], samplingUnit: SamplingUnit): Interval | null {
  const ofWrites = intervalOfTotals(total(before), total(after));
  if (samplingUnit === 'write') return limitToPossibleChange(ofWrites);
  // Failures come in bursts, so runs can differ by more than independent writes would. The result therefore covers both intervals.
  const ofRuns = welch(before.map(fractionOf), after.map(fractionOf));
  if (ofRuns === null) return null;
  return limitToPossibleChange([Math.min(ofWrites[0], ofRuns[0]), Math.max(ofWrites[1], ofRuns[1])]);
}

/** A fraction cannot change by more than 1. */
function limitToPossibleChange([low, high]: Interval): Interval {
  return [Math.max(-1, low), Math.min(1, high)];
}

function total(runs: readonly Trials[]): Trials {
  return runs.reduce((sum, { hits, trials }) => ({ hits: sum.hits + hits, trials: sum.trials + trials }));
}

function fractionOf({ hits, trials }: Trials): number {
  return hits / trials;
}

/** Returns the 95 % interval of the change. If both fractions are 0, or both are 1, that counts as no change even with few trials. */
function intervalOfTotals(before: Trials, after: Trials): readonly [number, number] {
  const areBothZero = before.hits === 0 && after.hits === 0;
  const areBothOne = before.hits === before.trials && after.hits === after.trials;
  return areBothZero || areBothOne ? [0, 0] : newcombe(before, after);
}

/** Converts a relative limit to the unit of the metric. 0.1 is 10 % of the latency in a, but ten percentage points of a fraction. */
export function absoluteChange(fraction: number, { unit, a }: Pick<MetricComparison, 'unit' | 'a'>): number {
  return unit === 'share' ? fraction : fraction * (a ?? 0);
}

/** A change counts only if the whole interval lies beyond the smallest change that matters. */
function judgeInterval(figure: string, [low, high]: Interval, minChange: number): MetricComparison['verdict'] {
  const isMoreBetter = termNamed(ROW_METRICS, figure)?.better === 'more';
  if (low > minChange) return isMoreBetter ? 'better' : 'worse';
  if (high < -minChange) return isMoreBetter ? 'worse' : 'better';
  return low >= -minChange && high <= minChange ? 'same' : 'inconclusive';
}
