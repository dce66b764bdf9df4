/** Judges one run of a scenario that ships with kvctl. A run is never repeated. */
import { expect, type TestContext } from 'vitest';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import type { Ran } from '../cli/kvctl.ts';

/** Set where a test has the machine for itself, as in `npm run test:timing`. */
export const IS_TIMED = process.env['KVCTL_TEST_TIMING'] === '1';

/** Every step is done, and every expectation is met. Those that depend on the machine only count if `IS_TIMED`, and are reported otherwise. */
export async function expectPromisesKept({ exitCode, stdout, stderr }: Ran, { annotate }: TestContext): Promise<RunResult> {
  expect(stdout, stderr).not.toBe('');
  const result = JSON.parse(stdout) as RunResult;
  expect(
    result.steps.filter(({ status }) => status !== 'done'),
    stderr,
  ).toEqual([]);
  expect(result.expectations.length).toBeGreaterThan(0);
  const unmet = result.expectations.filter(({ is_met }) => !is_met);
  expect(
    unmet.filter(({ is_inconclusive }) => IS_TIMED || !is_inconclusive),
    stderr,
  ).toEqual([]);
  // 5 means inconclusive.
  expect(unmet.length === 0 ? [0, 5] : [5], stderr).toContain(exitCode);
  for (const { step, threshold, got } of unmet) await annotate(`${step}: ${threshold} was missed with ${got}`, 'warning');
  return result;
}
