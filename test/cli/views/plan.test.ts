import { Command } from 'commander';
import { expect, test } from 'vitest';
import { loadScenario } from '../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';
import { describe as describeRun } from '../../../src/cli/commands/run.ts';
import { describeScenario, planDocument } from '../../../src/cli/views/plan.ts';

/** A scenario with a step of every kind. */
const TEXT = `
name: everything
why: A step of every kind.
seed: 3
cluster: { followers: 3, quorum: 2, store: memory, network: { delay: 0-40, loss: 0.01 } }
steps:
  - sweep: { quorum: 1-3 }
    load: { writes: 40, keys: 5, warmup: 10 }
  - network: { loss: 0 }
  - name: crash
    load: { executor: constant-arrival-rate, rate: 50, duration: 2s, read_share: 0.2 }
    during:
      - { at: 1200ms, restart: n4 }
      - { at: 200ms, kill: n4 }
      - { at: 500ms, network: { delay: 100, nodes: n2 } }
  - pause: n3
  - name: slow
    load: { executor: ramping-vus, stages: [{ duration: 1s, target: 8 }, { duration: 1s, target: 0 }] }
  - resume: n3
  - partition: [leader, "n3,n4"]
  - heal: all
  - wait: 500ms
  - wait: { until: lag_records==0, nodes: n4, within: 5s }
  - put: { key: a, value: { b: 1 }, quorum: 3 }
  - get: { key: a, node: n2, within: 1s, expect: { value: { b: 1 } } }
  - del: { key: a }
  - name: late
    stale-reads: { writes: 40, after: [0ms, 50ms, 1500ms], quorum: 1 }
  - parity: now
  - name: level
    parity: { within: 5s }
  - network: { delay: 0-40, loss: 0.01 }
  - sweep: { followers: [1, 5] }
    load: {}
expect:
  all: [failed==0]
  quorum=3: [mean>20]
  late after=0ms: [share>0.2]
  level: [match==3]
accept_inconclusive: true
`;

function planned(text = TEXT) {
  const loaded = loadScenario(text);
  if (!loaded.ok) throw new Error(loaded.message);
  const plan = planScenario(loaded.value, { clusterName: 'run-1', target: null, seed: null });
  if (!plan.ok) throw new Error(plan.message);
  return { plan: plan.value, scenario: loaded.value.scenario };
}

test('a scenario with a step of every kind is printed so that a person knows what will happen', async () => {
  const { plan, scenario } = planned();
  await expect(`${describeScenario(plan, scenario).join('\n')}\n`).toMatchFileSnapshot('golden/plan/everything.snap.txt');
});

test('its plan is a document: every step with its name, kind, title, time and model', async () => {
  await expect(`${JSON.stringify(planDocument(planned().plan), null, 2)}\n`).toMatchFileSnapshot('golden/plan/everything.json');
});

test('the minimal scenario of `run --help` is valid, and needs no `why`', () => {
  let help = '';
  const command = new Command('run').configureOutput({
    writeOut: (text) => {
      help += text;
    },
  });
  describeRun(command);
  command.outputHelp();
  const [, text = ''] = /my\.yaml:\n(.*?)\n\n/s.exec(help) ?? [];
  const { plan, scenario } = planned(text);
  expect(describeScenario(plan, scenario).slice(0, 2)).toEqual(['scenario  my', expect.stringMatching(/^cluster .* 5 followers/)]);
});

test.each([
  ['{ kill: n2 }', 300],
  ['{ pause: n2 }', 300],
  ['{ partition: n2 }', 300],
  ['{ kill: n2 }, { restart: n2 }', 10],
  ['{ pause: n2 }, { resume: n2 }', 10],
  ['{ kill: followers }', null],
])('after the steps %s, the predicted latency is %s', (steps, modelMs) => {
  const { plan } = planned(
    `name: x\ncluster: { followers: 2, quorum: 1, delay: "300,n2=10" }\nsteps: [${steps}, { load: { writes: 20 } }]`,
  );
  expect(planDocument(plan).steps.at(-1)?.model_ms).toEqual(modelMs && expect.closeTo(modelMs));
});

test('no latency is predicted after an automatic failover, because the next leader is unknown', () => {
  const { plan } = planned('name: x\ncluster: { failover: 1s }\nsteps: [{ kill: leader }, { load: { writes: 20 } }]');
  expect(planDocument(plan).steps.at(-1)?.model_ms).toBeNull();
});
