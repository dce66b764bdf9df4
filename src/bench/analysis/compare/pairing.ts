/**
 * Decides whether two runs can be compared write by write.
 *
 * Two runs of one seed draw the same random delays. If each write is compared with the same write of the other run, the noise of the
 * delays cancels out, and a change of 1 ms is visible under delays of hundreds. The method is called common random numbers
 * (A. M. Law, Simulation Modeling and Analysis, 5th ed., section 11.2).
 */
import { mean } from '../../stats/statistics.ts';

type Writes = readonly { readonly delayMs: number | null; readonly isTimeout?: true }[];

/** Delays that were drawn with the same seed correlate at least this much, even from different distributions. */
const MIN_CORRELATION = 0.9;
const MIN_PAIRS = 10;

/**
 * Returns true if write i met the same random numbers in both runs: the delays are equal, or rise and fall together. With
 * simulated loss, the delays are unknown. Writes that wait for no delay (quorum 0, existing databases) have drawn none.
 * The delay of a timeout is not stored, so the other writes decide. If too few are left, the runs count as paired, which is also valid
 * for independent runs.
 */
export function haveSameRandomDelays(a: Writes, b: Writes): boolean {
  if (a.length !== b.length || a.length === 0) return false;
  const pairs: [number, number][] = [];
  for (const [i, { delayMs: delayA, isTimeout }] of a.entries()) {
    if (isTimeout || b[i]?.isTimeout) continue;
    const delayB = b[i]?.delayMs ?? null;
    if (delayA === null || delayB === null) return false;
    pairs.push([delayA, delayB]);
  }
  if (pairs.length < Math.min(a.length, MIN_PAIRS)) return true;
  if (pairs.every(([delayA]) => delayA === 0)) return false;
  return pairs.every(([delayA, delayB]) => delayA === delayB) || correlation(pairs) >= MIN_CORRELATION;
}

/** Returns Pearson's coefficient; 0 if one of the two does not vary. */
function correlation(pairs: readonly (readonly [number, number])[]): number {
  const meanX = mean(pairs.map(([x]) => x));
  const meanY = mean(pairs.map(([, y]) => y));
  let squaresOfX = 0;
  let squaresOfY = 0;
  let products = 0;
  for (const [x, y] of pairs) {
    const deviationX = x - meanX;
    const deviationY = y - meanY;
    squaresOfX += deviationX * deviationX;
    squaresOfY += deviationY * deviationY;
    products += deviationX * deviationY;
  }
  const spread = Math.sqrt(squaresOfX * squaresOfY);
  return spread === 0 ? 0 : products / spread;
}
