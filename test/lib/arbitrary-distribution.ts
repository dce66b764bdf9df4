/** Generates distributions of every kind that parseDistribution accepts, with times in whole microseconds up to 10 s. */
import * as fc from 'fast-check';
import type { Distribution } from '../../src/lib/distribution.ts';

const delay = fc.integer({ min: 0, max: 10_000_000 }).map((us) => us / 1000);
const positive = fc.integer({ min: 10, max: 10_000_000 }).map((us) => us / 1000);

const ofKind: { readonly [Kind in Distribution['kind']]: fc.Arbitrary<Extract<Distribution, { kind: Kind }>> } = {
  uniform: fc.tuple(delay, delay).map(([a, b]) => ({ kind: 'uniform', min: Math.min(a, b), max: Math.max(a, b) })),
  constant: delay.map((value) => ({ kind: 'constant', value })),
  normal: fc.tuple(delay, positive).map(([mean, sd]) => ({ kind: 'normal', mean, sd })),
  lognormal: fc
    .tuple(positive, fc.double({ min: 0.05, max: 2, noNaN: true }))
    .map(([median, sigma]) => ({ kind: 'lognormal', median, sigma })),
  exponential: positive.map((mean) => ({ kind: 'exponential', mean })),
  pareto: fc.tuple(positive, fc.double({ min: 1.1, max: 20, noNaN: true })).map(([min, alpha]) => ({ kind: 'pareto', min, alpha })),
};

export const distributions: fc.Arbitrary<Distribution> = fc.oneof(...Object.values(ofKind));
