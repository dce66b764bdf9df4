/** manual-scenarios.slow.test.ts runs these files. */
import { expect, test } from 'vitest';
import { loadScenario } from '../../src/bench/scenario/loader.ts';
import { planScenario } from '../../src/bench/scenario/plan-scenario.ts';
import { STEP_KINDS } from '../../src/bench/scenario/schema.ts';
import { MANUAL_SCENARIOS } from './manual-scenarios.ts';

test.each(MANUAL_SCENARIOS)('the scenario $name of $page is valid', ({ text }) => {
  const loaded = loadScenario(text);
  expect(loaded.ok ? planScenario(loaded.value, { clusterName: 'run-1', target: null, seed: 1 }) : loaded).toMatchObject({ ok: true });
});

test('the first file of the reference uses every kind of step', () => {
  const { text = '' } = MANUAL_SCENARIOS.find(({ page }) => page.endsWith('scenario-reference.md')) ?? {};
  expect(STEP_KINDS.filter((kind) => !new RegExp(`[ {]${kind}[: ]`).test(text.replaceAll(/#.*/g, '')))).toEqual([]);
});
