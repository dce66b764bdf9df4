/** Whole reports, one for each kind of run, and a chart of each kind. golden/reports has them as a user gets them. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { packageRoot } from '#entry';
import { withLoads } from '../../../src/bench/analysis/loads.ts';
import { type Chart, UPRIGHT_TITLE } from '../../../src/bench/report/charts/chart.ts';
import { timeChart } from '../../../src/bench/report/charts/time.ts';
import { chartsOf } from '../../../src/bench/report/document.ts';
import { reportHtml } from '../../../src/bench/report/files.ts';
import { judgementDetails } from '../../../src/bench/report/history/html.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { readRun } from '../../../src/bench/run-folder/reader.ts';
import { rawInput } from '../../../src/bench/run-folder/write-report.ts';
import { judgeHistory } from '../../../src/history/judge.ts';
import { parseHistory } from '../../../src/history/read.ts';
import { expectReport, goldenOf } from './expect-report.ts';
import { makeDurabilityDocument, makeRun, makeStale, markOf, quorumSweep, RUNS, singleLoad, stepOf } from './run-fixture.ts';

const COMMANDS: Readonly<Record<string, string>> = {
  bench: 'kvctl bench --seed 1',
  chaos: 'kvctl chaos --seed 8',
  durability: 'kvctl bench --durability --seed 1',
  scenario: 'kvctl run sample.yaml --seed 1',
};

async function inputOf(name: string): Promise<ReportInput> {
  const { result, samples } = await readRun(join(packageRoot, 'test/released/testdata/runs', name));
  return { result, ...rawInput(result, samples), environment: { kvctl: '0.1.0' }, startedAt: '2026-01-02', command: `${COMMANDS[name]}` };
}

test.each(Object.keys(COMMANDS))('the report of a run of the kind "%s"', async (name) => {
  const input = await inputOf(name);
  const stale = name === 'scenario' ? [makeStale({ afterMs: [200, 0], quorum: 1, followers: 2 }).stale] : [];
  await expectReport(name, { ...input, result: { ...input.result, stale_reads: stale } });
});

test('the report of a comparison of databases', async () => {
  const engine = { version: 'PostgreSQL 17.2', settings: { synchronous_commit: 'on' } };
  const both = makeRun({ sweeps: [quorumSweep({ name: 'kvctl' }), quorumSweep({ name: 'PostgreSQL', store: 'postgres' })] }).input;
  const [kvctl, postgres] = both.result.sweeps;
  const compared = [kvctl!, { ...postgres!, cluster: { ...postgres!.cluster, engine } }];
  await expectReport('two stores', { ...both, result: { ...both.result, compares_engines: true, sweeps: compared } });
});

const { 'a hundred marks': _, ...STORIES } = RUNS;

test.each(Object.entries({ ...STORIES, 'only reads': { sweeps: [singleLoad('reads', { readShare: 1, writes: 20 })] } }))(
  'the report of a scenario: %s',
  (name, story) => expectReport(name, makeRun(story).input),
);

test('the page of a benchmark', async () => {
  const input = await inputOf('bench');
  const document = documentOf(input);
  const pictures = chartsOf(document).flatMap(({ name, onPage, large }) => [name, onPage?.name ?? name, large?.name ?? name]);
  const html = reportHtml(document, input, new Map(pictures.map((name) => [name, `<svg id="${name}"></svg>`])));
  const shown = html.replace(/<style>.*<\/style>/s, '<style></style>').replace(/(?<=charset=utf-8,)[^"]*/, '…');
  await expect(shown.replace(/(?<=<\/(?:tr|p|dd|li|h\d|table|figure)>)(?!\n)/g, '\n')).toMatchFileSnapshot(goldenOf('bench.html'));
});

test('the page of a history with a violation, and of one without', async () => {
  const pages = ['two-cas-bad', 'late-write-ok'].map((name) => {
    const history = parseHistory(readFileSync(join(packageRoot, `test/history/testdata/${name}.ndjson`), 'utf8').split('\n'));
    if (!history.ok) throw new Error(history.message);
    return judgementDetails(judgeHistory(history.value))
      .replace(/<style>.*?<\/style>/gs, '')
      .replace(/(?<!^)(?=<g |<line )/gm, '\n  ');
  });
  await expect(`${pages.join('\n\n')}\n`).toMatchFileSnapshot(goldenOf('histories.html'));
});

test('a chart of each kind', async () => {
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
    makeRun({ sweeps: [], staleReads: [1, 3].map((quorum) => makeStale({ name: `at-${quorum}`, quorum, afterMs: [0] }).stale) }).input,
    makeRun({ sweeps: [quorumSweep({ ...lab, name: 'kvctl' }), quorumSweep({ ...lab, name: 'Redis', store: 'redis' })] }).input,
    makeDurabilityDocument({ quorums: [0, 1, 5] }).input,
  ];
  // Of several charts of one kind the first is kept.
  const charts = new Map(
    inputs
      .toReversed()
      .flatMap((input) => chartsOf(documentOf(input)))
      // The panels of an overview are drawn as in the overview, and all fractions and durations alike.
      .filter(({ name }) => !/(?:throughput|parity|latency-distribution|-model|gap-vs-quorum)$/.test(name))
      .map((chart) => [chart.name.replace(/^(?:calm|kvctl|redis)-/, ''), chart]),
  );
  const mixed = singleLoad('mixed', { delay: '0-400', writes: 60, readShare: 0.4, failShare: () => 0.2 });
  const { result, input } = makeRun({
    sweeps: [mixed],
    marks: Array.from({ length: 9 }, (_, i) => markOf('pause', `pause n${i}`, i * 300, 5_000)),
    steps: [stepOf('wait', 'wait', 0, 250), stepOf('get', 'get', null, null)],
  });
  charts.set('time with reads, failures and many marks', timeChart(withLoads(result), input.requests)!);
  for (const [name, chart] of charts) await expect(drawing(chart)).toMatchFileSnapshot(goldenOf(`charts/${name}.yaml`));
});

/** Returns what a chart draws. Of long lists of data it has the beginning and the end. */
function drawing({ alt, spec }: Chart): string {
  const { $schema, description, config, resolve, ...drawn } = spec;
  return stringify(JSON.parse(JSON.stringify({ alt, ...drawn }, shortened)), { lineWidth: 140 });
}

function shortened(name: string, value: unknown): unknown {
  if (name in UPRIGHT_TITLE) return undefined;
  if (name === 'values' && Array.isArray(value) && value.length > 8)
    return [...value.slice(0, 2), `… ${value.length - 4} more`, ...value.slice(-2)];
  return typeof value === 'number' ? Number(value.toPrecision(6)) : value;
}
