/** What was unclear is looked at once more before a verdict is given. */
import { expect, test } from 'vitest';
import { retryUnclearChecks } from '../../../../src/extensions/programs/grader/grade-submission.ts';
import { type Check, pass, unknown } from '../../../../src/extensions/programs/grader/harness/check.ts';
import type { CheckResult } from '../../../../src/extensions/programs/grader/run-checks.ts';
import type { SubmittedSettings } from '../../../../src/extensions/programs/labs/submission/leader-settings.ts';
import { LAB_1 } from '../../../../src/store/api/labs/lab-1.ts';
import { startStore } from '../labs/small-store.ts';

const out = {
  step: <T>(_title: string, work: (progress: { detail: () => void; title: () => void }) => Promise<T>) => work({ detail() {}, title() {} }),
  note() {},
  warn() {},
};

test('checks that were unclear are made again with longer delays, and no others', async () => {
  const leader = await startStore(() => [200]);
  const made: string[] = [];
  const resultOf = (id: string, isUnclear: boolean, verdict: 'pass' | 'unknown'): CheckResult => {
    const run: Check['run'] = async () => {
      made.push(id);
      return verdict === 'pass' ? pass('seen now') : unknown('still unclear');
    };
    return { id, part: 'task', title: id, about: '', needs: [], run, tookMs: 1, ...unknown('first'), isUnclear };
  };
  const first = [resultOf('a', true, 'pass'), resultOf('b', true, 'unknown'), resultOf('c', false, 'pass')];
  const control = { stop: async () => {}, start: async () => {} };
  const unset = { ownDelay: null, delayInOtherUnit: null, variables: [], refusals: [], withLongerDelays: null };
  const longer: SubmittedSettings = { ...unset, control, delay: { kind: 'uniform', min: 0, max: 500 } };
  const known = { mapping: LAB_1, leader, followers: [], quorum: 1, isDurable: false, timeoutMs: 20_000, control };
  const servers = ({ delay }: SubmittedSettings) => ({ ...known, delay });
  const run = { out: out as never, signal: new AbortController().signal };
  const { results, remarks } = await retryUnclearChecks(first, { ...longer, withLongerDelays: async () => longer }, servers, run);
  expect(made).toEqual(['a', 'b']);
  expect(results.map(({ why }) => why)).toEqual(['seen now', 'first', 'first']);
  expect(remarks).toEqual(['What was unclear then was looked at again with delays of 0-500 ms.']);
  expect((await retryUnclearChecks(first, longer, servers, run)).results).toBe(first);
});
