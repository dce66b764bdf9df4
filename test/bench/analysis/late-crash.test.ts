/** What a result says about a count of lost writes whose crash came too late. writes/last-write.test.ts tests which count that is. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { poolRuns } from '../../../src/bench/analysis/pool-runs.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { mainBlocks } from '../../../src/bench/report/document.ts';
import { runRows } from '../../../src/bench/report/exports/csv.ts';
import { seriesRows } from '../../../src/bench/report/exports/series-rows.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { verdictLine } from '../../../src/bench/report/verdict.ts';
import { readRun } from '../../../src/bench/run-folder/reader.ts';
import { makeRun, singleLoad, stepOf } from '../report/run-fixture.ts';

const NONE_LOST = { lost: 0, is_exact: true };
const CRASH = { fault: 'kill n1', cause: 'network_ran', ms: 16 } as const;

interface Crash {
  /** The count that has the mark. A step without a row, such as `put`, marks only the total. */
  readonly lateIn?: 'row' | 'total';
  readonly threshold?: string;
}

function crashed({ lateIn, threshold }: Crash) {
  const override = (): Partial<Row> => ({
    lost: 0,
    lost_writes: { own: NONE_LOST, later: NONE_LOST, of_earlier_rows: NONE_LOST },
    ...(lateIn === 'row' && { late_crash: CRASH }),
  });
  const sweep = singleLoad('one', { followers: 3, writes: 10, concurrency: 2, values: ['0'], delay: '50-150', override });
  const { input, result: stored } = makeRun({ expectations: [], sweeps: [sweep] });
  const { row, ended_ms: endMs } = stored.sweeps[0]!.results[0]!;
  const expectations =
    threshold === undefined ? [] : [{ step: threshold.includes('total') ? 'all' : row, threshold, got: 0, is_met: true }];
  const total = { ...NONE_LOST, acknowledged: 10, after: [], ...(lateIn && { late_crash: CRASH }) };
  const judged = { ...stored, marks: [], steps: [stepOf(row, 'measure', 0, endMs)], expectations, metrics: ['lost'], lost_writes: total };
  const result: RunResult = {
    ...judged,
    ...conclude(judged, { isInterrupted: false, error: null }, { failures: true, inconclusive: false }),
  };
  const [table] = mainBlocks(documentOf({ ...input, result })).flatMap((block) => (block.kind === 'table' ? block.table : []));
  return { result, cell: table?.rows[0]?.[1], notes: table?.notes.join(' ') };
}

const LATE = { lateIn: 'row' } as const;

test('a late freeze has its note, its finding and its reason, and the last line does not say that no write was lost', () => {
  const cause = 'the network ran for 16.0 ms between the last write and "kill n1", more than a tenth of the delay';
  const [timely, late] = [crashed({}), crashed(LATE)];
  expect([timely.cell, late.cell]).toEqual(['0', '0?']);
  expect(late.notes).toContain('? The fault of the leader came late');
  expect(late.result.findings).toMatchObject([{ kind: 'unchecked', text: expect.stringContaining(cause) }]);
  expect(runRows(late.result)[0]?.['reasons']).toContain(cause);
  expect(seriesRows(poolRuns([timely.result, late.result]))[0]?.reasons).toContain(cause);
  expect([timely, late].map(({ result }) => verdictLine(result).text)).toEqual([
    'ok: all writes were acknowledged; no acknowledged write was lost',
    'ok: all writes were acknowledged',
  ]);
});

test.each([
  ['lost==0', 'missed_fault', 'inconclusive'],
  ['lost_total<5', 'missed_fault', 'inconclusive'],
  ['lost>=0', 'unchecked', 'ok'],
])('a late crash that meets %s has the finding %s', (threshold, kind, verdict) => {
  expect(crashed({ ...LATE, threshold }).result).toMatchObject({ verdict, findings: [{ kind }] });
});

test.each([
  ['lost_total==0', 'missed_fault'],
  ['lost==0', 'unchecked'],
])('a late crash after a step without a row that meets %s has the finding %s', (threshold, kind) => {
  expect(crashed({ lateIn: 'total', threshold }).result.findings).toMatchObject([{ kind }]);
});

test('a run of format 5 keeps the marks that 5f05ba8 has printed for it', async () => {
  const { result } = await readRun(fileURLToPath(new URL('../../released/testdata/runs/5f05ba8-late-crash', import.meta.url)));
  const rows = result.sweeps.flatMap(({ results }) => results);
  expect(rows.map(({ lost, late_crash: crash }) => [lost, crash?.fault])).toEqual([
    [0, 'restart n1'],
    [0, 'kill n1'],
    [3, undefined],
  ]);
});
