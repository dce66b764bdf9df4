import { expect, test } from 'vitest';
import { parseMapping } from '../../../../../src/extensions/programs/labs/api/mapping-file.ts';
import { findComposeNodes } from '../../../../../src/extensions/programs/labs/compose/services.ts';
import { settingsOf, variablesOf, withBounds } from '../../../../../src/extensions/programs/labs/compose/settings.ts';
import { MS_OF } from '../../../../../src/extensions/programs/labs/compose/variable-names.ts';
import { composeDraft } from '../../../../../src/extensions/programs/labs/submission/draft.ts';
import { fileSettingsOf } from '../../../../../src/extensions/programs/labs/submission/file-settings.ts';
import { findingsOf } from '../../../../../src/extensions/programs/labs/submission/findings.ts';

test.for<readonly [environment: object, program: string, quorum: string | undefined]>([
  [{ KV_W: 1 }, "env = (name) => process.env['KV_' + name]; env('W')", 'KV_W'],
  [{ CONFIRMATIONS: 2, FOLLOWER_COUNT: 2 }, 'env.CONFIRMATIONS, env.FOLLOWER_COUNT', 'CONFIRMATIONS'],
  [{ ACKS: 2, WORKERS: 1 }, 'env.ACKS, env.WORKERS', undefined],
  [{ W: 1 }, 'await write()', undefined],
])('the assumed quorum of a leader with %j and two followers', ([environment, text, quorum]) => {
  const services = { leader: { environment, expose: [80] }, f1: {}, f2: {} };
  const { settings } = findingsOf({ directory: '.', mapping: null, nodes: findComposeNodes(services) }, services, [
    { name: 'app.js', text },
  ]);
  expect(settings.quorum?.name).toBe(quorum);
  expect(settings.guessed).toEqual(quorum === undefined ? [] : [quorum]);
});

test('a saved draft does not turn assumptions into facts', () => {
  const node = { image: 'store', expose: [80], environment: { HEAD: 'n1', ACKS: 1 } };
  const services = { n1: node, n2: node };
  const known = { directory: '.', mapping: null, nodes: findComposeNodes(services) };
  const draft = composeDraft(findingsOf(known, services, [{ name: 'app.js', text: 'env.ACKS' }]));
  expect(draft).toMatch(/# leader: n1.*# quorum: ACKS/s);
  expect(parseMapping(draft)).toEqual({ ok: true, value: {} });
});

test.for(['-', ', ', '..'])('a range with "%s" in one variable is read, and set in the same form', (separator) => {
  const leader = { environment: { SPAN: `50${separator}800` } };
  const settings = settingsOf(leader, [], { delay: { min: 'SPAN', max: 'SPAN' } });
  expect(fileSettingsOf(settings, variablesOf(leader))).toMatchObject({ delay: { min: 50, max: 800 }, longestDelayMs: 800 });
  expect(settings.delay && withBounds(settings.delay, 0, 150)).toEqual({ SPAN: `0${separator}150` });
});

test.for<readonly [file: Record<string, string>, set: Record<string, string>]>([
  [
    { MIN_DELAY: '50ms', MAX_DELAY: '2000ms' },
    { MIN_DELAY: '1001ms', MAX_DELAY: '1500ms' },
  ],
  [
    { MIN_DELAY: '0.05s', MAX_DELAY: '2s' },
    { MIN_DELAY: '1.001s', MAX_DELAY: '1.5s' },
  ],
  [
    { MIN_DELAY: '50ms', MAX_DELAY: '2s' },
    { MIN_DELAY: '1001ms', MAX_DELAY: '1.5s' },
  ],
  [
    { MIN_DELAY: '50', MAX_DELAY: '2000 ms' },
    { MIN_DELAY: '1001', MAX_DELAY: '1500 ms' },
  ],
  [{ SPAN: '50ms-2s' }, { SPAN: '1001ms-1.5s' }],
  [{ SPAN: '50-2000ms' }, { SPAN: '1001-1500ms' }],
])('the delays %j are read with their units, and set in the same form', ([environment, set]) => {
  const settings = settingsOf({ environment }, [], 'SPAN' in environment ? { delay: { min: 'SPAN', max: 'SPAN' } } : {});
  expect(fileSettingsOf(settings, variablesOf({ environment }))).toMatchObject({ delay: { min: 50, max: 2000 }, longestDelayMs: 2000 });
  const unitMs = MS_OF[settings.delay?.unit ?? 'ms'];
  expect(settings.delay && withBounds(settings.delay, 1001 / unitMs, 1500 / unitMs)).toEqual(set);
});

test('a delay that replaces a zero gets the unit of the other bound', () => {
  const { delay } = settingsOf({ environment: { MIN_DELAY: '0', MAX_DELAY: '1000ms' } }, [], {});
  expect(delay && withBounds(delay, 50, 150)).toEqual({ MIN_DELAY: '50ms', MAX_DELAY: '150ms' });
});
