import { homedir } from 'node:os';
import { expect, test } from 'vitest';
import { pagePort, path, share } from '../../../src/cli/options/parsers.ts';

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

test('a page gets no port that browsers block', () => {
  expect(pagePort('8080')).toBe(8_080);
  for (const port of ['6000', '6667', '10080'])
    expect(() => pagePort(port)).toThrow(`expected a port that browsers open, got ${port}, which they block`);
  expect(() => pagePort('80')).toThrow('expected a whole number from 1024 to 65535');
});
