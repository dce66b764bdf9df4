/**
 * What the latencies of a sweep show. Charts, headings and sentences all take their conclusions from here, so that the title of a chart
 * never contradicts the text beside it.
 *
 * A rise or a fall from the first row to the last is claimed only if it is larger than the noise of these two means.
 *
 * A row whose `verdict` is not `ok` has an unreliable mean.
 */

import { toMeasurement } from '../analysis/metrics/measurement.ts';
import { latencyNoiseMs, SAME_MODEL } from '../analysis/metrics/noise.ts';
import { followersOf } from '../analysis/rows/row-values.ts';
import type { BenchResult, Row } from '../analysis/schemas/result-schema.ts';
import { nameRows, rowsInAxisOrder, type SweptRow, seriesOf } from './sweep.ts';

/** A row in which at least one write succeeded. */
export type MeasuredRow = SweptRow & { readonly avg_latency_ms: number };

/**
 * How the mean latency changes from the first measured row to the last.
 *
 * `flat` means that the mean does not change although this run is precise enough to show the change that the delays predict, or that the
 * delays predict none. `undecided` means that the noise is too large to tell. A report states the trend only of a sweep of the quorum.
 */
export type Trend = 'none' | 'single' | 'rising' | 'flat' | 'falling' | 'undecided';

export interface SweepFacts {
  readonly result: BenchResult;
  /** False for a sweep of anything else than the write quorum, to which explanations of the quorum do not apply. */
  readonly isQuorumSweep: boolean;
  /** Present if the rows are pooled from several runs. */
  readonly isSeries?: true;
  /** Number of followers; the largest one if the sweep changes it. */
  readonly followers: number;
  /** All rows in the order of the axis, including those in which every write failed. */
  readonly rows: readonly SweptRow[];
  readonly measured: readonly MeasuredRow[];
  /** The rows on which exceptions and explanations are based: those with a reliable mean if there are two, or else all measured rows. */
  readonly compared: readonly MeasuredRow[];
  /** True if the trend depends on a mean that cannot be trusted. Then nothing is explained by these rows. */
  readonly isUnreliable: boolean;
  /** The measured rows of the lowest and the highest quorum, whose difference is the change. Null with fewer than two rows. */
  readonly ends: readonly [from: MeasuredRow, to: MeasuredRow] | null;
  /** Names rows as a sentence does, like `quorums 1 to 3` or `delay 0-10 and 0-100 ms`. */
  readonly name: (rows: readonly SweptRow[]) => string;
  readonly trend: Trend;
  /**
   * Two neighbouring rows of `compared` that contradict the trend the most, and by more than noise. Null if there are
   * none, for an undecided trend, and for values without an order.
   */
  readonly exception: readonly [from: MeasuredRow, to: MeasuredRow] | null;
  /** Mean latency of the second of `ends` minus that of the first; 0 without ends. */
  readonly changeMs: number;
  /** The `latencyNoiseMs` of `changeMs`; Infinity if one of the two means has no interval, and without ends. */
  readonly noiseMs: number;
  /** The change that the model predicts; null where the model does not apply, as with simulated loss. */
  readonly expectedChangeMs: number | null;
  /** True if the delays alone make higher quorums slower; false also where this is not known. */
  readonly expectsRise: boolean;
}

/** A smaller fraction of the predicted change counts as flat, even if it is significant, as 2 ms are with 10,000 writes. */
const MIN_FRACTION_OF_EXPECTED = 0.1;
/** A change between two neighbouring rows is an exception to the trend only if it exceeds this fraction of the first mean. */
const MIN_EXCEPTION = 0.02;

export function analyseSweep(result: BenchResult): SweepFacts {
  const { parameter } = result.sweep;
  const rows = rowsInAxisOrder(result);
  const measured = rows.filter((row): row is MeasuredRow => row.avg_latency_ms !== null);
  const trusted = measured.filter((row) => row.verdict === 'ok');
  const compared = trusted.length >= 2 ? trusted : measured;
  const trend = quorumTrend(measured);
  // The trend comes from all measured rows. If it changes without the unreliable ones, it rests on them.
  const dependsOnUnreliableRow = quorumTrend(compared) !== trend;
  const series = seriesOf(result);
  const shownTrend = trend === 'undecided' && series !== undefined ? commonTrend(series.runs, result) : trend;
  return {
    ...changeAcross(measured),
    result,
    isQuorumSweep: parameter === 'quorum',
    followers: Math.max(result.cluster.followers, ...rows.map(followersOf)),
    rows,
    measured,
    compared,
    isUnreliable: dependsOnUnreliableRow || compared.some((row) => row.verdict !== 'ok'),
    name: (named) => nameRows(parameter, named),
    trend: shownTrend,
    exception: findException(shownTrend, compared),
    ...(series && { isSeries: true }),
  };
}

/** The interval of two or three runs is very wide, so their trend is often undecided. It holds nevertheless if each complete run shows it. */
function commonTrend(runs: readonly BenchResult[], { results }: BenchResult): Trend {
  const complete = runs.filter((run) => run.results.length === results.length);
  const [trend = 'undecided', ...others] = new Set(complete.map((run) => analyseSweep(run).trend));
  return others.length === 0 ? trend : 'undecided';
}

type LatencyChange = Pick<SweepFacts, 'changeMs' | 'noiseMs' | 'expectedChangeMs' | 'expectsRise' | 'ends'>;

function changeAcross(rows: readonly MeasuredRow[]): LatencyChange {
  const ends = outerRows(rows);
  if (ends === null) return { ends, changeMs: 0, noiseMs: Number.POSITIVE_INFINITY, expectedChangeMs: null, expectsRise: false };

  const [first, last] = ends;
  const changeMs = last.avg_latency_ms - first.avg_latency_ms;
  const noiseMs = noiseBetween(first, last);
  const expectedChangeMs = expectedChange(first, last);
  const expectsRise = expectedChangeMs !== null && expectedChangeMs > SAME_MODEL * (last.model_ms ?? 0);
  return { ends, changeMs, noiseMs, expectedChangeMs, expectsRise };
}

function quorumTrend(rows: readonly MeasuredRow[]): Trend {
  if (rows.length === 0) return 'none';
  if (rows.length === 1) return 'single';
  const { changeMs, noiseMs, expectedChangeMs, expectsRise, ends } = changeAcross(rows);
  if (changeMs < -noiseMs) return 'falling';
  if (changeMs > noiseMs) {
    const isFarBelowExpected = expectsRise && expectedChangeMs !== null && changeMs < MIN_FRACTION_OF_EXPECTED * expectedChangeMs;
    return isFarBelowExpected ? 'flat' : 'rising';
  }
  // The change is within the noise. A change of 1 ± 5 ms rules out a predicted rise of 100 ms, but not one of 4 ms.
  if (expectedChangeMs === null || noiseMs === Number.POSITIVE_INFINITY) return 'undecided';
  // The noise does not include what has made a mean unreliable, which can hide a change.
  if (ends?.some(({ verdict }) => verdict !== 'ok')) return 'undecided';
  const isRiseRuledOut = expectedChangeMs > changeMs + noiseMs;
  return !expectsRise || isRiseRuledOut ? 'flat' : 'undecided';
}

type RowPair = readonly [from: MeasuredRow, to: MeasuredRow];

/** Returns the two neighbouring rows that contradict the trend the most. Means of 100, 300, 250 and 400 ms rise, except for 300 → 250. */
function findException(trend: Trend, rows: readonly MeasuredRow[]): SweepFacts['exception'] {
  if (rows.some((row) => typeof row.x !== 'number')) return null;

  const neighbours = rows.slice(1).map((to, i): RowPair => [rows[i] as MeasuredRow, to]);
  const exceptions = neighbours.filter((pair) => contradictsTrend(pair, trend));
  const distanceMs = ([from, to]: RowPair): number => Math.abs(to.avg_latency_ms - from.avg_latency_ms);
  return exceptions.toSorted((a, b) => distanceMs(b) - distanceMs(a))[0] ?? null;
}

function contradictsTrend([from, to]: RowPair, trend: Trend): boolean {
  const changeMs = to.avg_latency_ms - from.avg_latency_ms;
  if (Math.abs(changeMs) <= Math.max(MIN_EXCEPTION * from.avg_latency_ms, noiseBetween(from, to))) return false;
  return trend === 'flat' || trend === (changeMs < 0 ? 'rising' : 'falling');
}

function noiseBetween(first: Row, last: Row): number {
  return latencyNoiseMs(toMeasurement(first), toMeasurement(last));
}

function outerRows(rows: readonly MeasuredRow[]): SweepFacts['ends'] {
  const ordered = rows.toSorted((a, b) => a.quorum - b.quorum);
  const [first, last] = [ordered[0], ordered.at(-1)];
  return first === undefined || last === undefined || first === last ? null : [first, last];
}

function expectedChange(first: MeasuredRow, last: MeasuredRow): number | null {
  return first.model_ms === null || last.model_ms === null ? null : last.model_ms - first.model_ms;
}
