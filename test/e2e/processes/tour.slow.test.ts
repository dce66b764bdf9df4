import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { STEP_KINDS } from '../../../src/bench/scenario/schema.ts';
import { homeOfTest } from '../home-per-test.ts';

test('the first file of the reference uses every kind of step, and meets its expectations', async () => {
  const page = readFileSync(new URL('../../../docs/scenario-reference.md', import.meta.url), 'utf8');
  const [, file = ''] = /```yaml\n(.*?)```/s.exec(page) ?? [];
  expect(STEP_KINDS.filter((kind) => !new RegExp(`[ {]${kind}[: ]`).test(file.replaceAll(/#.*/g, '')))).toEqual([]);
  const home = homeOfTest();
  writeFileSync(join(home.path, 'tour.yaml'), file);
  const { stdout, stderr } = await home.kvctl(['run', 'tour.yaml', '--no-report', '--json']);
  const { steps, expectations }: RunResult = JSON.parse(stdout);
  expect(
    steps.filter(({ status }) => status !== 'done'),
    stderr,
  ).toEqual([]);
  expect(expectations.filter(({ is_met: isMet }) => !isMet)).toEqual([]);
});
