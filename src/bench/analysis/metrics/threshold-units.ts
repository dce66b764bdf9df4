/**
 * The units in thresholds: the short forms that options and scenario files accept, and numbers that seem to be in another scale.
 *
 * The *vocabulary* lists the metrics that a threshold may name. Two fields of a metric use the word "share", which means a fraction:
 * - `unit: 'share'` says that the metric is itself a fraction from 0 to 1, as `failed_share` is.
 * - `share` is a field of a count, and names the metric for its fraction: `failed` has `share: 'failed_share'`.
 */
import { fail, type Result } from '../../../lib/result.ts';
import { jsonStart } from '../../../lib/text.ts';
import { SECOND_MS, toMs } from '../../../lib/units.ts';
import { metricSuggestion } from './intended-metric.ts';
import { ROW_METRICS } from './row-metrics.ts';
import { judge, type Lookup, parseThreshold, type Threshold, termNamed, type Vocabulary } from './threshold.ts';

const NUMBER = String.raw`(?<![\w.])(\d+(?:\.\d+)?)`;
const TIME = new RegExp(String.raw`${NUMBER} ?(ms|s)\b`, 'g');
const PERCENTILE = /\bp(\d{1,3}(?:\.\d{1,9})?)\b/g;
const PERCENTAGE = new RegExp(String.raw`^ *(\w+) *([<>]=?|[=!]=) *${NUMBER} *% *$`);

/** Rewrites `p95`, `200ms`, `1.5s` and `failed<1%`. The result has times in ms, fractions instead of percentages, and no units. */
export function withoutUnits(text: string, vocabulary: Vocabulary): string {
  return text
    .replace(TIME, (_, number: string, unit: string) => (unit === 'ms' ? number : `${toMs(Number(number), SECOND_MS)}`))
    .replace(PERCENTILE, 'p($1)')
    .replace(PERCENTAGE, (whole, name: string, operator: string, percent: string) => {
      const term = termNamed(vocabulary, name);
      const isFraction = term?.unit === 'share';
      const fractionName = isFraction ? name : term?.share;
      // `failed<1%` becomes `failed_share<0.01`.
      return fractionName === undefined ? whole : `${fractionName}${operator}${Number(`${percent}e-2`)}`;
    });
}

/** Parses a threshold of a scenario file, which may have units. */
export function parseThresholdWithUnits(text: string, vocabulary: Vocabulary): Result<Threshold> {
  const converted = withoutUnits(text, vocabulary);
  const threshold = parseThreshold(converted, vocabulary);
  if (threshold.ok) return threshold;
  const suggestion = metricSuggestion(converted, vocabulary);
  if (suggestion === '' && hasPercentage(converted)) return fail(percentageError(text, vocabulary));
  return fail(`${threshold.message}${suggestion}`);
}

/** Call it after `withoutUnits`, which has converted each percentage that is allowed. */
export function hasPercentage(text: string): boolean {
  return /\d ?%/.test(text);
}

/** Says which metrics accept a percentage. If the vocabulary has none, as that of `lost_total`, it names those of a row. */
export function percentageError(typed: string, vocabulary: Vocabulary): string {
  const counts = vocabulary.filter(({ share }) => share !== undefined).map(({ names }) => names[0]);
  if (counts.length === 0) return percentageError(typed, ROW_METRICS);
  const accepted = `only ${counts.join(', ')} and the fractions accept one, as in ${counts[0]}<1%`;
  return `expected a number instead of a percentage, got ${jsonStart(typed)}: ${accepted}`;
}

/**
 * Warns of numbers that seem to be in the wrong scale. `failed_share<5` is always met, and probably means 5 %. `p(0.95)` probably means
 * `p(95)`. `failed>=0` is always met too, but gets no warning, because it is the way to accept any number of failures.
 * @param typed the threshold as the user wrote it
 */
export function scaleWarnings(threshold: Threshold, typed: string, vocabulary: Vocabulary): string[] {
  const fractionNames = new Set<string>();
  const ranks = new Set<number>();
  // Gives each metric the whole range of its possible values. A metric whose values are words, such as `parity`, gets no value.
  const anyValue: Lookup = (name, rank) => {
    const term = termNamed(vocabulary, name);
    if (rank !== null) ranks.add(rank);
    if (term?.unit === 'share') fractionNames.add(name);
    return term?.words ? null : { atLeast: 0, atMost: term?.unit === 'share' ? 1 : Infinity };
  };
  // Judging the whole range of each metric also collects the names and ranks above.
  const isMetByAnyValue = judge(threshold, anyValue).isMet;
  const acceptsAnyOnPurpose = />= *0$/.test(threshold.text);
  const isAlwaysMet = isMetByAnyValue && !acceptsAnyOnPurpose;
  const ofPercentiles = [...ranks].filter((rank) => rank < 1).map((rank) => percentileWarning(typed, rank));
  return isAlwaysMet ? [alwaysMetWarning(typed.trim(), [...fractionNames]), ...ofPercentiles] : ofPercentiles;
}

function alwaysMetWarning(typed: string, [fractionName]: readonly string[]): string {
  const finding = `no measured value can break the limit ${typed}`;
  if (fractionName === undefined) return finding;
  const asPercentage = `${typed}%`;
  // A threshold may name a row in braces, as in `failed_share{quorum=3}<5`.
  const withoutRow = asPercentage.replace(/\{[^{}]*\}/, '');
  const isSimple = PERCENTAGE.test(withoutRow);
  return `${finding}, because ${fractionName} is a fraction from 0 to 1${isSimple ? `: for a percentage, write ${asPercentage}` : ''}`;
}

function percentileWarning(typed: string, rank: number): string {
  const percent = Number((100 * rank).toPrecision(12));
  return `${typed.trim()} limits only the fastest ${rank} % of the writes: for ${percent} % of them, write p(${percent})`;
}
