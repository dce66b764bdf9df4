/** A value has the same marks in every output, and no output hides a failed request. */
import { describe, expect, test } from 'vitest';
import { lookupOf } from '../../../src/bench/analysis/metrics/metric.ts';
import { storedEvidence } from '../../../src/bench/analysis/metrics/row-metric.ts';
import { ROW_METRICS } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { judge, parseThreshold } from '../../../src/bench/analysis/metrics/threshold.ts';
import { poolRuns } from '../../../src/bench/analysis/pool-runs.ts';
import { type Caveat, reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { staleFindings } from '../../../src/bench/analysis/verdict/stale-findings.ts';
import { chartsOf, mainBlocks, type ReportDocument } from '../../../src/bench/report/document.ts';
import { seriesRows } from '../../../src/bench/report/exports/series-rows.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import type { SweptLab } from './bench-fixture.ts';
import { stripsOf, valuesOf } from './chart-checks.ts';
import { makeBenchRun, makeRun, makeStale, quorumSweep, singleLoad } from './run-fixture.ts';

const SMALL = { followers: 3, writes: 10, concurrency: 2, delay: '50-150' };

const sweep = (more: Partial<SweptLab> = {}): SweptLab => quorumSweep({ ...SMALL, name: 'sweep', values: ['1', '2'], ...more });
const tableOf = (document: ReportDocument) => mainBlocks(document).flatMap((block) => (block.kind === 'table' ? block.table : []))[0]!;
const headlineOf = ({ headline }: ReportDocument): string => `${headline.text} ${headline.reason}`.trim();
const signsIn = (text: string): string => [...'*?'].filter((sign) => text.includes(sign)).join('');

function reportOf(metrics: string[], sweeps: SweptLab[], more: Partial<RunResult> = {}): ReportDocument {
  const { input, result } = makeRun({ expectations: [], sweeps });
  return documentOf({ ...input, result: { ...result, metrics, ...more } });
}

/** Gives a row these caveats, and a value for every metric. */
function doubted(...codes: ('machine_busy' | 'generator_stalled' | 'short_delays')[]): (row: Row) => Partial<Row> {
  return ({ reads }) => ({
    ...reliabilityOf(codes.map((code): Caveat => ({ code }))),
    lost: 0,
    metrics: { min: 50, failed_max: 100, 'p99.5': 140 },
    reads: reads && { ...reads, stale: 2, backwards: 1 },
    lag: [{ node: 'n2', max_ms: 80, has_gaps: false }],
  });
}

describe.each(['machine_busy', 'generator_stalled'] as const)('with the caveat %s', (code) => {
  const { input, result } = makeRun({ expectations: [], sweeps: [sweep({ readShare: 0.5, override: doubted(code) })] });
  const names = ROW_METRICS.filter(({ unit }) => unit !== 'word').map(({ names, hasArgument }) => (hasArgument ? 'p99.5' : names[0]));

  test.each(names)('the table, the headline and the chart show the same marks of %s, and explain them', (name) => {
    const document = documentOf({ ...input, result: { ...result, metrics: [name] } });
    const { rows, notes } = tableOf(document);
    const signs = signsIn(rows.map((cells) => cells[1]).join());
    const { alt, onPage } = chartsOf(document)[0]!;
    // The chart of the mean also draws percentiles, so its caption may explain a further mark.
    const caption = expect.stringContaining(signs);
    expect({
      headline: signsIn(headlineOf(document)),
      chart: signsIn(alt),
      notes: signsIn(notes.map((note) => note[0]).join()),
      caption: signsIn(onPage!.legend.join()),
    }).toEqual({ headline: signs, chart: signs, notes: signs, caption });
  });
});

test.each([
  [[], '* * *     '],
  [['short_delays'], '*? *? * ?    '],
  [['machine_busy'], '*? *? *? ? ? ?  '],
  [['generator_stalled'], '*? *? *? ? ? ? ? '],
] as const)('a row with the caveats %j marks only the values that these can have changed', (codes, signs) => {
  const metrics = ['p99', 'p99.5', 'reads_p95', 'rate', 'gap', 'lag_max', 'failed', 'model'];
  const [cells] = tableOf(reportOf(metrics, [sweep({ readShare: 0.5, override: doubted(...codes) })])).rows;
  expect(cells!.slice(1).map(signsIn).join(' ')).toBe(signs);
});

test('the timeline of a single load has the marked value in its caption', () => {
  const [timeline] = chartsOf(reportOf(['p99'], [singleLoad('one', { ...SMALL, override: doubted('machine_busy') })]));
  expect(timeline!.onPage!.legend.join(' · ')).toMatch(/^p99 latency of a write: \d+ ms \(\*\?\) · \? not reliable · \* too few/);
});

test('a series has a column for each metric that can be pooled, after its other columns', () => {
  const runs = [1, 2].map((seed) => makeBenchRun({ ...SMALL, seed, quorums: [1], readShare: 0.5, override: doubted() }).result);
  const [row] = seriesRows(poolRuns(runs));
  const slowest = Math.max(...runs.map(({ sweeps }) => sweeps[0]!.results[0]!.max_latency_ms!));
  expect(row).toMatchObject({ reads_backwards: 2, reads_stale: 4, lag_max_ms: 80, max_latency_ms: slowest });
  expect(Object.keys(row!).indexOf('reasons')).toBe(32);
  expect(row).not.toHaveProperty('p95_latency_ms');
});

describe('a row in which every write failed', () => {
  const failing = sweep({ failShare: (quorum) => quorum - 1 });

  test('has an outage to the end, and the column of the failed writes', () => {
    const document = reportOf(['gap'], [failing]);
    expect(tableOf(document).rows[1]).toEqual(['2', 'to the end', '10']);
    expect(headlineOf(document)).toContain('to the end at quorum 2');
    expect(chartsOf(document)[0]!.alt).toContain('to the end at 2');
  });

  test.each([
    ['gap<1e9', false],
    ['gap>0', true],
  ])('meets %s: %s', (text, isMet) => {
    const row = makeRun({ sweeps: [failing] }).result.sweeps[0]!.results[1]!;
    const threshold = parseThreshold(text, ROW_METRICS);
    expect(threshold.ok && judge(threshold.value, lookupOf(ROW_METRICS, storedEvidence(row))).isMet).toBe(isMet);
  });

  test('has a cross in the colour of its line', () => {
    const { spec, onPage } = chartsOf(reportOf(['p95'], [sweep({ name: 'sound' }), failing]))[0]!;
    expect(valuesOf(spec, 'text').filter(({ text }) => text === '×')).toMatchObject([{ color: '#9B6900' }]);
    expect(onPage!.legend).toContain('× writes failed');
  });
});

function conclusionOf(result: RunResult, recorded: Parameters<typeof conclude>[3] = []) {
  return conclude(result, { isInterrupted: false, error: null }, { failures: true, inconclusive: false }, recorded);
}

test.each([
  [['failed'], {}, undefined, 'ok'],
  [['failed_share', 'mean'], {}, undefined, 'ok'],
  [['gap'], {}, undefined, 'ok'],
  [['mean', 'failed'], {}, undefined, 'inconclusive'],
  [['reads_failed'], {}, undefined, 'inconclusive'],
  [['failed'], {}, 'p(95)<900', 'inconclusive'],
  [['failed'], { suspended_fails: 1 }, undefined, 'inconclusive'],
])('failed writes with the metrics %j, %j and the threshold %s give %s', (metrics, changes, threshold, verdict) => {
  const expectations = threshold === undefined ? [] : [{ step: 'one quorum=3', threshold, got: 100, is_met: true }];
  const { result } = makeRun({ expectations, sweeps: [singleLoad('one', { ...SMALL, failShare: () => 0.5, override: () => changes })] });
  expect(conclusionOf({ ...result, metrics }).verdict).toBe(verdict);
});

test.each([
  [['share'], 'inconclusive'],
  [['gap'], 'inconclusive'],
  [['reads_failed'], 'ok'],
])('failed reads of a stale-reads step with the metrics %j have their column, and give %s', (metrics, verdict) => {
  const { stale } = makeStale({ afterMs: [0] });
  const failing = { ...stale, points: stale.points.map((point) => ({ ...point, reads_failed: 21 })) };
  const { input, result } = makeRun({ expectations: [], sweeps: [], staleReads: [failing] });
  expect(conclusionOf({ ...result, metrics }, staleFindings(failing)).verdict).toBe(verdict);
  expect(tableOf(documentOf({ ...input, result: { ...result, metrics } })).rows[0]?.at(-1)).toBe('21');
});

test('a chart names its step if the scenario has further loads', () => {
  const titleWith = (sweeps: SweptLab[]): string => chartsOf(reportOf(['failed'], sweeps))[0]!.onPage!.title;
  expect(titleWith([sweep()])).toBe('Failed writes by write quorum');
  expect(titleWith([sweep(), singleLoad('crash', SMALL)])).toBe('Failed writes by write quorum in "sweep"');
});

test.each([
  ['mean', /writes succeeded/],
  ['lag_max', /Lag of each follower/],
  ['reads_mean', /reads succeeded/],
])('in the timeline of a single load, %s has the first and highest plot', (name, heading) => {
  const { input, result } = makeRun({ expectations: [], sweeps: [singleLoad('one', { ...SMALL, readShare: 0.5 })] });
  const lag = new Map([['one quorum=3', [0, 100].map((atMs) => ({ node: 'n2', atMs, lagMs: 40 }))]]);
  const [timeline] = chartsOf(documentOf({ ...input, lag, result: { ...result, metrics: [name] } }));
  expect(stripsOf(timeline!)[0]!.title.text).toMatch(heading);
  expect(stripsOf(timeline!).map(({ height }) => height)).toEqual([200, 80, 80]);
});
