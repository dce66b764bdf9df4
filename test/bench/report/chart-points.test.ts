/** The points in the specification of each chart are the values of the result, with their marks, bounds and crosses. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { withLoads } from '../../../src/bench/analysis/loads.ts';
import { readMetric } from '../../../src/bench/analysis/metrics/row-metric.ts';
import { ROW_METRICS, rowMetric } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import type { Chart } from '../../../src/bench/report/charts/chart.ts';
import { chartsOf } from '../../../src/bench/report/document.ts';
import { reportPage } from '../../../src/bench/report/formats/page.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import { labelledLoads } from '../../../src/bench/report/loads/labels.ts';
import { wholeMeasurement } from '../../../src/bench/report/loads/load-measurements.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { readRun } from '../../../src/bench/run-folder/reader.ts';
import { rawInput } from '../../../src/bench/run-folder/write-report.ts';
import type { SweptLab } from './bench-fixture.ts';
import { dataOf, expectSelfContained, layersOf, stripsOf, valuesOf } from './chart-checks.ts';
import { eventOf, makeBenchRun, makeDurabilityDocument, makeRun, makeStale, quorumSweep } from './run-fixture.ts';

const SMALL = { followers: 4, writes: 10 };

const withResult = (input: ReportInput, more: Partial<RunResult>): ReportInput => ({ ...input, result: { ...input.result, ...more } });
const chartOf = (input: ReportInput, name: string): Chart => chartsOf(documentOf(input)).find((chart) => chart.name === name)!;
const curveOf = (chart: Chart, measure: string) => dataOf(chart).filter((datum) => datum.measure === measure);

/** Quorum 1 is sound, and 2 is unreliable. At 3, some requests fail, and several values are bounds. At 4, every write fails. */
function troubled(name: string): SweptLab {
  const override = ({ quorum, reads, began_ms: beganMs, parity_method: method }: Row): Partial<Row> => ({
    ...reliabilityOf(quorum === 2 ? [{ code: 'generator_stalled' }] : []),
    lost: quorum - 1,
    metrics: { min: 50, failed_max: 100, 'p99.5': 140 },
    reads: reads && { ...reads, stale: 2, backwards: 1, ...(quorum === 3 && { fails: 1, unjudged: 1 }) },
    lag: [{ node: 'n2', max_ms: 80 * quorum, has_gaps: quorum === 3 }],
    ...(quorum === 3 && { gap: { ms: 900, at_ms: beganMs, is_over: false }, parity_method: { ...method!, is_settle_bound: true } }),
  });
  const failShare = (quorum: number): number => [0, 0, 0.5, 1][quorum - 1]!;
  return quorumSweep({ ...SMALL, writes: 20, name, values: ['1', '2', '3', '4'], readShare: 0.5, failShare, override });
}

describe.each([[['a']], [['a', 'b']]])('with the sweeps %j', (names) => {
  const { input, result } = makeRun({ expectations: [], sweeps: names.map(troubled) });
  const loads = labelledLoads(withLoads(result));
  const metrics = ROW_METRICS.filter(({ unit }) => unit !== 'word').map((metric) => (metric.hasArgument ? 'p99.5' : metric.names[0]));
  const seen = new Set<string>();

  test.each(metrics)('each point of %s has the value, the marks and the bound of readMetric, and its cross', (name) => {
    const metric = rowMetric(name);
    const [chart] = chartsOf(documentOf(withResult(input, { metrics: [name] })));
    const points = dataOf(chart!).filter(({ role }) => role === 'main');
    expect(points).toHaveLength(loads.length);
    const legend = chart!.onPage!.legend.join();
    for (const [index, load] of loads.entries()) {
      const found = readMetric(metric, wholeMeasurement(load));
      const { quorum, fails, requests, reads } = load.row;
      const omitted = { writes: fails, reads: reads!.fails, none: 0 }[metric.omitsFailed ?? 'none'];
      const hasCross = metric.covers !== 'failed_writes' && (omitted > 0 || fails === requests);
      const bound = found?.bound && ({ lower: ['≥', 'triangle-up'], upper: ['≤', 'triangle-down'] } as const)[found.bound.side];
      const marks = (found?.isThin ? '*' : '') + (found?.isUnreliable ? '?' : '');
      const { x, y, text, shape, isHollow, failures } = points[index]!;
      expect({ x, y, shape, isHollow, signs: text.replaceAll(/[^≥≤*?]/g, ''), hasCross: failures !== undefined }).toEqual({
        x: quorum,
        y: found?.value ?? null,
        shape: bound?.[1] ?? (found?.isThin ? 'square' : 'circle'),
        isHollow: found?.isUnreliable === true,
        // The words `to the end` stand for a value and its bound.
        signs: (found?.words === undefined ? (bound?.[0] ?? '') : '') + marks,
        hasCross,
      });
      for (const sign of `${bound?.[0] ?? ''}${marks}${hasCross ? '×' : ''}`) {
        seen.add(sign);
        expect(legend).toContain(sign);
      }
    }
    const crosses = valuesOf(chart!.spec, 'text').filter(({ text }) => `${text}`.includes('×'));
    expect(crosses).toHaveLength(points.filter(({ failures }) => failures).length);
  });

  test('these rows have every kind of mark', () => {
    expect(seen).toEqual(new Set('?*≥≤×'));
  });
});

describe('the charts of a benchmark', () => {
  const { input, result } = makeBenchRun({ writes: 100 });
  const rows = result.sweeps[0]!.results;

  test.each([
    ['latency-vs-quorum', 'mean', (row: Row) => row.avg_latency_ms],
    ['latency-vs-quorum', 'median', (row: Row) => row.median_latency_ms],
    ['latency-vs-quorum', 'p95', (row: Row) => row.p95_latency_ms],
    ['latency-vs-quorum', 'p99', (row: Row) => row.p99_latency_ms],
    ['latency-vs-quorum', 'model', (row: Row) => row.model_ms],
    ['model', 'delays', (row: Row) => row.floor_ms],
    ['parity', 'in sync', (row: Row) => row.parity_at_last_ack.match],
  ])('%s has the stored %s of each row', (name, measure, stored) => {
    expect(curveOf(chartOf(input, name), measure).map(({ x, y }) => [x, y])).toEqual(rows.map((row) => [row.quorum, stored(row)]));
  });

  test('the main plot has the intervals, the values of the means, and a name at the end of each line', () => {
    const chart = chartOf(input, 'latency-vs-quorum');
    expect(curveOf(chart, 'mean').map(({ low, high }) => [low, high])).toEqual(rows.map((row) => row.ci95_ms));
    const last = rows.at(-1)!;
    const ends = { mean: last.avg_latency_ms, median: last.median_latency_ms, p95: last.p95_latency_ms, p99: last.p99_latency_ms };
    expect(valuesOf(chart.spec, 'text').map(({ text }) => text)).toEqual([
      ...Object.entries({ ...ends, model: last.model_ms }).map(([name, ms]) => `${name} ${ms!.toFixed(0)}`),
      ...rows.slice(0, -1).map((row) => row.avg_latency_ms!.toFixed(0)),
    ]);
  });

  test('the distribution has the percentiles of the single writes, and those of the model', () => {
    const points = dataOf(chartOf(input, 'latency-distribution')).filter(({ line }) => line === 'quorum 5');
    const latencies = input.requests.flatMap(({ quorum, latency_ms: ms }) => (quorum === 5 ? ms : [])).sort((a, b) => a - b);
    expect(points).toHaveLength(42);
    // The slowest of five delays of 0 to 1000 ms is below t with the probability (t / 1000)^5.
    for (const { role, x, y } of points)
      expect(y).toBeCloseTo(role === 'model' ? 1000 * (Number(x) / 100) ** 0.2 : latencies[Number(x) - 1]!, 3);
  });
});

test('the page explains the marks of its first chart', () => {
  const document = documentOf(makeBenchRun({ writes: 40 }).input);
  const { large, onPage } = chartsOf(document)[0]!;
  const page = reportPage(document, new Map([large!, onPage!].map(({ name }) => [name, '<svg ></svg>'])), '');
  expect(page.split('<details')[0]).toContain('* or a square: too few requests');
});

test('stale reads stand at the times when they were sent, with their intervals and a dashed model for each line', () => {
  const staleReads = [1, 3].map((quorum) => makeStale({ name: `at-${quorum}`, quorum }).stale);
  const chart = chartOf(makeRun({ sweeps: [], staleReads }).input, 'share-vs-after');
  const stored = staleReads.flatMap(({ points }) => points);
  expect(curveOf(chart, 'measured').map(({ x, y, low, high }) => [x, y, low, high])).toEqual(
    stored.map((point) => [expect.closeTo(point.sent_ms, 1), point.share, ...point.ci95!]),
  );
  expect(curveOf(chart, 'model').map(({ y }) => y)).toEqual(stored.map(({ model }) => model));
  expect(JSON.stringify(chart.spec)).toContain('"strokeDash"');
  // The lines meet at 0, so their names are at their beginnings. Several lines get no further values.
  expect(valuesOf(chart.spec, 'text')).toMatchObject(
    [1, 3].map((k) => ({ text: expect.stringContaining(`quorum ${k}:`), align: 'right' })),
  );
});

test('the chart of durability has the stored losses at the stored latencies', () => {
  const { input, result } = makeDurabilityDocument({ quorums: [0, 1, 5] });
  const rows = result.durability!.results;
  const lineOf = (line: string) => dataOf(chartOf(input, 'loss-vs-latency')).filter((datum) => datum.line === line);
  expect(lineOf('unsafe promotion')).toMatchObject(
    rows.map(({ quorum, avg_latency_ms: x, alone }) => ({ x, y: alone.share, high: alone.ci95![1], label: `k = ${quorum}` })),
  );
  expect(lineOf('safe promotion')).toMatchObject([{ y: null, label: 'refused' }, { y: 0 }, { y: 0 }]);
  expect(lineOf('')).toMatchObject(rows.map(({ model_ms: x, alone }) => ({ x, y: alone.expected })));
});

describe('a matrix', () => {
  /** With the longer delay, quorum 2 is unreliable, and all writes at quorum 3 fail. */
  function matrix(metric: string): Chart {
    const lines = ['100', '200'].map((delay) => {
      const failShare = (quorum: number): number => Number(delay === '200' && quorum === 3);
      const override = ({ quorum }: Row): Partial<Row> => ({
        ...reliabilityOf(delay === '200' && quorum === 2 ? [{ code: 'generator_stalled' }] : []),
        ...(quorum > 1 && { lost: 0 }),
      });
      return quorumSweep({ ...SMALL, name: `grid delay=${delay}`, values: ['1', '2', '3'], delay, failShare, override });
    });
    const { input, result } = makeRun({ expectations: [], sweeps: lines });
    const sweeps = result.sweeps.map((each) => ({ ...each, sweep: { ...each.sweep, fixed: { delay: each.name.slice(-3) } } }));
    return chartsOf(documentOf(withResult(input, { sweeps, metrics: [metric] })))[0]!;
  }
  const SHADES: Readonly<Record<string, string>> = { '#FAF6F0': 'pale', '#CCCCCC': 'grey', '#FDBB84': 'light', '#A50F15': 'dark' };

  test.each([
    ['failed', '0 of 10 pale, 0 of 10 pale, 0 of 10 pale, 0 of 10 pale, 0? of 10 light, 10 of 10 dark'],
    ['failed_share', '0 % pale, 0 % pale, 0 % pale, 0 % pale, 0 %? light, 100 % dark'],
    ['lost', '- grey, 0 of 10 pale, 0 of 10 pale, - grey, 0 of 10 pale, 0 of 0 × light'],
  ])('of %s is a grid, in which only an exact zero without a mark is pale', (metric, cells) => {
    const drawn = valuesOf(matrix(metric).spec, 'rect').map(({ text, fill }) => `${text} ${SHADES[`${fill}`]}`);
    expect(drawn.join(', ')).toBe(cells);
  });

  test.each(['mean', 'rate', 'gap'])('of %s has lines', (metric) => {
    expect(layersOf(matrix(metric).spec).map(({ type }) => type)).toContain('line');
  });

  test.each(['mean', 'failed', 'lost'])('of %s has text with a contrast of 4.5 to 1', (metric) => {
    const luminance = (color: unknown): number => {
      const linear = `${color}`.match(/\w\w/g)!.map((hex) => ((Number.parseInt(hex, 16) / 255 + 0.055) / 1.055) ** 2.4);
      return [0.2126, 0.7152, 0.0722].reduce((sum, weight, i) => sum + weight * linear[i]!, 0.05);
    };
    const ratios = valuesOf(matrix(metric).spec, 'text').map(({ color, fill = '#FFFFFF' }) => luminance(color) / luminance(fill));
    expect(ratios.length).toBeGreaterThan(1);
    expect(ratios.filter((ratio) => Math.max(ratio, 1 / ratio) < 4.5)).toEqual([]);
  });
});

test('a timeline has each request and lag at its time, the duration of a fault, and one scale for all rows', () => {
  const sweeps = [quorumSweep({ ...SMALL, values: ['1', '3'], readShare: 0.5 })];
  const rows = makeRun({ sweeps }).result.sweeps[0]!.results;
  const marks = rows.map(({ began_ms: beganMs }) => eventOf('pause', 'pause n5', beganMs + 10, beganMs + 30));
  const { input, result } = makeRun({ sweeps, marks });
  const samples = [20, 40].map((atMs) => ({ node: 'n5', atMs, lagMs: atMs / 2, isBound: true as const }));
  const chart = chartOf({ ...input, lag: new Map(withLoads(result).loads.map(({ name }) => [name, samples])) }, 'timeline');
  const strips = stripsOf(chart);
  expect(strips).toHaveLength(6);
  for (const [index, { row, began_ms: beganMs }] of rows.entries()) {
    const [writes, lag, reads] = strips.slice(3 * index);
    const sent = (op: string) =>
      input.requests.flatMap((each) =>
        each.row === row && each.op === op ? { s: (each.at_ms - beganMs) / 1000, ms: each.latency_ms } : [],
      );
    expect(valuesOf(writes!, 'point')).toMatchObject(sent('put'));
    expect(valuesOf(reads!, 'point')).toMatchObject(sent('get'));
    expect(valuesOf(lag!, 'line')).toMatchObject(samples.map(({ atMs, lagMs }) => ({ s: atMs / 1000, ms: lagMs })));
    expect(valuesOf(lag!, 'circle')).toMatchObject(samples.map(({ atMs }) => ({ s: atMs / 1000, isSample: true })));
    expect(valuesOf(lag!, 'rect')).toMatchObject([{ event: 'pause n5', s: expect.closeTo(0.01), to: expect.closeTo(0.03) }]);
  }
  const domains = strips.map((strip) => JSON.stringify(strip).match(/"domain":\[[\d.,]+\]/g));
  expect(domains.slice(3)).toEqual(domains.slice(0, 3));
  expect(chart.onPage!.legend.join()).toMatch(/the least lag that it can have.*≥ the true value may be greater/);
});

const STORED = join(packageRoot, 'test/released/testdata/runs');

test.each(readdirSync(STORED))('the stored run %s has charts whose means are those of its rows', async (name) => {
  const { result, samples, lag = new Map() } = await readRun(join(STORED, name));
  const charts = chartsOf(documentOf({ result, lag, ...rawInput(result, samples), environment: {}, startedAt: '', command: '' }));
  expect(charts).not.toEqual([]);
  const stored = new Set(result.sweeps.flatMap(({ results }) => results.map((row) => row.avg_latency_ms)));
  for (const chart of charts) {
    expectSelfContained(chart);
    for (const { y } of chart.points === undefined ? [] : curveOf(chart, 'mean')) if (y !== null) expect(stored).toContain(y);
  }
});
