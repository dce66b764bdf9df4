import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Numbered } from '../../src/lib/numbered.ts';

/** What is done next: a value gets the next number, a larger one, or one that may have come before; or one of the last numbers is taken. */
const what = fc.constantFrom('next', 'next', 'next', 'later', 'earlier', 'take', 'take', 'take');
const steps = fc.array(fc.record({ what, by: fc.nat(70) }), { maxLength: 400 });

test('it holds what a Map holds, in the order of the numbers', async () => {
  await fc.assert(
    fc.property(steps, (todo) => {
      const [numbered, map] = [new Numbered<string>(), new Map<number, string>()];
      let newest = 0;
      for (const [index, { what, by }] of todo.entries()) {
        const number = what === 'next' ? newest + 1 : what === 'later' ? newest + 1 + by : Math.max(0, newest - by);
        newest = Math.max(newest, number);
        if (what === 'take') {
          expect(numbered.take(number)).toBe(map.get(number));
          map.delete(number);
        } else {
          numbered.set(number, `${index}`);
          map.set(number, `${index}`);
        }
        const inOrder = [...map].sort(([a], [b]) => a - b);
        expect(numbered.get(number)).toBe(map.get(number));
        expect([numbered.size, numbered.first, [...numbered.values()]]).toEqual([
          map.size,
          inOrder[0]?.[0],
          inOrder.map(([, value]) => value),
        ]);
      }
    }),
    { numRuns: 300 },
  );
});

test('one entry that stays does not keep the room of those that come and go', () => {
  const numbered = new Numbered<string>();
  for (let number = 1; number <= 100_000; number++) {
    numbered.set(number, 'value');
    if (number > 1) numbered.take(number);
  }
  expect([...numbered.values()]).toEqual(['value']);
  expect([numbered.first, numbered.get(1), numbered.get(100_000)]).toEqual([1, 'value', undefined]);
});
