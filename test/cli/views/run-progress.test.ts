import { expect, test } from 'vitest';
import { readScenario } from '../../../src/bench/scenario/files.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';
import { Output } from '../../../src/cli/output/output.ts';
import { RunProgress } from '../../../src/cli/views/run-progress.ts';
import { recorder } from '../../support/recorder.ts';

test('a run that ends in its first step lists no later step, but lists the teardown and the report', async () => {
  const plan = planScenario(await readScenario('quick'), { clusterName: 'quick', target: null, seed: null });
  if (!plan.ok) throw new Error(plan.message);
  const { told, stream } = recorder();
  const stderr = stream as unknown as typeof process.stderr;
  const out = new Output({ format: 'table', color: 'never', isQuiet: false, isWide: false }, { stdout: stream, stderr, env: {} });
  const progress = new RunProgress(out);
  progress.onStart(plan.value);
  progress.onEvent({ kind: 'ready' });
  await progress.onEnd('done');
  await progress.whileReporting(async () => 'report');
  expect(told.text).toMatch(/quorum 1: .*\nremoving the temporary cluster\nwriting the report\n$/);
});
