/**
 * The distributions of simulated delays: their text form, cdf, quantile function and mean, and the delay that belongs to a random number.
 * All values are milliseconds and never negative.
 *
 * Invariant: each sample is the quantile of exactly one uniform random number. Draw i of a random stream is therefore always delay i, and
 * with the same seed, a write that has a short delay in one distribution also has a short one in another.
 *
 * delay-plan.ts says which node has which distribution; prng.ts draws the random numbers.
 */
import { unreachable } from './assert.ts';
import { normalCdf, normalQuantile } from './normal.ts';
import { fail, ok, type Result } from './result.ts';
import { plainTyped } from './text.ts';
import { SECOND_MS, toMs } from './units.ts';

export type Distribution =
  /** Every value from min to max is equally likely, with 0 <= min <= max. */
  | { readonly kind: 'uniform'; readonly min: number; readonly max: number }
  /** The delay is always the same, with value >= 0. */
  | { readonly kind: 'constant'; readonly value: number }
  /** A normal distribution without its part below 0. `mean` >= 0 and `sd` > 0 are those of the full normal distribution; see `meanOf`. */
  | { readonly kind: 'normal'; readonly mean: number; readonly sd: number }
  /** `median` > 0; `sigma` > 0 is the standard deviation of the delay's logarithm and has no unit. */
  | { readonly kind: 'lognormal'; readonly median: number; readonly sigma: number }
  /** An exponential distribution with mean > 0. */
  | { readonly kind: 'exponential'; readonly mean: number }
  /** Most delays are near `min` > 0, and a few are very long: of those beyond x, a share of 2^-alpha is beyond 2x. `alpha` has no unit. */
  | { readonly kind: 'pareto'; readonly min: number; readonly alpha: number };

/** One hour. A longer delay is probably a mistake of units, and timers cannot wait for much longer ones. */
const MAX_MS = 3_600_000;
/** At sigma 5, one delay in a hundred is already 100,000 times the median. */
const MAX_SIGMA = 5;

/** For alpha near 1, the mean of a Pareto distribution is dominated by a few very rare delays. At 1 the mean is infinite. */
const MIN_ALPHA = 1.1;
const MAX_ALPHA = 100;

/** An example of each kind, for help and error messages. */
const EXAMPLES: Readonly<Record<Distribution['kind'], string>> = {
  uniform: '0-1000 (uniform)',
  constant: '50 (constant)',
  normal: 'normal:50,10 (mean, sd)',
  lognormal: 'lognormal:20,0.5 (median, sigma)',
  exponential: 'exponential:20 (mean)',
  pareto: 'pareto:10,2 (least, alpha)',
};
const exampleTexts = Object.values(EXAMPLES);
export const DELAY_KINDS = `${exampleTexts.slice(0, -1).join(', ')} or ${exampleTexts.at(-1)}`;
const EXPECTED = `expected a delay in ms: ${DELAY_KINDS}`;
const NUMBER = String.raw`\d+(?:\.\d+)?(?:e[+-]?\d+)?`;
const TIME = `(${NUMBER})(?: *(ms|s))?`;
const RANGE = new RegExp(`^${TIME} *- *${TIME}$`);
const NAMED = new RegExp(`^([a-z]+): *${TIME}(?: *, *${TIME})?$`);
const PLAIN = new RegExp(`^${TIME}$`);

/**
 * Parses `0-1000` or `uniform:0,1000`, `50` or `constant:50`, and the other kinds as in DELAY_KINDS. Times are at most one hour.
 * They may have a unit, ms or s; one after the last time holds for both, as in `1-2s`.
 */
export function parseDistribution(text: string): Result<Distribution> {
  const parsed = parseUnchecked(plainTyped(text).trim());
  if (parsed === null) return fail(`${EXPECTED}, got ${JSON.stringify(text)}`);
  const error = validateParameters(parsed);
  return error === null ? ok(parsed) : fail(`${error}, got ${JSON.stringify(text)}`);
}

/** Returns a text that parses to the same distribution, in the short form if there is one. */
export function formatDistribution(distribution: Distribution): string {
  switch (distribution.kind) {
    case 'uniform':
      return `${distribution.min}-${distribution.max}`;
    case 'constant':
      return `${distribution.value}`;
    case 'normal':
      return `normal:${distribution.mean},${distribution.sd}`;
    case 'lognormal':
      return `lognormal:${distribution.median},${distribution.sigma}`;
    case 'exponential':
      return `exponential:${distribution.mean}`;
    case 'pareto':
      return `pareto:${distribution.min},${distribution.alpha}`;
    default:
      return unreachable(distribution);
  }
}

/** The capture groups of the parameters: first number, its unit, second number, its unit. Absent ones are undefined. */
type Captures = readonly (string | undefined)[];

/** Parses the parameters of each kind. Returns null if their number or units are wrong. */
const PARSERS: Readonly<Record<Distribution['kind'], (captures: Captures) => Distribution | null>> = {
  uniform: (captures) => unlessNull(parseTwoTimes(captures), ([min, max]) => ({ kind: 'uniform', min, max })),
  constant: (captures) => unlessNull(parseOneTime(captures), (value) => ({ kind: 'constant', value })),
  normal: (captures) => unlessNull(parseTwoTimes(captures), ([mean, sd]) => ({ kind: 'normal', mean, sd })),
  lognormal: (captures) => unlessNull(parseTimeAndNumber(captures), ([median, sigma]) => ({ kind: 'lognormal', median, sigma })),
  exponential: (captures) => unlessNull(parseOneTime(captures), (mean) => ({ kind: 'exponential', mean })),
  pareto: (captures) => unlessNull(parseTimeAndNumber(captures), ([min, alpha]) => ({ kind: 'pareto', min, alpha })),
};

function parseUnchecked(text: string): Distribution | null {
  const plain = PLAIN.exec(text);
  if (plain !== null) return PARSERS.constant(plain.slice(1));
  const range = RANGE.exec(text);
  if (range !== null) return PARSERS.uniform(range.slice(1));
  const [, name = '', ...captures] = NAMED.exec(text) ?? [];
  return Object.hasOwn(PARSERS, name) ? PARSERS[name as Distribution['kind']](captures) : null;
}

function unlessNull<T>(parameters: T | null, make: (parameters: T) => Distribution): Distribution | null {
  return parameters === null ? null : make(parameters);
}

function parseOneTime([time = '', unit, second]: Captures): number | null {
  return second === undefined ? timeInMs(time, unit) : null;
}

/** Parses a time and a number without a unit. */
function parseTimeAndNumber([time = '', unit, second, secondUnit]: Captures): [number, number] | null {
  return second === undefined || secondUnit !== undefined ? null : [timeInMs(time, unit), Number(second)];
}

/** Parses two times. Returns null if a unit is ambiguous: `1s-1000` could end at 1000 ms or 1000 s, and `100-2s` could begin at 100 ms. */
function parseTwoTimes([first = '', firstUnit, second, secondUnit]: Captures): [number, number] | null {
  if (second === undefined) return null;
  if (firstUnit === 's' && secondUnit === undefined) return null;
  if (firstUnit === undefined && secondUnit === 's' && Number(first) > Number(second)) return null;
  return [timeInMs(first, firstUnit ?? secondUnit), timeInMs(second, secondUnit)];
}

function timeInMs(time: string, unit: string | undefined): number {
  return unit === 's' ? toMs(Number(time), SECOND_MS) : Number(time);
}

/** Returns what is wrong with the parameters, or null. Negative numbers are refused before, because the patterns do not match them. */
function validateParameters(distribution: Distribution): string | null {
  const { kind, ...parameters } = distribution;
  if (Object.values(parameters).some((value) => value > MAX_MS)) return `expected a delay of at most ${MAX_MS} ms`;
  switch (kind) {
    case 'uniform':
      return distribution.min <= distribution.max ? null : 'expected the smaller delay first';
    case 'constant':
      return null;
    case 'normal':
      return distribution.sd > 0 ? null : 'expected a standard deviation above 0 (without spread it is a constant)';
    case 'lognormal':
      if (distribution.sigma > MAX_SIGMA) return `expected sigma, the standard deviation of the logarithm, to be at most ${MAX_SIGMA}`;
      return distribution.median > 0 && distribution.sigma > 0 ? null : 'expected a median and a sigma above 0';
    case 'exponential':
      return distribution.mean > 0 ? null : 'expected a mean above 0';
    case 'pareto':
      if (distribution.min <= 0) return 'expected a least delay above 0';
      return distribution.alpha >= MIN_ALPHA && distribution.alpha <= MAX_ALPHA
        ? null
        : `expected alpha from ${MIN_ALPHA} to ${MAX_ALPHA}: the smaller it is, the longer are the longest delays`;
    default:
      return unreachable(kind);
  }
}

/** Returns the probability that a delay is at most x. */
export function cdfOf(distribution: Distribution, x: number): number {
  switch (distribution.kind) {
    case 'uniform':
      if (x < distribution.min) return 0;
      return x >= distribution.max ? 1 : (x - distribution.min) / (distribution.max - distribution.min);
    case 'constant':
      return x >= distribution.value ? 1 : 0;
    case 'normal': {
      if (x < 0) return 0;
      const below = massBelowZero(distribution);
      return clampProbability((normalCdf((x - distribution.mean) / distribution.sd) - below) / (1 - below));
    }
    case 'lognormal':
      return x <= 0 ? 0 : normalCdf(Math.log(x / distribution.median) / distribution.sigma);
    case 'exponential':
      return x <= 0 ? 0 : -Math.expm1(-x / distribution.mean);
    case 'pareto':
      return x <= distribution.min ? 0 : -Math.expm1(distribution.alpha * Math.log(distribution.min / x));
    default:
      return unreachable(distribution);
  }
}

/** Returns the probability that a delay is greater than x. It is accurate even where `cdfOf` rounds to 1. */
export function survivalOf(distribution: Distribution, x: number): number {
  switch (distribution.kind) {
    case 'uniform':
    case 'constant':
      return 1 - cdfOf(distribution, x);
    case 'normal':
      return x < 0 ? 1 : Math.min(1, normalCdf((distribution.mean - x) / distribution.sd) / (1 - massBelowZero(distribution)));
    case 'lognormal':
      return x <= 0 ? 1 : normalCdf(Math.log(distribution.median / x) / distribution.sigma);
    case 'exponential':
      return x <= 0 ? 1 : Math.exp(-x / distribution.mean);
    case 'pareto':
      return x <= distribution.min ? 1 : (distribution.min / x) ** distribution.alpha;
    default:
      return unreachable(distribution);
  }
}

/**
 * Returns the smallest x with P(delay <= x) >= p, for p in [0, 1]. At p = 1 this is Infinity if the distribution has no upper end.
 * For a uniform random p below 1 it is a random delay of the distribution. It runs for each follower of each write, so it must be fast.
 */
export function quantileOf(distribution: Distribution, p: number): number {
  switch (distribution.kind) {
    case 'uniform':
      // This form returns exactly min for p = 0, and exactly max for p = 1.
      return distribution.min * (1 - p) + distribution.max * p;
    case 'constant':
      return distribution.value;
    case 'normal': {
      const massAboveZero = 1 - massBelowZero(distribution);
      // The quantile is computed from the nearer end. From the lower end, the
      // largest p below 1 would be rounded to 1, whose quantile is infinite.
      const z = p < 0.5 ? normalQuantile(1 - massAboveZero + p * massAboveZero) : -normalQuantile((1 - p) * massAboveZero);
      return Math.max(0, distribution.mean + distribution.sd * z);
    }
    case 'lognormal':
      return distribution.median * Math.exp(distribution.sigma * normalQuantile(p));
    case 'exponential':
      // Adding 0 turns -0 into 0.
      return -distribution.mean * Math.log1p(-p) + 0;
    case 'pareto':
      return distribution.min * Math.exp(-Math.log1p(-p) / distribution.alpha);
    default:
      return unreachable(distribution);
  }
}

/** Returns the mean of the delays. For `normal` it is greater than the parameter `mean`, because the part below 0 is cut off. */
export function meanOf(distribution: Distribution): number {
  switch (distribution.kind) {
    case 'uniform':
      return (distribution.min + distribution.max) / 2;
    case 'constant':
      return distribution.value;
    case 'normal': {
      const cut = -distribution.mean / distribution.sd;
      const density = Math.exp((-cut * cut) / 2) / Math.sqrt(2 * Math.PI);
      return distribution.mean + (distribution.sd * density) / (1 - massBelowZero(distribution));
    }
    case 'lognormal':
      return distribution.median * Math.exp(distribution.sigma ** 2 / 2);
    case 'exponential':
      return distribution.mean;
    case 'pareto':
      return (distribution.alpha * distribution.min) / (distribution.alpha - 1);
    default:
      return unreachable(distribution);
  }
}

/** Returns how much of the full normal distribution lies below 0. This is at most one half, because the mean is not negative. */
function massBelowZero(normal: { readonly mean: number; readonly sd: number }): number {
  return normalCdf(-normal.mean / normal.sd);
}

function clampProbability(p: number): number {
  return Math.min(1, Math.max(0, p));
}
