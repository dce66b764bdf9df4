// Tests the one rule by which `bench` and `run` judge a met threshold on a latency that has the mark `?`.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EFFECTS } from '../../../../src/bench/analysis/compare/bounds.ts';
import { limitDirection } from '../../../../src/bench/analysis/metrics/direction.ts';
import { ROW_METRICS, rowMetric } from '../../../../src/bench/analysis/metrics/row-metrics.ts';
import { judge, parseThreshold } from '../../../../src/bench/analysis/metrics/threshold.ts';
import { type Caveat, reliabilityOf } from '../../../../src/bench/analysis/rows/caveats.ts';
import { conclude } from '../../../../src/bench/analysis/verdict/run-verdict.ts';
import { exitCodeOf } from '../../../../src/bench/run-experiment.ts';
import { orUsage } from '../../../../src/cli/options/parsers.ts';
import { makeBenchRun } from '../../report/run-fixture.ts';

const RUN = makeBenchRun({ quorums: [3] }).result;

function exitCodes(codes: readonly Caveat['code'][], thresholds: readonly string[], inconclusive = false): Record<string, number> {
  const caveats = codes.map((code) => ({ code, from: 3, to: 1, nodes: ['n2'], processors: 1 }) as Caveat);
  const sweeps = RUN.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map((row) => ({ ...row, ...reliabilityOf(caveats) })) }));
  const expectations = thresholds.map((threshold) => ({ step: 'quorum=3', threshold, got: 10, is_met: true }));
  const ending = { isInterrupted: codes.includes('interrupted'), error: null };
  const codeOf = (failures: boolean): number =>
    exitCodeOf(conclude({ ...RUN, sweeps, expectations }, ending, { failures, inconclusive: failures && inconclusive }), null);
  return { bench: codeOf(false), run: codeOf(true) };
}

const THRESHOLDS = ['mean<5000', 'mean>3', 'mean-model<50', 'abs(mean-model)<50'];
const ONLY_RAISES = [0, 5, 0, 5];
const ALSO_LOWERS = [5, 5, 5, 5];

/** Null stands for a cause that this rule does not judge. */
const EXIT_CODES: Readonly<Record<Caveat['code'], readonly number[] | null>> = {
  machine_busy: ONLY_RAISES,
  generator_stalled: ONLY_RAISES,
  throttled: ONLY_RAISES,
  above_curve: ONLY_RAISES,
  slow_disk: ONLY_RAISES,
  short_delays: ONLY_RAISES,
  generator_busy: ONLY_RAISES,
  leader_busy: ONLY_RAISES,
  quorum_unconfirmed: ALSO_LOWERS,
  quorum_changed: ALSO_LOWERS,
  network_changed: ALSO_LOWERS,
  followers_returned: ALSO_LOWERS,
  followers_left: ALSO_LOWERS,
  leader_changed: ALSO_LOWERS,
  no_writes: ALSO_LOWERS,
  interrupted: [105, 105, 105, 105],
  failed_writes: null,
  dropped_requests: null,
  // Only a scenario plans faults, and only a migration makes the last one.
  late_fault: null,
  recorded: null,
};

test.each((Object.keys(EFFECTS) as Caveat['code'][]).filter((code) => EXIT_CODES[code] !== null))(
  'with %s, an upper limit, a lower limit and two formulas each give one exit code in both commands',
  (code) => {
    const found = THRESHOLDS.map((threshold) => exitCodes([code], [threshold]));
    expect(found).toEqual(EXIT_CODES[code]?.map((each) => ({ bench: each, run: each })));
  },
);

test.each<[Caveat['code'][], string[], number, number]>([
  [['machine_busy', 'followers_left'], ['mean<5000'], 5, 5],
  [['machine_busy'], ['mean<5000', 'p(95)>3'], 5, 5],
  // A busy machine lowers the rate, which helps this formula.
  [['machine_busy'], ['mean*rate<5000'], 5, 5],
  [['machine_busy'], ['mean/rate<5000'], 0, 0],
  [['machine_busy'], [], 5, 0],
  [['machine_busy'], ['rate<5000', 'reads_mean>1'], 0, 0],
  [['quorum_changed'], ['failed==0'], 5, 0],
  [['followers_left'], ['failed==0'], 0, 0],
  [['followers_left'], ['rate>1'], 5, 0],
])('with %j and %j, bench exits with %i and run with %i', (codes, thresholds, bench, run) => {
  expect(exitCodes(codes, thresholds)).toEqual({ bench, run });
});

test('`accept_inconclusive` accepts any limit on a marked latency', () => {
  expect(exitCodes(['quorum_changed'], ['mean>3'], true)['run']).toBe(0);
});

test.each([
  ['mean<=5', 'upper'],
  ['5>avg', 'upper'],
  ['5<=mean', 'lower'],
  ['-mean<-5', 'lower'],
  ['mean<2*model+10', 'upper'],
  ['mean/floor<1.5', 'upper'],
  ['1000/mean>2', 'upper'],
  ['abs(mean)<5', 'upper'],
  ['p(95)<2*mean', 'lower'],
  ['mean==5', 'unknown'],
  ['mean!=5', 'unknown'],
  ['mean*(model-100)<5', 'unknown'],
  ['2*mean-avg<5', 'unknown'],
])('the direction in which %s limits the mean is %s', (threshold, direction) => {
  expect(limitDirection(threshold, rowMetric('mean'))).toBe(direction);
});

test('a met upper limit is also met by a lower value, and a met lower limit by a higher one', async () => {
  const { side } = fc.letrec<{ side: string }>((tie) => ({
    side: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom('mean', 'mean', 'model', '2', '7'),
      fc.tuple(tie('side'), fc.constantFrom('+', '-', '*', '/'), tie('side')).map((parts) => `(${parts.join(' ')})`),
      fc.tuple(fc.constantFrom('abs', '-'), tie('side')).map(([name, inner]) => `${name}(${inner})`),
    ),
  }));
  const value = fc.integer({ min: 1, max: 12 });
  const law = fc.property(side, fc.constantFrom('<', '>='), side, value, value, value, (left, operator, right, low, more, model) => {
    const text = left + operator + right;
    const isMetBy = (mean: number): boolean | null => {
      const { got, isMet } = judge(orUsage(parseThreshold(text, ROW_METRICS)), (name) => (name === 'mean' ? mean : model));
      return got === null ? null : isMet;
    };
    const impossible = { upper: [false, true], lower: [true, false], unknown: [] }[limitDirection(text, rowMetric('mean'))];
    expect([isMetBy(low), isMetBy(low + more)], text).not.toEqual(impossible);
  });
  await fc.assert(law, { numRuns: 1_000 });
});
