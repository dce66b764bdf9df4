// A gate must never become greener when its subject gets worse.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { exitCodeOfLimits, judgeLimit, parseLimit } from '../../../src/bench/analysis/compare/limits.ts';
import { type ComparedRowData, compareRuns, type MetricComparison, rowsOfSamples } from '../../../src/bench/analysis/compare/runs.ts';
import { lowerEndOfSeries } from '../../../src/bench/analysis/compare/timeouts.ts';
import { withLoads } from '../../../src/bench/analysis/loads.ts';
import { type Caveat, reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import { judgeRow } from '../../../src/bench/analysis/rows/row-reliability.ts';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { comparisonSentence, comparisonTable } from '../../../src/bench/report/comparison.ts';
import { markdownTable } from '../../../src/bench/report/formats/markdown.ts';
import { exitCodeOf } from '../../../src/bench/run-experiment.ts';
import { orUsage } from '../../../src/cli/options/parsers.ts';
import { latencyOf, type Sample } from '../../../src/store/client/sample.ts';
import type { Lab } from '../report/bench-fixture.ts';
import { makeBenchRun } from '../report/run-fixture.ts';

const ROW = 'quorum=1';

interface Worsening {
  /** Longer delays add this time to every write. */
  readonly addedMs?: number;
  /** So many of the slowest writes time out. */
  readonly timeouts?: number;
  /** How much longer than the slowest write the timeouts wait. */
  readonly extraWaitMs?: number;
}

function runOf(lab: Lab, { addedMs = 0, timeouts = 0, extraWaitMs = 0 }: Worsening = {}): ComparedRowData[] {
  const { result, samples } = makeBenchRun({ quorums: [1], followers: 2, timeoutMs: 60_000, ...lab });
  const slower = samples.map((each): Sample => ({ ...each, endMs: each.endMs + addedMs, floorMs: (each.floorMs ?? 0) + addedMs }));
  const slowest = slower.toSorted((x, y) => latencyOf(y) - latencyOf(x)).slice(0, timeouts);
  const waitMs = Math.max(...slower.map(latencyOf)) + extraWaitMs;
  const failure = { ok: false, status: 503, error: 'quorum_not_met', version: null, floorMs: null };
  const worsened = slower.map((each) => (slowest.includes(each) ? { ...each, ...failure, endMs: each.intendedMs + waitMs } : each));
  const loads = withLoads(result).loads.map((load) => {
    const counted = { ...load.lastRow, fails: slowest.length, successes: samples.length - slowest.length };
    return { ...load, rows: [{ ...counted, ...judgeRow(counted) }] as const };
  });
  return rowsOfSamples(new Map([[ROW, worsened]]), loads);
}

function verdictOf(limit: string, changes: readonly MetricComparison[]): string | undefined {
  return judgeLimit(orUsage(parseLimit(limit)), changes)[0]?.verdict;
}

const COMPARISON = fc.record({
  writes: fc.constantFrom(20, 100, 150),
  runs: fc.constantFrom(1, 1, 2, 3),
  delayOfB: fc.constantFrom('100-500', '110-550', '300-900', '1000-4000'),
  seed: fc.integer({ min: 1, max: 1000 }),
  isSameSeed: fc.boolean(),
  isBusy: fc.boolean(),
});
const WORSENING = fc.record({
  addedMs: fc.constantFrom(0, 0, 1, 500),
  timeouts: fc.constantFrom(0, 1, 1, 2, 3, 10, 19, 150),
  extraWaitMs: fc.constantFrom(0, 100, 5000),
});

test('longer delays, and timeouts in place of the slowest writes, never turn a broken limit into a pass', async () => {
  let broken = 0;
  const law = fc.property(COMPARISON, fc.array(WORSENING, { minLength: 3, maxLength: 3 }), (comparison, worsenings) => {
    const { writes, runs, delayOfB, seed, isSameSeed, isBusy } = comparison;
    const numbers = Array.from({ length: runs }, (_, run) => run);
    const a = numbers.map((run) => runOf({ writes, delay: '100-500', seed: seed + run }));
    const override = () => ({ others_busy: isBusy ? 0.9 : 0 });
    const labOfB = (run: number): Lab => ({ writes, delay: delayOfB, seed: seed + run + (isSameSeed ? 0 : 5000), override });
    const addedMs = worsenings[0]?.addedMs ?? 0;
    const compareWith = (runsOfB: ComparedRowData[][]) => compareRuns(a, runsOfB, 0.01);
    const before = compareWith(numbers.map((run) => runOf(labOfB(run))));
    const after = compareWith(numbers.map((run) => runOf(labOfB(run), { ...worsenings[run], addedMs })));
    for (const { figure, unit, at_least: atLeast } of before) {
      if (unit !== 'ms' || atLeast === null || atLeast < 1) continue;
      // The highest limit that is broken, apart from rounding.
      const limit = `${figure} > ${(0.99 * atLeast).toFixed(2)}ms`;
      expect(verdictOf(limit, before), limit).toBe('failed');
      // Timeouts cost unpaired series some degrees of freedom, so the limit can become undecided. It still fails the command.
      const expected = runs > 1 && !isSameSeed ? { fails: true } : { fails: true, verdict: 'failed' };
      expect(judgeLimit(orUsage(parseLimit(limit)), after)[0], limit).toMatchObject(expected);
      broken += 1;
    }
  });
  await fc.assert(law, { numRuns: 100 });
  expect(broken).toBeGreaterThan(100);
});

const FAST = runOf({ delay: '100-500' });

test('three timeouts among 100 slow writes break a limit on p(99), and the table says how', () => {
  const changes = compareRuns([FAST], [runOf({ delay: '1000-5600' }, { timeouts: 3 })], 0.01);
  expect(verdictOf('p(99) > 10%', changes)).toBe('failed');
  expect(markdownTable(comparisonTable(changes, []), true)).toMatch(/p\(99\) ms .*\| at least \+\d+ \| worse .*time that failed writes/s);
});

test('a run whose successful writes are faster is slower if many others time out', () => {
  const changes = compareRuns([FAST], [runOf({ delay: '100-500' }, { timeouts: 50, extraWaitMs: 4500 })], 0.01);
  expect(changes[0]).toMatchObject({ figure: 'mean', verdict: 'worse', change: expect.toSatisfy((ms: number) => ms < 0) });
  expect(comparisonSentence(changes)).toMatch(/run b is slower by at least [12]\.\d+ s on average/);
});

test('one timeout, which may be chance, leaves a limit on the mean undecided, and not met', () => {
  const changes = compareRuns([FAST], [runOf({ delay: '100-500' }, { timeouts: 1, extraWaitMs: 4500 })], 0.01);
  expect(verdictOf('mean > 10%', changes)).toBe('undecided');
});

test.each([1, 3, 30])('a run with %i timeouts is not worse than itself', (timeouts) => {
  const run = runOf({ delay: '100-500' }, { timeouts, extraWaitMs: 4500 });
  expect(compareRuns([run], [run], 0.01).filter(({ verdict }) => verdict === 'worse')).toEqual([]);
});

test('timeouts of run a leave its mean open, but not its median', () => {
  const changes = compareRuns([runOf({ delay: '100-500' }, { timeouts: 3 })], [runOf({ delay: '1000-4000' })], 0.01);
  const verdicts = ['mean', 'p(50)', 'p(99)'].map((figure) => verdictOf(`${figure} > 10%`, changes));
  expect(verdicts).toEqual(['undecided', 'failed', 'undecided']);
});

const OTHER_SETTINGS: readonly Caveat[] = [
  { code: 'quorum_changed', from: 1, to: 0 },
  { code: 'quorum_unconfirmed' },
  { code: 'network_changed' },
];
const OTHER_NODES = (['followers_left', 'followers_returned', 'leader_changed'] as const).map((code): Caveat => ({ code, nodes: ['n3'] }));
const DISTURBANCES: readonly Caveat[] = [{ code: 'machine_busy' }, { code: 'short_delays' }, { code: 'generator_stalled' }];

/** Returns the exit code of a run that meets these limits. */
function exitCodeWith(caveats: readonly Caveat[], limits: readonly string[], { failShare = 0, isScenario = false } = {}): number {
  const { result } = makeBenchRun({ quorums: [1], writes: 20, failShare: () => failShare, override: () => reliabilityOf(caveats) });
  const expectations = limits.map((threshold) => ({ step: ROW, threshold, got: 1, is_met: true }));
  const accepted = { failures: isScenario, inconclusive: false };
  return exitCodeOf(conclude({ ...result, expectations }, { isInterrupted: false, error: null }, accepted), null);
}

test('no limit of `bench` accepts a row that was measured at another quorum or network', async () => {
  const caveats = fc
    .tuple(fc.constantFrom(...OTHER_SETTINGS), fc.subarray([...OTHER_NODES, ...DISTURBANCES]))
    .chain(([changed, others]) => fc.shuffledSubarray([changed, ...others], { minLength: others.length + 1 }));
  const limits = fc.subarray(['mean<900', 'p(95)<9000', 'rate>1', 'failed<50', 'ok>0', 'lost==0', 'n==20', 'parity==match']);
  const run = fc.record({ failShare: fc.constantFrom(0, 0.3) });
  await fc.assert(fc.property(caveats, limits, run, (changed, met, options) => exitCodeWith(changed, met, options) !== 0));
});

test.each<[string, number]>([
  ['mean<900', 5],
  ['reads_p95<900', 5],
  ['rate>1', 5],
  ['failed==0', 0],
  ['parity!=mismatch', 0],
])('after a change of the nodes, the limit %s gives %i; a disturbance is accepted', (limit, code) => {
  for (const changed of OTHER_NODES) expect(exitCodeWith([...DISTURBANCES, changed], [limit])).toBe(code);
  expect(exitCodeWith(DISTURBANCES, [limit])).toBe(0);
});

test('a timeout that hardly changes a run does not narrow the interval of two series of different lengths', () => {
  const means = Array.from({ length: 10 }, (_, run) => 150 + run / 10);
  const lowerEnd = (addedMs: number): number => {
    const ranges = means.map((mean, run) => ({ ofSuccesses: mean, withTimeouts: mean + (run === 0 ? addedMs : 0) }));
    return lowerEndOfSeries([80, 120], ranges, false);
  };
  expect(lowerEnd(0)).toBeCloseTo(-204, 0);
  expect(lowerEnd(0.01)).toBeLessThan(lowerEnd(0) + 0.01);
});

test('an undecided limit of --fail-on does not pass if only the writes that timed out exceed it', () => {
  const lab = { delay: '100', writes: 100 };
  const changes = compareRuns([runOf(lab)], [runOf(lab, { timeouts: 1, extraWaitMs: 5_000 })], 0.01);
  const results = judgeLimit(orUsage(parseLimit('mean>10%')), changes);
  expect(results).toMatchObject([{ verdict: 'undecided', fails: true }]);
  expect(results[0]?.change.change).toBeCloseTo(0, 0);
  expect(exitCodeOfLimits(results, true)).toBe(5);
});
