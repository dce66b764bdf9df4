/** Latencies by write quorum, as submissions save them. */
import { expect, test } from 'vitest';
import { verdictOn } from '../../../../../src/extensions/programs/grader/checks/deliverables.ts';
import { findLatencyTables, type LatencyTable } from '../../../../../src/extensions/programs/grader/submission/latency-table.ts';

const ROWS = [1, 2, 3].map((quorum) => [quorum, 10 * quorum] as const);
const JSON_ROWS = ROWS.map(([quorum, mean]) => ({ quorum, mean, p95: 99 }));

test.each([
  ['a.csv', `quorum,p95_ms,mean_latency_ms\n${ROWS.map(([quorum, ms]) => `${quorum},99,${ms}`).join('\n')}\n`, true],
  ['a.csv', `"Write quorum";"Latency (s)"\r\n${ROWS.map(([quorum, ms]) => `${quorum};0,0${ms}`).join('\r\n')}`, true],
  [
    'writes.csv',
    `write,quorum,latency\n${ROWS.flatMap(([quorum, ms]) => [`1,${quorum},${ms - 5}`, `2,${quorum},${ms + 5}`]).join('\n')}`,
    false,
  ],
  // pandas writes its index as a first column without a heading.
  ['a.csv', ',quorum,mean_ms\n0,1,10\n1,2,20\n2,3,30\n', true],
  ['a.csv', 'quorum,note,mean_ms\n1,"slow,\nat first",10\n2,"a ""good"" run",20\n3,,30\n', true],
  ['a.csv', '"quorum","mean_ms" \n"1","10" \n"2" ,"20"\n"3","30" \n', true],
  ['a.csv', '"quorum"\t"mean_ms" \n"1"\t"10" \n"2"\t"20" \n"3"\t"30" \n', true],
  ['a.csv', 'quorum,mean_ms,note\n1,10,"cut off\n2,20,\n3,30,fine\n', true],
  ['a.csv', 'quorum,mean_ms,note\n1,10,"cut off\n2,20,"also cut\n3,30,"fine, really"\n', true],
  ['a.csv', 'quorum,note,mean_ms\n1,5" disk,10\n2,"slow,\nat first",20\n3,,30\n', true],
  ['README.md', '# Results\n\n| W | min | avg |\n|---|:-:|--:|\n| 1 | 1 | **10 ms** |\n| 2 | 1 | 20 ms |\n| 3 | 1 | 30 ms |\n\nText', true],
  ['README.md', 'Quorum | 1 | 2 | 3\n--- | --- | --- | ---\nAverage (ms) | 10 | 20 | 30', true],
  ['a.json', JSON.stringify({ runs: 5, results: JSON_ROWS }), false],
  ['a.json', JSON.stringify({ '1': 10, '2': 20, '3': 30 }), false],
  ['a.json', JSON.stringify({ quorum_1: { avgMs: 10 }, quorum_2: { avgMs: 20 }, quorum_3: { avgMs: 30 } }), true],
  ['a.json', JSON.stringify({ '1': [5, 15], '2': [20], '3': [30] }), false],
  ['a.json', JSON.stringify({ quorums: [1, 2, 3], avg_latencies: [10, 20, 30] }), false],
])('%s with %j has the latencies', (name, text, isInMs) => {
  const [table] = findLatencyTables({ name, text });
  expect(table).toEqual({ name, column: null, latencies: new Map(ROWS), isInMs, isAmbiguous: false });
});

test.each([
  ['a.csv', ''],
  ['a.csv', 'quorum,throughput\n1,10\n2,20\n3,30'],
  ['a.csv', 'quorum,latency\n1,10\n2,20'],
  ['a.csv', 'follower,latency\n1,10\n2,20\n3,30'],
  ['a.json', '{'],
  ['a.json', '{"1": null, "2": {}, "3": "x"}'],
  ['README.md', '| Quorum | Latency |\n|---|---|\n| one | fast |'],
])('%s with %j has none', (name, text) => {
  expect(findLatencyTables({ name, text })).toEqual([]);
});

const tableOf = (...cells: readonly string[]) => {
  const rows = cells.map((cell, index) => `| ${index + 1} | ${cell} |`);
  return findLatencyTables({ name: 'README.md', text: ['| Quorum | Mean (ms) |', '|---|---|', ...rows].join('\n') })[0] as LatencyTable;
};

test.each([
  [['512.4', '760.1', '1,015.3'], [512.4, 760.1, 1015.3], false],
  [['512.4', '760.1', '1,015'], [512.4, 760.1, 1015], false],
  [['512,4', '760,1', '1.015,3'], [512.4, 760.1, 1015.3], false],
  [['0,5', '1,015', '2,25'], [0.5, 1.015, 2.25], false],
  [['512.4', '1 015.3 ms', "1'230"], [512.4, 1015.3, 1230], false],
  [['998.125', '1,234,567', '1,234,568.5'], [998.125, 1234567, 1234568.5], false],
  [['10.125', '11.250', '12.375'], [10.125, 11.25, 12.375], false],
  [['512', '760', '1,015'], [512, 760, 1015], true],
  [['512.4', '760,1', '1,015'], [512.4, 760.1, 1015], true],
])('%j are the latencies %j', (cells, latencies, isAmbiguous) => {
  const table = tableOf(...cells);
  expect([...table.latencies.values()]).toEqual(latencies);
  expect(table.isAmbiguous).toBe(isAmbiguous);
});

test('each latency of a table counts, because the first one may be that of the replication', () => {
  const text = 'Quorum,Avg Repl Latency (ms),Median (ms),Max (ms),Client Mean (ms)\n1,50,9,99,10\n2,51,19,99,20\n3,50,29,99,30\n';
  const tables = findLatencyTables({ name: 'a.csv', text });
  expect(tables.map(({ column }) => column)).toEqual(['Avg Repl Latency (ms)', 'Client Mean (ms)', 'Median (ms)']);
  expect([...(tables[1]?.latencies.values() ?? [])]).toEqual([10, 20, 30]);
});

test('an analysis fails only if its numbers can be read in one way', () => {
  const measured = new Map([512, 760, 1015].map((ms, index) => [index + 1, ms]));
  const kindOf = (...cells: readonly string[]) => verdictOn(tableOf(...cells), measured, 1000).kind;
  expect(kindOf('512.4', '760.1', '1,015.3')).toBe('fits');
  expect(kindOf('512', '760', '1,015')).toBe('fits');
  expect(kindOf('1015.3', '760.1', '512.4')).toBe('differs');
  expect(kindOf('1,015', '760', '512')).toBe('unclear');
  const text = 'quorum,latency_ms\n1,512.4\n2,760.1\n3,1,015.3';
  expect(verdictOn(findLatencyTables({ name: 'a.csv', text })[0] as LatencyTable, measured, 1000).kind).toBe('unclear');
});

test.each(['sep=;', 'Results;'])('the line %s above the header of a CSV file is skipped', (line) => {
  const [table] = findLatencyTables({ name: 'results.csv', text: `${line}\r\nquorum;mean_ms\r\n1;10\r\n2;20\r\n3;30` });
  expect([...(table?.latencies.values() ?? [])]).toEqual([10, 20, 30]);
});
