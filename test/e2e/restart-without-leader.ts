/** A scenario that starts a follower while the leader is away, so that a majority can promote a node. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import { homeOfTest } from './home-per-test.ts';

/**
 * @param faults what takes the leader away while n3 is down
 * @param recovery what gives the cluster a leader after n3 has started
 */
export async function expectRestartWithoutLeader(cluster: object, faults: readonly object[], recovery: readonly object[]): Promise<void> {
  const home = homeOfTest();
  const read = { get: { key: 'a', within: '60s', expect: { value: 'one' } } };
  const steps = [{ kill: 'n3' }, { put: { key: 'a', value: 'one' } }, ...faults, { restart: 'n3' }, ...recovery, read];
  writeFileSync(
    join(home.path, 's.yaml'),
    JSON.stringify({ name: 's', cluster: { followers: 2, quorum: 1, delay: 0, ...cluster }, steps }),
  );
  const { exitCode, stdout, stderr } = await home.kvctl(['run', 's.yaml', '--initial-warmup', '0', '--no-report', '--json']);
  expect(exitCode, stderr).toBe(0);
  const { steps: ended }: RunResult = JSON.parse(stdout);
  expect(ended.find(({ step }) => step === 'restart')?.detail).toMatch(/^n3 started without a leader after/);
}
