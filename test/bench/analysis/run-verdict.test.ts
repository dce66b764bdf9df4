// Tests the verdict of a run and its reason, which follow one rule for benchmarks, scenarios, durability runs and chaos.
import { expect, test } from 'vitest';
import type { ChaosResult, RunResult } from '../../../src/bench/analysis/result-schema.ts';
import { conclude, type Ending } from '../../../src/bench/analysis/run-verdict.ts';
import { makeDurability } from '../report/durability-fixture.ts';
import { lookOf, makeBenchRun, makeRun, NOTHING } from '../report/run-fixture.ts';

const DONE: Ending = { isInterrupted: false, error: null };
const CUT: Ending = { isInterrupted: true, error: null };
const DEAD: Ending = { isInterrupted: false, error: { message: 'n3 did not come back' } };
const ALL = { failures: true, inconclusive: true };

function textOf(found: RunResult, ending = DONE, accepted = { failures: false, inconclusive: false }): string {
  const { verdict, reason } = conclude(found, ending, accepted);
  return `${verdict}: ${reason}`;
}

const unmet = { step: 'lab quorum=3', threshold: 'p(95)<900', got: 1010.23456789, is_met: false };
const wrong = lookOf('parity', 'looked', 1, ['match', 'mismatch', 'mismatch']);
const right = makeBenchRun({ quorums: [3] }).result;
const doubtful = makeBenchRun({ quorums: [3], busy: { generator: 0.9 } }).result;
const failing = makeBenchRun({ quorums: [3], failShare: () => 1 }).result;
const DOUBT = 'quorum=3: the load generator was busy more than 80 % of the time, so it may have measured itself: reduce the load';
const UNMET = 'lab quorum=3: expected p(95)<900, got 1010.23';

/** Returns the benchmark with other members of its only row. */
function withRow(change: object, expectations: RunResult['expectations'] = []): RunResult {
  const [sweep] = right.sweeps;
  return { ...right, expectations, sweeps: [{ ...sweep!, results: sweep!.results.map((row) => ({ ...row, ...change })) }] };
}

test.each<[string, RunResult, Ending, string]>([
  ['nothing went wrong', right, DONE, 'ok: all writes were acknowledged'],
  ['expectations are met', makeRun().result, DONE, 'ok: the expectation is met'],
  [
    'a replica lags or is down',
    { ...NOTHING, parity: [lookOf('p', 'looked', 1, ['lag', 'unreachable'])] },
    DONE,
    'ok: the run has no expectations',
  ],
  ['one row cannot be trusted', doubtful, DONE, `inconclusive: ${DOUBT}`],
  ['writes failed, which comes before a doubtful mean', failing, DONE, 'failed: 100 requests failed'],
  ['reads failed', withRow({ reads: { fails: 1 } }), DONE, 'failed: 1 request failed'],
  [
    'expectations are not met, which comes before failed writes',
    { ...failing, expectations: [unmet, unmet] },
    DONE,
    `threshold: ${UNMET}, and 1 more`,
  ],
  [
    'an error ended the run, whatever it had not shown by then',
    { ...failing, expectations: [unmet] },
    DEAD,
    'failed: n3 did not come back',
  ],
  ['the user ended it', { ...failing, expectations: [unmet] }, CUT, 'interrupted: the results are incomplete'],
  [
    'a replica is wrong, which comes before everything',
    { ...failing, parity: [wrong] },
    CUT,
    'violation: n3, n4 had other data than the leader',
  ],
  ['acknowledged writes are lost', withRow({ lost: 1 }), DONE, 'violation: quorum=3: 1 acknowledged write is lost'],
  ['they are lost at quorum 0, where no follower needs them', withRow({ quorum: 0, lost: 1 }), DONE, 'ok: all writes were acknowledged'],
])('%s', (_name, found, ending, text) => {
  expect(textOf(found, ending)).toBe(text);
});

test('writes that a forced promotion loses are not a violation, but those of another step are', () => {
  const step = (name: string, began: number) => ({ ...right.steps[0]!, name, began_ms: began, ended_ms: began + 1_000 });
  const promotedAt = (atMs: number, isForced: boolean): RunResult => ({
    ...withRow({ lost: 2, began_ms: 1_100 }),
    steps: [step('before', 0), step('load', 1_000), step('after', 2_000)],
    marks: [{ kind: 'promote', text: 'promote n3', nodes: ['n3'], at_ms: atMs, until_ms: null, is_forced: isForced }],
  });
  expect(textOf(promotedAt(1_500, true))).toMatch(/^ok: /);
  for (const run of [promotedAt(1_500, false), promotedAt(500, true), promotedAt(2_500, true)])
    expect(textOf(run)).toBe('violation: quorum=3: 2 acknowledged writes are lost');
});

test('what the plan accepts is not a fault of the run, but saves no expectation', () => {
  expect([failing, doubtful].map((found) => textOf(found, DONE, ALL))).toEqual([
    'ok: the run has no expectations',
    'ok: all writes were acknowledged',
  ]);
  expect(textOf({ ...failing, expectations: [unmet] }, DONE, ALL)).toBe(`threshold: ${UNMET}`);
});

test('writes that fail during a planned fault matter for expectations about the latency, and if none succeeds that nothing expects', () => {
  const { reasons, caveats } = makeBenchRun({ quorums: [3], failShare: () => 0.2 }).result.sweeps[0]!.results[0]!;
  const verdictOf = (change: object, ...thresholds: string[]) => {
    const expectations = thresholds.map((threshold) => ({ step: 'quorum=3', threshold, got: 0, is_met: true }));
    return textOf(withRow({ leaders: ['n1', 'n3'], ...change }, expectations), DONE, { failures: true, inconclusive: false });
  };
  expect(verdictOf({ reasons, caveats }, 'lost==0')).toBe('ok: the expectation is met');
  for (const threshold of ['p(95)<900', 'abs(mean-model)<40'])
    expect(verdictOf({ reasons, caveats }, 'lost==0', threshold)).toMatch(/^inconclusive: /);
  // Without a fault, or without an expectation, the failed writes are a doubt.
  for (const told of [verdictOf({ reasons, caveats, leaders: undefined }, 'lost==0'), verdictOf({ reasons, caveats })])
    expect(told).toMatch(/^inconclusive: /);
  const none = 'inconclusive: quorum=3: 100 writes failed, and the scenario does not expect that';
  expect([verdictOf({ successes: 0, fails: 100 }), verdictOf({ successes: 0, fails: 100 }, 'ok==0')]).toEqual([
    none,
    'ok: the expectation is met',
  ]);
});

test('failed and lost writes that a threshold expects are a result, whatever became of the mean', () => {
  const { reasons, caveats } = makeBenchRun({ quorums: [3], failShare: () => 0.2, busy: { generator: 0.9 } }).result.sweeps[0]!.results[0]!;
  const verdictOf = (change: object, ...thresholds: string[]): string => {
    const expectations = thresholds.map((threshold) => ({ step: 'quorum=3', threshold, got: 2, is_met: true }));
    const found = withRow({ reasons, caveats, fails: 20, ...change }, expectations);
    return conclude(found, DONE, { failures: true, inconclusive: false }).verdict;
  };
  expect([verdictOf({}, 'failed>0'), verdictOf({ lost: 2 }, 'lost>0')]).toEqual(['ok', 'ok']);
  expect([verdictOf({}, 'reads_failed==0'), verdictOf({ lost: 2 }, 'failed>0')]).toEqual(['inconclusive', 'violation']);
  // A threshold about the latency needs a load generator that kept up.
  expect(verdictOf({}, 'failed>0', 'mean<900')).toBe('inconclusive');
});

test.each([
  [0.000012345678, '0.0000123457'],
  ['lag', 'lag'],
  [null, 'nothing to compare (no sample, or no model of it)'],
])('an expectation that got %s is told with it', (got, text) => {
  expect(textOf({ ...NOTHING, expectations: [{ ...unmet, got }] })).toBe(`threshold: lab quorum=3: expected p(95)<900, got ${text}`);
});

test('a durability run is in violation if a safe promotion lost a write, else it tells what was seen', () => {
  const of = (lab: Parameters<typeof makeDurability>[0]) => textOf({ ...NOTHING, durability: makeDurability(lab) });
  const seen = 'ok: none of 20 safe promotions lost an acknowledged write; for unsafe promotions, the';
  expect(of({ quorums: [2], lostSafely: 1 })).toBe(
    'violation: n2 was promoted safely and lost the acknowledged write 1.1 of "quorum-2-safe-0"',
  );
  expect(of({ quorums: [2] })).toBe(`${seen} expected share of lost writes lies within the 95 % interval at every quorum`);
  expect(of({ quorums: [4], lostAlone: 9 })).toBe(
    `${seen} expected share of lost writes lies outside the 95 % interval at quorum 4, as it does in one row of twenty by chance`,
  );
  expect(of({ quorums: [4], lostAlone: 16 })).toBe('inconclusive: 16 of 20 lost is far from the expected 20 %');
});

const kept = { judge: 'acknowledged-writes', verdict: 'ok', why: '' };
const judgement = { verdict: 'ok', why: 'every key is linearizable', judges: [kept] };
const fault = { kind: 'kill', took_effect: true };
const lost = { ...kept, verdict: 'violation', why: 'write 1 was acknowledged, and null was read' };
const NO_LOSS = 'no answer was wrong, no acknowledged write is lost';

test.each<[string, object, Ending, string]>([
  [
    'found nothing wrong',
    { faults: [fault, { ...fault, took_effect: false }] },
    DONE,
    `ok: 1 fault took effect, ${NO_LOSS}, and the replicas are equal`,
  ],
  ['ended early', {}, DEAD, 'failed: n3 did not come back'],
  ['was not decided', { judgement: { ...judgement, verdict: 'unknown', why: 'too many' } }, DONE, 'inconclusive: too many'],
  ['was not judged', { judgement: null }, DONE, 'inconclusive: the history was not judged'],
  [
    'did not read after the last write',
    { judgement: { ...judgement, judges: [{ ...kept, verdict: 'not_applicable', why: 'no read' }] } },
    DONE,
    'inconclusive: whether acknowledged writes are kept: no read',
  ],
  [
    'had no fault',
    { faults: [{ ...fault, took_effect: false }] },
    DONE,
    `inconclusive: ${NO_LOSS}; but no fault of the kind kill took effect: try a longer --for`,
  ],
  ['found a wrong answer', { judgement: { ...judgement, verdict: 'violation', why: 'a was wrong' } }, DEAD, 'violation: a was wrong'],
  ['read a wrong value at a follower', { local_reads: { reads: 1, violations: ['n2 showed a'] } }, DONE, 'violation: n2 showed a'],
  [
    'lost writes by a promotion',
    { judgement: { ...judgement, verdict: 'violation', judges: [lost] }, promotes_alone: true, faults: [{ ...fault, kind: 'promote' }] },
    DONE,
    'violation: acknowledged writes were lost: write 1 was acknowledged, and null was read; a replica was promoted that lacked writes which clients had been told of, and they are lost; with --gather all it first receives what the others have',
  ],
])('chaos that %s', (_name, change, ending, text) => {
  const chaos = {
    judgement,
    faults: [],
    promotes_alone: false,
    local_reads: { reads: 1, violations: [] },
    ...change,
  } as unknown as ChaosResult;
  expect(textOf({ ...NOTHING, chaos }, ending)).toBe(text);
  // Chaos always requires equal replicas, although the user has not set that as a threshold.
  if (text.startsWith('ok')) expect(textOf({ ...NOTHING, chaos, expectations: [unmet] })).toBe(`failed: ${UNMET}`);
});

test.each([
  ['no promotion', fault],
  ['a promotion without effect', { ...fault, kind: 'promote', took_effect: false }],
])('%s does not explain lost writes', (_what, each) => {
  const found = { judgement: { ...judgement, verdict: 'violation', judges: [lost] }, faults: [each], promotes_alone: true };
  const chaos = { ...found, local_reads: { reads: 1, violations: [] } } as unknown as ChaosResult;
  expect(textOf({ ...NOTHING, chaos })).toMatch(/^violation: acknowledged writes were lost: write 1 .* null was read$/);
});
