/** `kvctl run failover`, with fewer writes than it ships with: what each quorum forbids, and that nothing is lost. */
import { expect, test } from 'vitest';
import { home, homePerTest } from './home-per-test.ts';
import { expectPromisesKept } from './scenario-result.ts';

homePerTest();

test('the scenario failover shows what it promises', { timeout: 400_000 }, async (context) => {
  const fewer = ['leader', 'and-follower'].flatMap((step) => ['--set', `steps.${step}.load.rate=20`]);
  const ran = await home.kvctl(['run', 'failover', ...fewer, '--no-report', '-o', 'json']);
  expect((await expectPromisesKept(ran, context)).expectations).toHaveLength(20);
});
