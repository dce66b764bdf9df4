/** The limits of `kvctl compare`: how they are written, whether a change meets them, and the exit code that follows. */
import { EXIT } from '../../../lib/errors.ts';
import { fail, ok, type Result } from '../../../lib/result.ts';
import { jsonStart } from '../../../lib/text.ts';
import { COMPARED_LATENCIES } from './latencies.ts';
import { absoluteChange, COMPARED_FRACTIONS, type MetricComparison } from './runs.ts';

/** A limit of --fail-on or --expect: by how much a metric may grow. */
export interface Limit {
  readonly option: '--fail-on' | '--expect';
  readonly text: string;
  /** The name of the metric, as in `MetricComparison`. */
  readonly figure: string;
  /** The name of a row, or its last words: `quorum=3` also matches `sweep quorum=3`. Null for every row. */
  readonly row: string | null;
  readonly size: number;
  readonly unit: '%' | 'ms';
}

/** The metric, an optional {ROW}, the operator, the size and its unit. */
const LIMIT = /^([^\s{<>]+) *(?:\{([^{}]+)\} *)?([<>])=? *(\d+(?:\.\d+)?) *(%|ms)$/;

/** Reads `p(95)>10%`, `mean>20ms` or `failed{quorum=3}>5%`, and for --expect the same with `<`. */
export function parseLimit(text: string, option: Limit['option'] = '--fail-on'): Result<Limit> {
  const [, name = '', row = null, operator, size, unit] = LIMIT.exec(text.trim()) ?? [];
  const expectedOperator = option === '--expect' ? '<' : '>';
  const otherOption = option === '--expect' ? '--fail-on' : '--expect';
  if (operator !== undefined && operator !== expectedOperator)
    return fail(`${option} takes a limit with ${expectedOperator}; use ${otherOption} for one with ${operator}`);
  // `p95` is accepted for `p(95)`.
  const latencyName = name.replace(/^p(\d+)$/, 'p($1)');
  const latency = COMPARED_LATENCIES.find((each) => each.figure === latencyName);
  const fraction = COMPARED_FRACTIONS.find((each) => unit === '%' && (each.name === name || each.figure === name));
  const figure = (latency ?? fraction)?.figure;
  if (figure !== undefined) return ok({ option, text, figure, row, size: Number(size), unit: unit as Limit['unit'] });
  const names = [...COMPARED_LATENCIES.map((each) => each.figure), ...COMPARED_FRACTIONS.map((each) => each.name)].join(', ');
  const examples = `"p(95) ${expectedOperator} 10%" or "mean{quorum=3} ${expectedOperator} 20ms"`;
  return fail(`expected a limit like ${examples}, of one of ${names} (failed and lost writes in % only), got ${jsonStart(text)}`);
}

export interface LimitResult {
  readonly limit: string;
  readonly change: MetricComparison;
  /** `failed` if the value certainly grew by more than the limit, or b has no value; `ok` if it grew by at most the limit. */
  readonly verdict: 'ok' | 'failed' | 'undecided';
  /** True if the limit fails the command. An `undecided` limit passes only with --fail-on, and only if `isMeasuredWithin`. */
  readonly fails: boolean;
  readonly option: Limit['option'];
}

export function judgeLimit({ option, text, figure, row, size, unit }: Limit, changes: readonly MetricComparison[]): LimitResult[] {
  const isInRow = (change: MetricComparison): boolean => row === null || ` ${change.row}`.endsWith(` ${row}`);
  const matching = changes.filter((change) => change.figure === figure && isInRow(change));
  return matching.map((change) => {
    const maxChange = unit === 'ms' ? size : absoluteChange(size / 100, change);
    const verdict = judgeChange(change, maxChange);
    const isExcused = verdict === 'undecided' && option === '--fail-on' && isMeasuredWithin(change, maxChange);
    return { limit: text, change, verdict, fails: verdict !== 'ok' && !isExcused, option };
  });
}

function judgeChange({ a, b, at_least: atLeast, at_most: atMost }: MetricComparison, maxChange: number): LimitResult['verdict'] {
  // A run in which nothing succeeded must not pass.
  if (a !== null && b === null) return 'failed';
  // `atLeast` and `atMost` are the least and the greatest change from run a to run b that the measurements allow.
  if (atLeast !== null && atLeast > maxChange) return 'failed';
  return atMost !== null && atMost <= maxChange ? 'ok' : 'undecided';
}

/** Returns true if the measured change meets the limit, and rests on enough writes or runs for an interval. */
function isMeasuredWithin({ ci95_low: low, change_with_timeouts: change }: MetricComparison, maxChange: number): boolean {
  return low !== null && change !== null && change <= maxChange;
}

/** `areComplete` is false if one of the runs ended early. Such a run can break a limit, but cannot meet it. */
export function exitCodeOfLimits(results: readonly LimitResult[], areComplete: boolean): number {
  if (results.some(({ verdict }) => verdict === 'failed')) return EXIT.threshold;
  if (results.length > 0 && !areComplete) return EXIT.inconclusive;
  const undecided = results.filter(({ fails }) => fails);
  if (undecided.some(({ option }) => option === '--expect')) return EXIT.threshold;
  return undecided.length > 0 ? EXIT.inconclusive : EXIT.ok;
}
