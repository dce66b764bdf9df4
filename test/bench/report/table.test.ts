import { describe, expect, test } from 'vitest';
import type { RunEvent } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { analyseSweep } from '../../../src/bench/report/sweep-analysis.ts';
import { fitTable, headingLines, type Table, tableOf } from '../../../src/bench/report/tables/table.ts';
import { makeBench, makeSweep } from './bench-fixture.ts';
import { benchTable, sweepCharts } from './run-fixture.ts';

const cell = (table: Table, row: number, heading: string): string | undefined =>
  table.rows[row]?.[table.columns.findIndex((column) => column.heading === heading)];

test('a table that is too wide first breaks its headings, then loses its least important columns, and keeps what it is about', () => {
  const table = benchTable(makeBench().result);
  const headingsAt = (width: number): string[] => fitTable(table, width, 2).columns.map((column) => headingLines(column).join('/'));
  const measured = ['quorum', 'mean', 'median', 'p95', 'p99', 'writes/s'];
  expect(headingsAt(82)).toEqual([...measured, 'copies', 'followers that may be down']);
  expect(headingsAt(70)).toEqual([...measured, 'copies', 'followers that/may be down']);
  expect(headingsAt(48)).toEqual(measured);
  expect(headingsAt(1)).toEqual(['quorum', 'mean', 'p95']);
});

test('a text in the last column is broken into lines only if the table is too wide', () => {
  const events = { heading: 'events', isWrapped: true, value: () => 'kill n1; restart n1' };
  const table = tableOf([{ heading: 'quorum', value: String }, events], [1]);
  expect(fitTable(table, 29, 2).rows).toEqual([['1', 'kill n1; restart n1']]);
  expect(fitTable(table, 28, 2).rows.map(String)).toEqual(['1,kill n1; restart', ',n1']);
});

test('how long no write succeeded is a column where something was broken meanwhile, and only there', () => {
  const { result } = makeBench({
    quorums: [1, 5],
    override: ({ quorum }) => (quorum === 5 ? { gap: { ms: 4980.7, at_ms: 90, is_over: false } } : {}),
  });
  const [, last] = result.results;
  const kill = (at_ms: number): RunEvent => ({ kind: 'kill', text: 'kill n1', nodes: ['n1'], at_ms, until_ms: at_ms + 10 });
  const during = benchTable(result, [kill(last!.began_ms + 1)]);
  expect([cell(during, 0, 'write outage'), cell(during, 1, 'write outage')]).toEqual(['-', 'to the end']);
  expect(fitTable(during, 80, 2).columns.map(({ heading }) => heading)).toContain('write outage');
  for (const marks of [[], [kill(last!.ended_ms + 1)], [{ ...kill(last!.began_ms + 1), kind: 'quorum', until_ms: null }]]) {
    expect(benchTable(result, marks)).toEqual(benchTable(result));
    expect(benchTable(result, marks).columns.map(({ heading }) => heading)).not.toContain('write outage');
  }
});

const delays = (...values: string[]) => makeSweep({ parameter: 'delay', values, each: (delay) => ({ delay }) });

describe('a sweep of delays that are numbers', () => {
  const made = delays('1000', '1', '100', '10');

  test('is drawn on an axis of ratios, in the order of the numbers', () => {
    const spec = sweepCharts(made.result, made.distributions).find(({ name }) => name === 'changes-by-delay')!.spec;
    const { x } = (spec['layer'] as { encoding: { x: { scale: { type: string }; axis: { values: number[] } } } }[])[0]!.encoding;
    expect(x.scale.type).toBe('symlog');
    expect(x.axis.values).toEqual([1, 10, 100, 1000]);
  });

  test('stays in the order in which it ran in tables', () => {
    expect(benchTable(made.result).rows.map(([value]) => value)).toEqual(['1000', '1', '100', '10']);
  });
});

test('a value that is taken twice has two places', () => {
  const { result } = delays('5', '50', '5');
  expect(analyseSweep(result).rows.map((row) => row.x)).toEqual(['5', '50', '5 (2)']);
});

test('a row’s value is the one that its name ends with, whatever is missing before it', () => {
  const { result } = delays('1', '10', '100');
  const rows = analyseSweep({ ...result, results: result.results.slice(1) }).rows;
  expect(rows.map((row) => row.value)).toEqual(['10', '100']);
});
