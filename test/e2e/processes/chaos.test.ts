/** The quickest case of `kvctl chaos` on real processes. chaos.slow.test.ts has the others. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { runHere } from '../../cli/here.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

test('a run that is too short for all kinds of faults that it names is inconclusive', async () => {
  const folder = join(home.path, 'run');
  const faults = 'kill,pause,partition,promote,disk';
  const ran = await runHere(home, ['chaos', '--for', '3s', '--followers', '2', '--faults', faults, '--seed', '695', '--out', folder]);
  expect(ran.exitCode, `${ran.stderr}\n${ran.stdout}`).toBe(5);
  const { findings } = JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8')) as RunResult;
  expect(findings).toContainEqual(expect.objectContaining({ kind: 'missed_fault', text: expect.stringContaining('took effect') }));
});
