/** The terminal gives each fact of a scenario once, and leaves the rest to --wide. */
import { expect, test } from 'vitest';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { ExpectationResult, Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { headlineOf } from '../../../src/bench/report/report.ts';
import { lookOf, makeRun, quorumSweep } from '../../bench/report/run-fixture.ts';
import { printed } from './printed-run.ts';

const LAGS = { status: 'lag', stale: 5 } as const;
const LATER_MS = 1_000_000;

function sweep(override: (row: Row) => Partial<Row> = () => ({})): RunResult {
  return makeRun({ expectations: [], sweeps: [quorumSweep({ values: ['1', '2'], followers: 2, writes: 20, delay: '100', override })] })
    .result;
}

/** n3 is cut off during a sweep and at the first `parity` step, and has caught up at the second one. */
function cutOff(): RunResult {
  const result = sweep(() => ({ cut_off: 1 }));
  const ofLoads = result.parity.map(({ step, moment, at_ms: atMs }) => lookOf(step, moment, atMs, ['match', LAGS]));
  const ofSteps = [lookOf('cut', 'looked', LATER_MS, ['match', LAGS]), lookOf('healed', 'looked', LATER_MS + 1, ['match', 'match'])];
  return { ...result, parity: [...ofLoads, ...ofSteps] };
}

const parityIn = (text: string): string[] => text.split('\n\n').filter((block) => block.includes('Parity'));

test('a parity step adds a line or a sentence to the one table, and a follower that is cut off has one value', () => {
  expect(parityIn(printed(cutOff(), 'table', 80))).toMatchInlineSnapshot(`
    [
      "Parity: keys that were out of date (✓ = none)
    after       n2  n3  in sync  all in sync after
    quorum 1     ✓   5   2 of 2            cut off
    quorum 2     ✓   5   2 of 2            cut off
    step "cut"   ✓   5   1 of 2
    At step "healed", all followers matched the leader.",
    ]
  `);
});

test('--wide has one table, too, with both values and all steps', () => {
  expect(parityIn(printed(cutOff(), 'table', 80, { isWide: true }))).toMatchInlineSnapshot(`
    [
      "Parity: keys that were out of date (✓ = none)
    after          n2   n3  in sync  all in sync after  keys compared
    quorum 1        ✓  5→5   2 of 2            cut off
    quorum 2        ✓  5→5   2 of 2            cut off
    step "cut"      ✓    5   1 of 2                                 -
    step "healed"   ✓    ✓   2 of 2                                 -
    5→5 means 5 at first, and 5 when kvctl stopped waiting",
    ]
  `);
});

test('a percentile for which every row has too few requests needs --wide or `metrics`', () => {
  const hasP99 = (result: RunResult, isWide = false): boolean => /p99.*^\* too few/ms.test(printed(result, 'table', 200, { isWide }));
  expect([hasP99(sweep()), hasP99(sweep(), true), hasP99({ ...sweep(), metrics: ['p99'] })]).toEqual([false, true, true]);
  expect(printed(sweep(), 'table', 200)).toMatch(/ p95 +writes\/s/);
});

test('a fault that was late in several rows gets one note', () => {
  const result = sweep(({ quorum }) => reliabilityOf([{ code: 'late_fault', action: 'kill n3', late_ms: 100 * quorum }]));
  expect(printed(result, 'table', 200).match(/^\? .*? before/gm)).toEqual(['? Quorums 1 and 2: the load had ended up to 200 ms before']);
});

test.each<[string, ExpectationResult['got'], string]>([
  ['mean<300', 868.709, '869 ms (?)'],
  ['mean<=300', 300.2, '300.2 ms (?)'],
  ['p(99)<300', 868.709, '869 ms (*?)'],
  ['abs(mean-model)<40', 55.55, '55.5 ms (?)'],
  ['mean/model<2', 2.5, '2.5 (?)'],
  ['gap<500', '>1483', '≥1.48 s (?)'],
  ['failed_share<0.01', 0.25, '25 %'],
  ['failed==0', 3, '3'],
  ['parity==match', 'lag', 'lag'],
])('the missed expectation %s gives %s as %s', (threshold, got, text) => {
  const result = sweep(() => reliabilityOf([{ code: 'machine_busy' }]));
  const expectations = [{ step: 'sweep-1 quorum=1', threshold, got, is_met: false }];
  const screen = printed({ ...result, verdict: 'threshold', expectations }, 'table', 200);
  expect(screen).toContain(`(sweep-1 quorum=1: got ${text})`);
  expect(headlineOf({ ...result, verdict: 'threshold', expectations }).text).toContain(`which got ${text}.`);
});
