/** The simulated delays of a database, which replicates over a stream, and therefore has one constant delay for each follower. */
import { type Distribution, quantileOf } from '../lib/distribution.ts';
import type { Ms } from '../lib/units.ts';

/** Returns the constant delay of the follower with this rank, from 1 to N, in a cluster of N + 1 nodes. */
export function delayAtRank(delay: Distribution, rank: number, nodes: number): Ms {
  return Math.round(quantileOf(delay, rank / nodes) * 1000) / 1000;
}
