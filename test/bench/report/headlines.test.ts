/**
 * Every sentence that the report of a scenario can begin with, with data that make it true, and with data just beside them for which it begins otherwise.
 * scenario.test.ts has those about failures, layout.test.ts those about several sweeps, and golden/sentences/headlines.txt those of benchmarks.
 */
import { expect, test } from 'vitest';
import { computeTradeoffs, type QuorumCost } from '../../../src/bench/analysis/quorums/quorum-tradeoffs.ts';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { reportHtml } from '../../../src/bench/report/files.ts';
import { reportMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import { documentOf, headlineOf, withHeadline } from '../../../src/bench/report/report.ts';
import type { StoreName } from '../../../src/store/api/store.ts';
import { makeBenchRun, makeRun, makeStale, quorumSweep, type Story, singleLoad, stepOf } from './run-fixture.ts';

const run = (story: Story): RunResult => makeRun({ expectations: [], ...story }).result;

const met = { step: 'a', threshold: 'mean<9', got: 5, is_met: true };
const steps = [stepOf('a', 'put', 0, 1)];

const TABLE: readonly (readonly [sentence: RegExp, isTrue: RunResult, isFalse: RunResult])[] = [
  [/^Violation: n2 had other data than the leader\.$/, violation(), { ...violation(), verdict: 'ok' }],
  [/^Stale reads: from 79 % after 0 ms to none after 400 ms\.$/, run({ sweeps: [], staleReads: [makeStale().stale] }), run({})],
  [/^The scenario ran to its end\.$/, run({ sweeps: [], steps, expectations: [met] }), run({ steps })],
  [
    /^Expectation not met: mean<9 at a, which got 12\.$/,
    run({ expectations: [{ ...met, got: 12, is_met: false }] }),
    run({ expectations: [met] }),
  ],
  [/^The mean latency rises from \d+ ms at quorum 1 to \d+ ms at quorum 5\.$/, run({}), run({ sweeps: [singleLoad('a')] })],
  [/^It holds\.$/, { ...run({}), shows: 'It holds.' }, { ...run({}), shows: 'It holds.', is_changed: true }],
  [
    /^Failed writes: none in "before", 10 of 10 in "after"\.$/,
    run({ sweeps: [singleLoad('before'), singleLoad('after', { writes: 10, failShare: () => 1 })] }),
    run({ sweeps: [singleLoad('before'), singleLoad('after', { writes: 10 })] }),
  ],
  [/^Mean latency of a write: between \d+ ms and \d+ ms\.$/, grid([10, 100]), run({})],
  [/^A step failed: a \(why\)\.$/, run({ steps: [{ ...steps[0]!, status: 'failed', detail: 'why' }] }), run({ steps })],
];

/** Sweeps the number of keys, and the quorum for each of them. */
function grid(keys: readonly number[]): RunResult {
  const result = run({ sweeps: keys.map((each) => quorumSweep({ name: `grid keys=${each}`, keys: each })) });
  const sweeps = result.sweeps.map((each, index) => ({ ...each, sweep: { ...each.sweep, fixed: { keys: `${keys[index]}` } } }));
  return { ...result, sweeps };
}

function violation(): RunResult {
  return { ...run({}), verdict: 'violation', reason: 'n2 had other data than the leader' };
}

test.each(TABLE)('%s', (sentence, isTrue, isFalse) => {
  expect(headlineOf(isTrue).text).toMatch(sentence);
  expect(headlineOf(isFalse).text).not.toMatch(sentence);
});

test.each<[StoreName, number, number]>([
  ['sqlite', 1, 1],
  ['sqlite', 2, 1],
  ['sqlite', 5, 2],
  ['sqlite', 7, 3],
  ['postgres', 2, 1],
  ['postgres', 5, 2],
  ['redis', 4, 2],
])('the recommended quorum of %s with %d followers is %d', (name, followers, wanted) => {
  const costs = Array.from({ length: followers + 1 }, (_, quorum): QuorumCost => ({ quorum, forecastMs: 100 * quorum }));
  const answer = computeTradeoffs({ source: 'model', followers, costs, store: name })!;
  expect(answer.recommended).toBe(wanted);
});

test('page, Markdown and JSON begin with the same sentence', () => {
  const { input } = makeBenchRun();
  const document = documentOf(input);
  const { text } = headlineOf(input.result);
  expect(/<h1>(.*?)<\/h1>/.exec(reportHtml(document, input, new Map()))?.[1]).toBe(text);
  expect(reportMarkdown(document, false).split('\n')[0]).toBe(`# ${text}`);
  expect(withHeadline(input.result).answer?.sentence).toBe(text);
});
