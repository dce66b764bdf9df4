/** Linearizability of small histories, for which every order can be tried. linearizability.slow.test.ts has more and longer ones. */
import { expect, test } from 'vitest';
import { Prng } from '../../src/lib/prng.ts';
import { ALL, interleavings, randomHistory, tuples, verdictOf } from './histories.ts';

test('of all histories of one or two operations, the search and the zones say what trying every order says', () => {
  const counts = { ok: 0, violation: 0 };
  for (const length of [1, 2]) {
    for (const kinds of tuples(ALL, length)) for (const operations of interleavings(kinds)) counts[verdictOf(operations)] += 1;
  }
  expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(100);
});

test('of random histories of seven operations, too', () => {
  const random = new Prng(1);
  const counts = { ok: 0, violation: 0 };
  for (let i = 0; i < 900; i++) {
    const shape = { operations: 7, clients: 3, reads: 0.5, unknown: 0.3, wrong: 0.5 };
    // The zones judge only histories without cas, and whose values are written once.
    const others = i % 3 === 0 ? { cas: 0.2, deletes: 0.1, values: 1 + (i % 4) } : {};
    counts[verdictOf(randomHistory({ ...shape, ...others }, random))] += 1;
  }
  expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(50);
});
