import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { typedValueText } from '../../../src/cli/write/typed-value.ts';
import { storedText } from '../../../src/store/api/value.ts';

/** Returns the value as a node stores it. */
function stored(typed: string): unknown {
  return JSON.parse(storedText(JSON.parse(typedValueText(typed)), Number.POSITIVE_INFINITY));
}

test.each<[string, unknown]>([
  ['3.1', 3.1],
  ['3.10', '3.10'],
  ['7e10', '7e10'],
  ['-0', '-0'],
  ['1e400', '1e400'],
  ['12345678901234567890', '12345678901234567890'],
  ['true', true],
  [' true', ' true'],
  ['null', null],
  ['"12"', '12'],
  ['[1.50]', [1.5]],
])('put stores %j as %j', (typed, value) => {
  expect(stored(typed)).toEqual(value);
});

test('a value without brackets or quotes prints as it was typed', async () => {
  const parts = fc.constantFrom(...'0 1 7 9007199254740993 . e E + - true null x'.split(' '), ' ', '\n');
  const texts = fc.oneof(fc.string({ unit: parts, maxLength: 5 }), fc.double().map(String));
  await fc.assert(
    fc.property(texts, (typed) => String(stored(typed)) === typed),
    { seed: 1, numRuns: 2_000 },
  );
});
