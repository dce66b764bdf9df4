/**
 * The model of a write quorum: the time until k of N followers have acknowledged a write, if each of them takes nothing but its simulated
 * delay. This is the k-th smallest of N independent delays, the k-th order statistic. No system that waits for k acks can answer sooner.
 *
 * k is an integer from 0 to N; for k = 0 the time is 0. One distribution is given for each follower.
 * Source: H. A. David and H. N. Nagaraja, Order Statistics, 3rd ed. For equal uniform delays the k-th of N has a beta distribution, k and
 * N + 1 - k; for others the number of delays that have passed at a given time has a Poisson binomial distribution.
 */
import { assert, unreachable } from '../../lib/assert.ts';
import { smallestWhere } from '../../lib/bisection.ts';
import { cdfOf, type Distribution, quantileOf, survivalOf } from '../../lib/distribution.ts';

/**
 * Returns the mean of the k-th smallest delay. If all delays are uniform between the same a and b, this is a + (b - a) k / (N + 1); else
 * it is computed as the integral of P(k-th delay > x), with a relative error below 0.1 %.
 */
export function expectedKth(distributions: readonly Distribution[], k: number): number {
  assertRank(distributions, k);
  const first = distributions[0];
  if (k === 0 || first === undefined) return 0;
  if (first.kind === 'uniform' && distributions.every((other) => isSameUniform(first, other))) {
    return first.min + ((first.max - first.min) * k) / (distributions.length + 1);
  }
  const breakPoints = [0, ...distributions.flatMap(breakPointsOf)].filter((x) => x >= 0).sort((a, b) => a - b);
  return integrateBetween((x) => survivalKth(distributions, k, x), [...new Set(breakPoints)]);
}

/** Returns the probability that the k-th smallest delay is at most x. */
export function cdfKth(distributions: readonly Distribution[], k: number, x: number): number {
  assertRank(distributions, k);
  if (k === 0) return x >= 0 ? 1 : 0;
  // At least k delays have passed if fewer than N - k + 1 have not. Summing this side keeps small probabilities exact.
  return probabilityOfFewer(
    distributions.length - k + 1,
    distributions.map((d) => survivalOf(d, x)),
    distributions.map((d) => cdfOf(d, x)),
  );
}

/** Returns the smallest x for which cdfKth is at least p, for p in (0, 1). */
export function quantileKth(distributions: readonly Distribution[], k: number, p: number): number {
  assertRank(distributions, k);
  assert(p > 0 && p < 1, `expected a probability in (0, 1), got ${p}`);
  if (k === 0) return 0;
  // If each delay has passed with probability p^(1/N), all have with probability p, and the k-th passes no later than the last.
  const each = p ** (1 / distributions.length);
  const last = Math.max(...distributions.map((d) => quantileOf(d, each)));
  return smallestWhere((x) => cdfKth(distributions, k, x) >= p, 0, last);
}

/** Returns the probability that fewer than k delays have passed at time x. */
function survivalKth(distributions: readonly Distribution[], k: number, x: number): number {
  return probabilityOfFewer(
    k,
    distributions.map((d) => cdfOf(d, x)),
    distributions.map((d) => survivalOf(d, x)),
  );
}

/**
 * Returns the probability that fewer than `bound` of several independent events happen. Event i happens with probability happens[i] and
 * does not with fails[i]; both are given, because computing one from the other would lose the digits of small probabilities.
 */
function probabilityOfFewer(bound: number, happens: readonly number[], fails: readonly number[]): number {
  // `exactly[n]` is the probability that exactly n of the events so far have happened.
  const exactly = new Array<number>(bound).fill(0);
  exactly[0] = 1;
  for (let event = 0; event < happens.length; event++) {
    // The count is reached if it was reached before and this event fails, or if it was one less and this event happens. The loop runs
    // downwards, so that `exactly[count - 1]` does not include this event yet.
    for (let count = bound - 1; count >= 0; count--) {
      const oneLess = count === 0 ? 0 : (exactly[count - 1] as number);
      exactly[count] = (exactly[count] as number) * (fails[event] as number) + oneLess * (happens[event] as number);
    }
  }
  return Math.min(
    1,
    exactly.reduce((sum, probability) => sum + probability, 0),
  );
}

/** Returns points between which the distribution function is smooth. What lies beyond the last one is too unlikely to change a mean. */
function breakPointsOf(distribution: Distribution): number[] {
  switch (distribution.kind) {
    case 'uniform':
      return [distribution.min, distribution.max];
    case 'constant':
      return [distribution.value];
    case 'normal':
      return steps(-9, 9, 1).map((z) => distribution.mean + z * distribution.sd);
    case 'lognormal':
      // Values above z = sigma + 6 contribute only 1e-9 of the mean.
      return steps(-9, distribution.sigma + 6, 0.5).map((z) => distribution.median * Math.exp(z * distribution.sigma));
    case 'exponential':
      return steps(-6, 5, 1).map((octave) => distribution.mean * 2 ** octave);
    case 'pareto':
      // Beyond n octaves lies a part of 2^(n (1 - alpha)) of the mean.
      return steps(0, 24 / (distribution.alpha - 1) + 1, 1).map((octave) => distribution.min * 2 ** octave);
    default:
      return unreachable(distribution);
  }
}

/** Returns from, from + step and so on, up to the first value that is not below `to`. */
function steps(from: number, to: number, step: number): number[] {
  return Array.from({ length: Math.ceil((to - from) / step) + 1 }, (_, i) => from + i * step);
}

function isSameUniform(first: { readonly min: number; readonly max: number }, other: Distribution): boolean {
  return other.kind === 'uniform' && other.min === first.min && other.max === first.max;
}

function assertRank(distributions: readonly Distribution[], k: number): void {
  assert(Number.isInteger(k) && k >= 0 && k <= distributions.length, `expected k from 0 to ${distributions.length} followers, got ${k}`);
}

/** Number of equal parts between two break points; each is exact for polynomials up to degree 9. */
const PARTS = 4;

/** Points and weights of the five-point rule on -1 to 1, besides the one in the middle. */
const INNER = Math.sqrt(5 - 2 * Math.sqrt(10 / 7)) / 3;
const OUTER = Math.sqrt(5 + 2 * Math.sqrt(10 / 7)) / 3;
const INNER_WEIGHT = (322 + 13 * Math.sqrt(70)) / 900;
const OUTER_WEIGHT = (322 - 13 * Math.sqrt(70)) / 900;
const MIDDLE_WEIGHT = 128 / 225;

/**
 * Returns the integral of `f` from the first to the last break point, by the five-point Gauss-Legendre rule (M. Abramowitz and I. A.
 * Stegun, Handbook of Mathematical Functions, 25.4.29). The rule never evaluates `f` at a break point itself, where it may jump.
 */
function integrateBetween(f: (x: number) => number, breakPoints: readonly number[]): number {
  let sum = 0;
  let from = breakPoints[0] ?? 0;
  for (const to of breakPoints) {
    for (let part = 0; part < PARTS; part++) {
      const half = (to - from) / PARTS / 2;
      if (half > 0) sum += half * weightedSum(f, from + (2 * part + 1) * half, half);
    }
    from = to;
  }
  return sum;
}

function weightedSum(f: (x: number) => number, middle: number, half: number): number {
  const inner = f(middle - INNER * half) + f(middle + INNER * half);
  const outer = f(middle - OUTER * half) + f(middle + OUTER * half);
  return MIDDLE_WEIGHT * f(middle) + INNER_WEIGHT * inner + OUTER_WEIGHT * outer;
}
