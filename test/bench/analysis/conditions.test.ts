/** The words for conditions. test/e2e/processes/conditions.slow.test.ts tests that a run records them. */

import { expect, test } from 'vitest';
import { compareConditions } from '../../../src/bench/analysis/compare/conditions.ts';
import {
  bySettingParameter,
  CONDITION_NAMES,
  CONDITIONS,
  type ConditionName,
  type Conditions,
  describeConditions,
} from '../../../src/bench/analysis/conditions.ts';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { groupByDifferingConditions, sweepCaption } from '../../../src/bench/report/captions.ts';
import { migrateSummary } from '../../../src/bench/run-folder/migration/from-format-3.ts';
import { lossInForce } from '../../../src/cluster/model/settings-in-force.ts';
import { makeBenchRun, makeRun, quorumSweep } from '../report/run-fixture.ts';

/** Two values of each condition. The first is its default, if it has one. */
const VALUES: Readonly<Record<ConditionName, readonly [string | null, string]>> = {
  writes: ['100', '200'],
  writes_per_client: [null, '10'],
  duration_s: [null, '3'],
  concurrency: ['10', 'changing'],
  rate: [null, '50'],
  stages: [null, 'from 0 to 10 within 2.00 s'],
  keys: ['10', '1000'],
  used_keys: [null, '14'],
  value_bytes: ['16', '1000'],
  read_share: ['0.5', '0.501'],
  read_after: [null, '100'],
  min_version: ['false', 'true'],
  read_from: ['leader', 'n3'],
  read_quorum: ['1', '2'],
  warmup: ['0', '200'],
  actions: [null, 'kill n3 at 1 s'],
  after: [null, 'kill n1; promote n2'],
  quorum: ['1', '2'],
  followers: ['5', '4'],
  down: [null, 'n4 and n5'],
  faults: [null, 'partition n3'],
  delay: ['0-1000', '0-1000,n2=5'],
  loss: ['7 %', '7 % to n3'],
  failover: [null, '1 s'],
  store: ['sqlite', 'memory'],
  program: ['kvctl', 'my-lab'],
  target: ['local', 'compose'],
  settings: [null, 'WINDOW=1'],
  ...bySettingParameter(() => ['1', '2'] as const),
  seed: ['1', '2'],
};
const WITHOUT_CAPTION: readonly ConditionName[] = ['actions', 'after', 'target', 'seed'];
const USUAL: Conditions = Object.fromEntries(CONDITION_NAMES.map((name) => [name, VALUES[name][0]]));

function runWith(changes: Conditions): RunResult {
  return makeBenchRun({ quorums: [1], writes: 5, override: () => ({ conditions: { ...USUAL, ...changes } }) }).result;
}

test.each(CONDITION_NAMES)('if two runs differ in %s, compare names exactly that, and so does a caption that has it', (name) => {
  const usual = runWith({});
  const changed = runWith({ [name]: VALUES[name][1] });
  const named = compareConditions([usual], [changed], ['quorum=1']).map((sentence) => /differ in (.*?):/.exec(sentence)?.[1]);
  expect(named).toEqual([CONDITIONS[name].noun]);
  expect(sweepCaption(changed.sweeps[0]!) === sweepCaption(usual.sweeps[0]!)).toBe(WITHOUT_CAPTION.includes(name));
  expect(compareConditions([runWith({ [name]: undefined })], [changed], ['quorum=1'])).toEqual([]);
});

test('rows that used different numbers of keys ran under the same conditions, and their caption has the range', () => {
  const { result } = makeBenchRun({
    quorums: [1, 2],
    writes: 5,
    override: ({ quorum }) => ({ conditions: { used_keys: `${10 + quorum}` } }),
  });
  expect(sweepCaption(result.sweeps[0]!)).toBe('on 11 to 12 keys');
  expect(compareConditions([runWith({ used_keys: '11' })], [runWith({ used_keys: '12' })], ['quorum=1'])).toEqual([]);
});

test('a rate that tells rows apart counts writes if each write is read', () => {
  const rows = ['10', '20'].map((rate) => ({ conditions: { rate, used_keys: '10', read_after: '0' } }));
  expect([...groupByDifferingConditions(rows, () => []).keys()]).toEqual(['10 writes per second', '20 writes per second']);
});

test('a caption names the rows in which a follower was down', () => {
  const each = (value: string) => ({ quorums: [Number(value)], down: value === '1' ? [] : ['n6'] });
  const { result } = makeRun({ sweeps: [quorumSweep({ values: ['1', '2', '3'], each })] });
  expect(sweepCaption(result.sweeps[0]!)).toMatch(/5 followers .* n6 down at quorums 2 and 3$/);
});

test('a loss is named with its follower, and with the digits that were typed', () => {
  expect(lossInForce({ n2: { delay: '0', loss: 0 }, n3: { delay: '0', loss: 0.07 } })).toBe('7 % to n3');
});

function asOlderRun(result: RunResult): RunResult {
  const sweeps = result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(({ conditions: _, ...row }) => row) }));
  return migrateSummary({ ...result, sweeps });
}

test('a row of an older run has its own swept value, and not that of the first row', () => {
  const [low, high] = [2, 4].map((first) => {
    const each = (value: string) => ({ concurrency: Number(value) });
    const sweep = { name: 'sweep', parameter: 'concurrency', values: [`${first}`, `${2 * first}`], concurrency: first, each } as const;
    return asOlderRun(makeRun({ sweeps: [sweep] }).result);
  });
  expect(compareConditions([low!], [high!], ['sweep concurrency=4'])).toEqual([]);
});

test('nodes that an older run on a running cluster did not record as down are no difference', () => {
  const { result } = makeBenchRun({ quorums: [1], down: ['n6'] });
  expect(compareConditions([asOlderRun({ ...result, target: 'running' })], [result], ['quorum=1'])).toEqual([]);
});

test('a caption words the nodes that have a delay of their own', () => {
  expect(describeConditions({ delay: '400,n2=100,n3=normal:50,10' })).toEqual(['delay 400 ms (100 ms at n2, normal:50,10 ms at n3)']);
  expect(describeConditions({ delay: 'n2=100,n3=5' })).toEqual(['delay n2=100,n3=5 ms']);
});
