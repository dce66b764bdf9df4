/**
 * Plays of scenario files: an input is a line of a file, and its result is the mistake that kvctl reports, or the plan.
 *
 *   > - kill: n9 → steps.0.kill (line 5): expected nodes among …
 *
 * The file begins with HEAD, unless the input has these members itself. `¶` begins another line. An input of set.txt is the text after `--set`, for FILE.
 */
import { test } from 'vitest';
import { describeLoad, LAB_LOAD } from '../../../src/bench/plan/load.ts';
import type { ExperimentPlan, Step } from '../../../src/bench/plan/plan.ts';
import { loadScenario } from '../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';
import { describeAction } from '../../../src/cluster/model/action.ts';
import { expectPlay } from '../../support/play.ts';

const PLAYS = 'test/bench/scenario/plays';
const HEAD = ['name: t', 'why: w', 'cluster: { followers: 5, quorum: 3, network: { delay: 0-60 } }'];
const FILE = `name: t
why: w
cluster: { followers: 3 }
x-load: &x { writes: 9, keys: &n 2 }
steps:
  - { sweep: { quorum: 1-3 }, load: &l { writes: 5 } }
  - { name: again, load: *l, during: [{ at: 1s, kill: n2 }] }
  - { load: *x }
  - { load: { <<: *x, concurrency: *n } }
  - kill: n2
  - kill: n3
expect: { all: [failed==0], quorum=3: [mean<10] }
`;

function fileOf(input: string): string {
  const lines = input.replaceAll('¶', '\n').replaceAll('⇥', '\t');
  const head = HEAD.filter((line) => !new RegExp(`^${line.split(' ')[0]}`, 'm').test(lines));
  if (lines.startsWith('- ')) return [...head, 'steps:', lines.replace(/^/gm, '  ')].join('\n');
  return [...head, lines, ...(lines.includes('steps:') ? [] : ['steps: [{ load: {} }]'])].join('\n');
}

const OPTIONS = { clusterName: 'run-1', target: null, seed: null } as const;
const USUAL = planOf(HEAD.concat('steps: [{ load: {} }]').join('\n')) as ExperimentPlan;

function planOf(text: string): ExperimentPlan | string {
  const loaded = loadScenario(text);
  const plan = loaded.ok ? planScenario(loaded.value, OPTIONS) : loaded;
  return plan.ok ? plan.value : plan.message;
}

/** Returns the members that differ from those of the usual value. */
const others = (value: object, usual: object) =>
  Object.fromEntries(Object.entries(value).filter(([name, each]) => JSON.stringify(each) !== JSON.stringify(usual[name as never])));

const jsonOf = (value: object) => JSON.stringify(value).replace(/"(\w+)":/g, '$1: ');

/** Returns a line for each step: its name, its title, how long it is expected to take, and what it does besides. */
function stepText(each: Step): string {
  const { step, title, expectedMs, kind, ...more } = each;
  const parts = [`${step}: ${title}, ${expectedMs.toFixed(0)} ms`];
  if (each.kind !== 'measure') {
    const { action: _, until: __, ...known } = { action: null, until: null, ...more };
    const said = Object.entries(known).filter(([, value]) => value !== null);
    return [...parts, ...(said.length === 0 ? [] : [jsonOf(Object.fromEntries(said))])].join('; ');
  }
  const { load, modelMs, quorum, set, during, isSplit = false } = each;
  parts.push(`quorum ${quorum} waits ${modelMs.toFixed(1)} ms`);
  if (JSON.stringify(load) !== JSON.stringify(LAB_LOAD)) parts.push(describeLoad(load));
  if (set.quorum !== null) parts.push(`sets quorum ${set.quorum}`);
  if (set.network !== null) parts.push(`sets ${describeAction({ kind: 'network', change: set.network })}`);
  for (const { atMs, action } of during) parts.push(`after ${atMs} ms ${describeAction(action)}`);
  return [...parts, ...(isSplit ? ['a row for each part'] : [])].join('; ');
}

function planText(plan: ExperimentPlan): string {
  const { testbed: cluster, steps, expectations, expectedMs: _, sweeps: __, ...facts } = plan;
  const spec = cluster.kind === 'temporary' && USUAL.testbed.kind === 'temporary' ? others(cluster.spec, USUAL.testbed.spec) : {};
  const changed = { ...others(facts, USUAL), ...spec };
  return [
    ...(Object.keys(changed).length === 0 ? [] : [jsonOf(changed)]),
    ...steps.map(stepText),
    ...expectations.map(({ subject, threshold }) => `expects ${threshold.text} of ${subject}`),
  ].join('\n');
}

test.each(['mistakes.txt', 'plans.txt'])('%s', async (name) => {
  await expectPlay(`${PLAYS}/${name}`, async (input) => {
    const plan = planOf(fileOf(input));
    return typeof plan === 'string' ? plan : planText(plan);
  });
});

test('set.txt', async () => {
  const partsOf = (overrides: readonly string[]): Record<string, unknown> | string => {
    const loaded = loadScenario(FILE, overrides);
    if (!loaded.ok) return loaded.message;
    const { steps, ...top } = loaded.value.scenario;
    return { ...top, ...Object.fromEntries(steps.map((step, index) => [`steps.${index}`, step])) };
  };
  const usual = partsOf([]);
  await expectPlay(`${PLAYS}/set.txt`, async (input) => {
    const parts = partsOf(input.split(' --set '));
    return typeof parts === 'string' ? parts : jsonOf(others(parts, usual as object));
  });
});
