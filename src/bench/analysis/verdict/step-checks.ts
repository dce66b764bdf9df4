/** Tells the expectations that a scenario states from the checks that its steps make anyway, which the result stores in the same list. */
import type { ExpectationResult, RunResult } from '../schemas/result-schema.ts';

type Checked = Pick<RunResult, 'steps' | 'expectations'>;

/** Returns the kind of the step whose own check this is; null for an expectation that the user has stated. */
export function checkingStepOf({ step: name, threshold, is_met: isMet }: ExpectationResult, { steps }: Checked): string | null {
  const step = steps.find((each) => each.step === name);
  if (step === undefined) return null;
  // A file may state `parity==match` too, but missing that does not fail the step.
  const isOfParity = step.kind === 'parity' && threshold === 'parity==match' && (isMet || step.status === 'failed');
  return isOfParity || step.kind === 'wait' || threshold === 'answer==ok' ? step.kind : null;
}

export function statedExpectations(run: Checked): ExpectationResult[] {
  return run.expectations.filter((each) => checkingStepOf(each, run) === null);
}

/** Gives no number, because a threshold of the file is judged once for each row that it selects. */
export function describeMet(expectations: number): string {
  return expectations === 1 ? 'the expectation is met' : 'all expectations are met';
}
