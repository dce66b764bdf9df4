/**
 * The option `--fail-on` of `kvctl bench`: limits for the measured rows, in the notation of `kvctl compare` and of scenarios. A
 * row that exceeds one, or lacks the figure, ends the run with exit code 99.
 */

import { describeVocabulary, parseThreshold, type Threshold } from '../../bench/measure/threshold.ts';
import { ROW_METRICS } from '../../bench/measure/threshold-metrics.ts';
import { type Expectation, type ExperimentPlan, rowsOf } from '../../bench/plan/plan.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { usage } from './parsers.ts';

export interface RowLimit {
  /** The name of a row or the end of it; null for every row. */
  readonly row: string | null;
  /** What has to be true instead. */
  readonly threshold: Threshold;
}

const OPPOSITES: Readonly<Record<string, string>> = { '>': '<=', '>=': '<', '<': '>=', '<=': '>', '==': '!=', '!=': '==' };

/** Parses `p(95)>200`, `mean{quorum=3}>20ms` or `failed>1%`. */
export function parseRowLimit(text: string): Result<RowLimit> {
  const [, start = '', row = null, end = ''] = /^([^{}]*)(?:\{([^{}]+)\})?([^{}]*)$/.exec(text) ?? [];
  const figures = (start + end)
    .replace(/(?<=\d)\s*ms\b/g, '')
    .replace(/\bp(\d+(?:\.\d+)?)\b/g, 'p($1)')
    .replace(
      /^\s*failed\s*([<>]=?)\s*(\d+(?:\.\d+)?)\s*%\s*$/,
      (_, operator, percent) => `failed_share${operator}${Number(percent) / 100}`,
    );
  const opposite = figures.replace(/[<>]=?|[=!]=/, (operator) => OPPOSITES[operator] ?? operator);
  const threshold = parseThreshold(opposite, ROW_METRICS);
  if (threshold.ok) return ok({ row, threshold: threshold.value });
  const examples = 'p(95)>200, mean{quorum=3}>20 or failed>1%';
  return fail(`expected a limit like ${examples}, of ${describeVocabulary(ROW_METRICS)}, got ${JSON.stringify(text)}`);
}

/** Adds the limits to a plan. Throws `usage` if one applies to no row, because it would look like a success. */
export function withLimits<Plan extends ExperimentPlan>(plan: Plan, limits: readonly RowLimit[]): Plan {
  // The levels of an existing PostgreSQL are measured in no table.
  const names = rowsOf(plan).flatMap(({ step, sweep }) => (sweep === null ? [] : [step]));
  const expectations = limits.flatMap(({ row, threshold }): Expectation[] => {
    const concerned = names.filter((name) => row === null || ` ${name}`.endsWith(` ${row}`));
    if (concerned.length === 0) throw usage(`--fail-on: expected a row among ${names.join(', ')}, got ${row}`);
    return concerned.map((subject) => ({ subject, threshold }));
  });
  // A busy machine makes writes slower, so a limit that is met holds also for a mean that is not reliable.
  const accepted = { ...plan.accepted, inconclusive: plan.accepted.inconclusive || limits.length > 0 };
  return { ...plan, accepted, expectations: [...plan.expectations, ...expectations] };
}
