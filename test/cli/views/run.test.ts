/** What the command line prints of the result of a run. `show` takes the name of a result, and changes of it as YAML in its body. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { packageRoot } from '#entry';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { reportMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import { documentOf, withHeadline } from '../../../src/bench/report/report.ts';
import { readRun } from '../../../src/bench/run-folder/reader.ts';
import { fewColumnsOfCsv, fewFieldsOfJson } from '../../bench/report/few-columns.ts';
import { lookOf, makeBenchRun, makeRun, makeStale, quorumSweep, RUNS, singleLoad, stepOf } from '../../bench/report/run-fixture.ts';
import { firstMissing } from '../../docs/transcript.ts';
import { command, flag } from '../../support/datadriven/command.ts';
import { wholeOnce } from '../../support/datadriven/differences.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { printed } from './printed-run.ts';

function concluded(run: RunResult): RunResult {
  return { ...run, ...conclude(run, { isInterrupted: false, error: null }, { failures: run.kind === 'run', inconclusive: false }) };
}

const SMALL = { writes: 20, delay: '0-200' };
const sweeps = [quorumSweep({ name: 'sweep', values: ['1', '3'], ...SMALL }), singleLoad('crash', SMALL)];
const released = async (name: string) => (await readRun(join(packageRoot, 'test/released/testdata/runs', name))).result;
const RESULTS: Readonly<Record<string, () => RunResult | Promise<RunResult>>> = {
  bench: () => makeBenchRun({ quorums: [1, 3], ...SMALL }).result,
  reads: () => makeBenchRun({ quorums: [3], readShare: 0.5, ...SMALL }).result,
  redis: () => makeBenchRun({ quorums: [1, 3], store: 'redis', ...SMALL }).result,
  sweep: () => makeRun({ sweeps: sweeps.slice(0, 1) }).result,
  load: () => makeRun({ sweeps: [singleLoad('load', { readShare: 0.5, ...SMALL })] }).result,
  scenario: () => makeRun({ sweeps, staleReads: [makeStale({ name: 'one-ack' }).stale] }).result,
  engines: () => makeRun({ ...RUNS['databases one after the other'], expectations: [] }).result,
  steps: () => makeRun(RUNS['nothing but steps']).result,
  stale: () => makeRun(RUNS['stale reads only']).result,
  chaos: () => released('chaos'),
  durability: () => released('durability'),
};

/** Returns the result with these members changed, at any depth. */
function changed<T>(value: T, changes: unknown): T {
  if (typeof changes !== 'object' || changes === null || Array.isArray(changes) || value == null) return changes as T;
  const entries = Object.entries(changes).map(([name, change]) => [name, changed(value[name as keyof T], change)]);
  return Object.assign(structuredClone(value), Object.fromEntries(entries));
}

/** The results that differ from another one only in a few lines, and that other one. */
const LAYOUTS: Readonly<Record<string, string>> = { reads: 'bench', redis: 'bench' };

const SHORTENED: Readonly<Record<string, (output: string) => string>> = {
  json: fewFieldsOfJson,
  ndjson: (output) => output.trimEnd().split('\n').map(fewFieldsOfJson).join('\n'),
  csv: fewColumnsOfCsv,
};

goldenTests(import.meta, () => {
  const showOnce = wholeOnce();
  const show = command({
    args: { name: z.enum(Object.keys(RESULTS)) },
    options: { format: z.enum(['table', 'json', 'ndjson', 'csv', 'md']).default('table'), color: flag, wide: flag, 'no-report': flag },
    body: 'optional',
    run: async ({ name, format, color, wide, 'no-report': lacksReport, body }) => {
      const result = changed((await RESULTS[name]?.()) as RunResult, parse(body) ?? {});
      const output = printed(result, format, undefined, { hasColor: color, isWide: wide, hasReport: !lacksReport });
      return showOnce(`${LAYOUTS[name] ?? name} ${format}`, SHORTENED[format]?.(output) ?? output);
    },
  });
  return { commands: { show } };
});

test('a name that would drive the terminal is shown instead of obeyed', () => {
  const evil = '\u001b[2J\u009b31mred\u202e';
  const bad = makeRun({
    sweeps: [singleLoad(evil), quorumSweep({ name: 'delays', parameter: 'delay', values: ['5', '50'], each: (delay) => ({ delay }) })],
    staleReads: [makeStale({ name: evil }).stale],
    steps: [stepOf(evil, 'put', 0, 1, { status: 'failed', detail: evil, title: evil })],
    parity: [lookOf(evil, 'looked', 1, [{ node: evil }])],
    expectations: [{ step: evil, threshold: evil, got: evil, is_met: false }],
  }).result;
  for (const format of ['table', 'md'] as const)
    expect(
      printed(bad, format)
        .match(/[\p{Cc}\u202e]/gu)
        ?.filter((found) => found !== '\n'),
    ).toEqual([]);
});

test('a benchmark fits 80 columns with all columns of both tables, and gives the reason why it is inconclusive once', () => {
  const { result } = makeBenchRun({ delay: '0-10', overheadMs: 4 });
  const text = printed(concluded(result), 'table', 80);
  expect(text).toMatch(/^ +5 +[\d.]+\?( +[\d.]+\?){4} +6 +0$/m);
  expect(text).toMatch(/^ +5( +✓){5} +5 of 5 /m);
  expect(Math.max(...text.split('\n').map(({ length }) => length))).toBeLessThanOrEqual(80);
  expect(text.match(/the overhead of a write/g)).toHaveLength(1);
});

test('the Markdown of a benchmark shows how long no write succeeded during a takeover', () => {
  const { result } = makeBenchRun({ quorums: [1], ...SMALL });
  const atMs = result.sweeps[0]!.results[0]!.began_ms + 1;
  const takeover = { kind: 'takeover', text: 'n2 took over', nodes: ['n2'], at_ms: atMs, until_ms: atMs + 10 } as const;
  expect(printed(result, 'md')).not.toContain('| write outage');
  expect(printed({ ...result, marks: [takeover] }, 'md')).toContain('| write outage');
});

test('the whole result of a sweep of five quorums is in view at 80 × 24, above the next prompt', () => {
  const lines = printed(makeBenchRun({ delay: '0-400' }).result, 'table', 80).split('\n');
  expect(lines[0]).toMatch(/^Latency in ms/);
  expect(lines.length).toBeLessThanOrEqual(24);
  expect(lines.at(-4)).toMatch(/^The mean latency rises from [\d.]+ ms at quorum 1 to \d+ ms at quorum 5\.$/);
});

test('the parity of 31 followers is one table at 80 columns, and --wide shows each follower', () => {
  const { result } = makeBenchRun({ followers: 31, quorums: [1, 31], down: ['n7'], ...SMALL });
  const text = printed(result, 'table', 80);
  expect(text).toMatch(/^ +1 +\d+ +\d+ +n7 +0 of 31 /m);
  expect(text).not.toContain('n32');
  expect(printed(result, 'table', 80, { isWide: true })).toContain('n32');
});

/** Returns a sweep of five quorums with these changes of its rows, by their index. */
function benchWith(results: object): RunResult {
  return concluded(changed(makeBenchRun({ delay: '0-400' }).result, { sweeps: { 0: { results } } }));
}

test('the parts keep their empty lines, even if the result is higher than the screen', () => {
  const result = benchWith({ 0: reliabilityOf([{ code: 'machine_busy' }]), 2: { parity_at_last_ack: { match: 2, lag: 3 } } });
  expect(printed(result, 'table', 80)).toMatch(/^Latency in ms.*\? Quorum 1: .*\n\nParity.*differ between writes.*\n\nThe mean latency/s);
});

test.for([
  ['no row', []],
  ['the first row', [0]],
  ['a middle row', [2]],
  ['all rows', [0, 1, 2, 3, 4]],
] as const)('the transcript of a sweep fits the result if the machine was busy in %s', ([, busyRows]) => {
  const result = benchWith(Object.fromEntries(busyRows.map((index) => [index, reliabilityOf([{ code: 'machine_busy' }])])));
  const text = printed(result, 'table', 80);
  expect(firstMissing(['The mean latency rises from 211 ms at quorum 1 to 843 ms at quorum 5.'], text), text).toBeUndefined();
  const isFalseLineNoticed = firstMissing(['The mean latency rises from 211 ms at quorum 1 to 705 ms at quorum 4.'], text) !== undefined;
  expect(isFalseLineNoticed).toBe(busyRows.length === 0);
});

test('only --wide explains the distance from the model, because only its tables show the model', () => {
  const result = benchWith({ 0: { floor_ms: 100 } });
  expect(printed(result, 'table', 80)).not.toContain('by chance');
  expect(printed(result, 'table', 80, { isWide: true })).toContain('Quorum 1 drew long delays by chance');
});

test('fewer than k followers in sync are explained only if a row has them', () => {
  const rows = [1, 2, 3, 4, 5].map((match) => ({ parity_at_last_ack: { match, lag: 5 - match } }));
  expect(printed(benchWith({ ...rows }), 'table')).not.toContain('fewer than k');
});

test('rows that are unreliable for several reasons get one piece of advice', () => {
  const [short, busy] = [{ code: 'short_delays' }, { code: 'leader_busy' }] as const;
  const text = printed(benchWith({ 0: reliabilityOf([short, busy]), 1: reliabilityOf([busy]) }), 'table');
  expect(text.match(/use longer delays|reduce the load|increase --writes/g)).toEqual(['use longer delays']);
  expect(text).toContain('? Quorum 2: the leader was busy');
});

test('the recommendation needs --wide or zones, and states its condition there and in JSON', () => {
  const result = withHeadline(makeBenchRun({ delay: '0-400' }).result);
  const sentence = 'Recommended: quorum 2, the fastest that survives any 2 failed nodes, if a follower is promoted when the leader fails.';
  const zoned = changed(result, { sweeps: { 0: { answer: { leader_zone: { name: 'a', followers: 1 } } } } });
  expect(printed(result, 'table')).not.toMatch(/Recommended|survives/);
  for (const text of [printed(result, 'table', undefined, { isWide: true }), printed(zoned, 'table'), printed(result, 'json')])
    expect(text).toContain(sentence);
});

test.each(Object.keys(RESULTS))('-o md has the tables of the terminal, and summary.md begins with them: %s', async (name) => {
  const result = (await RESULTS[name]?.()) as RunResult;
  const rowsOf = (markdown: string): string[] => markdown.split('\n').filter((line) => /^\| (?!---)/.test(line));
  const wordsOf = (line: string): string => line.replace(/\\/g, '').replace(/[| ]+/g, ' ').trim();
  const rows = rowsOf(printed(result, 'md'));
  const input = { result, requests: [], distributions: new Map(), environment: {}, startedAt: '', command: '' };
  expect(rowsOf(reportMarkdown(documentOf(input), false)).slice(0, rows.length)).toEqual(rows);
  const terminal = printed(result, 'table', 400).split('\n').map(wordsOf);
  // A terminal shows lines of configuration as text, and further columns if it has room.
  const missing = rows
    .map(wordsOf)
    .filter(
      (row) =>
        !terminal.some((line) => line.split(' ').length >= row.split(' ').length && row.split(' ').every((word) => line.includes(word))),
    );
  if (name !== 'redis') expect(missing).toEqual([]);
});

test('the short parity table of a long scenario keeps a row whose follower had wrong data', () => {
  const { result } = makeRun({ sweeps: [quorumSweep({ name: 'a', ...SMALL }), quorumSweep({ name: 'b', ...SMALL })] });
  const parity = result.parity.with(-1, lookOf('b quorum=5', 'settled', 1, [{ status: 'mismatch', corrupt: 1 }]));
  expect(printed(result, 'table', 80)).not.toContain('b quorum=5');
  expect(printed({ ...result, parity }, 'table', 80)).toMatch(/^b quorum=5 +✓→1 .*^Mismatch: /ms);
});

test('the failed writes of a step that counts stale reads are below its table, and in the headline', () => {
  const { result } = makeRun({ sweeps: [], staleReads: [{ ...makeStale().stale, writes: 150, failed: 30 }] });
  const text = printed(result, 'table', 80);
  expect(text).toContain('30 of 150 writes failed at quorum 1 in "stale-1".');
  expect(text).toContain('\n\n30 of 150 writes failed at quorum 1 in "stale-1".\nStale reads: ');
});

test('a scenario whose loads all ended without a leader says that no replica was compared', () => {
  const override = ({ load }: Row) => ({ load: { ...load, ended_without_leader: true } });
  const { result } = makeRun({ sweeps: ['a', 'b'].map((name) => singleLoad(name, { ...SMALL, override })) });
  expect(printed(result, 'table', 80).match(/^Parity.*/gm)).toEqual(['Parity: Not compared, because the leader did not respond.']);
});
