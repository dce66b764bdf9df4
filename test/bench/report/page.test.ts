/** The web page of a scenario begins with its answer, and says nothing twice. */
import { describe, expect, test } from 'vitest';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import type { Point } from '../../../src/bench/report/charts/point.ts';
import { titles } from '../../../src/bench/report/condensed-title.ts';
import { type Block, chartsOf } from '../../../src/bench/report/document.ts';
import { condensed } from '../../../src/bench/report/formats/condense.ts';
import { reportMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import { reportPage } from '../../../src/bench/report/formats/page.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import type { SweptLab } from './bench-fixture.ts';
import { stripsOf, valuesOf } from './chart-checks.ts';
import { eventOf, makeRun, makeStale, quorumSweep, type Story, singleLoad } from './run-fixture.ts';

const SMALL = { followers: 3, writes: 10, delay: '50-150' };
const sweep = (more: Partial<SweptLab> = {}): SweptLab => quorumSweep({ ...SMALL, name: 'sweep', values: ['1', '2'], ...more });
/** These come after all loads. */
const FAULTS = [eventOf('kill', 'kill n4', 50_000, 51_000), eventOf('restart', 'restart n4', 51_000)];

function reportOf(story: Story, more: (result: RunResult) => Partial<RunResult> = () => ({})) {
  const { input, result } = makeRun({ expectations: [], ...story });
  return reportFrom({ ...input, result: { ...result, ...more(result) } });
}

function reportFrom(input: ReportInput) {
  const document = documentOf(input);
  const charts = chartsOf(document);
  const pictures = charts.flatMap(({ onPage, large }) => [onPage ?? [], large ?? []].flat());
  const page = reportPage(document, new Map(pictures.map(({ name }) => [name, '<svg ></svg>'])), '');
  const figuresIn = (html: string): string[] => [...html.matchAll(/id="figure-([\w-]+)-(?:small|wide)"/g)].map(([, name]) => name!);
  const [unfolded = ''] = page.slice(page.indexOf('<main>')).split('<details><summary><h2>');
  const files = charts.map(({ name }) => name);
  return { document, charts, files, page, unfolded, figures: figuresIn(page), unfoldedFigures: figuresIn(unfolded) };
}

const withMetrics =
  (...metrics: string[]) =>
  () => ({ metrics });
const occurrences = (text: string, part: string): number => text.split(part).length - 1;

test('the first chart stands beside its table, and the chart of the whole run follows with each fault', () => {
  const { unfolded, unfoldedFigures, figures, charts } = reportOf({ sweeps: [sweep()], marks: FAULTS }, withMetrics('mean', 'rate'));
  expect(unfolded).toMatch(/<div class="lead halves"><div>.*?figure-latency-vs-quorum-large.*?<table.*?circumstances.*?figure-time-wide/s);
  expect(unfoldedFigures).toEqual(['latency-vs-quorum', 'time', 'rate-vs-quorum']);
  expect(figures.filter((name) => name === 'time')).toHaveLength(1);
  const labels = valuesOf(stripsOf(charts.find(({ name }) => name === 'time')!)[0]!, 'text').map(({ text }) => text);
  expect(labels).toEqual(expect.arrayContaining(['kill n4', 'restart n4']));
});

test('without faults, the chart of the whole run is folded', () => {
  const { unfoldedFigures, figures } = reportOf({ sweeps: [sweep(), singleLoad('one', SMALL)] });
  expect([unfoldedFigures.includes('time'), figures.includes('time')]).toEqual([false, true]);
});

test.each([
  ['only zeros', ['mean', 'failed'], [], 'failed-vs-quorum', false],
  ['only zeros, of the first metric', ['failed', 'mean'], [], 'failed-vs-quorum', true],
  ['zeros with a mark', ['mean', 'failed'], ['generator_stalled'], 'failed-vs-quorum', true],
  ['a line of an earlier chart', ['mean', 'p95'], [], 'p95-vs-quorum', false],
  ['a line of a later chart', ['p95', 'mean'], [], 'p95-vs-quorum', true],
  ['an earlier line and others', ['p95', 'mean'], [], 'latency-vs-quorum', true],
  ['the values of another metric', ['n', 'ok'], [], 'ok-vs-quorum', true],
] as const)('a chart with %s always has its file', (_, metrics, codes, name, isInPage) => {
  const override = (): Partial<Row> => reliabilityOf(codes.map((code) => ({ code })));
  const { files, figures } = reportOf({ sweeps: [sweep({ override })], marks: FAULTS }, withMetrics(...metrics));
  expect({ hasFile: files.includes(name), isInPage: figures.includes(name) }).toEqual({ hasFile: true, isInPage });
});

describe('a matrix', () => {
  const override = ({ quorum }: Row): Partial<Row> => reliabilityOf(quorum === 2 ? [{ code: 'machine_busy' }] : []);
  const lines = ['100', '200'].map((delay) => sweep({ name: `grid delay=${delay}`, delay, override }));
  const crossed = ({ sweeps }: RunResult): Partial<RunResult> => ({
    sweeps: sweeps.map((each) =>
      each.step === 'grid' ? { ...each, sweep: { ...each.sweep, fixed: { delay: each.name.slice(-3) } } } : each,
    ),
  });

  test('has the note on its marks below it, and then its folded list of rows', () => {
    const { unfolded } = reportOf({ sweeps: lines }, crossed);
    expect(unfolded).toMatch(/<table class="matrix".*\d\?<\/td>.*<p class="small">\? .*<details class="rows"><summary>All rows.*<table/s);
  });

  test('has no sections and no charts for its lines, but another step keeps its own', () => {
    const { document, files, unfolded } = reportOf({ sweeps: [...lines, singleLoad('one', SMALL)] }, crossed);
    expect(files).toEqual(['latency-vs-quorum', 'time', 'one-latency-distribution']);
    expect(reportMarkdown(document, true)).not.toMatch(/^#+ .*delay=/m);
    expect(unfolded.split('All rows')[0]).toContain('in &#34;one&#34;');
  });

  test('of stale reads has no section for each cell, and no second chart of its model', () => {
    const staleReads = [1, 2].flatMap((quorum) =>
      [1, 2].map((readQuorum) => ({
        ...makeStale({ name: `reads quorum=${quorum} read_quorum=${readQuorum}`, quorum, afterMs: [0] }).stale,
        read_quorum: readQuorum,
      })),
    );
    const { page, files, figures } = reportOf({ sweeps: [], staleReads }, withMetrics('share', 'model'));
    expect(page).not.toContain('reads after the acknowledgement');
    expect([files, figures]).toEqual([['share-vs-quorum', 'model-vs-quorum'], ['share-vs-quorum']]);
  });
});

test('the page names the faults of `after` once, and Markdown still has them at each table', () => {
  const override = ({ conditions }: Row): Partial<Row> => ({ conditions: { ...conditions, after: 'kill n1' } });
  const { page, document } = reportOf({ sweeps: [sweep({ override })], marks: FAULTS }, withMetrics('rate', 'mean'));
  expect(occurrences(page, 'After each row: kill n1')).toBe(1);
  expect(occurrences(reportMarkdown(document, false), 'After each row: kill n1')).toBe(2);
});

test('the advice on `expect` is not part of the page', () => {
  const finding = { kind: 'failed_writes', step: 'one quorum=3', row: 'one quorum=3', text: '1 of 10 writes failed', count: 1 } as const;
  const failed = (): Partial<RunResult> => ({ verdict: 'inconclusive', reason: finding.text, findings: [finding] });
  const { page, document } = reportOf({ sweeps: [singleLoad('one', SMALL)] }, failed);
  expect(document.verdict?.text).toContain('expect: { one: [failed>0] }');
  expect(page).toContain('>inconclusive: 1 of 10 writes failed</p>');
});

test('the title of a table has only the conditions that the line of conditions lacks', () => {
  const { unfolded } = reportOf({ sweeps: [sweep()], marks: FAULTS }, withMetrics('rate'));
  expect(unfolded).toContain('<h2>Throughput: 10 writes per quorum</h2>');
  expect(unfolded).toMatch(/circumstances">.*10 at a time.*on 10 keys.*3 followers.*delay 50-150 ms/);
});

describe('what the page leaves out follows from data', () => {
  const { document } = reportOf({ sweeps: [sweep()], marks: FAULTS }, withMetrics('rate'));
  const table = document.summary.find((block) => block.kind === 'table')!;
  const chart = document.summary.find((block) => block.kind === 'chart')!;
  const kept = (...summary: Block[]) => condensed({ ...document, parts: [], sections: [], summary }).summary;

  test('a title keeps a subject that reads like a condition', () => {
    const { result } = makeRun({ sweeps: [sweep()] });
    const subject = 'Throughput in "a: b, on 10 keys, c"';
    const titled = titles(result, subject, { writes: '10', keys: '10', followers: '4' }, result.sweeps);
    expect(kept({ ...table, ...titled })).toMatchObject([{ title: `${subject}: 10 writes per quorum, 4 followers` }]);
  });

  test('a table is a repetition by its topic and its cells, whatever its title is', () => {
    const parity = { ...table, topic: 'parity of the loads' } as const;
    expect([kept(table, table).length, kept(parity, { ...parity, title: 'Another title' }).length]).toEqual([2, 1]);
  });

  test.each([
    ['the same points', 1, (point: Point) => point],
    ['the same values in other rows', 2, (point: Point) => ({ ...point, row: `other ${point.row}` })],
    ['the same values with other marks', 2, (point: Point) => ({ ...point, found: { ...point.found!, isThin: true } })],
  ])('of two charts with %s, the page has %i', (_, charts, change) => {
    expect(kept(chart, { ...chart, chart: { ...chart.chart, points: chart.chart.points!.map(change) } })).toHaveLength(charts);
  });
});

test('the page has a parity table once, and the notes that only its second copy has', () => {
  const { page } = reportOf({ sweeps: [sweep(), singleLoad('one', SMALL)] });
  expect(page.match(/<h\d>Parity: keys that were out of date/g)).toHaveLength(1);
  expect(page).toContain('Quorum 1 left 0 in sync');
});

test('phases get a table of their own only if the table of the loads lacks them', () => {
  const marks = [eventOf('pause', 'pause n4', 350, 60_000)];
  const hasPhases = (lab: SweptLab): boolean => reportOf({ sweeps: [lab], marks }).page.includes('Phases, with the latency');
  expect([hasPhases(singleLoad('one', SMALL)), hasPhases(sweep())]).toEqual([false, true]);
  expect(reportOf({ sweeps: [singleLoad('one', SMALL)], marks }).unfolded).toMatch(/<td[^>]*>[^<]*pause n4/);
});
