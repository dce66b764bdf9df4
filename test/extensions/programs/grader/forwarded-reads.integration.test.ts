/** The verdicts on followers that answer reads by asking the leader. */
import { expect, test } from 'vitest';
import { gradeServers } from '../../../../src/extensions/programs/grader/grade-submission.ts';
import { chosenChecks } from '../../../../src/extensions/programs/grader/run-checks.ts';
import { startDelayedStore } from '../labs/delayed-store.ts';

test('nothing is said of replicas that were not seen', async () => {
  const { servers, signal } = await startDelayedStore({ isForwarding: true, delays: 'before' });
  const step = <T>(_: string, work: (progress: never) => Promise<T>) => work({ detail() {}, title() {} } as never);
  const run = { out: { step, note() {}, warn() {} } as never, signal };
  const checks = chosenChecks(['leader-only', 'at-quorum', 'after-quorum', 'late-writes', 'parity']);
  const report = await gradeServers({ ...servers, name: 'x', addresses: new Map(), control: null }, { checks, timeout: 2_000 }, run);
  expect(Object.fromEntries(report.checks.map(({ id, verdict }) => [id, verdict]))).toEqual({
    'leader-only': 'pass',
    'at-quorum': 'unknown',
    'after-quorum': 'unknown',
    'late-writes': 'unknown',
    parity: 'unknown',
  });
  expect(report.checks.find(({ id }) => id === 'parity')?.why).toContain('seems to ask it');
});
