/** Whole reports, one for each kind of run, and a chart of each form. golden/reports has them as a user gets them. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { packageRoot } from '#entry';
import type { Chart } from '../../../src/bench/report/charts/chart.ts';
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
import { eventOf, makeRun, makeStale, quorumSweep, RUNS, singleLoad } from './run-fixture.ts';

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

test('a chart of each form: lines, bars and a timeline', async () => {
  const sweeps = [quorumSweep({ values: ['1', '3'], delay: '0-400', writes: 40 })];
  const marks = [eventOf('kill', 'kill n6', 400, 900)];
  const charts = chartsOf(documentOf(makeRun({ sweeps, marks }).input));
  for (const name of ['latency-vs-quorum', 'throughput', 'time'])
    await expect(drawing(charts.find((chart) => chart.name === name)!)).toMatchFileSnapshot(goldenOf(`charts/${name}.yaml`));
});

/** Returns what a chart draws. Of long lists of data it has the beginning and the end. */
function drawing({ alt, spec }: Chart): string {
  const { $schema, description, config, resolve, ...drawn } = spec;
  return stringify(JSON.parse(JSON.stringify({ alt, ...drawn }, shortened)), { lineWidth: 140 });
}

function shortened(name: string, value: unknown): unknown {
  if (name === 'values' && Array.isArray(value) && value.length > 8)
    return [...value.slice(0, 2), `… ${value.length - 4} more`, ...value.slice(-2)];
  return typeof value === 'number' ? Number(value.toPrecision(6)) : value;
}
