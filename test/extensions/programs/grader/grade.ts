/** Runs checks of `kvctl check` against servers in a test. */

import { probeServers } from '../../../../src/extensions/programs/grader/harness/calibrate.ts';
import type { GradedServers } from '../../../../src/extensions/programs/grader/harness/graded-servers.ts';
import { SystemUnderTest } from '../../../../src/extensions/programs/grader/harness/system-under-test.ts';
import { type CheckResult, chosenChecks, Grader } from '../../../../src/extensions/programs/grader/run-checks.ts';
import type { NodeControl } from '../../../../src/extensions/programs/labs/servers.ts';

/** Runs the checks with these ids, or all of them for null. */
export async function grade(target: GradedServers, control: NodeControl | null, ids: readonly string[] | null): Promise<CheckResult[]> {
  const subject = new SystemUnderTest(target, control, new AbortController().signal);
  const grader = new Grader(subject, await probeServers(subject));
  const results: CheckResult[] = [];
  for (const check of chosenChecks(ids)) results.push(await grader.run(check));
  return results;
}

/** True if all checks are to run (`npm run test:grade`), and not only those that take seconds. */
export const WHOLE = process.env.KVCTL_TEST_GRADE !== undefined;

/** Returns lines like `at-quorum: fail (why)`, for messages of failed tests. */
export function verdictsText(results: readonly CheckResult[]): string {
  return results.map(({ id, verdict, why }) => `${id}: ${verdict} (${why})`).join('\n');
}
