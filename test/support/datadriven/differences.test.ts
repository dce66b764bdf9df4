import { expect, test } from 'vitest';
import { differences, wholeOnce } from './differences.ts';

const textOf = (letters: string): string => [...letters].join('\n');

test.each([
  ['abc', 'abc', []],
  ['abc', 'axc', ['  a', '- b', '+ x']],
  ['abc', 'xabcy', ['+ x', '  c', '+ y']],
  ['abc', 'ab', ['  b', '- c']],
  ['abcdef', 'af', ['  a', '- b', '- … and the next 3 lines']],
])('the lines %s differ from %s by %j', (before, after, shown) => {
  expect(differences(textOf(before), textOf(after))).toEqual(shown);
});

test('only the first output of each layout is whole', () => {
  const show = wholeOnce();
  expect([show('table', 'a\nb'), show('chart', 'a\nb'), show('table', 'a\nc')]).toEqual([
    'a\nb',
    'a\nb',
    '(compared with the first table)\n  a\n- b\n+ c',
  ]);
});
