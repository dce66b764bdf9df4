import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { compareKeys, successorOfPrefix } from '../../../../src/store/node/store/key-order.ts';
import { ODD_KEYS } from './model.ts';

const text = fc.oneof(
  fc.string({ unit: fc.constantFrom(...'\0ab\x7f\x80\uD7FF\uE000\uFF01\uFFFF\u{10000}\u{1F600}\u{10FFFF}'), maxLength: 4 }),
  fc.constantFrom(...ODD_KEYS),
);

function compareBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

test('keys compare as their UTF-8 bytes do', async () => {
  await fc.assert(
    fc.property(text, text, (a, b) => {
      expect(Math.sign(compareKeys(a, b))).toBe(compareBytes(a, b));
    }),
    { numRuns: 300 },
  );
  expect('\u{1F600}' < '\uFF01').toBe(true);
  expect(compareKeys('\u{1F600}', '\uFF01')).toBeGreaterThan(0);
});

test('the successor of a prefix is above all that begin with it and not above anything else', async () => {
  await fc.assert(
    fc.property(text, text, text, (prefix, rest, other) => {
      const end = successorOfPrefix(prefix);
      if (end === null) {
        expect([...prefix].every((char) => char === '\u{10FFFF}')).toBe(true);
        return;
      }
      expect(compareBytes(prefix + rest, end)).toBeLessThan(0);
      const isBetween = compareBytes(prefix, other) <= 0 && compareBytes(other, end) < 0;
      expect(isBetween).toBe(other.startsWith(prefix));
    }),
    { numRuns: 300 },
  );
  expect(successorOfPrefix('\uD7FF')).toBe('\uE000');
  expect(successorOfPrefix('a\u{10FFFF}')).toBe('b');
  expect(successorOfPrefix('')).toBeNull();
});
