/** Compares the latencies by write quorum of an experiment with those that were measured with other delays. */

import { mean } from '../../../../bench/stats/statistics.ts';
import type { Ms } from '../../../../lib/units.ts';

export type CurveVerdict =
  | { readonly kind: 'fits' }
  /** `why` is a sentence. */
  | { readonly kind: 'differs' | 'unclear'; readonly why: string };

type Curve = ReadonlyMap<number, number>;

const MIN_QUORUMS = 3;
/** A curve grows if its last value is greater than its first by this part of the greatest value, and is level below the second number. */
const GROWS = 0.25;
const LEVEL = 0.1;
/** Where a measured latency is lower than at a smaller quorum by more than this part, the machine was too busy for a comparison. */
const FALLS = 0.15;
/** Latencies that grow with the quorum have at least this correlation with the measured ones. Means of few writes vary. */
const MIN_CORRELATION = 0.8;
/** With delays in a smaller range, in ms, the latency depends more on the machine than on the quorum. */
const MIN_SPREAD_MS = 20;

/** `spreadMs` is the range of the delays in the experiment; null if it is not known. */
export function compareCurves(theirs: Curve, measured: Curve, spreadMs: Ms | null): CurveVerdict {
  const quorums = [...measured.keys()].filter((quorum) => theirs.has(quorum)).toSorted((a, b) => a - b);
  if (quorums.length < MIN_QUORUMS)
    return { kind: 'unclear', why: `kvctl measured ${quorums.length} of its quorums, and needs ${MIN_QUORUMS}.` };
  const [own, ours] = [theirs, measured].map((curve) => quorums.map((quorum) => curve.get(quorum) as number)) as [number[], number[]];
  const [growth, measuredGrowth] = [growthOf(own), growthOf(ours)];
  const isLevelHere = Math.abs(measuredGrowth) < LEVEL;
  if (fallOf(ours) > FALLS || (!isLevelHere && measuredGrowth < GROWS))
    return { kind: 'unclear', why: 'The latency that kvctl measured varies too much for a comparison, as on a busy machine.' };
  if (isLevelHere && growth >= GROWS)
    return { kind: 'differs', why: 'Its latency grows with the quorum, and kvctl measured about the same latency at every quorum.' };
  if (isLevelHere) return { kind: 'fits' };
  const isLevel = growth < LEVEL;
  if (!isLevel && correlationOf(own, ours) >= MIN_CORRELATION) return { kind: 'fits' };
  if (spreadMs === null || spreadMs < MIN_SPREAD_MS) {
    const delays =
      spreadMs === null ? 'The delays of the experiment are unknown' : `The delays in the Compose file differ by ${spreadMs} ms at most`;
    return { kind: 'unclear', why: `${delays}. With short delays, the latency depends more on the machine than on the quorum.` };
  }
  return {
    kind: 'differs',
    why: `Its latency ${isLevel ? 'does not grow' : 'does not grow steadily'} with the quorum, and the latency that kvctl measured does.`,
  };
}

function growthOf(values: readonly number[]): number {
  return ((values.at(-1) as number) - (values[0] as number)) / Math.max(...values);
}

/** Returns by how much a value is below one before it, at most, as a part of the greatest. */
function fallOf(values: readonly number[]): number {
  return Math.max(...values.map((value, index) => Math.max(...values.slice(0, index + 1)) - value)) / Math.max(...values);
}

function correlationOf(a: readonly number[], b: readonly number[]): number {
  const [meanA, meanB] = [mean(a), mean(b)];
  const product = (x: readonly number[], meanX: number, y: readonly number[], meanY: number) =>
    x.reduce((sum, value, index) => sum + (value - meanX) * ((y[index] as number) - meanY), 0);
  return product(a, meanA, b, meanB) / Math.sqrt(product(a, meanA, a, meanA) * product(b, meanB, b, meanB));
}
