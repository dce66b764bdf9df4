/** Each place must accept the form in which it shows a next step. */
import { expect, test } from 'vitest';
import { loadScenario } from '../../src/bench/scenario/loader.ts';
import { TRAITS } from '../../src/cluster/model/action.ts';
import { COMMANDS } from '../../src/commands.ts';
import { KvctlError } from '../../src/lib/errors.ts';
import { encodePlans, type NextStep } from '../../src/lib/next-step.ts';
import { formatPlans, type Place } from '../../src/lib/next-step-text.ts';
import { promoteRequest, quorumRequest } from '../../src/store/api/api.ts';
import { errorOf } from '../../src/store/client/response.ts';
import { parse } from '../cli/parse.ts';

const STEPS: readonly NextStep[] = [
  ...(['restart', 'resume', 'reseed', 'accept'] as const).map((kind) => ({ kind, nodes: ['n2', 'n3'] })),
  ...(['refill', 'ask'] as const).map((kind) => ({ kind, nodes: ['n2'] })),
  ...(['wait', 'up', 'renew', 'status'] as const).map((kind) => ({ kind })),
  ...[false, true].flatMap((isForced): NextStep[] => [
    { kind: 'quorum', quorum: 1, isForced },
    { kind: 'promote', nodes: ['n2'], isForced, isAlone: false },
    { kind: 'purge', nodes: ['n2'], isForced },
  ]),
  { kind: 'promote', nodes: ['n2'], isForced: true, isAlone: true },
  { kind: 'heal', nodes: [] },
  { kind: 'heal', nodes: ['n2', 'n3'] },
];
const PLANS = STEPS.map((step) => [step]);

const shownAt = (place: Place, pattern = /`([^`]+)`/g): string[] =>
  PLANS.flatMap((plan) => [...formatPlans([plan], place).matchAll(pattern)].map(([, text = '']) => text));
const received = (body: object): KvctlError => errorOf({ method: 'PUT', url: 'http://n1', path: '/kv/a' }, 503, JSON.stringify(body));

test.each([
  { option: ' -n two', hasProcesses: true, commands: 19 },
  { option: ' --leader http://127.0.0.1:8000', hasProcesses: false, commands: 10 },
])('the commands for the cluster of$option select it, and work on it', async ({ commands, ...place }) => {
  expect(shownAt(place)).toHaveLength(commands);
  for (const line of shownAt(place)) {
    const words = line.split(' ').slice(1);
    await parse(words);
    expect(line).toContain(place.option);
    if (!place.hasProcesses) expect(COMMANDS[words[0] ?? '']?.isLocal, line).toBeUndefined();
  }
});

test('a scenario accepts its steps', () => {
  const loaded = loadScenario(`name: advised\nsteps:\n- ${shownAt('scenario').join('\n- ')}`);
  expect(loaded.ok ? loaded.value.scenario.steps.length : loaded.message).toBe(8);
});

test('a page names only its buttons', () => {
  const buttons = (['restart', 'resume', 'promote', 'heal'] as const).map((kind) => TRAITS[kind].button);
  expect(new Set(shownAt('page', /button (\w+)/g))).toEqual(new Set(buttons));
  expect(formatPlans(PLANS, 'page')).not.toMatch(/force|`/);
});

test('an alternative is left out if it repeats a command, but force makes another command', () => {
  const restart = (id: string): NextStep => ({ kind: 'restart', nodes: [id] });
  const promote = (isForced: boolean): NextStep => ({ kind: 'promote', nodes: ['n2'], isForced });
  const commandsIn = (...plans: NextStep[][]) => formatPlans(plans, { option: '', hasProcesses: true }).match(/(?<=`kvctl )[^`]+/g);
  expect(commandsIn([restart('n1')], [restart('n4'), promote(false)])).toEqual(['restart n1']);
  expect(commandsIn([restart('n4'), promote(false)], [promote(true)])).toEqual(['restart n4', 'promote n2', 'promote n2 --force']);
});

test('a comma separates the risk of a step from the next step', () => {
  const promote: NextStep = { kind: 'promote', nodes: ['n2'], isForced: true, isAlone: false };
  const restart: NextStep = { kind: 'restart', nodes: ['n1'] };
  const place = { option: '', hasProcesses: true };
  expect(formatPlans([[promote, restart]], place)).toContain('which may lose acknowledged writes, and start n1');
  expect(formatPlans([[restart, promote]], place)).toContain('restart n1` and make');
});

test('a node accepts the bodies of the requests', () => {
  const requests = encodePlans(PLANS).flatMap(([step]) => (step?.request?.body ? step.request : []));
  expect(requests).toHaveLength(7);
  for (const { path, body } of requests) expect((path === '/admin/quorum' ? quorumRequest : promoteRequest).parse(body)).toEqual(body);
});

test('a client receives the steps that a node has sent', () => {
  const sent = new KvctlError('not_open', { finding: 'no leader', next: PLANS });
  expect(received(sent.toBody())).toMatchObject({ finding: 'no leader', next: PLANS });
});

test.each([
  { action: 'restart', nodes: ['n2; echo'] },
  { action: 'of-a-newer-kvctl', nodes: ['n2'] },
])('the step %o of a response becomes no command', (step) => {
  const body = { error: 'not_open', message: 'no leader; do this', definite: true, detail: {}, finding: 'no leader', next: [[step]] };
  expect(received(body)).toMatchObject({ message: body.message, next: [] });
});
