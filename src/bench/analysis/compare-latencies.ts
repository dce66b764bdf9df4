/**
 * Computes by how much the latencies of one row differ between two runs, or between two series of runs.
 *
 * Two runs of one seed draw the same random delays. Where the data confirm this, each write is compared with the same write of
 * the other run, so the noise of the delays cancels out, and a change of 1 ms is visible under delays of hundreds. The method is
 * called common random numbers (A. M. Law, Simulation Modeling and Analysis, 5th ed., section 11.2).
 */
import { Prng } from '../../lib/prng.ts';
import { bootstrap, type Interval, pairedInterval, welch } from '../stats/confidence-intervals.ts';
import { type LatencySummary, mean, summarise } from '../stats/statistics.ts';
import type { Doubt } from './compare-bounds.ts';

/** The figures of latency, each with the smallest number of successful writes for which its interval can be trusted. */
export const LATENCY_FIGURES = [
  { figure: 'mean', field: 'mean', minWrites: 20 },
  { figure: 'p(50)', field: 'median', minWrites: 20 },
  { figure: 'p(95)', field: 'p95', minWrites: 20 },
  { figure: 'p(99)', field: 'p99', minWrites: 100 },
] as const;

/** One row of one run. */
export interface TimedRow {
  /** The successful writes in the order in which the leader took them, with the simulated delay that each had to wait for. */
  readonly writes: readonly { readonly latencyMs: number; readonly delayMs: number | null }[];
  readonly doubt: Doubt;
}

/** The change of one figure, b minus a. */
export interface Difference {
  readonly a: number | null;
  readonly b: number | null;
  readonly isPaired: boolean;
  /** Covers chance and disturbances; null if there are too few writes or runs. */
  readonly ci95: Interval | null;
  /** The same, with an infinite end where the runs set no bound. */
  readonly bounds: Interval;
  /** The upper end with which a limit is met. */
  readonly atMost: number;
}

export const NO_INTERVAL = { ci95: null, bounds: [-Infinity, Infinity], atMost: Infinity } as const;

/** What varies by chance: the writes within two single runs, or the runs of two series. */
export type SamplingUnit = 'write' | 'run';

type LatencyDifference = Difference & { readonly figure: (typeof LATENCY_FIGURES)[number]['figure'] };
/** The latencies of each run. */
type Latencies = readonly (readonly number[])[];

/** `a` and `b` have the same row of each of their runs. */
export function compareLatencies(a: readonly TimedRow[], b: readonly TimedRow[], unit: SamplingUnit): LatencyDifference[] {
  const before = sideOf(a);
  const after = sideOf(b);
  const counts = [...before.measured, ...after.measured].map(({ length }) => length);
  if (counts.length === 0) return [];
  const isPaired = a.length === b.length && a.every((run, i) => haveSameRandomDelays(run, b[i] as TimedRow));
  const intervals = unit === 'run' ? intervalsOfRuns : intervalsOfWrites;
  const asMeasured = intervals(before.measured, after.measured, isPaired);
  const withFastestB = after.fastest === null ? asMeasured : intervals(before.measured, after.fastest, isPaired);
  const withFastestA = before.fastest === null ? asMeasured : intervals(before.fastest, after.measured, isPaired);
  const hasLow = !before.isOpenAbove && !after.isOpenBelow;
  const hasHigh = !before.isOpenBelow && !after.isOpenAbove;
  return LATENCY_FIGURES.map(({ figure, field, minWrites }, i) => {
    const average = ({ summaries }: Side): number | null => (summaries.length === 0 ? null : mean(summaries.map((run) => run[field])));
    const values = { figure, a: average(before), b: average(after), isPaired };
    const measured = asMeasured[i];
    if (measured == null || Math.min(...counts) < minWrites) return { ...values, ...NO_INTERVAL };
    // The change is smallest if only b was disturbed, and largest if only a was.
    const low = Math.min(measured[0], (withFastestB[i] ?? measured)[0]);
    const high = Math.max(measured[1], (withFastestA[i] ?? measured)[1]);
    // A limit refers to the baseline as it was reported. Otherwise, a run on a busy machine could miss a limit against its own copy.
    const atMost = before.isMarked ? high : measured[1];
    const bounds: Interval = [hasLow ? low : -Infinity, hasHigh ? high : Infinity];
    return { ...values, ci95: [low, high], bounds, atMost: hasHigh ? atMost : Infinity };
  });
}

interface Side extends Omit<Doubt, 'overheadShare'> {
  readonly measured: Latencies;
  readonly summaries: readonly LatencySummary[];
  /** The latencies without the overhead that is in doubt; null if none is. */
  readonly fastest: Latencies | null;
}

function sideOf(runs: readonly TimedRow[]): Side {
  const timed = runs.filter(({ writes }) => writes.length > 0);
  const measured = timed.map(({ writes }) => writes.map(({ latencyMs }) => latencyMs));
  return {
    measured,
    summaries: summariesOf(measured),
    fastest: timed.some(({ doubt }) => doubt.overheadShare > 0) ? timed.map(fastestLatencies) : null,
    isOpenAbove: timed.length < runs.length || runs.some(({ doubt }) => doubt.isOpenAbove),
    isOpenBelow: runs.some(({ doubt }) => doubt.isOpenBelow),
    isMarked: runs.some(({ doubt }) => doubt.isMarked),
  };
}

function fastestLatencies({ writes, doubt }: TimedRow): number[] {
  return writes.map(({ latencyMs, delayMs }) => latencyMs - doubt.overheadShare * Math.max(0, latencyMs - (delayMs ?? 0)));
}

function summariesOf(runs: Latencies): LatencySummary[] {
  return runs.flatMap((latencies) => summarise(latencies) ?? []);
}

function intervalsOfWrites([a]: Latencies, [b]: Latencies, isPaired: boolean): Interval[] {
  if (a === undefined || b === undefined) return [];
  // The seed is fixed, so that the same two runs always compare alike.
  return bootstrap(a, b, { percentiles: [50, 95, 99], isPaired, prng: new Prng(1) });
}

function intervalsOfRuns(a: Latencies, b: Latencies, isPaired: boolean): (Interval | null)[] {
  const before = summariesOf(a);
  const after = summariesOf(b);
  const intervalOf = isPaired ? pairedInterval : welch;
  return LATENCY_FIGURES.map(({ field }) => {
    const figureOf = (run: LatencySummary): number => run[field];
    return intervalOf(before.map(figureOf), after.map(figureOf));
  });
}

/** Delays that were drawn with the same seed correlate at least this much, even from different distributions. */
const MIN_CORRELATION = 0.9;

/**
 * Returns true if write i met the same random numbers in both runs: the delays are equal, or rise and fall together. With
 * simulated loss, the delays are unknown. Writes that wait for no delay (quorum 0, existing databases) have drawn none.
 */
function haveSameRandomDelays({ writes: a }: TimedRow, { writes: b }: TimedRow): boolean {
  if (a.length !== b.length || a.length === 0) return false;
  const pairs = a.map(({ delayMs }, i) => [delayMs, b[i]?.delayMs ?? null] as const);
  const known = pairs.flatMap(([x, y]) => (x === null || y === null ? [] : [[x, y] as const]));
  if (known.length < pairs.length || known.every(([x]) => x === 0)) return false;
  return known.every(([x, y]) => x === y) || correlation(known) >= MIN_CORRELATION;
}

/** Returns Pearson's coefficient; 0 if one of the two does not vary. */
function correlation(pairs: readonly (readonly [number, number])[]): number {
  const [meanX, meanY] = [mean(pairs.map(([x]) => x)), mean(pairs.map(([, y]) => y))];
  const sum = (of: (x: number, y: number) => number) => pairs.reduce((total, [x, y]) => total + of(x - meanX, y - meanY), 0);
  const spread = Math.sqrt(sum((x) => x * x) * sum((_, y) => y * y));
  return spread === 0 ? 0 : sum((x, y) => x * y) / spread;
}
