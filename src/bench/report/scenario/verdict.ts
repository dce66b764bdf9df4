/** What a scenario's report says about its own success: failed steps, missed expectations, and failures that it does not expect. */
import { count } from '../../../lib/text.ts';
import { reliabilityOf } from '../../analysis/caveats.ts';
import { unexpectedFailures } from '../../analysis/failed-writes.ts';
import { type MeasuredLoad, totalOf } from '../../analysis/loads.ts';
import type { QuorumResult, RunResult } from '../../analysis/result-schema.ts';
import { describeGot, unexpectedLosses } from '../../analysis/run-verdict.ts';
import type { Line } from '../document.ts';
import { explainSteps } from '../explain/run.ts';
import { missedExpectations, verdictLine } from '../kinds/kind.ts';
import { loadVerdict } from '../kinds/loads.ts';

/** Returns the sentences about the first missed expectation, or else about failed steps; none if there is neither. */
export function failureSentences(result: RunResult): readonly string[] {
  // An error leaves the expectations of later steps without values. Otherwise a step fails only by its own expectation.
  const missed = result.verdict === 'failed' ? undefined : missedExpectations(result).find((each) => !each.is_inconclusive);
  if (missed === undefined) return explainSteps(result);
  return [`Expectation not met: ${missed.threshold} at ${missed.step}, which got ${describeGot(missed.got)}.`];
}

/** Returns null for a success, and if the headline has the error that ended a step. */
export function scenarioVerdict(result: RunResult): Line | null {
  const { verdict, steps } = result;
  if (verdict === 'failed' && steps.some(({ status }) => status === 'failed')) return null;
  const failing = verdict === 'inconclusive' ? unexpectedFailures(result) : [];
  if (failing.length === 0) return loadVerdict(withoutFailureCaveats(result));
  const failed = count(
    totalOf(
      failing.flatMap(({ rows }) => rows),
      'fails',
    ),
    'failed write',
  );
  return verdictLine(result, `the scenario does not expect ${failed}; to expect them, add\n  ${expectLine(failing, 'failed>0')}`);
}

/** Returns the line that makes lost writes a result; nothing unless they are a violation. */
export function lossAdvice(result: RunResult): string[] {
  const losing = result.verdict === 'violation' ? unexpectedLosses(result) : [];
  return losing.length === 0 ? [] : [`To expect lost writes, add \`${expectLine(losing, 'lost>0')}\`.`];
}

function expectLine(loads: readonly MeasuredLoad[], threshold: string): string {
  const selectors = [...Map.groupBy(loads, ({ sweep }) => sweep)].flatMap(([sweep, own]) =>
    own.length === sweep.sweep.values.length ? [sweep.name] : own.map(({ name }) => name),
  );
  const quoted = (selector: string): string => (/^[\w .=-]+$/.test(selector) ? selector : JSON.stringify(selector));
  return `expect: { ${selectors.map((selector) => `${quoted(selector)}: [${threshold}]`).join(', ')} }`;
}

/** A scenario's tables count failed writes beside the mean of the others, so they do not also call that mean unreliable. */
export function withoutFailureCaveats(result: RunResult): RunResult {
  const revised = (row: QuorumResult): QuorumResult =>
    row.caveats.some(({ code }) => code === 'failed_writes')
      ? { ...row, ...reliabilityOf(row.caveats.filter(({ code }) => code !== 'failed_writes')) }
      : row;
  return { ...result, sweeps: result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(revised) })) };
}
