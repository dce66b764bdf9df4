/** The step whose error has ended a run. Its `detail` is the cause, which an output gives only once. */
import type { RunResult, StepResult } from '../schemas/result-schema.ts';

/** Returns undefined if no error has ended the run, or if the error came before the first step or after the last one. */
export function stepOfError({ steps, findings = [] }: RunResult): StepResult | undefined {
  return steps.find(({ status, detail }) => status === 'failed' && findings.some(({ kind, text }) => kind === 'error' && text === detail));
}

/** Returns the result for an output that is followed by the error itself. */
export function withoutCause(result: RunResult): RunResult {
  const failed = stepOfError(result);
  return { ...result, steps: result.steps.map((step) => (step === failed ? { ...step, detail: '' } : step)) };
}
