/** What the tables of a run on PostgreSQL say about its level of commits and its row locks. */
import { expect, test } from 'vitest';
import type { Conditions } from '../../../src/bench/analysis/conditions.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { chartsOf } from '../../../src/bench/report/document.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import type { SweptLab } from '../../bench/report/bench-fixture.ts';
import { type MadeRun, makeRun, quorumSweep } from '../../bench/report/run-fixture.ts';
import { printed } from './printed-run.ts';

const POSTGRES = { store: 'postgres', followers: 1, delay: '100', writes: 20 } as const;
const ON = { settings: 'synchronous_commit=on' };

function runOf(...sweeps: readonly (readonly [Partial<SweptLab>, Conditions])[]): MadeRun {
  const having = (more: Conditions) => (row: Row) => ({ conditions: { ...row.conditions, ...more } });
  return makeRun({ sweeps: sweeps.map(([lab, conditions]) => quorumSweep({ ...POSTGRES, ...lab, override: having(conditions) })) });
}

/** Returns each way in which the terminal and the charts name the level. */
function levelsIn({ result, input }: MadeRun): string[] {
  const text = printed(result, 'table', 400) + JSON.stringify(chartsOf(documentOf(input)).map(({ alt, spec }) => [alt, spec.description]));
  return [...new Set(text.match(/(?<=synchronous_commit=)\w+(?: \(.*?\))?/g))].sort();
}

test.each([
  [['0'], ['local']],
  [['0', '1'], ['on (local at quorum 0)']],
  [['1'], ['on']],
])('a sweep of the quorums %j names the level %j', (values, levels) => {
  expect(levelsIn(runOf([{ values }, ON]))).toEqual(levels);
});

test('a row at quorum 0 shows local in the column of the settings, and keeps its stored conditions', () => {
  const made = runOf(
    [{ name: 'async', values: ['0'] }, ON],
    [{ name: 'sync', values: ['1'] }, { settings: 'synchronous_commit=remote_write' }],
  );
  expect(levelsIn(made)).toEqual(['local', 'remote_write']);
  expect(printed(made.result, 'json')).toMatch(/synchronous_commit=on/);
});

test('a row at quorum 0 gains no level if its cluster has none', () => {
  expect(levelsIn(runOf([{ values: ['0', '1'] }, {}]))).toEqual([]);
});

test.each([
  ['mean', true],
  ['median', true],
  ['p(95)', true],
  ['max', true],
  ['failed', false],
  ['model', false],
])('the note on row locks stands beside the metric %s: %s', (metric, hasNote) => {
  const result: RunResult = { ...runOf([{ values: ['1'], keys: 2, hasRowLocks: true }, {}]).result, metrics: [metric] };
  expect(printed(result, 'table', 400).includes('keeps a row locked')).toBe(hasNote);
});
