/** The field `metrics` decides the first table, the headline and the first chart of a scenario. */
import { expect, test } from 'vitest';
import { ROW_METRICS } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { STALE_METRICS } from '../../../src/bench/analysis/metrics/step-metrics.ts';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import { INTERRUPTED, type Row, type RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { findingAt, wholeStep } from '../../../src/bench/analysis/verdict/finding.ts';
import { chartsOf, mainBlocks, type ReportDocument } from '../../../src/bench/report/document.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { headingOf, splitTable } from '../../../src/bench/report/tables/table.ts';
import { loadFacts, type SweptLab } from './bench-fixture.ts';
import { dataOf, layersOf, stripsOf, valuesOf } from './chart-checks.ts';
import { makeRun, makeStale, quorumSweep, type Story, singleLoad, stepOf } from './run-fixture.ts';

const SMALL = { followers: 3, writes: 20, delay: '50-150' };
const sweep = (more: Partial<SweptLab> = {}): SweptLab => quorumSweep({ ...SMALL, name: 'sweep', values: ['1', '2', '3'], ...more });
const STALE_STEPS = [1, 3].map((quorum) => makeStale({ name: `stale quorum=${quorum}`, quorum, followers: 3, afterMs: [0] }).stale);

function reportOf(metrics: string[] | undefined, story: Story, changeRow = (_: Row): Partial<Row> => ({}), more: Partial<RunResult> = {}) {
  const { input, result } = makeRun({ expectations: [], ...story });
  const sweeps = result.sweeps.map((each) => ({ ...each, results: each.results.map((row) => ({ ...row, ...changeRow(row) })) }));
  return documentOf({ ...input, result: { ...result, sweeps, ...(metrics && { metrics }), ...more } });
}

function tablesOf(document: ReportDocument) {
  return mainBlocks(document).flatMap((block) =>
    block.kind === 'table' ? { ...block, ...block.table, headings: block.table.columns.map(headingOf) } : [],
  );
}

const chartNamed = (document: ReportDocument, name: string) => chartsOf(document).find((chart) => chart.name === name)!;

/** Quorums 1 and 2 lose all their writes in `after`. */
function losing({ quorum, conditions }: Row): Partial<Row> {
  const [own, none] = [quorum < 3 ? 20 : 0, 0].map((lost) => ({ lost, is_exact: true }));
  const losses = { lost: own!.lost, lost_writes: { own: own!, later: none!, of_earlier_rows: none! } };
  return { ...losses, conditions: { ...conditions, after: 'kill n1,n2' } };
}

test('the table has the conditions and the named columns, and the headline and the first chart have the first metric', () => {
  const document = reportOf(['lost', 'mean'], { sweeps: [sweep()] }, losing);
  const [table, ...others] = tablesOf(document);
  expect(table).toMatchObject({ headings: ['quorum', 'lost', 'mean ms'], subtitle: ['After each row: kill n1,n2'], notes: [] });
  expect(table!.title).toMatch(/^Lost writes: 20 writes per quorum/);
  expect(others).toEqual([]);
  expect(document.headline).toEqual({ text: 'Lost: 20 of 20 writes at quorums 1 and 2, none at quorum 3.', reason: '' });
  const [first, second] = chartsOf(document);
  expect([first!.name, first!.alt, second!.name]).toEqual([
    'lost-vs-quorum',
    'Lost writes: 20 at 1, 20 at 2 and 0 at 3.',
    'latency-vs-quorum',
  ]);
  for (const { spec } of [first!, second!]) expect(JSON.stringify(spec['title'])).toContain('After each row: kill n1,n2');
});

test('the parity table needs `parity`, and the details have what the list leaves out', () => {
  const hasParity = (document: ReportDocument): boolean => tablesOf(document).some(({ title }) => title.startsWith('Parity'));
  const [without, withParity] = [['rate'], ['parity', 'rate']].map((metrics) => reportOf(metrics, { sweeps: [sweep()] }));
  expect([without!, withParity!].map(hasParity)).toEqual([false, true]);
  expect(JSON.stringify(without!.sections)).toMatch(/"Latency in ms: .*"latency-vs-quorum".*"Parity: keys that were out of date/);
  expect(withParity!.headline.text).toBe('Parity after the wait: match at quorums 1 to 3.');
  expect(chartsOf(withParity!)[0]!.name).toBe('rate-vs-quorum');
});

test('lost and failed writes are shown whatever the list says, and whatever accepts them', () => {
  const story = { sweeps: [sweep({ failShare: (quorum) => Number(quorum === 3) })] };
  const failure = findingAt(wholeStep('sweep quorum=3'), 'failed_writes', '20 of 20 writes failed');
  const [accepted, open] = [{ ...failure, accepted_by: 'threshold' as const }, failure].map((finding) =>
    reportOf(['rate'], story, losing, { findings: [finding] }),
  );
  expect(tablesOf(accepted!)[0]!.headings).toEqual(['quorum', 'writes/s', 'failed', 'lost']);
  expect(tablesOf(open!)[0]!.headings).toEqual(['quorum', 'writes/s', 'failed', 'lost']);
  expect(accepted!.headline).toMatchObject({
    text: expect.stringMatching(/^Lost: 20 of 20/),
    reason: expect.stringMatching(/^Throughput: /),
  });
});

function withAllValues({ reads }: Row): Partial<Row> {
  return {
    lost: 0,
    metrics: { min: 50, failed_max: 100 },
    reads: reads && { ...reads, stale: 2, backwards: 1 },
    lag: [{ node: 'n2', max_ms: 80, has_gaps: false }],
  };
}

test.each(ROW_METRICS.map((metric) => ({ ...metric, name: metric.hasArgument ? 'p(99)' : metric.names[0] })))(
  'the entry of $name is enough for its column, its sentence and its chart',
  ({ name, heading, title, unit, hasArgument }) => {
    const document = reportOf([name], { sweeps: [sweep({ readShare: 0.5 }), sweep({ name: 'other' })] }, withAllValues);
    const [table] = tablesOf(document);
    // The name `parity` gives the parity table instead of a column.
    if (name === 'parity') expect(tablesOf(document)[1]!.title).toMatch(/^Parity: /);
    else expect([table!.columns.at(-1)!.heading, table!.title]).toEqual([hasArgument ? 'p99' : heading, expect.stringContaining(title)]);
    const file = { mean: 'latency', 'p(99)': 'p99' }[name] ?? (unit === 'word' ? 'latency' : name);
    expect(chartsOf(document)[0]!.name).toBe(`${file}-vs-quorum`);
    expect(document.headline.text).toContain(name === 'mean' ? 'mean latency' : title);
    expect(JSON.stringify([document.headline, table!.rows, chartsOf(document)[0]])).not.toMatch(/NaN|undefined/);
  },
);

test.each(STALE_METRICS)('the entry of $names.0 of a stale-reads step is enough, too', ({ names: [name], heading, title }) => {
  const staleReads = STALE_STEPS.map((reads) => ({
    ...reads,
    writes: 120,
    points: reads.points.map((point) => ({ ...point, reads_failed: 0 })),
  }));
  const document = reportOf([name], { sweeps: [], staleReads });
  expect(tablesOf(document)[0]!.headings).toEqual(['quorum', heading]);
  expect(document.headline.text).toMatch(new RegExp(`^${title}: .* at quorums? 1.* 3\\.$`));
  expect(chartsOf(document)[0]!.name).toBe(`${name}-vs-quorum`);
});

test('each table shows the metrics of its kind, or else its usual columns', () => {
  const story = { sweeps: [sweep()], staleReads: STALE_STEPS };
  const headingsWith = (metrics: string[]): string[] => tablesOf(reportOf(metrics, story)).map(({ headings }) => headings.join());
  expect(headingsWith(['share'])).toEqual(['quorum,share', 'quorum,mean,median,p95,p99,writes/s,increase']);
  expect(headingsWith(['p95', 'p(95)'])).toEqual(['quorum,p95 ms', 'quorum,reads,stale,share,model']);
  const names = chartsOf(reportOf(['model'], story)).map(({ name }) => name);
  expect(names).toEqual([...new Set(names)]);
});

test('a value that was not measured is a dash, and a percentile that rows do not have comes from their `metrics`', () => {
  const document = reportOf(['p(75)', 'reads_mean'], { sweeps: [sweep()] }, ({ quorum }) =>
    quorum === 1 ? { metrics: { p75: 81.5 } } : {},
  );
  expect(tablesOf(document)[0]!.rows.map((row) => row.join(' '))).toEqual(['1 81.5 -', '2 - -', '3 - -']);
  expect(document.headline.text).toBe('p75 latency of a write: 81.5 ms at quorum 1, not measured at quorums 2 and 3.');
});

test('a metric without any value has no chart', () => {
  const names = chartsOf(reportOf(['reads_mean', 'rate'], { sweeps: [sweep()] })).map(({ name }) => name);
  expect(names[0]).toBe('rate-vs-quorum');
  expect(names).not.toContain('reads_mean-vs-quorum');
});

test('a load whose settings have changed has the counts of all its parts', () => {
  const { input, result } = makeRun({ expectations: [], sweeps: [sweep({ readShare: 0.5 })] });
  const [parts] = result.sweeps;
  const results = parts!.results.map((row) => ({
    ...row,
    load: parts!.results[0]!.load,
    dropped: row.quorum === 3 ? 4 : 0,
    reads: { ...row.reads!, stale: 5, backwards: row.quorum },
  }));
  const sweeps = [{ ...parts!, is_split: true, results }];
  const [table] = tablesOf(documentOf({ ...input, result: { ...result, sweeps, metrics: ['reads_backwards', 'dropped'] } }));
  expect(table!.rows[0]!.slice(-2)).toEqual(['6', '4']);
});

test('the table and the chart name the row that Ctrl-C has ended', () => {
  const { result } = makeRun({ sweeps: [sweep()] });
  const step = { ...stepOf(result.sweeps[0]!.results[2]!.load.name, 'measure', 0, 1), detail: INTERRUPTED };
  const document = reportOf(['rate'], { sweeps: [sweep()], steps: [step] });
  expect(tablesOf(document)[0]!.subtitle).toEqual(['The load at quorum 3 was interrupted']);
  expect(JSON.stringify(chartNamed(document, 'rate-vs-quorum'))).toContain('The load at quorum 3 was interrupted');
});

test('a single load has the first chart beside a stale-reads step, whose caption admits failed reads', () => {
  const staleReads = STALE_STEPS.map((each) => ({ ...each, points: each.points.map((point) => ({ ...point, reads_failed: 1 })) }));
  const document = reportOf(['rate', 'share'], { sweeps: [singleLoad('one')], staleReads });
  expect(chartsOf(document)[0]!.name).toBe('timeline');
  expect(JSON.stringify(chartNamed(document, 'share-vs-quorum'))).toContain('reads failed');
});

test('each part of a split table has the columns that tell its rows apart', () => {
  const sweeps = [sweep({ name: 'near' }), sweep({ name: 'far' })];
  const [table] = tablesOf(reportOf(['mean', 'median', 'max', 'rate'], { sweeps }));
  const parts = splitTable(table!.table, 30, 2).map(({ columns }) => columns.slice(0, 2).map(headingOf));
  expect(parts.length).toBeGreaterThan(1);
  expect(parts).toEqual(parts.map(() => ['load', 'quorum']));
});

test('the latency of several lines has a percentile only if the list names it', () => {
  const story = { sweeps: [sweep({ name: 'a' }), sweep({ name: 'b', delay: '200' })] };
  const linesWith = (metrics: string[]): number =>
    new Set(dataOf(chartNamed(reportOf(metrics, story), 'latency-vs-quorum')).map(({ name }) => name)).size;
  expect([linesWith(['mean']), linesWith(['mean', 'p(95)'])]).toEqual([2, 4]);
});

test('stores get bars, and no line', () => {
  const stores = sweep({ parameter: 'store', values: ['sqlite', 'memory'], each: () => ({ ...SMALL, quorums: [1] }) });
  const types = layersOf(chartNamed(reportOf(undefined, { sweeps: [stores] }), 'changes-by-store').spec).map(({ type }) => type);
  expect([types.includes('bar'), types.includes('line')]).toEqual([true, false]);
});

test('rows with actions have no increase, and an unreliable increase is not called noise', () => {
  const increasesWith = (changeRow: (row: Row) => Partial<Row>) => {
    const [table] = tablesOf(reportOf(undefined, { sweeps: [sweep({ delay: '100' })] }, changeRow));
    return table!.rows.map((row) => row[table!.headings.indexOf('increase')]!.replace(/[+−]?[\d.]+/, '#'));
  };
  expect(increasesWith(({ quorum, row }) => (quorum === 3 ? { load: { ...loadFacts(row), has_actions: true } } : {}))).toEqual([
    '',
    '#~',
    '',
  ]);
  expect(increasesWith(({ quorum }) => (quorum === 3 ? reliabilityOf([{ code: 'machine_busy' }]) : {}))).toEqual(['', '#~', '#?']);
});

test('a timeline has a diamond for each lost write', () => {
  const { input } = makeRun({ sweeps: [singleLoad('load', SMALL)] });
  const document = reportOf(undefined, { sweeps: [singleLoad('load', SMALL)] }, () => ({ lost_versions: [[1, 18, 19]] }));
  const drawn = valuesOf(stripsOf(chartNamed(document, 'timeline'))[0]!, 'point').filter(({ outcome }) => outcome === 'lost');
  const lost = input.requests.filter(({ version }) => version === '1.18' || version === '1.19');
  expect(lost).toHaveLength(2);
  expect(drawn.map(({ ms }) => ms)).toEqual(lost.map(({ latency_ms: ms }) => ms));
});

test.each([
  [[50, 40, 30, 20, 10], 'from 50.0 ms at quorum 1 to 10.0 ms at quorum 5'],
  [[30, 10, 20, 50, 40], 'between 10.0 ms at quorum 2 and 50.0 ms at quorum 4'],
  [[30, 30, 30, 50, 30], '30.0 ms at quorums 1 to 3 and 5, 50.0 ms at quorum 4'],
])('the headline words the values %j as "%s"', (values, words) => {
  const document = reportOf(['max'], {}, ({ quorum }) => ({ max_latency_ms: values[quorum - 1]! }));
  expect(document.headline.text).toBe(`Highest latency of a write: ${words}.`);
});
