// Tests the verdict of a run and its reason, which follow one rule for benchmarks, scenarios, durability runs and chaos.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { stalePoints } from '../../../src/bench/analysis/followers/stale-reads.ts';
import { lookupOf } from '../../../src/bench/analysis/metrics/metric.ts';
import { ROW_METRICS } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { judge } from '../../../src/bench/analysis/metrics/threshold.ts';
import type { ChaosResult, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude, type Ending, withLateInterrupt } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { staleFindings } from '../../../src/bench/analysis/verdict/stale-findings.ts';
import { parseRowLimit } from '../../../src/cli/options/fail-on.ts';
import { orUsage } from '../../../src/cli/options/parsers.ts';
import { loadFacts } from '../report/bench-fixture.ts';
import { makeDurability } from '../report/durability-fixture.ts';
import { lookOf, makeBenchRun, makeRun, NOTHING } from '../report/run-fixture.ts';

const COMPLETED: Ending = { isInterrupted: false, error: null };
const INTERRUPTED: Ending = { isInterrupted: true, error: null };
const ENDED_BY_ERROR: Ending = { isInterrupted: false, error: { message: 'n3 did not come back' } };

const ACCEPTS_NOTHING = { failures: false, inconclusive: false };
const ACCEPTS_PLANNED_FAILURES = { failures: true, inconclusive: false };
const ACCEPTS_EVERYTHING = { failures: true, inconclusive: true };

function verdictText(run: RunResult, { ending = COMPLETED, accepted = ACCEPTS_NOTHING } = {}): string {
  const { verdict, reason } = conclude(run, ending, accepted);
  return `${verdict}: ${reason}`;
}

test('a quorum that could not be set is remarked, and fails the run only if no quorum could', () => {
  const concluded = (quorums: number[]) => {
    const { result } = makeBenchRun({ quorums, override: ({ quorum }) => (quorum === 2 ? { not_set: 'it does not start' } : {}) });
    return conclude(result, COMPLETED, ACCEPTS_NOTHING);
  };
  expect(concluded([1, 2])).toMatchObject({ verdict: 'ok', findings: [{ kind: 'unchecked', row: 'quorum=2' }] });
  expect(concluded([2])).toMatchObject({ verdict: 'failed', findings: [{ kind: 'broken_cluster' }] });
});

const MISSED_LIMIT = { step: 'lab quorum=3', threshold: 'p(95)<900', got: 1010.23456789, is_met: false };
const TWO_MISMATCHES = lookOf('parity', 'looked', 1, ['match', 'mismatch', 'mismatch']);
const HEALTHY_RUN = makeBenchRun({ quorums: [3] }).result;
const RUN_WITH_BUSY_GENERATOR = makeBenchRun({ quorums: [3], busy: { generator: 0.9 } }).result;
const RUN_WITH_FAILED_WRITES = makeBenchRun({ quorums: [3], failShare: () => 1 }).result;
const BUSY_GENERATOR_REASON =
  'quorum=3: the load generator was busy more than 80 % of the time, so the latencies may include time spent in kvctl: reduce the load';
const MISSED_LIMIT_REASON = 'lab quorum=3: expected p(95)<900, got 1010.23';

/** Returns the benchmark with other members of its only row. */
function withRow(change: object, expectations: RunResult['expectations'] = []): RunResult {
  const [sweep] = HEALTHY_RUN.sweeps;
  return { ...HEALTHY_RUN, expectations, sweeps: [{ ...sweep!, results: sweep!.results.map((row) => ({ ...row, ...change })) }] };
}

test.each<[string, RunResult, Ending, string]>([
  ['nothing went wrong', HEALTHY_RUN, COMPLETED, 'ok: all writes were acknowledged'],
  ['expectations are met', makeRun().result, COMPLETED, 'ok: the expectation is met'],
  [
    'a replica lags or is down',
    { ...NOTHING, parity: [lookOf('p', 'looked', 1, ['lag', 'unreachable'])] },
    COMPLETED,
    'ok: the run has no expectations',
  ],
  ['one row cannot be trusted', RUN_WITH_BUSY_GENERATOR, COMPLETED, `inconclusive: ${BUSY_GENERATOR_REASON}`],
  ['writes failed, which comes before a doubtful mean', RUN_WITH_FAILED_WRITES, COMPLETED, 'failed: quorum=3: 100 of 100 writes failed'],
  ['reads failed', withRow({ reads: { fails: 1, requests: 9 } }), COMPLETED, 'failed: quorum=3: 1 of 9 reads failed'],
  [
    'requests were dropped',
    withRow({ dropped: 7 }),
    COMPLETED,
    'inconclusive: quorum=3: kvctl dropped 7 requests, because the cluster did not keep up with the rate',
  ],
  [
    'expectations are not met, which comes before failed writes',
    { ...RUN_WITH_FAILED_WRITES, expectations: [MISSED_LIMIT, MISSED_LIMIT] },
    COMPLETED,
    `threshold: ${MISSED_LIMIT_REASON}, and 1 similar finding`,
  ],
  [
    'an error ended the run, whatever it had not shown by then',
    { ...RUN_WITH_FAILED_WRITES, expectations: [MISSED_LIMIT] },
    ENDED_BY_ERROR,
    'failed: n3 did not come back',
  ],
  [
    'the user ended it',
    { ...RUN_WITH_FAILED_WRITES, expectations: [MISSED_LIMIT] },
    INTERRUPTED,
    'interrupted: the results are incomplete',
  ],
  [
    'a replica is wrong, which comes before everything',
    { ...RUN_WITH_FAILED_WRITES, parity: [TWO_MISMATCHES] },
    INTERRUPTED,
    'violation: n3, n4 had other data than the leader',
  ],
  ['acknowledged writes are lost', withRow({ lost: 1 }), COMPLETED, 'violation: quorum=3: 1 acknowledged write is lost'],
  [
    'they are lost at quorum 0, where no follower needs them',
    withRow({ lost: 1, lost_unprotected: 1 }),
    COMPLETED,
    'ok: all writes were acknowledged',
  ],
])('%s', (_name, run, ending, text) => {
  expect(verdictText(run, { ending })).toBe(text);
});

test('an interrupt after the last step hides no violation', () => {
  const verdictOf = (run: RunResult) => withLateInterrupt({ ...run, ...conclude(run, COMPLETED, ACCEPTS_NOTHING) }).verdict;
  expect([withRow({ lost: 1 }), withRow({ lost: 1, lost_unprotected: 1 }), RUN_WITH_FAILED_WRITES].map(verdictOf)).toEqual([
    'violation',
    'interrupted',
    'interrupted',
  ]);
});

test('`accept_inconclusive` accepts neither failed writes nor a missed expectation', () => {
  expect([RUN_WITH_FAILED_WRITES, RUN_WITH_BUSY_GENERATOR].map((run) => verdictText(run, { accepted: ACCEPTS_EVERYTHING }))).toEqual([
    'inconclusive: quorum=3: 100 of 100 writes failed',
    'ok: all writes were acknowledged',
  ]);
  expect(verdictText({ ...RUN_WITH_FAILED_WRITES, expectations: [MISSED_LIMIT] }, { accepted: ACCEPTS_EVERYTHING })).toBe(
    `threshold: ${MISSED_LIMIT_REASON}`,
  );
});

test('failed/n<x, ok/n>1-x and the negated --fail-on give one verdict', async () => {
  const law = fc.property(fc.nat(100), fc.integer({ min: 1, max: 99 }), fc.boolean(), (fails, percent, isScenario) => {
    const run = withRow({ fails, successes: 100 - fails });
    const lookup = lookupOf(ROW_METRICS, { row: run.sweeps[0]!.results[0]!, latencies: [], atLastAck: [], settled: [] });
    const limits = [
      parseRowLimit(`failed/n<${percent / 100}`, '--expect'),
      parseRowLimit(`ok/n>1-${percent / 100}`, '--expect'),
      parseRowLimit(`failed>=${percent}%`, '--fail-on'),
    ];
    for (const limit of limits) {
      const { threshold } = orUsage(limit);
      const { got, isMet } = judge(threshold, lookup);
      const expectations = [{ step: 'quorum=3', threshold: threshold.text, got, is_met: isMet }];
      const { verdict } = conclude({ ...run, expectations }, COMPLETED, { failures: isScenario, inconclusive: false });
      expect(verdict).toBe(fails < percent ? 'ok' : 'threshold');
    }
  });
  await fc.assert(law, {
    examples: [
      [7, 7, false],
      [30, 30, true],
    ],
  });
});

/** The writes of a row, and how many failed before and after its change had taken effect. */
type Segment = readonly [requests: number, early: number, late: number];

function verdictOfSplit(segments: readonly Segment[], expectations: RunResult['expectations'] = []): string {
  const sweep = HEALTHY_RUN.sweeps[0]!;
  const results = segments.map(([requests, early, late], index) => {
    const counts = { requests, fails: early + late, successes: requests - early - late, fails_before_change: early || undefined };
    return { ...sweep.results[0]!, ...counts, row: `l from=${index}s`, load: loadFacts('l', ['n1']) };
  });
  return conclude({ ...NOTHING, sweeps: [{ ...sweep, is_split: true, results }], expectations }, COMPLETED, ACCEPTS_PLANNED_FAILURES)
    .verdict;
}

test('without thresholds, one more failed write never improves the verdict', async () => {
  const failures = fc.constantFrom(0, 0, 1, 40);
  const segments = fc.array(fc.tuple(fc.constantFrom(100, 10_000), failures, failures), { minLength: 2, maxLength: 4 });
  const law = fc.property(segments, fc.nat(), fc.boolean(), (before: readonly Segment[], place, isEarly) => {
    const index = place % before.length;
    const [requests, early, late] = before[index]!;
    const after = before.with(index, isEarly ? [requests, early + 1, late] : [requests, early, late + 1]);
    expect([verdictOfSplit(before), verdictOfSplit(after)]).not.toEqual(['inconclusive', 'ok']);
  });
  await fc.assert(law, { numRuns: 2_000 });
});

test('without thresholds, one more failed read of stale-reads never improves the verdict', async () => {
  const verdictOf = (failures: readonly boolean[]): string => {
    const read = { version: '1.1', afterMs: 0, sentMs: 0 };
    const reads = failures.map((hasFailed, index) => ({ ...read, follower: `n${2 + (index % 2)}`, isStale: hasFailed ? null : false }));
    const points = stalePoints({ step: 'r', afterMs: [0] }, reads, [], false);
    const findings = staleFindings({ name: 'r', step: 'r', quorum: 1, followers: 2, delay: '0', points });
    return conclude(NOTHING, COMPLETED, ACCEPTS_PLANNED_FAILURES, findings).verdict;
  };
  const law = fc.property(fc.array(fc.boolean(), { minLength: 4, maxLength: 4 }), fc.nat(3), (failures, index) => {
    expect([verdictOf(failures), verdictOf(failures.with(index, true))]).not.toEqual(['inconclusive', 'ok']);
  });
  await fc.assert(law, { numRuns: 500 });
});

test.each([
  ['l from=0s', 'failed>0', 'ok'],
  ['l from=1s', 'failed>0', 'ok'],
  ['l', 'p(95)<900', 'inconclusive'],
])('with failures that last until a change takes effect, %s: %s is %s', (step, threshold, verdict) => {
  const first: Segment = [1000, 0, 1];
  expect(verdictOfSplit([first, [100, 50, 0]], [{ step, threshold, got: 1, is_met: true }])).toBe(verdict);
});

test.each([
  [0.000012345678, '0.0000123457'],
  ['lag', 'lag'],
  [null, 'no measured value'],
])('an expectation that got %s is told with it', (got, text) => {
  expect(verdictText({ ...NOTHING, expectations: [{ ...MISSED_LIMIT, got }] })).toBe(
    `threshold: lab quorum=3: expected p(95)<900, got ${text}`,
  );
});

test('a durability run is in violation if a safe promotion lost a write, else it tells what was seen', () => {
  const durabilityText = (lab: Parameters<typeof makeDurability>[0]) => verdictText({ ...NOTHING, durability: makeDurability(lab) });
  const commonStart = 'ok: none of 20 safe promotions lost an acknowledged write; for unsafe promotions, the';
  expect(durabilityText({ quorums: [2], lostSafely: 1 })).toBe(
    'violation: n2 was promoted safely and lost the acknowledged write 1.1 of "quorum-2-safe-0"',
  );
  expect(durabilityText({ quorums: [2] })).toBe(
    `${commonStart} expected percentage of lost writes lies within the 95 % interval at every quorum`,
  );
  expect(durabilityText({ quorums: [4], lostAlone: 9 })).toBe(
    `${commonStart} expected percentage of lost writes lies outside the 95 % interval at quorum 4, as it does in one row of twenty by chance`,
  );
  expect(durabilityText({ quorums: [4], lostAlone: 16 })).toBe('inconclusive: 16 of 20 lost is far from the expected 20 %');
});

const WRITES_KEPT = { judge: 'acknowledged-writes', verdict: 'ok', why: '' };
const LINEARIZABLE = { verdict: 'ok', why: 'every key is linearizable', judges: [WRITES_KEPT] };
const EFFECTIVE_KILL = { kind: 'kill', took_effect: true };
const WRITE_LOST = { ...WRITES_KEPT, verdict: 'violation', why: 'write 1 was acknowledged, and null was read' };
const NO_LOSS = 'no answer was wrong, no read has shown a lost write';

test.each<[string, object, Ending, string]>([
  [
    'found nothing wrong',
    { faults: [EFFECTIVE_KILL, { ...EFFECTIVE_KILL, took_effect: false }] },
    COMPLETED,
    `ok: 1 fault took effect, ${NO_LOSS}, and the replicas are equal`,
  ],
  ['ended early', {}, ENDED_BY_ERROR, 'failed: n3 did not come back'],
  ['was not decided', { judgement: { ...LINEARIZABLE, verdict: 'unknown', why: 'too many' } }, COMPLETED, 'inconclusive: too many'],
  ['was not judged', { judgement: null }, COMPLETED, 'inconclusive: the history was not judged'],
  [
    'did not read after the last write',
    { judgement: { ...LINEARIZABLE, judges: [{ ...WRITES_KEPT, verdict: 'not_applicable', why: 'no read' }] } },
    COMPLETED,
    'inconclusive: whether acknowledged writes are kept: no read',
  ],
  [
    'had no fault',
    { faults: [{ ...EFFECTIVE_KILL, took_effect: false }] },
    COMPLETED,
    'inconclusive: no fault of the kind kill took effect: try a longer --for',
  ],
  [
    'had no time for a named kind',
    { faults: [EFFECTIVE_KILL], named_kinds: ['kill', 'disk'] },
    COMPLETED,
    'inconclusive: no fault of the kind disk took effect: try a longer --for',
  ],
  [
    'found a wrong answer',
    { judgement: { ...LINEARIZABLE, verdict: 'violation', why: 'a was wrong' } },
    ENDED_BY_ERROR,
    'violation: a was wrong',
  ],
  [
    'lost writes that no read has shown',
    { lost_writes: { acknowledged: 9, lost: 3, is_exact: false, rolled_back: 2 } },
    COMPLETED,
    'violation: at least 3 of 9 acknowledged writes were lost (2 rolled back, and 1 overwritten before that)',
  ],
  ['read a wrong value at a follower', { local_reads: { reads: 1, violations: ['n2 showed a'] } }, COMPLETED, 'violation: n2 showed a'],
  [
    'lost writes by a promotion',
    {
      judgement: { ...LINEARIZABLE, verdict: 'violation', judges: [WRITE_LOST] },
      promotes_alone: true,
      faults: [{ ...EFFECTIVE_KILL, kind: 'promote' }],
    },
    COMPLETED,
    'violation: acknowledged writes were lost: write 1 was acknowledged, and null was read; a replica was promoted that lacked writes which clients had been told of, and they are lost; with --gather all it first receives what the others have',
  ],
])('chaos that %s', (_name, change, ending, text) => {
  const chaos = {
    judgement: LINEARIZABLE,
    faults: [],
    promotes_alone: false,
    local_reads: { reads: 1, violations: [] },
    ...change,
  } as unknown as ChaosResult;
  expect(verdictText({ ...NOTHING, chaos }, { ending })).toBe(text);
  // Chaos always requires equal replicas, although the user has not set that as a threshold.
  if (text.startsWith('ok'))
    expect(verdictText({ ...NOTHING, chaos, expectations: [MISSED_LIMIT] })).toBe(`failed: ${MISSED_LIMIT_REASON}`);
});

test.each([
  ['no promotion', EFFECTIVE_KILL],
  ['a promotion without effect', { ...EFFECTIVE_KILL, kind: 'promote', took_effect: false }],
])('%s does not explain lost writes', (_what, each) => {
  const withLoss = { judgement: { ...LINEARIZABLE, verdict: 'violation', judges: [WRITE_LOST] }, faults: [each], promotes_alone: true };
  const chaos = { ...withLoss, local_reads: { reads: 1, violations: [] } } as unknown as ChaosResult;
  expect(verdictText({ ...NOTHING, chaos })).toMatch(/^violation: acknowledged writes were lost: write 1 .* null was read$/);
});

test.each([
  ['unacked==0', true, 'no measured value, because the leader changed during the load'],
  ['unacked==0', false, 'no measured value'],
  ['reads_mean<9', true, 'no measured value'],
])('the reason for %s without a value names a new leader (%s) only if that is the cause', (threshold, hasNewLeader, got) => {
  const { row, load } = HEALTHY_RUN.sweeps[0]!.results[0]!;
  const run = withRow({ load: { ...load, has_new_leader: hasNewLeader } }, [{ step: row, threshold, got: null, is_met: false }]);
  expect(conclude(run, COMPLETED, ACCEPTS_EVERYTHING).reason).toBe(`${row}: expected ${threshold}, got ${got}`);
});
