/** The only golden file with all columns of the CSV files, and all fields of a row of summary.json. Other cases use few-columns.ts. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { poolRuns } from '../../../src/bench/analysis/pool-runs.ts';
import { requestRows, runRecords, runRows } from '../../../src/bench/report/exports/csv.ts';
import { seriesRows } from '../../../src/bench/report/exports/series-rows.ts';
import { readRun } from '../../../src/bench/run-folder/reader.ts';
import { type CsvRow, columnsOf, toCsv } from '../../../src/lib/csv.ts';
import { withRoundedNumbers } from './few-columns.ts';
import { makeBenchRun, makeRun, makeStale, quorumSweep, RUNS, singleLoad } from './run-fixture.ts';

const SMALL = { writes: 20, delay: '0-200' };

const released = async (name: string) => (await readRun(join(packageRoot, 'test/released/testdata/runs', name))).result;

function headerAndRow(rows: readonly CsvRow[], index = 0): string {
  return toCsv([rows.at(index) as CsvRow], { columns: columnsOf(rows) }).trimEnd();
}

test('the header and one row of each CSV file, and a row of a load in NDJSON and in JSON', async () => {
  const bench = (seed = 1) => makeBenchRun({ quorums: [1, 3], seed, ...SMALL });
  const reads = { readShare: 0.5, ...SMALL };
  const delays = quorumSweep({ parameter: 'delay', values: ['5', '50'], each: (delay) => ({ ...SMALL, delay, quorums: [1] }) });
  const mixed = makeRun({ sweeps: [singleLoad('load', reads)], staleReads: [makeStale().stale] }).result;
  const engines = makeRun({ sweeps: [quorumSweep({ name: 'kvctl', values: ['1'], ...SMALL })], comparesEngines: true }).result;
  const parts: Readonly<Record<string, string>> = {
    'summary.csv of a benchmark': headerAndRow(runRows(bench().result), 1),
    'summary.csv of a benchmark with reads': headerAndRow(runRows(makeBenchRun({ quorums: [3], ...reads }).result)),
    'summary.csv of a comparison of engines': headerAndRow(runRows(engines)),
    'summary.csv of a series': headerAndRow(seriesRows(poolRuns([bench(1).result, bench(2).result])), 1),
    'summary.csv of a scenario that sweeps the delay': headerAndRow(runRows(makeRun({ sweeps: [delays] }).result)),
    'summary.csv of a scenario with a load and stale reads': headerAndRow(runRows(mixed)),
    'summary.csv of a scenario with only stale reads': headerAndRow(runRows(makeRun(RUNS['stale reads only']).result)),
    'summary.csv of a scenario without a load': headerAndRow(runRows(makeRun(RUNS['nothing but steps']).result)),
    'summary.csv of bench --durability': headerAndRow(runRows(await released('durability')), -1),
    'summary.csv of chaos': headerAndRow(runRows(await released('chaos'))),
    'requests.csv': headerAndRow(requestRows(bench().input.requests)),
    'a row of a scenario in NDJSON': JSON.stringify(runRecords(mixed)[0]),
    'a row in summary.json': JSON.stringify(mixed.sweeps[0]?.results[0], null, 2),
  };
  const text = Object.entries(parts).map(([title, part]) => `# ${title}\n${withRoundedNumbers(part)}\n`);
  await expect(text.join('\n')).toMatchFileSnapshot('golden/whole-rows/rows.snap.txt');
});
