/**
 * `expectations` of a result has two kinds of entries: the expectations that the scenario states, and the checks that steps make anyway,
 * such as that a `put` succeeds. This file tells them apart.
 */
import type { ExpectationResult, RunResult } from '../schemas/result-schema.ts';

type StepsAndExpectations = Pick<RunResult, 'steps' | 'expectations'>;

/** Returns the kind of the step whose own check this is; null for an expectation that the user has stated. */
export function checkingStepOf(
  { step: name, threshold, is_met: isMet }: ExpectationResult,
  { steps }: StepsAndExpectations,
): string | null {
  const step = steps.find((each) => each.step === name);
  if (step === undefined) return null;
  // A `parity` step, except `parity: now`, checks `parity==match` itself, and fails if that is missed. A scenario may also state the same threshold,
  // which does not fail the step. So a missed one is the step's own check only if the step has failed. For a met one, the result does
  // not show which kind it is, and it counts as the step's own.
  const isOfParity = step.kind === 'parity' && threshold === 'parity==match' && (isMet || step.status === 'failed');
  // `answer==ok` is the check of a `put`, `get` or `del` for which the scenario expects nothing else.
  return isOfParity || step.kind === 'wait' || threshold === 'answer==ok' ? step.kind : null;
}

/** Returns true for the own check of a step, and for the response that a step expects, such as the `value` of a `get`. */
export function isResponse(expectation: ExpectationResult, run: StepsAndExpectations): boolean {
  const kind = run.steps.find(({ step }) => step === expectation.step)?.kind ?? '';
  return ['put', 'get', 'del', 'promote'].includes(kind) || checkingStepOf(expectation, run) !== null;
}

export function statedExpectations(run: StepsAndExpectations): ExpectationResult[] {
  return run.expectations.filter((each) => checkingStepOf(each, run) === null);
}

/** Gives no number, because a threshold of the file is judged once for each row that it selects. */
export function describeMet(expectations: number): string {
  return expectations === 1 ? 'the expectation is met' : 'all expectations are met';
}
