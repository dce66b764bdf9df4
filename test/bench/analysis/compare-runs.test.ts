/** The comparison of two benchmarks or two durability runs, and the limits of `--fail-on`. */

import { expect, test } from 'vitest';
import { NO_DOUBT } from '../../../src/bench/analysis/compare/bounds.ts';
import { judgeLimit, parseLimit } from '../../../src/bench/analysis/compare/limits.ts';
import { type ComparedRowData, compareRuns, rowsOfSamples, rowsOfTrials } from '../../../src/bench/analysis/compare/runs.ts';
import { comparisonSentence, comparisonTable } from '../../../src/bench/report/comparison.ts';
import { markdownTable } from '../../../src/bench/report/formats/markdown.ts';
import { orUsage } from '../../../src/cli/options/parsers.ts';
import { command, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { membersOf } from '../../support/datadriven/values.ts';
import { expectSoundText } from '../../support/sound-text.ts';
import { type Lab, makeBench } from '../report/bench-fixture.ts';
import { type DurabilityLab, makeTrials } from '../report/durability-fixture.ts';

type Run = Lab & DurabilityLab & { readonly failing?: number };

/** Returns the rows of a benchmark; of a durability run with the option `lostAlone`. */
function rowsOf(run: Run): ComparedRowData[] {
  const names = ['quorums', 'delay', 'writes', 'seed', 'loss', 'overheadMs', 'failing', 'lostAlone', 'lostSafely'] as const;
  const { failing = 0, ...lab } = membersOf<Run>(run, names);
  if (lab.lostAlone !== undefined) return rowsOfTrials(makeTrials(lab.quorums?.[0] ?? 1, lab));
  const { samples } = makeBench({ quorums: [1, 3], delay: '0-400', ...lab, failShare: () => failing });
  return rowsOfSamples(
    Map.groupBy(samples, ({ row }) => row),
    [],
  );
}

/** The body has the options of the runs `a` and `b`. */
function changesOf(body: string): ReturnType<typeof compareRuns> {
  const { a, b } = membersOf<{ a: Run; b: Run }>(body, ['a', 'b']);
  return compareRuns([rowsOf(a)], [rowsOf(b)], 0.01);
}

const compare = command({
  body: 'required',
  run: ({ body }) => {
    const changes = changesOf(body);
    return `${comparisonSentence(changes)}\n\n${markdownTable(comparisonTable(changes, []), true)}`;
  },
});

const failOn = command({
  args: { limit: text },
  body: 'required',
  run: ({ limit, body }) => {
    const parsed = parseLimit(limit);
    if (!parsed.ok) return parsed.message;
    const verdicts = judgeLimit(parsed.value, changesOf(body)).map(({ change, verdict }) => `${change.row}: ${verdict}`);
    return verdicts.join('\n') || 'no row';
  },
});

goldenTests(import.meta, () => ({ commands: { compare, 'fail-on': failOn }, checkOutput: expectSoundText }));

test('a change in an unreliable row is not called insignificant', () => {
  const [a, b] = [rowsOf({}), rowsOf({ overheadMs: 43 })];
  const unreliable = (rows: readonly ComparedRowData[], ...names: readonly string[]) =>
    rows.map((row) => (names.includes(row.row) ? { ...row, doubt: { ...row.doubt, overheadFraction: 1, isMeanUnreliable: true } } : row));
  expect(comparisonSentence(compareRuns([a], [unreliable(b, 'quorum=1', 'quorum=3')], 0.01))).toBe(
    'The mean latency has no verdict, because run b is unreliable.',
  );
  expect(comparisonSentence(compareRuns([a], [unreliable(b, 'quorum=1')], 0.01))).toMatch(
    /^Run b is slower by .* at quorum=3\. The mean latency has no verdict at quorum=1, because run b is unreliable\.$/,
  );
});

test('writes are paired in the order in which the leader took them, not in that of the answers', () => {
  const { samples } = makeBench({ quorums: [1, 3] });
  const byAnswer = samples.toSorted((x, y) => x.endMs - y.endMs);
  const [rows, others] = [samples, byAnswer].map((each) =>
    rowsOfSamples(
      Map.groupBy(each, ({ row }) => row),
      [],
    ),
  );
  expect(others).toEqual(expect.arrayContaining(rows!));
});

test.each(['failed', 'lost_safely'])('a run b with %s at 0 meets every limit on it, whatever a is', (figure) => {
  const runOf = (hits: number, trials = 100) => [{ row: 'r', writes: [], doubt: NO_DOUBT, shares: { [figure]: { hits, trials } } }];
  const limit = orUsage(parseLimit(`${figure}<0%`, '--expect'));
  for (const a of [[runOf(0)], [runOf(2)], [runOf(100)], [runOf(0, 0)], [runOf(0), runOf(60)]]) {
    const clean = a.map(() => runOf(0));
    expect(judgeLimit(limit, compareRuns(a, clean, 0.01))).toMatchObject([{ verdict: 'ok' }]);
  }
  expect(judgeLimit(limit, compareRuns([runOf(2)], [runOf(1)], 0.01))).toMatchObject([{ verdict: 'undecided' }]);
});

test.each([
  { isMeanUnreliable: true, atMost: 15 },
  { isMeanUnreliable: false, atMost: 0 },
])(
  'as in the manual, a busy run a with isMeanUnreliable=$isMeanUnreliable lets an equal run be up to $atMost ms slower',
  ({ isMeanUnreliable, atMost }) => {
    const writes = Array.from({ length: 100 }, () => ({ latencyMs: 115, delayMs: 100 }));
    const idle = { row: 'quorum=1', writes, shares: {}, doubt: NO_DOUBT };
    const busy = { ...idle, doubt: { ...NO_DOUBT, overheadFraction: 1, isMeanUnreliable } };
    const mean = compareRuns([[busy]], [[idle]], 0.01).find(({ figure }) => figure === 'mean');
    expect(mean?.at_most).toBeCloseTo(atMost);
  },
);
