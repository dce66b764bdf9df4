/**
 * Computes by how much the latencies of one row differ between two sides: the baseline a, and b. A side is a run, or a series of runs.
 *
 * Two things make a change uncertain. Chance gives it a 95 % interval. A disturbance widens that interval, because an undisturbed side
 * might have been faster (compare/bounds.ts). Writes that timed out can only raise the ends of the change (compare/timeouts.ts).
 */
import { Prng } from '../../../lib/prng.ts';
import { percentile } from '../../../lib/quantile.ts';
import { bootstrap, type Interval, pairedInterval, welch } from '../../stats/confidence-intervals.ts';
import { mean } from '../../stats/statistics.ts';
import { ROW_METRICS } from '../metrics/row-metrics.ts';
import type { LatencyDoubt } from './bounds.ts';
import { haveSameRandomDelays } from './pairing.ts';
import { lowerEndOfSeries } from './timeouts.ts';

export const COMPARED_LATENCIES = ROW_METRICS.flatMap(({ comparedLatencies = [] }) => comparedLatencies);

export interface TimedWrite {
  /** Of a timeout, the time that it waited. */
  readonly latencyMs: number;
  /** The simulated delay that it had to wait for; null if that is not known. */
  readonly delayMs: number | null;
  readonly isTimeout?: true;
}

/** One row of one run. */
export interface TimedRow {
  /** The successful writes and the timeouts, in the order in which the leader took them. */
  readonly writes: readonly TimedWrite[];
  readonly doubt: LatencyDoubt;
}

/**
 * The range in which the true change (b minus a) lies. An end is infinite if the runs set no bound.
 *
 * For example, both sides measure 117 ms on a busy machine, of which 100 ms are simulated delay. On an idle machine either side might have
 * taken 100 ms. So even without chance, `ci95` and `bounds` are -17 to +17 ms. `atMost` is 0 ms, because a limit of the user, such as
 * `--fail-on "mean>10%"`, refers to the 117 ms that side a reported.
 */
interface Uncertainty {
  /** The interval that the table shows. It covers chance and disturbances. Null if there are too few writes or runs. */
  readonly ci95: Interval | null;
  /**
   * The interval that decides the verdict, and whether a limit is broken. It equals `ci95`, except that an end is infinite if writes are
   * missing or conditions changed, and that timeouts can raise both ends.
   */
  readonly bounds: Interval;
  /**
   * A limit is met if it allows a change of this size. It is the upper end of the interval of the measured latencies. If side a reported
   * its mean as unreliable, it is the upper end of `bounds` instead.
   */
  readonly atMost: number;
}

export const NO_INTERVAL: Uncertainty = { ci95: null, bounds: [-Infinity, Infinity], atMost: Infinity };

/** The change of one metric, b minus a. `figure` is the name of the metric, as in the JSON output. */
export interface MetricDifference extends Uncertainty {
  readonly figure: string;
  readonly a: number | null;
  readonly b: number | null;
  readonly isPaired: boolean;
  /** b minus a, if each timeout counts with the time that it waited. Absent without timeouts. */
  readonly changeWithTimeouts?: number;
}

/** What varies by chance: the writes within two single runs, or the runs of two series. */
export type SamplingUnit = 'write' | 'run';

/** The latencies of each run. */
type Latencies = readonly (readonly number[])[];

interface SideLatencies extends Pick<LatencyDoubt, 'mayBeSlower' | 'mayBeFaster' | 'isMeanUnreliable'> {
  readonly measured: Latencies;
  /** The latencies without the overhead that is in doubt; null if none is. */
  readonly fastest: Latencies | null;
}

/** Each side gives the same row of each of its runs. */
export function compareLatencies(runsA: readonly TimedRow[], runsB: readonly TimedRow[], unit: SamplingUnit): MetricDifference[] {
  const differences = compareSuccesses(runsA.map(withoutTimeouts), runsB.map(withoutTimeouts), unit);
  if (![...runsA, ...runsB].some(hasTimeouts)) return differences;
  const ends = endsWithTimeouts(runsA, runsB, unit);
  const [waitedA, waitedB] = [collectLatencies(runsA), collectLatencies(runsB)];
  return differences.map((difference, i) => {
    const [low, high] = ends[i] ?? [-Infinity, -Infinity];
    const { a, b, bounds, atMost } = difference;
    // A side without a successful write has no latency whose change could be judged.
    if (a === null || b === null) return difference;
    const { statistic } = COMPARED_LATENCIES[i] as (typeof COMPARED_LATENCIES)[number];
    const changeWithTimeouts = (averageOf(waitedB, statistic) ?? b) - (averageOf(waitedA, statistic) ?? a);
    return {
      ...difference,
      changeWithTimeouts,
      bounds: [Math.max(bounds[0], low), Math.max(bounds[1], high)],
      atMost: Math.max(atMost, high),
    };
  });
}

function hasTimeouts({ writes }: TimedRow): boolean {
  return writes.some(({ isTimeout }) => isTimeout);
}

function withoutTimeouts(run: TimedRow): TimedRow {
  return { ...run, writes: run.writes.filter(({ isTimeout }) => !isTimeout) };
}

function arePaired(runsA: readonly TimedRow[], runsB: readonly TimedRow[]): boolean {
  return runsA.length === runsB.length && runsA.every(({ writes }, i) => haveSameRandomDelays(writes, runsB[i]?.writes ?? []));
}

/**
 * Returns, for each of COMPARED_LATENCIES, the values to which the timeouts raise the two ends of the change. An end is minus infinity if
 * the timeouts say nothing about it.
 */
function endsWithTimeouts(allOfA: readonly TimedRow[], allOfB: readonly TimedRow[], unit: SamplingUnit): Interval[] {
  const [runsA, runsB] = [allOfA, allOfB].map((runs) => runs.filter(({ writes }) => writes.length > 0)) as [TimedRow[], TimedRow[]];
  if (runsA.length === 0 || runsB.length === 0) return [];
  const isPaired = arePaired(runsA, runsB);
  const lacksWritesOfA = runsA.length < allOfA.length || runsA.some(({ doubt }) => doubt.mayBeSlower && !doubt.lacksOnlyTimeouts);
  const hasLowerEnd = !lacksWritesOfA && !runsB.some(({ doubt }) => doubt.mayBeFaster);
  const lowerEnds = hasLowerEnd ? lowerEndsWithTimeouts(runsA, runsB, unit, isPaired) : [];
  const intervalsOf = unit === 'run' ? intervalsOfRuns : intervalsOfWrites;
  const asWaited = runsB.some(hasTimeouts) ? intervalsOf(runsA.map(latenciesOf), runsB.map(latenciesOf), isPaired) : [];
  const fewestWrites = Math.min(...[...runsA, ...runsB].map(({ writes }) => writes.length));
  return COMPARED_LATENCIES.map(({ minWrites }, i) => {
    const low = lowerEnds[i] ?? -Infinity;
    // The infinite latencies of side a give NaN where they decide a statistic.
    return [fewestWrites < minWrites || Number.isNaN(low) ? -Infinity : low, asWaited[i]?.[1] ?? -Infinity];
  });
}

function lowerEndsWithTimeouts(runsA: readonly TimedRow[], runsB: readonly TimedRow[], unit: SamplingUnit, isPaired: boolean): number[] {
  const a = runsA.map(slowestLatencies);
  const b = runsB.map(fastestLatencies);
  if (unit === 'write') {
    // The widening grows with the longest waits, so it is left out if they are timeouts. The resamples alone never fall with them.
    const isWidened = !runsB.some(hasTimeouts);
    return intervalsOfWrites(a, b, isPaired, isWidened).map((interval) => interval?.[0] ?? -Infinity);
  }
  const successes = runsB.map(withoutTimeouts).map(fastestLatencies);
  return COMPARED_LATENCIES.map(({ statistic }) => {
    const ranges = b.map((latencies, run) => {
      const ofRun = successes[run] ?? [];
      return { ofSuccesses: ofRun.length === 0 ? 0 : statisticOf(ofRun, statistic), withTimeouts: statisticOf(latencies, statistic) };
    });
    return lowerEndOfSeries(statisticPerRun(a, statistic), ranges, isPaired);
  });
}

function compareSuccesses(runsA: readonly TimedRow[], runsB: readonly TimedRow[], unit: SamplingUnit): MetricDifference[] {
  const a = collectLatencies(runsA);
  const b = collectLatencies(runsB);
  const writeCounts = [...a.measured, ...b.measured].map(({ length }) => length);
  if (writeCounts.length === 0) return [];
  const isPaired = arePaired(runsA, runsB);

  // Each of these lists has an interval for each of COMPARED_LATENCIES.
  const intervalsOf = unit === 'run' ? intervalsOfRuns : intervalsOfWrites;
  const asMeasured = intervalsOf(a.measured, b.measured, isPaired);
  const withFastestA = a.fastest === null ? asMeasured : intervalsOf(a.fastest, b.measured, isPaired);
  const withFastestB = b.fastest === null ? asMeasured : intervalsOf(a.measured, b.fastest, isPaired);

  return COMPARED_LATENCIES.map(({ figure, statistic, minWrites }, i) => {
    const values = { figure, a: averageOf(a, statistic), b: averageOf(b, statistic), isPaired };
    const measuredInterval = asMeasured[i];
    const hasTooFewWrites = Math.min(...writeCounts) < minWrites;
    if (measuredInterval == null || hasTooFewWrites) return { ...values, ...NO_INTERVAL };
    // The change is smallest if only b was disturbed, and largest if only a was.
    const [smallest] = withFastestB[i] ?? measuredInterval;
    const [, largest] = withFastestA[i] ?? measuredInterval;
    const ci95: Interval = [Math.min(smallest, measuredInterval[0]), Math.max(largest, measuredInterval[1])];
    const bounds = withOpenEnds(ci95, a, b);
    // A limit of the user refers to the latencies that side a reported, unless side a itself marked them as unreliable.
    const [, atMost] = a.isMeanUnreliable ? bounds : withOpenEnds(measuredInterval, a, b);
    return { ...values, ci95, bounds, atMost };
  });
}

/** If a side may be slower or faster by any amount, b minus a has no bound in that direction. */
function withOpenEnds([low, high]: Interval, a: SideLatencies, b: SideLatencies): Interval {
  const mayBeLower = a.mayBeSlower || b.mayBeFaster;
  const mayBeHigher = a.mayBeFaster || b.mayBeSlower;
  return [mayBeLower ? -Infinity : low, mayBeHigher ? Infinity : high];
}

function averageOf({ measured }: SideLatencies, statistic: 'mean' | number): number | null {
  return measured.length === 0 ? null : mean(statisticPerRun(measured, statistic));
}

function collectLatencies(runs: readonly TimedRow[]): SideLatencies {
  const timed = runs.filter(({ writes }) => writes.length > 0);
  return {
    measured: timed.map(latenciesOf),
    fastest: timed.some(({ doubt }) => doubt.overheadFraction > 0) ? timed.map(fastestLatencies) : null,
    // A run without a successful write has no latencies, and they might have been higher than all others.
    mayBeSlower: timed.length < runs.length || runs.some(({ doubt }) => doubt.mayBeSlower),
    mayBeFaster: runs.some(({ doubt }) => doubt.mayBeFaster),
    isMeanUnreliable: runs.some(({ doubt }) => doubt.isMeanUnreliable),
  };
}

function latenciesOf({ writes }: TimedRow): number[] {
  return writes.map(({ latencyMs }) => latencyMs);
}

/** A timeout may have taken any time. If a row has so few that its mean is reliable, they count with the time that they waited. */
function slowestLatencies({ writes, doubt }: TimedRow): number[] {
  return writes.map(({ latencyMs, isTimeout }) => (isTimeout && doubt.mayBeSlower ? Infinity : latencyMs));
}

/**
 * Returns the latencies that an undisturbed run might have had. `overheadFraction` of the overhead of a write is in doubt. With a
 * latency of 120 ms, a floor of 100 ms and a fraction of 0.5, the result is 110 ms. A timeout keeps its whole time.
 */
function fastestLatencies({ writes, doubt }: TimedRow): number[] {
  return writes.map(({ latencyMs, delayMs, isTimeout }) =>
    isTimeout ? latencyMs : latencyMs - doubt.overheadFraction * Math.max(0, latencyMs - (delayMs ?? 0)),
  );
}

function statisticPerRun(runs: Latencies, statistic: 'mean' | number): number[] {
  return runs.map((latencies) => statisticOf(latencies, statistic));
}

function statisticOf(latencies: readonly number[], statistic: 'mean' | number): number {
  return statistic === 'mean' ? mean(latencies) : percentile(Float64Array.from(latencies).sort(), statistic);
}

/** Each side is a single run here. The result is empty if one of them has no successful write. */
function intervalsOfWrites([a]: Latencies, [b]: Latencies, isPaired: boolean, isWidened = true): (Interval | undefined)[] {
  if (a === undefined || b === undefined) return [];
  const statistics = COMPARED_LATENCIES.map(({ statistic }) => statistic);
  const percentiles = statistics.filter((each) => each !== 'mean').sort((x, y) => x - y);
  // The seed is fixed, so that the same two runs always compare alike.
  const [ofMean, ...ofPercentiles] = bootstrap(a, b, { percentiles, isPaired, isWidened, prng: new Prng(1) });
  return statistics.map((each) => (each === 'mean' ? ofMean : ofPercentiles[percentiles.indexOf(each)]));
}

function intervalsOfRuns(a: Latencies, b: Latencies, isPaired: boolean): (Interval | null)[] {
  const intervalOf = isPaired ? pairedInterval : welch;
  return COMPARED_LATENCIES.map(({ statistic }) => intervalOf(statisticPerRun(a, statistic), statisticPerRun(b, statistic)));
}
