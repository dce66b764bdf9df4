/** False alarms, power and coverage of `compare`, against simulated runs whose true change is known. */
import { expect, test } from 'vitest';
import { type LatencyDoubt, latencyDoubtOf, NO_DOUBT } from '../../../src/bench/analysis/compare/bounds.ts';
import { type ComparedRowData, compareRuns, type MetricComparison } from '../../../src/bench/analysis/compare/runs.ts';
import type { Row } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { makeBench } from '../report/bench-fixture.ts';
import { exponential, type Random, seeded, shareOf, times } from '../simulated-latencies.ts';

const ROW = makeBench({ quorums: [1] }).result.results[0]!;
const BUSY = latencyDoubtOf({ ...ROW, others_busy: 0.7 });

const delaysOf = (random: Random): number[] => times(40, () => 120 + 120 * random());
const meanChange = (a: ComparedRowData[][], b: ComparedRowData[][]): MetricComparison => compareRuns(a, b, 0.01)[0]!;

/** Each run has its own mean overhead, from 0 to `maxOverheadMs`. */
function runOf(random: Random, delays: readonly number[], maxOverheadMs: number, doubt: LatencyDoubt): ComparedRowData[] {
  const overheadMs = maxOverheadMs * random();
  const writes = delays.map((delayMs) => ({ delayMs, latencyMs: delayMs + exponential(random, overheadMs) }));
  return [{ row: 'quorum=1', writes, doubt, shares: {} }];
}

test('the load of other programs is a change in at most 1 of 20 pairs, and in many if it is ignored', () => {
  const random = seeded(7_654_321);
  const alarms = (doubt: LatencyDoubt): number =>
    shareOf(20, () => {
      const delays = delaysOf(random);
      const { verdict } = meanChange([runOf(random, delays, 30, doubt)], [runOf(random, delays, 30, doubt)]);
      return verdict === 'better' || verdict === 'worse';
    });
  expect(alarms(BUSY)).toBeLessThanOrEqual(0.05);
  expect(alarms(NO_DOUBT)).toBeGreaterThan(0.25);
});

test('delays that are 10 % longer are detected on a busy machine whose overhead is below 5 %', () => {
  const random = seeded(7_654_322);
  const power = shareOf(10, () => {
    const delays = delaysOf(random);
    const longer = delays.map((ms) => 1.1 * ms);
    return meanChange([runOf(random, delays, 9, BUSY)], [runOf(random, longer, 9, BUSY)]).verdict === 'worse';
  });
  expect(power).toBe(1);
});

test.each([
  ['the same', true],
  ['other', false],
])('the interval of two series with %s seeds contains the true change in about 95 of 100 cases', (_, isPaired) => {
  const random = seeded(7_654_323);
  const coverage = shareOf(400, () => {
    const delaysA = times(5, () => delaysOf(random));
    const delaysB = isPaired ? delaysA : times(4, () => delaysOf(random));
    const longer = delaysB.map((delays) => delays.map((ms) => ms + 18));
    const measure = (delays: readonly number[]): ComparedRowData[] => runOf(random, delays, 20, NO_DOUBT);
    const change = meanChange(delaysA.map(measure), longer.map(measure));
    return change.is_paired === isPaired && change.ci95_low! <= 18 && 18 <= change.ci95_high!;
  });
  expect(coverage).toBeGreaterThan(0.92);
  expect(coverage).toBeLessThan(0.98);
});

test('a burst of failures in one run of a series is no significant change', () => {
  const seriesOf = (...failures: number[]): ComparedRowData[][] =>
    failures.map((hits) => [{ row: 'quorum=1', writes: [], doubt: NO_DOUBT, shares: { failed: { hits, trials: 100 } } }]);
  expect(compareRuns(seriesOf(0, 0, 0), seriesOf(0, 60, 0), 0.01)).toMatchObject([{ b: 0.2, verdict: 'inconclusive' }]);
  expect(compareRuns(seriesOf(0, 0, 0), seriesOf(19, 21, 20), 0.01)).toMatchObject([{ b: 0.2, verdict: 'worse' }]);
});

const RECORDED = [{ code: 'recorded', text: 'a reason' }] as const;

test.each<[string, Partial<Row>, Partial<LatencyDoubt>]>([
  ['faults on a busy machine', { others_busy: 0.7, overhead_ms: null }, {}],
  ['a busy leader on an idle machine', { others_busy: 0, caveats: [{ code: 'leader_busy' }] }, { overheadFraction: 0.5 }],
  ['a busy leader on an unknown machine', { caveats: [{ code: 'leader_busy' }] }, { overheadFraction: 1 }],
  ['failed writes', { caveats: [{ code: 'failed_writes' }] }, { mayBeSlower: true }],
  ['a reason without a code', { caveats: RECORDED }, { mayBeSlower: true, mayBeFaster: true }],
])('a row with %s has the range that the manual states', (_, row, doubt) => {
  expect(latencyDoubtOf({ ...ROW, ...row })).toEqual({ ...NO_DOUBT, ...doubt });
});
