/** No decision of a report may depend on kvctl's own sentences: with other words in them, a run gives the same report with those words. */
import { expect, test } from 'vitest';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { Row, RunEvent, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { migrateSummary } from '../../../src/bench/run-folder/migration/from-format-3.ts';
import { CAVEATS } from './every-caveat.ts';
import { makeBenchRun, makeRun, quorumSweep, singleLoad } from './run-fixture.ts';

const lasting = { at_ms: 0, until_ms: 1e9 };
const MARKS: Readonly<Record<string, RunEvent>> = {
  'a slow disk': { kind: 'slow-disk', text: 'slow-disk n3 by 300 ms', by: '300', nodes: ['n3'], ...lasting },
  'one partition': { kind: 'partition', text: 'partition n1', groups: ['n1'], nodes: ['n1'], ...lasting },
  'several groups': { kind: 'partition', text: 'partition n1 | n2', groups: ['n1', 'n2'], nodes: ['n1'], ...lasting },
};

function withRows(result: RunResult, change: (row: Row) => Partial<Row>): RunResult {
  return {
    ...result,
    sweeps: result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map((row) => ({ ...row, ...change(row) })) })),
  };
}

/** Returns everything that is decided about a run, apart from its charts. */
function decisionsOf(found: RunResult): string {
  const result = { ...found, ...conclude(found, { isInterrupted: false, error: null }, { failures: true, inconclusive: false }) };
  const document = documentOf({ result, requests: [], distributions: new Map(), environment: {}, startedAt: '', command: '' });
  return JSON.stringify({ document, exit: result.verdict }, (name, value) => (name === 'charts' ? undefined : value), 1);
}

function expectSameDecisions(result: RunResult, sentence: string): void {
  const other = '0 other words';
  const reworded = {
    ...withRows(result, ({ reasons }) => ({ reasons: reasons.map(() => other) })),
    marks: result.marks.map((mark) => ({ ...mark, text: other })),
  };
  const quoted = new RegExp(RegExp.escape(JSON.stringify(sentence).slice(1, -1)), 'gi');
  expect(decisionsOf(reworded)).toBe(decisionsOf(result).replace(quoted, other));
}

const SMALL = { writes: 20, delay: '0-200' };
const bench = makeBenchRun({ quorums: [1, 2], ...SMALL }).result;
const expectations = [{ step: 'crash quorum=3', threshold: 'ok>0', got: 1, is_met: true }];
const scenario = makeRun({ sweeps: [singleLoad('crash', { ...SMALL, override: () => ({ leaders: ['n1'] }) })], expectations }).result;

test.each(CAVEATS)('the wording of the reason $code decides nothing', (caveat) => {
  const reliability = reliabilityOf([caveat]);
  for (const result of [bench, scenario])
    expectSameDecisions(
      withRows(result, () => reliability),
      reliability.reasons[0] as string,
    );
});

const override = ({ began_ms: at }: Row): Partial<Row> => ({
  leaders: ['n1', 'n2'],
  gap: { ms: 900, at_ms: at, is_over: true },
});
const faulty = makeRun({ sweeps: [quorumSweep({ values: ['1', '2'], ...SMALL, override })], expectations: [] }).result;

test.each(Object.entries(MARKS))('the wording of the mark of %s decides nothing', (_, mark) => {
  expectSameDecisions({ ...faulty, marks: [mark] }, mark.text);
});

test('a run of an older version, which has only the sentences, gets the codes on which decisions depend', () => {
  const reasons = [
    'the load had ended 1.50 s before "kill n4" was done, so it does not show the effect: use a longer load',
    'the mean is far above the curve that fits, and this machine was busy: close other programs and run again',
    'n2 went away meanwhile',
  ];
  const marks = Object.values(MARKS).map(({ groups, by, ...mark }) => mark);
  const read = migrateSummary({ ...withRows(scenario, () => ({ reasons })), marks });
  expect(read.sweeps[0]?.results[0]?.caveats).toEqual([
    { code: 'late_fault', action: 'kill n4', late_ms: 1500 },
    { code: 'above_curve' },
    { code: 'recorded', text: 'n2 went away meanwhile' },
  ]);
  expect(read.marks).toEqual(Object.values(MARKS));
});
