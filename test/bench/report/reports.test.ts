/** Whole reports, one for each kind of run, from the runs that the first release kept, and a chart of each kind. Their text files can be read without TypeScript. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';
import { packageRoot } from '#entry';
import { addTradeoffs } from '../../../src/bench/measure/add-tradeoffs.ts';
import type { DatabaseResult, RunResult } from '../../../src/bench/measure/result-schema.ts';
import { type Chart, UPRIGHT_TITLE } from '../../../src/bench/report/charts/chart.ts';
import { timeChart } from '../../../src/bench/report/charts/time.ts';
import { runRows } from '../../../src/bench/report/csv.ts';
import { chartsOf, documentOf, type Section } from '../../../src/bench/report/document.ts';
import { reportHtml, reportMarkdown } from '../../../src/bench/report/files.ts';
import { judgementDetails } from '../../../src/bench/report/history/html.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import { readRun } from '../../../src/bench/run-folder/reader.ts';
import { rawInput } from '../../../src/bench/run-folder/write-report.ts';
import { judgeHistory } from '../../../src/history/judge.ts';
import { parseHistory } from '../../../src/history/read.ts';
import { toCsv } from '../../../src/lib/csv.ts';
import { expectGolden } from '../../support/golden.ts';
import { makeBenchRun, makeDurabilityDocument, makeRun, makeStale, markOf, quorumSweep, RUNS, singleLoad, stepOf } from './run-fixture.ts';

const TESTDATA = 'test/bench/report/testdata';

async function inputOf(name: string): Promise<ReportInput> {
  const { result, samples } = await readRun(join(packageRoot, 'test/released/testdata/runs', name));
  return { result, ...rawInput(result, samples), environment: { kvctl: '0.1.0' }, startedAt: '2026-01-02', command: `kvctl ${name}` };
}

test.each(['chaos', 'durability', 'scenario'])('the report of a run of the kind "%s"', async (name) => {
  const input = await inputOf(name);
  const stale = name === 'scenario' ? [makeStale({ afterMs: [200, 0], quorum: 2 }).stale] : [];
  const result = { ...input.result, stale_reads: stale };
  const text = reportMarkdown(documentOf({ ...input, result }), true);
  expectGolden(`${TESTDATA}/${name}.md`, `${text}\n## summary.csv\n\n${toCsv(runRows(result))}`);
});

test('the report of an existing database, and of a comparison of databases', () => {
  const { input } = makeBenchRun({ store: 'postgres', quorums: [1, 2], followers: 2, delay: '2,n3=30', keys: 5, writes: 40 });
  const replica = (id: string, name: string, median: number, share: number): DatabaseResult['replicas'][number] => ({
    ...{ id, name, state: 'streaming', noted: 40, lag_ms: { median, p95: 2 * median }, received_ms: median / 2, replayed_ms: median + 1 },
    held: [{ quorum: 1, share }],
  });
  const level = { requests: 40, successes: 39, avg_latency_ms: 3.5, ci95_ms: [3, 4] as const, median_latency_ms: 3.25, p95_latency_ms: 5 };
  const database: DatabaseResult = {
    address: 'postgresql://me@127.0.0.1:5432/db',
    version: 'PostgreSQL 17.2',
    replicas: [replica('n2', 'near', 2, 1), replica('n3', 'far', 30, 0.25)],
    topology: {
      source: 'observed',
      primary: { is_persistent: true },
      replicas: ['near', 'far'].map((name, index) => ({ id: `n${index + 2}`, name, condition: 'streaming' })),
      present: { quorum: 0, replicas: [], level: 'on' },
    },
    forecast: [1, 2],
    compared: [
      { quorum: 1, forecast_ms: 4, waited_ms: 4.4 },
      { quorum: 2, forecast_ms: 30, waited_ms: 34 },
    ],
    row_locks: {
      writers: 10,
      keys: 5,
      waits: [
        { quorum: 1, wait_ms: 3 },
        { quorum: 2, wait_ms: 45 },
      ],
    },
    commit_levels: [{ level: 'remote_apply', ...level }],
    limits: ['the quorum was not changed, because that needs a superuser'],
  };
  const engine = { version: 'PostgreSQL 17.2', settings: { synchronous_commit: 'on' } };
  const [kvctl, postgres] = makeRun({ sweeps: [quorumSweep({ name: 'kvctl' }), quorumSweep({ name: 'PostgreSQL', store: 'postgres' })] })
    .result.sweeps;
  const compared = [kvctl!, { ...postgres!, cluster: { ...postgres!.cluster, engine } }];
  const others = /^## (?:The run over time|The same quorum in).*(?=## How it was measured)/ms;
  const textOf = (result: RunResult) => reportMarkdown(documentOf({ ...input, result }), true).replace(others, '');
  // Other reports have the other explanations.
  const comparison = textOf({ ...input.result, kind: 'run', sweeps: compared }).replace(/^- \*\*(?!PostgreSQL|Delays).*\n/gm, '');
  const sweeps = input.result.sweeps.map((sweep) => ({ ...sweep, answer: { ...sweep.answer!, advice: undefined } }));
  expectGolden(`${TESTDATA}/databases.md`, `${textOf(addTradeoffs({ ...input.result, sweeps, database }, new Map()))}\n${comparison}`);
});

test('the outline of each report: what it begins with, and its sections with their tables', async () => {
  const { 'a hundred marks': _, ...stories } = RUNS;
  const made = Object.entries(stories).map(([name, story]) => [name, makeRun(story).input] as const);
  const reads = makeRun({ sweeps: [singleLoad('reads', { readShare: 1, writes: 20 })] }).input;
  const saved = await Promise.all(['bench', 'chaos', 'durability'].map(async (name) => [name, await inputOf(name)] as const));
  const outlines = [...made, ['only reads', reads] as const, ...saved].map(([name, input]) => {
    const { title, first, sections } = documentOf(input);
    const begin = first.flatMap((block) => (block.kind === 'table' ? block.table.columns.map(({ heading }) => heading) : []));
    // All reports end with the same two sections.
    const parts = [{ title: `begins with ${begin.join(', ')}`, blocks: first }, ...sections.slice(0, -2)];
    const csv = toCsv(runRows(input.result).slice(-1)).trimEnd().split('\n').at(-1);
    return [
      `${name}: ${title} · CSV ${csv?.replace(/(\.\d{3})\d+/g, '$1')}`,
      ...parts.map(({ isOpen, ...part }) => `  ${isOpen ? '[open] ' : ''}${outlineOf(part)}`),
    ].join('\n');
  });
  expectGolden(`${TESTDATA}/outlines.txt`, `${outlines.join('\n')}\n`);
});

/** Returns the title, and then the headings, texts, descriptions of charts, and of each table its caption, last row and notes. */
function outlineOf({ title, blocks }: Section): string {
  const parts = blocks.flatMap((block) => {
    if (block.kind === 'table') return `${block.caption} (${[block.table.rows.at(-1)?.join(' | '), ...block.table.notes].join('; ')})`;
    if (block.kind === 'text') return block.text;
    if (block.kind === 'heading') return `${block.text}:`;
    return block.kind === 'charts' ? block.charts.map(({ alt }) => `chart "${alt}"`) : [];
  });
  return [title, ...parts].join(' · ');
}

test('the page of a benchmark', async () => {
  const input = await inputOf('bench');
  const document = documentOf(input);
  const pictures = chartsOf(document).flatMap(({ name, onPage = [], large }) => [
    name,
    ...onPage.map((each) => each.name),
    large?.name ?? name,
  ]);
  const html = reportHtml(document, input, new Map(pictures.map((name) => [name, `<svg id="${name}"></svg>`])));
  expectGolden(`${TESTDATA}/bench.html`, html.replace(/<style>.*<\/style>/s, '<style></style>').replace(/(?<=charset=utf-8,)[^"]*/, '…'));
});

test('the page of a history with a violation, and of one without', () => {
  const pages = ['two-cas-bad', 'late-write-ok'].map((name) => {
    const history = parseHistory(readFileSync(join(packageRoot, `test/history/testdata/${name}.ndjson`), 'utf8').split('\n'));
    if (!history.ok) throw new Error(history.message);
    return judgementDetails(judgeHistory(history.value))
      .replace(/<style>.*?<\/style>/gs, '')
      .replace(/(?<!^)(?=<g |<line )/gm, '\n  ');
  });
  expectGolden(`${TESTDATA}/histories.html`, `${pages.join('\n\n')}\n`);
});

test('a chart of each kind', () => {
  const values = ['1', '3'];
  const lab = { values, delay: '0-400', writes: 40 };
  const gap = quorumSweep({
    ...lab,
    name: 'crash',
    override: ({ quorum, began_ms: at_ms }) => ({ leaders: ['n1', 'n4'], gap: { ms: 900 * quorum, at_ms, is_over: quorum < 3 } }),
  });
  const marks = [markOf('kill', 'kill n6', 2_000, 9_000), markOf('quorum', 'quorum 3 → 5', 4_000)];
  const inputs = [
    makeRun({ sweeps: [quorumSweep({ ...lab, name: 'a' })], marks, staleReads: [makeStale({ afterMs: [0, 200] }).stale] }).input,
    makeRun({ sweeps: [quorumSweep({ ...lab, name: 'calm' }), gap] }).input,
    makeRun({ sweeps: [quorumSweep({ ...lab, name: 'kvctl' }), quorumSweep({ ...lab, name: 'Redis', store: 'redis' })] }).input,
    makeDurabilityDocument({ quorums: [0, 1, 5] }).input,
  ];
  // Of several charts of one kind the first is kept.
  const charts = new Map(
    inputs
      .toReversed()
      .flatMap((input) => chartsOf(documentOf(input)))
      .map((chart) => [chart.name.replace(/^(?:calm|kvctl|redis)-/, ''), chart]),
  );
  charts.delete('overview');
  const mixed = singleLoad('mixed', { delay: '0-400', writes: 60, readShare: 0.4, failShare: () => 0.2 });
  const { result, input } = makeRun({
    sweeps: [mixed],
    marks: Array.from({ length: 9 }, (_, i) => markOf('pause', `pause n${i}`, i * 300, 5_000)),
    steps: [stepOf('wait', 'wait', 0, 250), stepOf('get', 'get', null, null)],
  });
  charts.set('time with reads, failures and many marks', timeChart(result, input.requests)!);
  expectGolden(`${TESTDATA}/charts.txt`, [...charts].map(([name, chart]) => drawing(name, chart)).join('\n'));
});

/** Returns what a chart draws, with a line for each layer. Of long lists of data it has the beginning and the end. */
function drawing(name: string, { alt, spec }: Chart): string {
  const { $schema, description, config, resolve, layer, vconcat, ...rest } = spec;
  const views = (vconcat ?? [{ layer }]) as readonly { readonly layer: readonly unknown[] }[];
  const lines = views.flatMap(({ layer: layers, ...view }) => [...(vconcat === undefined ? [] : [view]), ...layers]);
  return `${[`${name}: ${alt}`, ...[rest, ...lines].map((line) => JSON.stringify(line, shortened))].join('\n')}\n`;
}

function shortened(name: string, value: unknown): unknown {
  if (name in UPRIGHT_TITLE) return undefined;
  if (name === 'values' && Array.isArray(value) && value.length > 8)
    return [...value.slice(0, 2), `… ${value.length - 4} more`, ...value.slice(-2)];
  return typeof value === 'number' ? Number(value.toPrecision(6)) : value;
}
