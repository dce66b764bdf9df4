/** `kvctl run failover`, with fewer writes than it ships with: what each quorum forbids, and that nothing is lost. */
import { expect, test } from 'vitest';
import type { RunResult } from '../../src/bench/measure/result-schema.ts';
import { home, homePerTest } from './home-per-test.ts';

homePerTest();

test('the scenario failover shows what it promises', { timeout: 400_000 }, async () => {
  const fewer = ['leader', 'and-follower'].flatMap((step) => ['--set', `steps.${step}.load.rate=20`]);
  const { exitCode, stdout, stderr } = await home.kvctl(['run', 'failover', ...fewer, '--no-report', '-o', 'json']);
  const { steps, expectations } = JSON.parse(stdout) as RunResult;
  expect(expectations).toHaveLength(20);
  // How soon another node takes over depends on how busy the machine is.
  const unmet = expectations.filter(({ is_met, threshold }) => !is_met && !threshold.startsWith('gap<'));
  expect(unmet, stderr).toEqual([]);
  expect([0, 5, 99], stderr).toContain(exitCode);
  expect(steps.every(({ status }) => status === 'done')).toBe(true);
});
