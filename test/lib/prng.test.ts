import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Prng } from '../../src/lib/prng.ts';

const seeds = fc.integer({ min: 0, max: Number.MAX_SAFE_INTEGER });

function draw(prng: Prng, count: number): number[] {
  return Array.from({ length: count }, () => prng.next());
}

/** The published algorithm sfc32, with big integers modulo 2^32 instead of 32-bit operators. */
function* slowSfc32(seed: number): Generator<number, never> {
  const word = 2n ** 32n;
  let a = BigInt(seed) % word;
  let b = BigInt(seed) / word;
  let c = 0n;
  let counter = 1n;
  const step = () => {
    const output = (a + b + counter) % word;
    counter = (counter + 1n) % word;
    a = b ^ (b >> 9n);
    b = (c + (c << 3n)) % word;
    c = ((((c << 21n) % word) | (c >> 11n)) + output) % word;
    return output;
  };
  for (let i = 0; i < 15; i++) step();
  while (true) {
    const upper = step() >> 5n;
    const lower = step() >> 6n;
    yield Number(upper * 2n ** 26n + lower) / 2 ** 53;
  }
}

test('draws are those of sfc32, computed with big integers', async () => {
  await fc.assert(
    fc.property(seeds, (seed) => {
      const slow = slowSfc32(seed);
      expect(draw(new Prng(seed), 20)).toEqual(Array.from({ length: 20 }, () => slow.next().value));
    }),
  );
});

test('golden values: a seed written down today gives the same run forever', () => {
  expect(draw(new Prng(0), 2)).toEqual([0.9817317219131122, 0.5801159137713449]);
  expect(draw(new Prng(42), 2)).toEqual([0.7010580966032915, 0.3602520223017406]);
  expect(draw(new Prng(42).fork('n2'), 2)).toEqual([0.817671400240811, 0.9082953101018639]);
  expect(draw(new Prng(Number.MAX_SAFE_INTEGER).fork('n2').fork('delay'), 2)).toEqual([0.6156574990722188, 0.9671084560166584]);
});

test('a substream does not depend on what was drawn before, nor on other substreams', async () => {
  await fc.assert(
    fc.property(seeds, fc.string(), fc.string(), fc.nat(50), (seed, name, other, drawn) => {
      const untouched = draw(new Prng(seed).fork(name), 5);
      const used = new Prng(seed);
      draw(used, drawn);
      draw(used.fork(other), drawn);
      expect(draw(used.fork(name), 5)).toEqual(untouched);
    }),
  );
});

test('different names and different seeds give different substreams', () => {
  const firsts = new Set<number>();
  for (let seed = 0; seed < 200; seed++) {
    for (let i = 0; i < 50; i++) firsts.add(new Prng(seed).fork(`n${i}`).next());
  }
  expect(firsts.size).toBe(200 * 50);
});

test('int stays below its bound, takes one draw and reaches every value', () => {
  const prng = new Prng(3);
  const twin = new Prng(3);
  const seen = new Set<number>();
  for (let i = 0; i < 1000; i++) {
    const value = prng.int(7);
    expect(value).toBe(Math.floor(twin.next() * 7));
    seen.add(value);
  }
  expect([...seen].sort()).toEqual([0, 1, 2, 3, 4, 5, 6]);
  expect(() => prng.int(0)).toThrow('bound');
});

test('a seed that is not an integer from 0 to 2^53 - 1 is a bug of the caller', () => {
  for (const seed of [-1, 0.5, Number.NaN, 2 ** 53]) expect(() => new Prng(seed)).toThrow('seed');
});
