/** How often equal runs count as different. golden/compare-runs has what is said of others. */
import { expect, test } from 'vitest';
import { NO_DOUBT } from '../../../src/bench/analysis/compare/bounds.ts';
import { type ComparedRowData, compareRuns, type MetricComparison } from '../../../src/bench/analysis/compare/runs.ts';
import { Prng } from '../../../src/lib/prng.ts';

/** The delays that writes with a quorum of 3 wait for: the third of five between 0 and 1000 ms. */
const delays = (writes: number, prng: Prng): number[] =>
  Array.from({ length: writes }, () => Array.from({ length: 5 }, () => prng.next() * 1000).sort((x, y) => x - y)[2]!);
/** A run in which every write takes its delay, `slowerMs` and a random cost of 2 ms on average; three of a hundred fail. */
const runOf = (waits: readonly number[], prng: Prng, slowerMs = 0): ComparedRowData[] => {
  const writes = waits.map((delayMs) => ({ delayMs, latencyMs: delayMs + slowerMs - 2 * Math.log(1 - prng.next()) }));
  return [
    {
      row: 'quorum=3',
      writes,
      doubt: NO_DOUBT,
      shares: { failed: { hits: waits.filter(() => prng.next() < 0.03).length, trials: waits.length } },
    },
  ];
};
const figureOf = (changes: readonly MetricComparison[], name: string): MetricComparison => changes.find(({ figure }) => figure === name)!;

test.each([
  ['the same', true],
  ['other', false],
])('a hundred pairs of equal runs with %s delays are hardly ever better or worse (seed 7)', (_, isPaired) => {
  const prng = new Prng(7);
  const found = Array.from({ length: 100 }, () => {
    const waits = delays(100, prng);
    return compareRuns([runOf(waits, prng)], [runOf(isPaired ? waits : delays(100, prng), prng)], 0.01);
  });
  for (const figure of ['mean', 'p(50)', 'p(95)', 'p(99)', 'failed']) {
    const wrong = found.filter((changes) => ['better', 'worse'].includes(figureOf(changes, figure).verdict)).length;
    expect(wrong, figure).toBeLessThanOrEqual(isPaired && figure !== 'failed' ? 0 : 5);
  }
});

test('equal runs that a machine slowed at other moments are hardly ever better or worse (seed 7)', () => {
  const prng = new Prng(7);
  const found = Array.from({ length: 40 }, () => {
    const [a, b] = [0, 1].map(() => {
      let slowMs = 0;
      // What slows a write goes on for about ten of them.
      const writes = Array.from({ length: 1_000 }, () => {
        if (prng.next() < 0.1) slowMs = prng.next() < 0.3 ? 50 * prng.next() : 0;
        return { delayMs: null, latencyMs: 10 + slowMs + prng.next() };
      });
      return [{ row: 'quorum=1', writes, doubt: NO_DOUBT, shares: {} }];
    });
    return compareRuns([a!], [b!], 0.01);
  });
  for (const figure of ['mean', 'p(50)', 'p(95)', 'p(99)']) {
    const wrong = found.filter((changes) => ['better', 'worse'].includes(figureOf(changes, figure).verdict)).length;
    expect(wrong, figure).toBeLessThanOrEqual(4);
  }
});
