import { homedir } from 'node:os';
import { expect, test } from 'vitest';
import { path, share } from '../../../src/cli/options/parsers.ts';

test.each([
  ['0.1', 0.1],
  ['.5', 0.5],
  ['10%', 0.1],
  ['100 %', 1],
])('the share %s is %d', (text, value) => {
  expect(share(text)).toBe(value);
});

test.each(['', '%', '1.1', '101%', '0,5', '-1'])('%j is not a fraction', (text) => {
  expect(() => share(text)).toThrow('expected a fraction from 0 to 1');
});

test('a path may begin with ~, which a shell leaves as it is behind an equals sign', () => {
  expect(['~/x', '~', '~x', './~/x', 'x~/'].map(path)).toEqual([`${homedir()}/x`, homedir(), '~x', './~/x', 'x~/']);
});
