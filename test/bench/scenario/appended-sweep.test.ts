/** Which sweeps of lab-4 the thresholds of `all` apply to. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { loadScenario } from '../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';
import { orUsage } from '../../../src/cli/options/parsers.ts';

const LAB_4 = readFileSync(new URL('../../../scenarios/lab-4.yaml', import.meta.url), 'utf8');

function planWith(...overrides: string[]) {
  const file = orUsage(loadScenario(LAB_4, overrides));
  const { expectations, warnings = [] } = orUsage(planScenario(file, { clusterName: 'run-1', target: null, seed: null }));
  const thresholdsOf = (row: string) => expectations.filter(({ subject }) => subject === row).map(({ threshold }) => threshold.text);
  return { first: thresholdsOf('sweep quorum=1'), second: thresholdsOf('one-at-a-time quorum=1'), warnings };
}

test("a user's limits that assume the first load apply only to it, with a warning", () => {
  const { first, second, warnings } = planWith('expect.all=[n==10000,rate>900,mean>2,failed==0,max<90]');
  expect(first).toEqual(['n==10000', 'rate>900', 'mean>2', 'failed==0', 'max<90']);
  expect(second).toEqual(['failed==0', 'max<90']);
  expect(warnings).toEqual(Array(3).fill(expect.stringContaining('applies only to the first sweep')));
});

test("the scenario's own limits apply to the second sweep, and so do those that name it", () => {
  const { first, second, warnings } = planWith('expect.one-at-a-time=[n>=2000]');
  expect(second).toEqual([...first, 'n>=2000']);
  expect(warnings).toEqual([]);
});

test('in another scenario, `all` applies to all rows', () => {
  expect(planWith('name=mine', 'expect.all=[n>=2500]').second).toEqual(['n>=2500']);
});

test('limits on failures and upper limits apply to both sweeps, however they are written', () => {
  const { second } = planWith('expect.all=[failed<n*0.01,ok==n,ok/n>0.99,200>mean,2<mean,n-failed>=2500]');
  expect(second).toEqual(['failed<n*0.01', 'ok==n', 'ok/n>0.99', '200>mean']);
});

test('a limit that is computed from the model has the same direction as a number', () => {
  expect(planWith('expect.all=[model+2<mean,mean>model+2,model+50>mean,mean<model+50]').second).toEqual(['model+50>mean', 'mean<model+50']);
});
