import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkDelays, formatDelays, parseDelays } from '../../src/lib/delay-plan.ts';
import { distributions } from './arbitrary-distribution.ts';

test('one delay stands for all nodes', () => {
  expect(parseDelays('0-1000')).toEqual({ ok: true, value: { all: { kind: 'uniform', min: 0, max: 1000 }, perNode: new Map() } });
});

test('nodes have delays of their own, behind one for the rest or without it; a comma of a distribution begins no entry', () => {
  const n3 = { kind: 'lognormal', median: 20, sigma: 0.5 };
  expect(parseDelays('n2=5-10, n3=lognormal:20,0.5')).toEqual({
    ok: true,
    value: {
      all: null,
      perNode: new Map<string, unknown>([
        ['n2', { kind: 'uniform', min: 5, max: 10 }],
        ['n3', n3],
      ]),
    },
  });
  expect(parseDelays('normal:50,10,n3=lognormal:20,0.5')).toEqual({
    ok: true,
    value: { all: { kind: 'normal', mean: 50, sd: 10 }, perNode: new Map([['n3', n3]]) },
  });
});

test.each(['', ',', '0-10,', '0-10,50', 'n2=5,n2=6', '=5', 'n2=', 'n2', 'a b=5', 'n2=5,50'])('"%s" is refused', (text) => {
  const parsed = parseDelays(text);
  expect(parsed.ok).toBe(false);
  if (!parsed.ok) expect(parsed.message).toMatch(/^expected .* (got|two)/);
});

test.each([
  ['n2=5;n3=50', 'n2=5,n3=50'],
  ['0-1000; n3=50', '0-1000,n3=50'],
  ['n3=50;0-1000', '0-1000,n2=5,n3=50'],
])('semicolons, at which a shell ends the command, are refused with what to type: %s', (text, instead) => {
  expect(parseDelays(text)).toEqual({ ok: false, message: `expected commas between delays, like ${instead}, got "${text}"` });
});

test('a plan without a delay for some follower is refused with a text that has one', () => {
  const parsed = parseDelays('n2=5,n3=50');
  if (!parsed.ok) throw new Error(parsed.message);
  expect(checkDelays(parsed.value, ['n2', 'n3'])).toEqual(parsed);
  expect(checkDelays(parsed.value, ['n2', 'n3', 'n4'])).toEqual({
    ok: false,
    message: 'expected a delay for every follower, got none for n4: begin with one for all, like 0-1000,n2=5,n3=50',
  });
});

test('a formatted plan parses to itself', async () => {
  const plans = fc.record({
    all: fc.option(distributions),
    perNode: fc.array(fc.tuple(fc.stringMatching(/^n[1-9]\d?$/), distributions)).map((pairs) => new Map(pairs)),
  });
  await fc.assert(
    fc.property(plans, (plan) => {
      fc.pre(plan.all !== null || plan.perNode.size > 0);
      expect(parseDelays(formatDelays(plan))).toEqual({ ok: true, value: plan });
    }),
  );
});
