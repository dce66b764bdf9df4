/** `parity` without a cluster, after the runs that a directory can have. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeBenchRun } from '../bench/report/run-fixture.ts';
import { writeRunFolder } from '../bench/run-folder/run-folder.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { runHere } from './here.ts';

test.each([
  ['parity', 'local', true],
  ['parity', 'running', false],
  ['parity', null, false],
  ['status', 'local', false],
])('`%s` without a cluster, after a run with the target %s, points to its report: %s', async (command, target, pointsToReport) => {
  const home = homeOfTest();
  const run = makeBenchRun({ quorums: [1], writes: 5 });
  if (target !== null) await writeRunFolder(join(home.path, 'runs', 'latest'), { ...run, result: { ...run.result, target } });
  const { exitCode, stderr } = await runHere(home, [command]);
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('no cluster "default" is known')]);
  expect(stderr.includes('had a temporary cluster: `kvctl report` shows the parity of that run')).toBe(pointsToReport);
});
