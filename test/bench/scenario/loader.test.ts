/** Whole files that are odd. golden/plan-scenario/mistakes.txt has single lines. */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { loadScenario } from '../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';
import { damagedText } from '../../support/damaged-text.ts';

const SMALLEST = 'name: t\nwhy: w\nsteps:\n  - load: {}\n';

test.each<[string, string]>([
  ['with the line ends of an old Mac', SMALLEST.replaceAll('\n', '\r')],
  ['within the fence of a chat', `\`\`\`yaml\n${SMALLEST}\`\`\`\n`],
  ['in JSON', '{"name": "t", "why": "w", "steps": [{"load": {}}]}'],
])('a file %s has the defaults of everything that it leaves out', (_name, text) => {
  const scenario = { name: 't', why: 'w', target: 'local', seed: 10, cluster: {}, steps: [{ load: {} }], accept_inconclusive: false };
  expect(loadScenario(text)).toMatchObject({ ok: true, value: { scenario } });
});

const ALIASES = [...'bcdefgh'].map((name, i) => `${name}: &${name} [${Array(9).fill(`*${'abcdefg'[i]}`)}]\n`).join('');

test.each<[string, string, RegExp]>([
  ['an empty file', '', /^the file \(line 1\): expected an object, got null$/],
  ['a list', '# a list\n- kill: n2\n', /^the file \(line 2\): expected an object, got \[\{"kill":"n2"\}\]$/],
  ['a space that does not break', 'name:\u00a0t\nwhy: w\n', /^line 1: expected YAML, got: .*spaces that do not break/],
  ['a text with a colon', 'name: t\nwhy: Note: two\n', /^line 2: expected quotes around a text that contains a colon/],
  ['aliases of aliases', `a: &a [x,x,x,x,x,x,x,x,x]\n${ALIASES}`, /^expected YAML with few and known aliases, got: aliases that expand/],
  ['aliases of aliases of an empty list', `a: &a []\n${ALIASES}`, /aliases that expand to more than 8 MB$/],
  ['brackets without end', '['.repeat(20_000), /^line 1: expected YAML, got: /],
  ['a megabyte', 'x: 1\n'.repeat(2 ** 18), /^expected a file of at most 131072 characters, got 1310720$/],
  ['a required field under another name', `${SMALLEST}  - parity: { wait: 10s }`, /^.*unknown field "wait": kvctl calls it within$/],
  ['a key as the name of a field', `${SMALLEST}  - put: { greeting: hi }`, /^.*unknown field "greeting": .*`put: \{ key: a, value: 1 \}`$/],
  ['fifty mistakes', `${SMALLEST}${Array.from({ length: 50 }, (_, i) => `f${i}: 1\n`).join('')}`, /^(f\d+ .*\n){20}and 30 more mistakes$/],
])('%s is refused', (_name, text, message) => {
  expect(loadScenario(text)).toEqual({ ok: false, message: expect.stringMatching(message) });
});

function planOf(lines: string): unknown {
  const loaded = loadScenario(`name: t\n${lines}`);
  const plan = loaded.ok ? planScenario(loaded.value, { clusterName: 'run-1', target: null, seed: 1 }) : loaded;
  if (!plan.ok) throw new Error(plan.message);
  return plan.value;
}

test.each([
  ['cluster: { network: { loss: _ } }\nsteps: [load: {}]', '10%', '0.1'],
  ['steps: [network: { loss: _ }]', '0.7 %', '0.007'],
  ['steps: [load: { read_share: _ }]', '50%', '0.5'],
  ['steps: [{ sweep: { loss: _ }, load: {} }]', '[1%, 10%]', '[0.01, 0.1]'],
  ['steps: [{ sweep: { loss: _ }, load: {} }]', '"1%,10%"', '[0.01, 0.1]'],
  ['steps: [kill: _]', '[n2, n3]', '"n2,n3"'],
  ['steps: [{ load: { duration: 2s }, during: [{ at: 1s, pause: _ }] }]', '[n2, n3]', '"n2,n3"'],
  ['steps: [network: { delay: 5, nodes: _ }]', '[n2, n3]', '"n2,n3"'],
  ['steps: [partition: _]', '[[n1, n2], [n3]]', '["n1,n2", n3]'],
  ['cluster: { failover: _ }\nsteps: [load: {}]', 'off', '0s'],
  ['cluster: { failover: _ }\nsteps: [load: {}]', '0', '0s'],
  ['cluster: { store: _ }\nsteps: [load: {}]', 'PostgreSQL', 'postgres'],
  ['steps: [{ sweep: { store: _ }, load: {} }]', '"kvctl,postgresql"', '[sqlite, postgres]'],
  ['steps: [{ name: s, stale-reads: { writes: 5, after: [0ms] } }]\nexpect: { s: _ }', '[stale<5%, share<9%]', '[share<0.05, share<0.09]'],
  ['steps: [load: {}]\nexpect: { all: _ }', '[p95<200ms, failed<1%]', '[p(95)<200, failed_share<0.01]'],
])('%j takes %s, as the command line does', (template, form, usual) => {
  expect(planOf(template.replace(/ _/, ` ${form}`))).toEqual(planOf(template.replace(/ _/, ` ${usual}`)));
});

test('an unknown field is named, wherever it is', async () => {
  const file = () => ({
    name: 't',
    cluster: { network: { delay: 5 }, settings: {} },
    steps: [{ load: {}, during: [{ at: '1s', kill: 'n2' }] }, { sweep: { quorum: 1 }, load: {} }, { put: { key: 'a', value: 1 } }] as const,
  });
  await fc.assert(
    fc.property(fc.oneof(fc.constant('__proto__'), fc.stringMatching(/^z\w{0,8}$/)), fc.nat(8), (name, at) => {
      const data = file();
      const { cluster, steps } = data;
      const places = [
        data,
        cluster,
        cluster.network,
        cluster.settings,
        steps[0],
        steps[0].load,
        steps[0].during[0],
        steps[1].sweep,
        steps[2].put,
      ];
      Object.defineProperty(places[at], name, { value: 1, enumerable: true });
      expect(loadScenario(JSON.stringify(data))).toEqual({ ok: false, message: expect.stringContaining(name) });
    }),
  );
});

test('a damaged file ends with a plan or with a message', async () => {
  const samples = ['quick', 'failover', 'stale-reads'].map((name) =>
    readFileSync(new URL(`../../../scenarios/${name}.yaml`, import.meta.url), 'utf8'),
  );
  await fc.assert(
    fc.property(damagedText(samples, 5_000), (text) => {
      const loaded = loadScenario(text);
      const plan = loaded.ok ? planScenario(loaded.value, { clusterName: 'run-1', target: null, seed: 1 }) : loaded;
      if (plan.ok) expect(plan.value.steps.length).toBeGreaterThan(0);
      else expect(plan.message).toMatch(/line \d+|expected /);
    }),
  );
});

test('a scenario may use one anchor 1,000 times', () => {
  expect(loadScenario(`${SMALLEST}x-a: &a { writes: 1 }\nx-b: [${'*a,'.repeat(1_000)}]\n`)).toMatchObject({ ok: true });
});

test('a scenario with very many aliases is refused before they are expanded', () => {
  const loaded = loadScenario(`a: &a []\nb: [${'*a,'.repeat(40_000)}]\n`);
  expect(loaded).toMatchObject({ ok: false, message: expect.stringContaining('more than 1000 aliases') });
});

test('description and its older name why are the same field', () => {
  const load = (fields: string, ...overrides: string[]) => loadScenario(`name: a\nsteps: [parity]\n${fields}`, overrides);
  for (const loaded of [load('description: Text'), load('why: Text'), load('description: Old', 'why=Text')])
    expect(loaded).toMatchObject({ value: { scenario: { description: 'Text' } } });
  expect(load('description: a\nwhy: b')).toMatchObject({ message: 'why (line 4): expected either description or why, got both' });
});

test('a swept value may be 0, or begin with 0 and a sign', () => {
  expect(loadScenario('name: t\nsteps:\n  - sweep: { quorum: [0,1,2], read_share: [0, 0.5], delay: [0-100] }\n')).toMatchObject({
    ok: true,
  });
});
