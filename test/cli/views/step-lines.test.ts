import { expect, test } from 'vitest';
import type { ExperimentPlan, Step } from '../../../src/bench/plan/plan.ts';
import { readScenario } from '../../../src/bench/scenario/files.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';
import { describeDoing, titleOf, withOutcome } from '../../../src/cli/views/step-lines.ts';

async function planOf(scenario: string): Promise<ExperimentPlan> {
  const plan = planScenario(await readScenario(scenario), { clusterName: 'lab', target: null, seed: null });
  if (!plan.ok) throw new Error(plan.message);
  return plan.value;
}

const loadsOf = ({ steps }: ExperimentPlan) => steps.filter((step) => step.kind === 'measure');

test.each<[Step['kind'], string, string, string]>([
  ['heal', 'heal all', 'heal all: the partition had blocked 32 messages', 'heal all: the partition had blocked 32 messages'],
  ['quorum', 'quorum 2', 'quorum 3 → 2', 'quorum 3 → 2'],
  ['kill', 'kill n4,n5', 'n4 running → down, n5 running → down', 'kill n4,n5: n4 running → down, n5 running → down'],
  ['restart', 'restart n4,n5', 'n4, n5 ready again after 9 ms', 'restart n4,n5: n4, n5 ready again after 9 ms'],
  ['wait', 'wait 1 s', '', 'wait 1 s'],
  ['kill', 'kill leader', 'n1 running → down', 'kill leader: n1 running → down'],
])('the line of a %s step joins "%s" and "%s" by its kind alone', (kind, title, outcome, line) => {
  expect(withOutcome({ kind, title }, outcome)).toBe(line);
});

test('a row names its sweep only if the scenario has several', async () => {
  const titlesOf = (plan: ExperimentPlan) => loadsOf(plan).map((step) => titleOf(step, plan).split(':')[0]);
  expect(titlesOf(await planOf('failover'))).toEqual(expect.arrayContaining(['leader, quorum 1', 'and-follower, quorum 5']));
  expect(titlesOf(await planOf('quick'))).toContain('quorum 1');
});

test('a load counts towards the number that ends it', async () => {
  const [timed] = loadsOf(await planOf('failover'));
  const doing = { phase: 'load', done: 150, writes: 96 } as const;
  const lineWith = (load: object) => describeDoing(doing, { ...timed!, load: { ...timed!.load, ...load } });
  expect(lineWith({})).toBe('150/700 requests');
  expect(lineWith({ writes: 100, readShare: 0.4 })).toBe('96/100 writes');
  expect(lineWith({ rate: null })).toBe('150 requests done');
});
