import { expect, test } from 'vitest';
import { isFrozenStep } from '../../../src/bench/plan/frozen-steps.ts';
import type { Step } from '../../../src/bench/plan/plan.ts';
import { loadScenario } from '../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';

/** n1 leads, and n3 is cut off from it. */
const SITUATION = { leader: 'n1', idsOf: (selector: string) => selector.split(','), reachesLeader: (id: string) => id !== 'n3' };

function lastStepOf(steps: string): Step {
  const loaded = loadScenario(`{ name: s, cluster: { followers: 2, settings: { FAULT_INJECTION: "on" } }, steps: [${steps}] }`);
  const plan = loaded.ok ? planScenario(loaded.value, { clusterName: 's', target: null, seed: null }) : loaded;
  if (!plan.ok) throw new Error(plan.message);
  return plan.value.steps.at(-1) as Step;
}

test.each([
  'kill: n1',
  'pause: n2',
  'pause: n2, resume: n2',
  'partition: n2',
  'partition: n2, heal: all',
  'quorum: 1',
  'network: { delay: 1 }',
  'slow-disk: { nodes: n2, by: 1ms }',
  'slow-disk: { nodes: n2, by: 1ms }, mend-disk: n2',
  'parity: now',
  'get: { key: a }',
  'restart: [n1, n2]',
  'promote: n3',
  'promote: { node: n2, force: true, gather: none }',
])('the network is frozen in the last step of [%s]', (steps) => {
  expect(isFrozenStep(lastStepOf(steps), SITUATION)).toBe(true);
});

test.each([
  'load: { writes: 1 }',
  'stale-reads: { writes: 1 }',
  'put: { key: a, value: 1 }',
  'del: { key: a }',
  'wait: 1s',
  'parity',
  'get: { key: a, within: 1s }',
  'restart: n2',
  'promote: n2',
  'promote: { node: n2, force: true }',
])('the network runs in [%s]', (steps) => {
  expect(isFrozenStep(lastStepOf(steps), SITUATION)).toBe(false);
});
