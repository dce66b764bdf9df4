// Tests the rule that turns findings and thresholds into a verdict: first as the table of the manual, then its laws.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ROW_METRICS } from '../../../../src/bench/analysis/metrics/row-metrics.ts';
import { termsIn } from '../../../../src/bench/analysis/metrics/threshold.ts';
import { type Decision, decide, type JudgedThreshold, type Policy } from '../../../../src/bench/analysis/verdict/decide.ts';
import { FINDING_KINDS, type Finding, type FindingKind, type FindingPlace } from '../../../../src/bench/analysis/verdict/finding.ts';
import { concludeSeries } from '../../../../src/bench/analysis/verdict/series.ts';
import { exitCodeOf } from '../../../../src/bench/run-experiment.ts';

/** `a` and `b` are steps, and `a1` and `a2` the rows of `a`. */
function placeOf(row: string): FindingPlace {
  return { step: row.charAt(0), row };
}

function found(kind: FindingKind, row = 'a', more: Partial<Finding> = {}): Finding {
  return { kind, ...placeOf(row), count: 20, share: 0.2, text: '', ...more };
}

function met(text: string, row = 'a'): JudgedThreshold {
  return { ...placeOf(row), text, metrics: termsIn(text, ROW_METRICS), isMet: true };
}

function helped(text: string, row = 'a'): JudgedThreshold {
  return { ...met(text, row), isHelped: true };
}

const BENCH: Policy = { isScenario: false, acceptsInconclusive: false, thresholds: [], disturbedSteps: [] };
const SCENARIO: Policy = { ...BENCH, isScenario: true };
const DURING: Policy = { ...SCENARIO, disturbedSteps: ['a'] };
const ACCEPTING: Policy = { ...SCENARIO, acceptsInconclusive: true };

function exitCode(findings: readonly Finding[], policy: Policy, thresholds: readonly JudgedThreshold[] = []): number {
  return exitCodeOf(decide(findings, { ...policy, thresholds }), null);
}

const EXIT_CODES: Readonly<Record<FindingKind, readonly [bench: number, withLimit: number, scenario: number, accepting: number]>> = {
  wrong_data: [3, 3, 3, 3],
  lost_writes: [3, 3, 3, 3],
  interrupted: [105, 105, 105, 105],
  error: [1, 1, 1, 1],
  missed_threshold: [99, 99, 99, 99],
  broken_cluster: [1, 1, 1, 1],
  failed_writes: [1, 1, 5, 5],
  failed_reads: [1, 1, 5, 5],
  slow_machine: [5, 5, 5, 5],
  dropped_requests: [5, 5, 5, 5],
  undecided: [5, 5, 5, 5],
  missed_fault: [5, 5, 5, 0],
  late_reads: [5, 5, 5, 0],
  unreliable_mean: [5, 0, 0, 0],
  unchecked: [0, 0, 0, 0],
};
const WORST_FIRST = Object.keys(EXIT_CODES) as FindingKind[];

test.each(WORST_FIRST)('%s has its exit code, alone and beside all lesser findings', (kind) => {
  const lesser = WORST_FIRST.slice(WORST_FIRST.indexOf(kind)).reverse();
  const alone = [found(kind)];
  const codes = [exitCode(alone, BENCH), exitCode(alone, BENCH, [met('mean<9')]), exitCode(alone, SCENARIO), exitCode(alone, ACCEPTING)];
  expect(codes).toEqual(EXIT_CODES[kind]);
  expect(
    exitCode(
      lesser.map((each) => found(each)),
      BENCH,
    ),
  ).toBe(EXIT_CODES[kind][0]);
});

const WRITES = found('failed_writes');
const READS = found('failed_reads');
const LOST = found('lost_writes');
const MEAN = found('unreliable_mean');
const FEW_WRITES = found('failed_writes', 'a', { share: 0.01 });

test.each<[string, Finding[], Policy, JudgedThreshold[], number]>([
  ['bench tolerates no failure', [FEW_WRITES], BENCH, [], 1],
  ['a limit of bench covers failures', [FEW_WRITES], BENCH, [met('failed_share<0.02')], 0],
  ['a scenario tolerates 1 %', [FEW_WRITES], SCENARIO, [], 0],
  ['tolerated writes do not excuse reads', [FEW_WRITES, READS], SCENARIO, [], 5],
  ['an unrelated threshold covers nothing', [WRITES], SCENARIO, [met('n==10'), met('parity!=mismatch'), met('reads_failed==0')], 5],
  ['the word ok is not the metric ok', [WRITES], SCENARIO, [met('verdict==ok')], 5],
  ['a metric counts anywhere in the expression', [WRITES], SCENARIO, [met('5>abs(-ok+n)')], 0],
  ['failed_max covers failures', [WRITES], SCENARIO, [met('failed_max<750')], 0],
  ['a missed threshold does not cover a loss', [LOST], SCENARIO, [{ ...met('lost==0'), isMet: false }], 3],
  ['a threshold covers no other step', [WRITES], SCENARIO, [met('failed>0', 'b')], 5],
  ['a threshold covers no other row', [found('failed_writes', 'a2')], DURING, [met('failed==0', 'a1')], 5],
  ['the threshold of a step covers its rows', [found('failed_writes', 'a2')], SCENARIO, [met('failed>0')], 0],
  ['the threshold of a row covers the losses of its load', [LOST], SCENARIO, [met('lost>0', 'a2')], 0],
  ['failed==0 does not cover reads', [READS], SCENARIO, [met('failed==0')], 5],
  ['reads_failed covers reads', [READS], SCENARIO, [met('reads_failed>0')], 0],
  ['covered reads do not excuse writes', [READS, WRITES], SCENARIO, [met('reads_failed>0')], 5],
  ['covered writes excuse reads', [READS, WRITES], SCENARIO, [met('failed>0')], 0],
  ['covered writes excuse no other row', [found('failed_writes', 'a1'), found('failed_reads', 'a2')], SCENARIO, [met('ok>0', 'a1')], 5],
  ['an upper limit on latency accepts the mean', [WRITES, MEAN], SCENARIO, [met('failed>0'), met('p(95)<9')], 0],
  ['a threshold that the cause has helped needs the mean', [MEAN], SCENARIO, [met('p(95)<9'), helped('mean>3')], 5],
  ['other thresholds do not', [MEAN], SCENARIO, [met('failed==0'), met('rate>40'), met('reads_mean<9')], 0],
  ['nor does a threshold on the latency of another row', [found('unreliable_mean', 'a2')], SCENARIO, [helped('mean>3', 'a1')], 0],
  ['accept_inconclusive accepts a mean that a threshold needs', [MEAN], ACCEPTING, [helped('mean>3')], 0],
  ['`lost` does not cover a loss outside of its load', [found('lost_writes', '')], SCENARIO, [met('lost==0')], 3],
  ['a covered loss excuses failures', [LOST, WRITES, READS], SCENARIO, [met('lost>0')], 0],
  ['covered failures excuse no loss', [LOST, WRITES], SCENARIO, [met('failed>0')], 3],
  ['covered failures excuse no dropped requests', [WRITES, found('dropped_requests')], SCENARIO, [met('failed>0')], 5],
  ['dropped covers them', [found('dropped_requests')], BENCH, [met('dropped<99')], 0],
  ['unprotected writes may be lost', [{ ...LOST, unprotected: 20 }], SCENARIO, [], 0],
  ['one protected write among them may not', [{ ...LOST, unprotected: 19 }], SCENARIO, [], 3],
  ['actions alone excuse no failures', [WRITES], DURING, [], 5],
  ['under actions, thresholds without latency do', [WRITES, READS], DURING, [met('gap<4000')], 0],
  ['a threshold on latency in any row ends that', [found('failed_writes', 'a2')], DURING, [met('gap<4000'), met('min>1', 'a1')], 5],
  ['a limit on read latency ends that for reads', [READS], DURING, [met('reads_p95<1000')], 5],
  ['so does one on their mean, beside other thresholds', [READS], DURING, [met('gap<4000'), met('reads_mean<9')], 5],
  ['a limit on read latency leaves out no write', [WRITES], DURING, [met('reads_p95<1000')], 0],
  ['a failover excuses no failures of bench', [WRITES], { ...BENCH, disturbedSteps: ['a'] }, [met('gap<4000')], 1],
])('%s', (_, findings, policy, thresholds, code) => {
  expect(exitCode(findings, policy, thresholds)).toBe(code);
});

const ROWS = fc.constantFrom('a', 'a1', 'a2', 'b');
/** The kinds that a threshold can accept are drawn more often, because a worse finding would hide them. */
const KINDS = fc.oneof(
  { weight: 1, arbitrary: fc.constantFrom(...FINDING_KINDS) },
  {
    weight: 4,
    arbitrary: fc.constantFrom<FindingKind>('lost_writes', 'failed_writes', 'failed_reads', 'dropped_requests', 'unreliable_mean'),
  },
);
const FINDING = fc.tuple(KINDS, ROWS, fc.constantFrom(0.005, 0.5)).map(([kind, row, share]) => found(kind, row, { share }));
const FINDINGS = fc.array(FINDING, { maxLength: 4 });
const TEXTS = fc.constantFrom('failed>0', 'ok>0', 'reads_failed>0', 'lost>0', 'dropped>0', 'n==10', 'mean<9');
const THRESHOLD = fc.tuple(TEXTS, ROWS).map(([text, row]) => met(text, row));
const POLICY = fc
  .tuple(fc.constantFrom(BENCH, SCENARIO, DURING, ACCEPTING), fc.array(THRESHOLD, { maxLength: 3 }))
  .map(([policy, thresholds]) => ({ ...policy, thresholds }));
const RUNS = { numRuns: 2_000 };

/** A higher rank is better. */
function rankOf({ findings }: Decision): number {
  const open = findings.filter((each) => each.accepted_by === undefined).map(({ kind }) => WORST_FIRST.indexOf(kind));
  return Math.min(WORST_FIRST.indexOf('unchecked'), ...open);
}

test('one more finding never improves the verdict, unless it is a failed or lost write that a threshold expects', async () => {
  const law = fc.property(FINDINGS, FINDING, POLICY, (findings, added, policy) => {
    const isCovered = decide([added], policy).findings[0]?.accepted_by === 'threshold';
    fc.pre(!isCovered || !added.kind.endsWith('_writes'));
    expect(rankOf(decide([...findings, added], policy))).toBeLessThanOrEqual(rankOf(decide(findings, policy)));
  });
  await fc.assert(law, RUNS);
});

const MAY_ACCEPT: Readonly<Record<string, readonly FindingKind[]>> = {
  failed: ['failed_writes', 'failed_reads'],
  ok: ['failed_writes', 'failed_reads'],
  lost: ['lost_writes', 'failed_writes', 'failed_reads'],
  reads_failed: ['failed_reads'],
  dropped: ['dropped_requests'],
};

test('one more threshold accepts only findings of its own step that the table names', async () => {
  const law = fc.property(FINDINGS, THRESHOLD, POLICY, (findings, added, policy) => {
    const before = decide(findings, policy).findings;
    const after = decide(findings, { ...policy, thresholds: [...policy.thresholds, added] }).findings;
    const metric = added.metrics[0]?.names[0] ?? '';
    const allowed = [...(MAY_ACCEPT[metric] ?? [])];
    if (policy.disturbedSteps.includes(added.step) && metric !== 'mean') allowed.push('failed_writes', 'failed_reads');
    for (const [index, { kind, step, accepted_by: rule }] of after.entries()) {
      if (rule === undefined || before[index]?.accepted_by !== undefined) continue;
      if (kind === 'unreliable_mean' && !policy.isScenario) continue;
      expect(step).toBe(added.step);
      expect(allowed).toContain(kind);
    }
  });
  await fc.assert(law, RUNS);
});

test('a sweep and a series have the verdict of their worst part, in any order', async () => {
  const law = fc.property(FINDINGS, POLICY, (findings, policy) => {
    const parts = ['a', 'b'].map((name) =>
      decide(
        findings.filter(({ step }) => step === name),
        policy,
      ),
    );
    const worst = parts.toSorted((x, y) => rankOf(x) - rankOf(y))[0] as Decision;
    for (const order of [findings, findings.toReversed()]) expect(decide(order, policy).verdict).toBe(worst.verdict);
    const runs = parts.map((part) => ({ result: { ...part, reason: '' }, exitCode: exitCodeOf(part, null) }));
    for (const order of [runs, runs.toReversed()]) {
      const series = concludeSeries(order, { isInterrupted: false, error: null });
      expect(series).toMatchObject({ verdict: worst.verdict, exitCode: exitCodeOf(worst, null) });
    }
  });
  await fc.assert(law, RUNS);
});

test('a series that ends early hides no violation, and names the run that decides', () => {
  const runOf = (finding: Finding) => ({
    result: { ...decide([finding], BENCH), reason: finding.kind },
    exitCode: exitCode([finding], BENCH),
  });
  const error = { message: 'no port', exitCode: 4 } as const;
  expect(concludeSeries([runOf(MEAN), runOf(LOST)], { isInterrupted: true, error })).toMatchObject({
    exitCode: 3,
    reason: 'run 2: lost_writes',
  });
  expect(concludeSeries([runOf(WRITES)], { isInterrupted: false, error })).toMatchObject({ exitCode: 4, reason: 'run 2: no port' });
  expect(concludeSeries([runOf(WRITES)], { isInterrupted: true, error: null }).exitCode).toBe(105);
});
