/** Decides whether two values of a figure differ by more than noise: between two runs in `compare`, and between the rows of one run. */
import { newcombe, type Trials } from '../stats/confidence-intervals.ts';
import type { PeakLag } from './lag.ts';

/** The greatest lags of two equal runs differ by the scheduling of their processes. Less than both of these is noise. */
const MIN_LAG_RATIO = 1.5;
const MIN_LAG_CHANGE_MS = 50;

/** The overhead differs between loads even on an idle machine, which one load cannot show. This allows for a factor of two. */
export const VARYING_SHARE = 0.5;

/** A harm that only one side has always counts. Other shares must differ by more than those of independent requests would by chance. */
export function areOtherShares(a: Trials, b: Trials): boolean {
  if (a.hits === 0 || b.hits === 0) return a.hits !== b.hits;
  const [low, high] = newcombe(a, b);
  return low > 0 || high < 0;
}

/** `peaks` are the observations behind the two lags, which are no more precise than their polls. */
export function areOtherLags(aMs: number, bMs: number, peaks: readonly (PeakLag | undefined)[]): boolean {
  const least = Math.min(aMs, bMs);
  const most = Math.max(aMs, bMs);
  const resolutionMs = Math.max(MIN_LAG_CHANGE_MS, ...peaks.map((peak) => peak?.poll_ms ?? 0));
  return most >= MIN_LAG_RATIO * least && most - least >= resolutionMs;
}
