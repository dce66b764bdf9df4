import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { ENGINES } from '../../../../src/store/api/store.ts';
import { MANUAL_SCENARIOS } from '../../../docs/manual-scenarios.ts';
import { homeOfTest } from '../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../support/require.ts';

test.for(MANUAL_SCENARIOS)('the scenario $name of $page runs all its steps, and meets its expectations', async ({ text }, context) => {
  for (const engine of ENGINES) if (text.includes(`store: ${engine}`)) requireEngine(context, engine);
  const home = homeOfTest();
  writeFileSync(join(home.path, 'manual.yaml'), text);
  const { stdout, stderr } = await home.kvctl(['run', 'manual.yaml', '--no-report', '--json']);
  const { steps, expectations }: RunResult = JSON.parse(stdout);
  expect(
    steps.filter(({ status }) => status !== 'done'),
    stderr,
  ).toEqual([]);
  expect(expectations.filter(({ is_met: isMet }) => !isMet)).toEqual([]);
});
