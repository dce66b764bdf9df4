import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { readRun } from '../../../src/bench/run-folder/reader.ts';

test('a phase of a run of the first release begins at the time in its scenario, and not when its action had finished', async () => {
  const { result } = await readRun(join(packageRoot, 'test/released/testdata/runs/scenario'));
  expect(result.timelines?.[0]?.phases.map((phase) => phase.from_ms)).toEqual([0, 200]);
});
