/**
 * What a scenario's report says about its own success: failed steps, missed expectations, and failures that it does not expect.
 *
 * A finding is *open* if nothing in the scenario file accepts it.
 */

import { count } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import { withoutFailureCaveat } from '../../analysis/rows/caveats.ts';
import type { Row, RunResult } from '../../analysis/schemas/result-schema.ts';
import { unacceptedFindings } from '../../analysis/verdict/decide.ts';
import { WHOLE_RUN } from '../../analysis/verdict/finding.ts';
import { explainGot } from '../../analysis/verdict/run-verdict.ts';
import { checkingStepOf } from '../../analysis/verdict/step-checks.ts';
import type { TonedLine } from '../document.ts';
import { missedExpectations } from '../expectations.ts';
import { explainSteps } from '../explain/run.ts';
import { gotText } from '../got.ts';
import type { Sentence } from '../headline/sentence.ts';
import { verdictLine } from '../verdict.ts';
import { omitsTimeouts, timeoutsIn } from './load-measurements.ts';

/** Returns the sentences about the first missed expectation, or else about failed steps; none if there is neither. */
export function failureSentences(result: Run): readonly Sentence[] {
  // The verdict `failed` means that an error or a broken cluster has spoiled the run. The expectations of later steps may then be missed
  // only because they have no values, so the failed steps are reported instead. With any other verdict, a missed expectation is the cause.
  const missed = result.verdict === 'failed' ? undefined : missedExpectations(result).find((each) => !each.is_inconclusive);
  // The own check of a step, such as the expected response of a `get`, is reported as a failed step.
  if (missed === undefined || checkingStepOf(missed, result) !== null) return explainSteps(result);
  const place = missed.step === WHOLE_RUN ? '' : ` at ${missed.step}`;
  const text = `Expectation not met: ${missed.threshold}${place}, which got ${explainGot(missed, result, gotText(missed, result))}.`;
  return [{ text, repeats: 'expectations' }];
}

/** Does not repeat the error that ended a step, because the headline has it. */
export function scenarioVerdict(result: RunResult): TonedLine | null {
  const { verdict, steps, findings } = result;
  // Without findings, it is unknown what was checked, so the success is not repeated.
  if (verdict === 'ok' && findings === undefined) return null;
  const failed = verdict === 'failed' ? steps.filter(({ status }) => status === 'failed').length : 0;
  return verdictLine(failed === 0 ? result : { ...result, reason: `${count(failed, 'step')} did not succeed` });
}

/** Returns true if the scenario's `shows` may be the headline. Of all doubts about a run, only an unreliable mean permits that. */
export function mayShowClaim({ verdict, findings, is_changed: isChanged }: RunResult): boolean {
  // `--set` has changed the experiment, so the claim may no longer describe it.
  if (isChanged) return false;
  if (findings === undefined) return verdict === 'ok';
  // `accept_inconclusive` changes the exit code, but removes no doubt.
  const tolerated = findings.filter((finding) => finding.accepted_by === 'accept_inconclusive');
  const doubts = [...unacceptedFindings(findings), ...tolerated];
  return doubts.every(({ kind }) => kind === 'unreliable_mean');
}

/**
 * Removes the caveat "writes failed", which makes a mean unreliable, from the loads that have events. Writes that fail after `kill n1`
 * belong to that phase, which judges its own mean (load-measurements.ts). The caveat stays if many writes timed out, because the mean of
 * the whole load then lacks its slowest writes.
 */
export function withoutFailureCaveats(result: RunResult): RunResult {
  const timelines = new Map(result.timelines?.map((timeline) => [timeline.load, timeline]));
  const revised = (row: Row): Row => {
    const timeline = timelines.get(row.load.name);
    const isKept = timeline === undefined || omitsTimeouts({ timed_out: timeoutsIn(timeline), writes: row.requests });
    return isKept ? row : withoutFailureCaveat(row);
  };
  return { ...result, sweeps: result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(revised) })) };
}
