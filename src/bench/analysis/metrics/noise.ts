/**
 * Decides whether one value of a metric exceeds another by more than noise: between two runs in `compare`, and between the rows or phases
 * of one run. `z` is the number of standard errors that count as chance.
 */
import { normalQuantile } from '../../../lib/normal.ts';
import { newcombe, Z95 } from '../../stats/confidence-intervals.ts';
import { BATCHES } from '../../stats/statistics.ts';
import type { Measurement, MetricValue } from './measurement.ts';

/** A number with the measurement from which it was read. */
export type Observation = MetricValue & { readonly value: number; readonly measurement: Measurement };

/** Means and rates that differ by less than this fraction are nearly equal. */
export const NEARLY_EQUAL = 0.1;
/** Nearly equal latencies may differ only because the machine has drifted. It adds time, so even long ones drift by at most this much. */
const MAX_DRIFT_MS = 20;
/** Predicted means that differ by less than this fraction count as equal, as with constant delays. */
export const SAME_MODEL = 0.01;

/** The greatest lags of two equal runs differ by the scheduling of their processes. A real difference reaches both of these. */
const MIN_LAG_RATIO = 1.5;
const MIN_LAG_CHANGE_MS = 50;
/**
 * The overhead of a write (its latency minus the simulated delay) differs between loads even on an idle machine, which one load cannot
 * show. So this fraction of it counts as noise: 4 ms in one load may be 2 ms in the next.
 */
export const VARYING_FRACTION = 0.5;
/**
 * The accepted probability of reporting a difference where there is none. It is below the usual 5 %, because the intervals of a few
 * requests are too narrow.
 */
const FALSE_POSITIVE_RATE = 0.02;
const Z = normalQuantile(1 - FALSE_POSITIVE_RATE / 2);

/** Treats the requests as independent. */
export function isHigherFraction({ counts: high }: Observation, { counts: low }: Observation, z: number): boolean {
  return high !== undefined && low !== undefined && newcombe(low, high, z)[0] > 0;
}

/**
 * Returns by how much two mean latencies of a run can differ without a cause; Infinity if one of them has no interval. The sentence of
 * a sweep and the column `increase` both decide with it. It treats the means as independent, and allows for an overhead that varies by itself.
 */
export function latencyNoiseMs(first: Measurement, second: Measurement): number {
  const [low, high] = (first.mean_ms ?? 0) <= (second.mean_ms ?? 0) ? [first, second] : [second, first];
  const chanceMs = Math.hypot(marginOfErrorMs(high), marginOfErrorMs(low));
  // The rest allows for the machine, which is not the cause of a rise that the simulated delays predict.
  if (predictsRise(low, high)) return chanceMs;
  // Only the part of the overhead that exceeds `chanceMs` widens the margin. With an overhead of 10 ms and 4 ms of chance, the means must
  // differ by more than 4 + 0.5 * (10 - 4) = 7 ms.
  const varyingMs = VARYING_FRACTION * Math.max(0, overheadMs(high) - chanceMs);
  const driftMs = Math.min(NEARLY_EQUAL * (low.mean_ms ?? 0), MAX_DRIFT_MS);
  return Math.max(driftMs, chanceMs + varyingMs);
}

function predictsRise({ wholeRow: from }: Measurement, { wholeRow: to }: Measurement): boolean {
  return from?.model_ms != null && to?.model_ms != null && to.model_ms - from.model_ms > SAME_MODEL * to.model_ms;
}

/** A lag is no more precise than its polls. */
export function isHigherLag(high: Observation, low: Observation): boolean {
  const resolutionMs = Math.max(MIN_LAG_CHANGE_MS, high.measurement.lag?.poll_ms ?? 0, low.measurement.lag?.poll_ms ?? 0);
  return high.value >= MIN_LAG_RATIO * low.value && high.value - low.value >= resolutionMs;
}

/** Returns how far the mean may be too low by chance. */
function marginOfErrorMs({ ci95_ms: interval, mean_ms: meanMs, writes, failed }: Measurement): number {
  if (interval == null || meanMs == null) return Number.POSITIVE_INFINITY;
  // The interval comes from the means of `BATCHES` batches of consecutive writes, or from fewer values if there are fewer writes.
  // Student's t has one degree of freedom less than there are values.
  const freedom = Math.max(1, Math.min(writes - failed, BATCHES) - 1);
  // The upper half of the 95 % interval is the standard error times the quantile for 95 %. Dividing by that quantile gives the standard
  // error, and multiplying by the quantile for `Z` gives the margin at the wanted confidence.
  return ((interval[1] - meanMs) * studentQuantile(Z, freedom)) / studentQuantile(Z95, freedom);
}

/** Returns about the quantile of Student's t that equals this normal one: the first term of Fisher's expansion. */
function studentQuantile(z: number, freedom: number): number {
  return z + (z ** 3 + z) / (4 * freedom);
}

/**
 * Returns the mean latency without the simulated delays. At quorum 0, that is all of it. An unknown overhead, as under a fault, counts as
 * 0, because it is small beside the waits.
 */
function overheadMs({ quorum, mean_ms: meanMs, overheadMs: knownMs = 0 }: Measurement): number {
  return quorum === 0 ? (meanMs ?? 0) : Math.max(0, knownMs);
}
