/**
 * The options `--expect` and `--fail-on` of `kvctl bench`: limits for the measured rows. `--expect` states what must be true, as scenarios
 * and k6 do, and `--fail-on` states the opposite. A row that breaks a limit, or lacks the metric, ends the run with exit code 99.
 */

import type { Option } from 'commander';
import { metricSuggestion } from '../../bench/analysis/metrics/intended-metric.ts';
import { ROW_METRICS } from '../../bench/analysis/metrics/row-metrics.ts';
import {
  describeVocabulary,
  judge,
  type Lookup,
  MAX_THRESHOLD_LENGTH,
  parseThreshold,
  type Threshold,
  termNamed,
} from '../../bench/analysis/metrics/threshold.ts';
import { hasPercentage, percentageError, scaleWarnings, withoutUnits } from '../../bench/analysis/metrics/threshold-units.ts';
import { type Expectation, type ExperimentPlan, rowsOf } from '../../bench/plan/plan.ts';
import { host } from '../../io/host/host.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { jsonStart } from '../../lib/text.ts';
import { parsedBy, repeatable, usage } from './parsers.ts';

type LimitOption = '--expect' | '--fail-on';

export interface RowLimit {
  /** The option and its value, as they were typed. */
  readonly option: LimitOption;
  readonly text: string;
  /** The name of a row or the end of it; null for every row. */
  readonly row: string | null;
  /** What has to be true. */
  readonly threshold: Threshold;
}

const OPPOSITES: Readonly<Record<string, string>> = { '>': '<=', '>=': '<', '<': '>=', '<=': '>', '==': '!=', '!=': '==' };
const EXAMPLES: Readonly<Record<LimitOption, string>> = {
  '--expect': 'p(95) < 2000, mean{quorum=3} < 700 or failed < 1%',
  '--fail-on': 'p(95) > 200, mean{quorum=3} > 20 or failed > 1%',
};

/** Returns `--expect`. Its limits join those of `--fail-on`, in the member `failOn`. */
export function expectOption<Limit>(description: string, parse: (text: string, option: '--expect') => Result<Limit>): Option {
  const option = repeatable(
    '--expect <limit>',
    description,
    parsedBy((text) => parse(text, '--expect')),
  );
  option.attributeName = () => 'failOn';
  return option;
}

/** Parses `p(95)>200`, `mean{quorum=3}>20ms` or `failed>1%`. */
export function parseRowLimit(text: string, option: LimitOption = '--fail-on'): Result<RowLimit> {
  const [, start = '', row = null, end = ''] = /^([^{}]*)(?:\{([^{}]+)\}([^{}]*))?$/.exec(text) ?? [];
  const condition = withoutUnits(start + end, ROW_METRICS);
  const required = option === '--expect' ? condition : condition.replace(/[<>]=?|[=!]=/, (operator) => OPPOSITES[operator] ?? operator);
  const threshold = parseThreshold(required, ROW_METRICS);
  if (threshold.ok) return ok({ option, text, row, threshold: threshold.value });
  if (required.length > MAX_THRESHOLD_LENGTH) return threshold;
  const suggestion = metricSuggestion(condition, ROW_METRICS);
  if (suggestion === '' && hasPercentage(condition)) return fail(percentageError(text, ROW_METRICS));
  return fail(`expected a limit like ${EXAMPLES[option]}, of ${describeVocabulary(ROW_METRICS)}, got ${jsonStart(text)}${suggestion}`);
}

const HUGE = 1e12;

/** Returns the metrics of the best or the worst row that is conceivable. */
function extremeRow(isBest: boolean): Lookup {
  return (name) => {
    const { words, better } = termNamed(ROW_METRICS, name) ?? {};
    if (words !== undefined) return (isBest ? words[0] : words.at(-1)) ?? null;
    if (better === 'neither') return 1;
    return (better === 'more') === isBest ? HUGE : 0;
  };
}

/** Returns warnings for the limits that probably do not say what the user meant. */
export function limitWarnings(limits: readonly RowLimit[]): string[] {
  return [...reversedLimitWarnings(limits), ...limits.flatMap(({ threshold, text }) => scaleWarnings(threshold, text, ROW_METRICS))];
}

/** Returns a warning for each limit that the worst row meets and the best row breaks, because it was probably meant the other way. */
function reversedLimitWarnings(limits: readonly RowLimit[]): string[] {
  return limits
    .filter(({ threshold }) => judge(threshold, extremeRow(false)).isMet && !judge(threshold, extremeRow(true)).isMet)
    .map(({ option, text }) => {
      const [meaning, other] = option === '--fail-on' ? ['fails', '--expect'] : ['passes', '--fail-on'];
      return `${option} ${host.quoteForShell(text)} ${meaning} if the condition is true, so slow or failed writes pass. For the opposite, use ${other} ${host.quoteForShell(text)}`;
    });
}

/**
 * Adds the limits to a plan. Throws `usage` if one applies to no row, because it would look like a success.
 * @param subjectsOf returns the rows of a limit that names none; by default all
 */
export function withLimits<Plan extends ExperimentPlan>(
  plan: Plan,
  limits: readonly RowLimit[],
  subjectsOf?: (threshold: Threshold) => readonly string[],
): Plan {
  const names = rowsOf(plan).map(({ step }) => step);
  const expectations = limits.flatMap(({ option, row, threshold }): Expectation[] => {
    const concerned = row === null ? (subjectsOf?.(threshold) ?? names) : names.filter((name) => ` ${name}`.endsWith(` ${row}`));
    if (concerned.length === 0) throw usage(`${option}: expected a row among ${names.join(', ')}, got ${row}`);
    return concerned.map((subject) => ({ subject, threshold }));
  });
  return { ...plan, expectations: [...plan.expectations, ...expectations] };
}
