/** Whole files that are odd. plays/mistakes.txt has single lines. */
import { expect, test } from 'vitest';
import { loadScenario } from '../../../src/bench/scenario/loader.ts';

const SMALLEST = 'name: t\nwhy: w\nsteps:\n  - load: {}\n';

test.each<[string, string]>([
  ['with the line ends of an old Mac', SMALLEST.replaceAll('\n', '\r')],
  ['within the fence of a chat', `\`\`\`yaml\n${SMALLEST}\`\`\`\n`],
  ['in JSON', '{"name": "t", "why": "w", "steps": [{"load": {}}]}'],
])('a file %s has the defaults of everything that it leaves out', (_name, text) => {
  const scenario = { name: 't', why: 'w', target: 'local', seed: 1, cluster: {}, steps: [{ load: {} }], accept_inconclusive: false };
  expect(loadScenario(text)).toMatchObject({ ok: true, value: { scenario } });
});

const ALIASES = [...'bcdefgh'].map((name, i) => `${name}: &${name} [${Array(9).fill(`*${'abcdefg'[i]}`)}]\n`).join('');

test.each<[string, string, RegExp]>([
  ['an empty file', '', /^the file \(line 1\): expected an object, got null$/],
  ['a list', '# a list\n- kill: n2\n', /^the file \(line 2\): expected an object, got \[\{"kill":"n2"\}\]$/],
  ['a space that does not break', 'name:\u00a0t\nwhy: w\n', /^line 1: expected YAML, got: .*spaces that do not break/],
  ['a text with a colon', 'name: t\nwhy: Note: two\n', /^line 2: expected quotes around a text that contains a colon/],
  ['aliases of aliases', `a: &a [x,x,x,x,x,x,x,x,x]\n${ALIASES}`, /^expected YAML with few and known aliases, got: Excessive alias count/],
  ['brackets without end', '['.repeat(20_000), /^line 1: expected YAML, got: /],
  ['a megabyte', 'x: 1\n'.repeat(2 ** 18), /^expected a file of at most 131072 characters, got 1310720$/],
  ['fifty mistakes', `${SMALLEST}${Array.from({ length: 50 }, (_, i) => `f${i}: 1\n`).join('')}`, /^(f\d+ .*\n){20}and 30 more mistakes$/],
])('%s is refused', (_name, text, message) => {
  expect(loadScenario(text)).toEqual({ ok: false, message: expect.stringMatching(message) });
});
