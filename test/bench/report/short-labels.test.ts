import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { shortLabels } from '../../../src/bench/report/charts/short-labels.ts';

test('long labels lose what they share, and keep their noun, their difference and their unit', () => {
  const labels = [40, 90].map((ms) => `delay n2=10,n3=10,n4=10,n5=10,n6=${ms} ms`);
  expect(shortLabels([...labels, 'delay 5 ms'], 26)).toEqual(['delay …n5=10,n6=40 ms', 'delay …n5=10,n6=90 ms', 'delay 5 ms']);
});

test('a label without a similar one loses its end', () => {
  expect(shortLabels(['abcdefghij', 'klmnopqrst'], 5)).toEqual(['abcd…', 'klmn…']);
});

test('different texts get different labels', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', ',', ' '), maxLength: 14, size: 'max' });
  await fc.assert(
    fc.property(fc.uniqueArray(text, { maxLength: 8 }), (texts) => {
      expect(new Set(shortLabels(texts, 6)).size).toBe(texts.length);
    }),
  );
});
