/** Prints whether a run was as expected: the list of its expectations, and the verdict that explains its exit code. */

import type { ExpectationResult, RunResult } from '../../bench/measure/result-schema.ts';
import { describeGot } from '../../bench/measure/run-verdict.ts';
import { explainExpectations } from '../../bench/report/explain/run.ts';
import { comparedSweeps, isAboutGaps } from '../../bench/report/situations.ts';
import { count } from '../../lib/text.ts';
import type { Output } from '../output/output.ts';

const STYLE = { ok: 'green', violation: 'red', failed: 'red', threshold: 'red', inconclusive: 'yellow', interrupted: 'yellow' } as const;

/** Returns one line for each threshold that is met, and one for each row that misses one. */
export function expectationsText(out: Output, { expectations, verdict }: RunResult): string[] {
  const lines = [...Map.groupBy(expectations, ({ threshold }) => threshold)].flatMap(([threshold, own]) => {
    const met = own.filter(({ is_met: isMet }) => isMet);
    // After Ctrl-C, an expectation without a value belongs to a step that did not run.
    const unmet = own.filter(({ is_met: isMet, got }) => !isMet && (got !== null || verdict !== 'interrupted'));
    return [
      ...(met.length === 0 ? [] : [`${out.paint('green', '✓')} ${threshold} (${subjectOf(met)})`]),
      ...unmet.map(({ step, got }) => `${out.paint('red', '✗')} ${threshold} (${step}): got ${describeGot(got)}`),
    ];
  });
  return lines.length === 0 ? [] : [[out.paint('bold', 'Expectations'), ...lines].join('\n')];
}

function subjectOf(expectations: readonly ExpectationResult[]): string {
  const [only] = expectations;
  return only !== undefined && expectations.length === 1 ? only.step : count(expectations.length, 'row');
}

/** Returns the line that explains the exit code; nothing for an ordinary success. It repeats no reason that is printed above it. */
export function verdictText(out: Output, result: RunResult): string[] {
  const { durability, chaos, verdict } = result;
  const isJudged = durability !== null || chaos !== null || verdict !== 'ok';
  return isJudged ? [out.paint(STYLE[verdict], `${verdict}: ${shortReason(result)}`)] : [];
}

function shortReason(result: RunResult): string {
  const { verdict, reason, sweeps } = result;
  if (verdict === 'threshold') return explainExpectations(result)?.replace(/^The/, 'the').replace(/\.$/, '') ?? reason;
  const unreliable = sweeps.flatMap(({ results }) => results).filter(({ reasons }) => reasons.length > 0);
  const isBelowTable =
    unreliable.some(({ reasons }) => reasons.some((why) => reason.includes(why))) && !isAboutGaps(comparedSweeps(result));
  if (verdict !== 'inconclusive' || !isBelowTable) return reason;
  return `${count(unreliable.length, 'mean')} ${unreliable.length === 1 ? 'is' : 'are'} not reliable; the reason is below the latency table`;
}
