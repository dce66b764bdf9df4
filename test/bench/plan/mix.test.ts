import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RequestMix, valueTextOf } from '../../../src/bench/plan/mix.ts';
import { Prng } from '../../../src/lib/prng.ts';

const spec = { label: 'q3', keys: 10, valueBytes: 16, readShare: 0.25 };

test('request i is the same in whatever order requests are made', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.uniqueArray(fc.nat(500), { minLength: 2 }), (seed, indexes) => {
      const forwards = new RequestMix(spec, new Prng(seed));
      const backwards = new RequestMix(spec, new Prng(seed));
      const expected = new Map(indexes.map((index) => [index, forwards.at(index)]));
      for (const index of indexes.toReversed()) expect(backwards.at(index)).toEqual(expected.get(index));
    }),
  );
});

test('another read share leaves the keys of the writes as they were', () => {
  const [few, many] = [0.1, 0.9].map((readShare) => new RequestMix({ ...spec, readShare }, new Prng(1))) as [RequestMix, RequestMix];
  for (let i = 0; i < 100; i++) if (many.isWrite(i)) expect(few.at(i).key).toBe(many.at(i).key);
});

test('reads make up their share, within chance', () => {
  for (const readShare of [0, 0.25, 1]) {
    const mix = new RequestMix({ ...spec, readShare }, new Prng(2));
    const reads = Array.from({ length: 10_000 }, (_, i) => mix.at(i)).filter((request) => request.op === 'get').length;
    // The seed is fixed. Four standard errors of a quarter of 10,000 are 173.
    expect(Math.abs(reads - readShare * 10_000)).toBeLessThan(readShare === 0.25 ? 173 : 1);
  }
});

test('a value is a JSON string of the asked size', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.nat(200), (index, bytes) => {
      const text = valueTextOf('q3', index, bytes);
      expect(text).toHaveLength(bytes + 2);
      expect(JSON.stringify(JSON.parse(text))).toBe(text);
    }),
  );
});

test('values differ from request to request and from load to load', () => {
  const values = new Set<string>();
  for (const label of ['q1', 'q2', 'warmup-q1']) for (let i = 0; i < 2000; i++) values.add(valueTextOf(label, i, 16));
  expect(values.size).toBe(3 * 2000);
  expect(valueTextOf('q3', 35, 8)).toBe('"----q3.z"');
  expect(valueTextOf('warmup-q3', 35, 4)).toBe('"q3.z"');
});
