/** Scenario files: the mistake that kvctl reports, or the plan. */

import { stringify } from 'yaml';
import { ROW_METRICS } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { describeLoad, LAB_LOAD } from '../../../src/bench/plan/load.ts';
import type { ExperimentPlan, Step } from '../../../src/bench/plan/plan.ts';
import { loadScenario } from '../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';
import { describeAction } from '../../../src/cluster/model/action.ts';
import { command } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';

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

/** Adds the members of HEAD that the lines do not have, and a step if there is none. */
function fileOf(lines: string): string {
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

const jsonOf = (value: object): string =>
  stringify(value, { collectionStyle: 'flow', lineWidth: 0, defaultStringType: 'QUOTE_DOUBLE', defaultKeyType: 'PLAIN' }).trim();

/** Returns a line for each step: its name, its title, how long it is expected to take, and what it does besides. */
function stepText(each: Step): string {
  const { step, title, expectedMs, kind, ...more } = each;
  const parts = [`${step}: ${title}, ${expectedMs.toFixed(0)} ms`];
  if (each.kind !== 'measure') {
    const { action: _, until: __, ...known } = { action: null, until: null, ...more };
    const said = Object.entries(known).filter(([, value]) => value !== null);
    return [...parts, ...(said.length === 0 ? [] : [jsonOf(Object.fromEntries(said))])].join('\n  ');
  }
  const { load, modelMs, quorum, set, during, isSplit = false } = each;
  parts.push(modelMs === null ? `quorum ${quorum} has no model` : `quorum ${quorum} waits ${modelMs.toFixed(1)} ms`);
  if (JSON.stringify(load) !== JSON.stringify(LAB_LOAD)) parts.push(describeLoad(load));
  for (const action of each.restores ?? []) parts.push(`restores ${describeAction(action)}`);
  if (each.skipsWait) parts.push('does not wait for the followers');
  if (set.quorum !== null) parts.push(`sets quorum ${set.quorum}`);
  if (set.network !== null) parts.push(`sets ${describeAction({ kind: 'network', change: set.network })}`);
  if (each.kills !== undefined) parts.push(`begins with ${describeAction(each.kills)}`);
  for (const { atMs, action } of during) parts.push(`after ${atMs} ms ${describeAction(action)}`);
  return [...parts, ...(isSplit ? ['a row for each part'] : [])].join('\n  ');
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

function partsOf(overrides: readonly string[]): Record<string, unknown> | string {
  const loaded = loadScenario(FILE, overrides);
  if (!loaded.ok) return loaded.message;
  const { steps, ...top } = loaded.value.scenario;
  return { ...top, ...Object.fromEntries(steps.map((step, index) => [`steps.${index}`, step])) };
}

const plan = command({
  body: 'required',
  run: ({ body }) => {
    const planned = planOf(fileOf(body));
    return typeof planned === 'string' ? planned : planText(planned);
  },
});

/** Each word is a value of `--set` for FILE. Prints the parts of the scenario that change. */
const set = command({
  rest: 'PATH=VALUE',
  run: ({ rest }) => {
    const parts = partsOf(rest);
    return typeof parts === 'string' ? parts : jsonOf(others(parts, partsOf([]) as object));
  },
});

/** Matches the list of all metrics of a load, with or without their second names. Only golden/thresholds/thresholds.txt spells them out. */
const ALL_METRICS = new RegExp(
  ROW_METRICS.map(({ names: [name, second] }) => (name === 'p' ? 'p\\(.\\)' : `${name}${second ? `(?:, ${second})?` : ''}`)).join(', '),
  'g',
);

goldenTests(import.meta, () => ({ commands: { plan, set }, masks: [['text', ALL_METRICS]] }));
