// Checks how much of a node's log a run folder keeps.
import { expect, test } from 'vitest';
import { lastLinesWithin } from '../../../src/bench/run-folder/writer.ts';

test('the last lines are kept, whole, up to the bound in bytes', () => {
  const lines = ['first', 'zwölf', 'last'];
  // The lines have 5 and 7 bytes with their line feeds, because ö takes two.
  expect([100, 18, 17, 12, 11, 5, 4, 0].map((most) => lastLinesWithin(lines, most))).toEqual([
    ...['first\nzwölf\nlast\n', 'first\nzwölf\nlast\n', 'zwölf\nlast\n', 'zwölf\nlast\n'],
    ...['last\n', 'last\n', '', ''],
  ]);
  expect(lastLinesWithin([], 10)).toBe('');
});
