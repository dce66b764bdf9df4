/**
 * Tests the comparison of runs. A play compares two benchmarks with the options of bench-fixture.ts, or two durability runs. After them may stand a limit of `--fail-on`.
 */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import {
  type ComparedRowData,
  compareRows,
  judgeLimit,
  parseLimit,
  rowsOfSamples,
  rowsOfTrials,
} from '../../../src/bench/measure/compare-runs.ts';
import { comparisonSentence, comparisonTable } from '../../../src/bench/report/comparison.ts';
import { markdownTable } from '../../../src/bench/report/files.ts';
import { expectPlay } from '../../support/play.ts';
import { type Lab, makeBench } from '../report/bench-fixture.ts';
import { type DurabilityLab, makeTrials } from '../report/durability-fixture.ts';

/** Returns the rows of a benchmark; of a durability run with the option `lostAlone`. */
function rowsOf(text: string): ComparedRowData[] {
  const { failing = 0, ...lab } = parse(text) as Lab & DurabilityLab & { readonly failing?: number };
  if (lab.lostAlone !== undefined) return rowsOfTrials(makeTrials(lab.quorums?.[0] ?? 1, lab));
  const { samples } = makeBench({ quorums: [1, 3], delay: '0-400', ...lab, failShare: () => failing });
  return rowsOfSamples(Map.groupBy(samples, ({ row }) => row));
}

test('comparisons.txt', async () => {
  await expectPlay('test/bench/measure/plays/comparisons.txt', async (input) => {
    const [a = '', b = '', limitText] = input.split(' | ');
    const changes = compareRows(rowsOf(a), rowsOf(b), 0.01);
    const table = comparisonTable(changes, []);
    if (limitText === 'as a table') return markdownTable(table, true).replace(/\n\n/g, '\n');
    if (limitText === undefined) {
      const rows = Map.groupBy(table.rows, ([row]) => row);
      const texts = [...rows].map(
        ([row, figures]) =>
          `${row}${changes.some((each) => each.row === row && each.is_paired) ? ' in pairs' : ''}: ${figures.map(([, figure, from, to, change, interval, verdict]) => `${figure} ${from} to ${to}, ${change} (${interval}) ${verdict}`).join('; ')}`,
      );
      return [comparisonSentence(changes), ...texts].join('\n');
    }
    const limit = parseLimit(limitText);
    return limit.ok
      ? judgeLimit(limit.value, changes)
          .map(({ row, verdict }) => `${row} ${verdict}`)
          .join(', ') || 'none'
      : limit.message;
  });
});

test('a change in an unreliable row is not called insignificant', () => {
  const [a, b] = [rowsOf('{}'), rowsOf('{ overheadMs: 43 }')];
  const unreliable = (rows: readonly ComparedRowData[], ...names: readonly string[]) =>
    rows.map((row) => ({ ...row, isUnreliable: names.includes(row.row) }));
  expect(comparisonSentence(compareRows(a, unreliable(b, 'quorum=1', 'quorum=3'), 0.01))).toBe(
    'The mean latency is not compared, because run b is unreliable.',
  );
  expect(comparisonSentence(compareRows(unreliable(a, 'quorum=1'), b, 0.01))).toMatch(
    /^Run b is slower by .* at quorum=3\. The mean latency is not compared at quorum=1, because run a is unreliable\.$/,
  );
});

test('writes are paired in the order in which the leader took them, not in that of the answers', () => {
  const { samples } = makeBench({ quorums: [1, 3] });
  const byAnswer = samples.toSorted((x, y) => x.endMs - y.endMs);
  const [rows, others] = [samples, byAnswer].map((each) => rowsOfSamples(Map.groupBy(each, ({ row }) => row)));
  expect(others).toEqual(expect.arrayContaining(rows!));
});
