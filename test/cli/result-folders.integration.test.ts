/** Every kind of result folder, in every state, with every command that reads it. Released versions wrote the folders. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { reliabilityOf } from '../../src/bench/analysis/rows/caveats.ts';
import type { Row } from '../../src/bench/analysis/schemas/result-schema.ts';
import type { Spread } from '../../src/bench/report/exports/series-rows.ts';
import { cellText } from '../../src/lib/csv.ts';
import { makeBenchRun } from '../bench/report/run-fixture.ts';
import { writeRunFolder } from '../bench/run-folder/run-folder.ts';
import { startHere } from '../support/nodes-here.ts';
import { TOKEN } from '../support/real-node.ts';
import { runHere, succeed } from './here.ts';
import { Home } from './kvctl.ts';

const testdata = fileURLToPath(new URL('../released/testdata', import.meta.url));
const NUMBERED = join(testdata, 'series-3cc10c6', 'numbered');
const LISTED = join(testdata, 'series-3cc10c6', 'listed');
const SINGLE = join(testdata, 'runs', 'bench');
/** The name of the folder below runs/. */
const NAME = 'result';

interface Kind {
  /** Creates the folder, and returns the folders of the runs that it stands for. */
  readonly create: (dir: string) => string[];
  /** True if the folder has the files of a single run. */
  readonly hasRun: boolean;
  readonly hasRunsBeside?: true;
}

function copy(from: string, to: string): void {
  cpSync(from, to, { recursive: true });
  // The samples lack report.html, without which kvctl takes the other files of a report for the user's.
  for (const file of ['summary.csv', 'charts']) rmSync(join(to, file), { recursive: true, force: true });
}

function numbered(from: string, dir: string): string[] {
  const runs = ['1', '2'].map((name) => join(dir, name));
  for (const name of ['1', '2']) copy(join(from, name), join(dir, name));
  return runs;
}

function single(dir: string, startedAt: string): string[] {
  copy(SINGLE, dir);
  change(join(dir, 'outcome.json'), (outcome) => Object.assign(outcome, { started_at: startedAt }));
  return [dir];
}

function listed(dir: string): string[] {
  const [first = '', second = '', series = ''] = readdirSync(LISTED).sort();
  copy(join(LISTED, series), dir);
  for (const name of [first, second]) copy(join(LISTED, name), join(dirname(dir), name));
  return [first, second].map((name) => join(dirname(dir), name));
}

function mixed(dir: string, newer: 'run' | 'series'): string[] {
  const ofRun = single(dir, newer === 'run' ? '2030-01-01T00:00:00.000Z' : '2020-01-01T00:00:00.000Z');
  const ofSeries = numbered(NUMBERED, dir);
  return newer === 'run' ? ofRun : ofSeries;
}

const KINDS: Readonly<Record<string, Kind>> = {
  'a run': { create: (dir) => single(dir, '2020-01-01T00:00:00.000Z'), hasRun: true },
  'a series with its runs': { create: (dir) => numbered(NUMBERED, dir), hasRun: false },
  'a series beside its runs': { create: listed, hasRun: false, hasRunsBeside: true },
  'a series of ce82732': { create: (dir) => numbered(join(testdata, 'series'), dir), hasRun: false },
  'a series after a run': { create: (dir) => mixed(dir, 'series'), hasRun: true },
  'a run after a series': { create: (dir) => mixed(dir, 'run'), hasRun: true },
};

function readJson<Document>(file: string): Document {
  return JSON.parse(readFileSync(file, 'utf8'));
}

function change<Document extends object>(file: string, edit: (document: Document) => unknown): void {
  const document = readJson<Document>(file);
  edit(document);
  writeFileSync(file, JSON.stringify(document));
}

type Summary = { sweeps: [{ results: Row[] }] };

function lastRowOf(run: string): Row {
  return readJson<Summary>(join(run, 'summary.json')).sweeps[0].results.at(-1)!;
}

/** Makes the last row of the run a fragment, with only its fastest writes. */
function interrupt(run: string): void {
  change(join(run, 'outcome.json'), (outcome) => Object.assign(outcome, { ending: 'interrupted', exit_code: 105 }));
  const fragment = { avg_latency_ms: 1, ...reliabilityOf([{ code: 'interrupted' }]) };
  change<Summary>(join(run, 'summary.json'), ({ sweeps }) => Object.assign(sweeps[0].results.at(-1)!, fragment));
}

function filesOf(dir: string): Record<string, string> {
  const files = readdirSync(dir, { withFileTypes: true }).filter((entry) => entry.isFile());
  return Object.fromEntries(files.map(({ name }) => [name, readFileSync(join(dir, name), 'utf8')]));
}

/** Checks that CSV has the values of JSON, and that the cells of the first table of the Markdown follow from them. */
function expectSameFigures(markdown: string, csv: string, spread: readonly Spread[]): void {
  const rows = spread.map(({ means_ms: _, ...row }) => row);
  const [header, ...lines] = csv.trimEnd().split('\n');
  expect(header).toMatch(/^row,mean_ms,ci95_ms,lowest_ms,highest_ms,inconclusive,/);
  expect(header).toBe(Object.keys(rows[0]!).join());
  const unquoted = (text: string): string => text.replaceAll('"', '');
  expect(lines.map(unquoted)).toEqual(rows.map((row) => unquoted(Object.values(row).map(cellText).join())));

  const [headings = [], , ...tableRows] = (/^\|.*?\n\n/ms.exec(markdown)?.[0] ?? '')
    .trimEnd()
    .split('\n')
    .map((line) => line.slice(2, -2).split(' | '));
  expect(tableRows).toHaveLength(rows.length);
  for (const [index, row] of rows.entries()) {
    const exported = {
      ...{ mean: row.mean_ms, 'lowest run': row.lowest_ms, 'highest run': row.highest_ms, model: row.model_ms },
      ...{ '95 % from': row.ci95_low_ms, '95 % to': row.ci95_high_ms, 'max lag': row.lag_max_ms, 'read mean': row.reads_avg_latency_ms },
      ...{ failed: row.fails / row.runs, reads: row.reads_requests / row.runs, 'stale reads': row.stale_share && 100 * row.stale_share },
    };
    expect(headings).toContain('mean');
    for (const [heading, value] of Object.entries(exported).filter(([each]) => headings.includes(each))) {
      const [figure = ''] = /[\d.]+/.exec(tableRows[index]?.[headings.indexOf(heading)] ?? '') ?? [];
      expect(value?.toFixed(figure.split('.')[1]?.length ?? 0) ?? '', heading).toBe(figure);
    }
  }
}

describe.each(Object.entries(KINDS))('the folder of %s', (_, { create, hasRun, hasRunsBeside }) => {
  test.each(['complete', 'interrupted', 'moved'] as const)('is read alike by every command if it is %s', async (state) => {
    using home = new Home();
    const dir = join(home.path, 'runs', NAME);
    const created = state === 'moved' ? join(home.path, 'elsewhere', NAME) : dir;
    const runs = create(created).map((run) => run.replace(created, dir));
    const lastRun = runs.at(-1)!;
    const isSeries = runs.length > 1;
    if (state === 'interrupted') interrupt(lastRun);
    if (state === 'moved') {
      mkdirSync(dirname(dir));
      renameSync(created, dir);
    }
    const lacksRuns = state === 'moved' && hasRunsBeside;

    const list = await succeed(home, 'report', '--list');
    const line = list.split('\n').find((each) => each.startsWith(NAME));
    const ending = state === 'interrupted' ? 'interrupted' : 'complete';
    expect(line).toMatch(new RegExp(`^${NAME} +${lacksRuns ? 'incomplete' : ending}`));
    expect(line?.endsWith('--runs 2')).toBe(isSeries && !lacksRuns);
    const listedRuns: { run: string }[] = JSON.parse(await succeed(home, 'report', '--list', '--json')).runs;
    expect(listedRuns.some(({ run }) => run === NAME)).toBe(hasRun);

    const filesBefore = filesOf(dir);
    const report = await runHere(home, ['report', dir, '--json']);
    const compare = await runHere(home, ['compare', dir, dir, '--fail-on', 'failed>10%', '--json']);
    if (lacksRuns) {
      for (const ran of [report, compare])
        expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('is the folder of a series, but its runs are missing') });
      return;
    }
    expect([report.exitCode, compare.exitCode]).toEqual([0, state === 'interrupted' ? 5 : 0]);
    const compared = JSON.parse(compare.stdout);
    expect(compared.a.runs).toBe(runs.length);
    if (!isSeries) return expect(JSON.parse(report.stdout).results.at(-1).avg_latency_ms).toBe(lastRowOf(dir).avg_latency_ms);

    const samples = state === 'interrupted' ? runs.slice(0, -1) : runs;
    const means = samples.map((run) => lastRowOf(run).avg_latency_ms!);
    const mean = expect.closeTo(means.reduce((sum, each) => sum + each) / means.length, 6);
    const { spread }: { spread: Spread[] } = JSON.parse(report.stdout);
    expect(spread.at(-1)).toMatchObject({ means_ms: means, mean_ms: mean });
    expect(compared.changes).toContainEqual(expect.objectContaining({ row: spread.at(-1)?.row, figure: 'mean', a: mean }));

    const printed = await runHere(home, ['report', dir, '-o', 'md']);
    for (const text of [printed.stdout, compare.stderr]) expect(text.includes('interrupted run is left out')).toBe(state === 'interrupted');
    expect(printed.stderr.includes('the report of the series was not written')).toBe(hasRun);
    if (hasRun) expect(filesOf(dir)).toEqual(filesBefore);
    else expect(existsSync(join(dir, 'summary.json'))).toBe(false);
    const csv = hasRun ? await succeed(home, 'report', dir, '-o', 'csv') : readFileSync(join(dir, 'summary.csv'), 'utf8');
    expectSameFigures(printed.stdout, csv, spread);

    const ofRun = await runHere(home, ['compare', lastRun, lastRun]);
    expect(ofRun.stderr).toContain(`a: this is one run of a series of 2: \`kvctl report ${join('runs', NAME)}\` shows the series`);
  });
});

test('the failures, the reads and the lag that a series prints are in its CSV and its JSON', async () => {
  using home = new Home();
  const dir = join(home.path, 'series');
  for (const seed of [1, 2, 3]) {
    const override = ({ reads, conditions }: Row): Partial<Row> => ({
      reads: { ...reads!, stale: 7 + 2 * seed },
      conditions: { ...conditions, read_from: 'followers' },
      lag: [{ node: 'n2', max_ms: 611 + seed, has_gaps: false }],
    });
    await writeRunFolder(join(dir, `${seed}`), makeBenchRun({ quorums: [1, 2], seed, readShare: 0.4, failShare: () => 0.17, override }));
  }
  const printed = await succeed(home, 'report', dir, '-o', 'md');
  expect(printed).toMatch(/ failed .* model \| max lag \| reads \| read mean \| stale reads \| 95 % from \| 95 % to /);
  // The runs have no reports of their own.
  expect(readFileSync(join(dir, 'summary.md'), 'utf8')).toContain('Its folder 3 has no report.');
  const { spread } = JSON.parse(await succeed(home, 'report', dir, '--json'));
  expectSameFigures(printed, readFileSync(join(dir, 'summary.csv'), 'utf8'), spread);
  expect(readFileSync(join(dir, 'charts', 'reads_stale_share-vs-quorum.vl.json'), 'utf8')).toContain(
    `"high": ${spread[0].stale_share_ci95_high}`,
  );

  for (const run of ['1', '2', '3']) rmSync(join(dir, run), { recursive: true });
  expect((await runHere(home, ['report', dir])).stderr).toContain('has the report of a series, but not its runs');
});

test('report and compare give the command for the series of a run', async () => {
  using home = new Home();
  const [a, b] = [join(home.path, 'a'), join(home.path, 'runs', 'b')];
  const [runOfA = ''] = numbered(NUMBERED, a);
  const [, runOfB = ''] = listed(b);
  const command = `\`kvctl compare a ${join('runs', 'b')}\``;
  expect((await runHere(home, ['report', runOfA])).stderr).toBe('this is one run of a series of 2: `kvctl report a` shows the series\n');
  expect((await runHere(home, ['compare', runOfA, runOfB])).stderr).toContain(`single runs of two series: ${command} compares the series`);
  expect((await runHere(home, ['compare', a, runOfB])).stderr).toContain(`with a series: ${command} compares both series`);
  rmSync(b, { recursive: true });
  expect((await runHere(home, ['compare', runOfA, runOfB])).stderr).toContain(
    'b: this is one run of a series of 2, whose folder was not found',
  );
});

test('compare names a condition and a machine that differ only in a later run of a series', async () => {
  using home = new Home();
  const [a, b] = [join(home.path, 'a'), join(home.path, 'b')];
  numbered(NUMBERED, a);
  const [, later = ''] = numbered(NUMBERED, b);
  change<Summary>(join(later, 'summary.json'), ({ sweeps }) => Object.assign(sweeps[0].results[1]!.conditions, { down: 'n3' }));
  change(join(later, 'environment.json'), (environment) => Object.assign(environment, { disk: 'slow' }));
  const { stdout, stderr } = await runHere(home, ['compare', a, b, '--json']);
  expect(JSON.parse(stdout).settings).toEqual([
    'The runs differ in nodes down: none in a, none in 1 run and n3 in 1 run of b (at quorum=2).',
  ]);
  expect(stderr).toContain('the runs differ in disk: unknown in a, unknown in 1 run and slow in 1 run of b');
});

test('compare says that only one of the runs has the older measurement of stale reads', async () => {
  using home = new Home();
  const [older, newer] = [join(testdata, 'runs', 'lag'), join(home.path, 'newer')];
  copy(older, newer);
  change<Summary>(join(newer, 'summary.json'), ({ sweeps }) => {
    for (const { reads } of sweeps.flatMap(({ results }) => results)) Object.assign(reads ?? {}, { span_ms: 1000 });
  });
  const warningOf = async (a: string, b: string) => /\w: an older kvctl/.exec((await runHere(home, ['compare', a, b])).stderr)?.[0];
  expect(await warningOf(newer, older)).toBe('b: an older kvctl');
  expect(await warningOf(older, older)).toBeUndefined();
  expect(await warningOf(newer, newer)).toBeUndefined();
});

test('bench warns before it adds a series to a run or a run to a series, and the folder then means the newer one', async () => {
  using home = new Home();
  await using cluster = await startHere({ followers: 1, quorum: 1 });
  const bench = (dir: string, ...more: string[]) => {
    const words = ['bench', '--leader', cluster.leader.url, '--writes', '5', '--initial-warmup', '0', '--out', dir, '--json', ...more];
    return runHere(home, words, { env: { KVCTL_TOKEN: TOKEN } });
  };
  const runsIn = async (dir: string) => JSON.parse(await succeed(home, 'compare', dir, dir, '--json')).a.runs;
  const [ofRun, ofSeries] = [join(home.path, 'run'), join(home.path, 'series')];

  single(ofRun, '2020-01-01T00:00:00.000Z');
  const filesBefore = filesOf(ofRun);
  const series = await bench(ofRun, '--runs', '2');
  expect(series.stderr).toMatch(/has a single run: its files stay.*run 1 of 2.*the report of the series was not written/s);
  expect(JSON.parse(series.stdout)).toMatchObject({ series: null, spread: [{ runs: 2 }] });
  expect(filesOf(ofRun)).toEqual(filesBefore);
  expect(await runsIn(ofRun)).toBe(2);

  cpSync(join(ofRun, '2'), join(ofSeries, '2'), { recursive: true });
  expect(await bench(ofSeries, '--runs', '2')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('runs of an earlier series') });
  expect(readdirSync(ofSeries)).toEqual(['2']);
  expect((await bench(ofSeries)).stderr).toMatch(/has a series: this run replaces its report.*^quorum 1/ms);
  expect(await runsIn(ofSeries)).toBe(1);
});

test('a series that could not start hides the run of its folder from compare, but not from report', async () => {
  using home = new Home();
  const dir = join(home.path, NAME);
  mixed(dir, 'series');
  for (const run of ['1', '2']) for (const file of ['summary.json', 'samples.ndjson']) rmSync(join(dir, run, file));
  const report = await runHere(home, ['report', dir, '--json']);
  expect(report).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('has no results, so this is the earlier run') });
  const compare = await runHere(home, ['compare', dir, dir]);
  expect(compare).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('ended before anything was measured') });
});

test('a quorum that could not be set breaks a limit in run b, and is left out in run a', async () => {
  using home = new Home();
  const [whole, partial] = [join(home.path, 'whole'), join(home.path, 'partial')];
  const unmeasured = { not_set: 'the command failed', requests: 0, successes: 0, avg_latency_ms: null };
  await writeRunFolder(whole, makeBenchRun({ quorums: [1, 2] }));
  const made = makeBenchRun({ quorums: [1, 2], override: ({ quorum }) => (quorum === 2 ? unmeasured : {}) });
  await writeRunFolder(partial, { ...made, samples: made.samples.filter(({ quorum }) => quorum === 1) });
  const compare = (a: string, b: string, ...limit: string[]) => runHere(home, ['compare', a, b, ...limit]);
  const stderr = expect.stringContaining('no latency to compare, because the quorum could not be set: quorum=2');
  expect(await compare(whole, partial, '--fail-on', 'mean>10%')).toMatchObject({ exitCode: 99, stderr });
  expect(await compare(whole, partial, '--expect', 'failed<1%')).toMatchObject({ exitCode: 99, stderr });
  expect(await compare(whole, partial, '--expect', 'mean{quorum=1}<10%')).toMatchObject({ exitCode: 0, stderr });
  expect(await compare(partial, whole, '--expect', 'mean<10%')).toMatchObject({ exitCode: 0, stderr });
});

test('compare warns of a run whose verdict is violation, and keeps its exit code', async () => {
  using home = new Home();
  const [good, bad] = [join(home.path, 'good'), join(home.path, 'bad')];
  const made = makeBenchRun({ quorums: [1] });
  await writeRunFolder(good, made);
  await writeRunFolder(bad, { ...made, result: { ...made.result, verdict: 'violation', reason: 'n2 had other data than the leader' } });
  const stderr = expect.stringContaining('b: its verdict is violation, which limits do not cover: n2 had other data');
  expect(await runHere(home, ['compare', good, bad, '--expect', 'mean<10%'])).toMatchObject({ exitCode: 0, stderr });
});

test('a run that has failed before its first result hides the series from compare, but not from report', async () => {
  using home = new Home();
  const dir = join(home.path, NAME);
  mixed(dir, 'run');
  for (const file of ['summary.json', 'samples.ndjson']) rmSync(join(dir, file));
  const report = await runHere(home, ['report', dir, '--json']);
  expect(report).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('has no results, so this is the earlier series') });
  expect(JSON.parse(report.stdout).spread[0].runs).toBe(2);
  expect((await runHere(home, ['compare', dir, dir])).exitCode).toBe(1);
});

test('runs that the user has numbered are pooled, with their differences and the missing number', async () => {
  using home = new Home();
  const dir = join(home.path, NAME);
  for (const delay of ['50', '200']) {
    const override = ({ conditions }: Row): Partial<Row> => ({ conditions: { ...conditions, delay } });
    await writeRunFolder(join(dir, delay), makeBenchRun({ quorums: [1, 2], override }));
  }
  const why = 'the numbered directories are read as a series, but number 1 is missing';
  const report = await runHere(home, ['report', dir, '--json']);
  expect(report.stderr).toContain('the runs are pooled, although they differ in delay (50 ms, 200 ms)');
  expect(JSON.parse(report.stdout)).toMatchObject({ verdict: 'inconclusive', why, planned_runs: 2, spread: [{ runs: 2 }, { runs: 2 }] });
  const compare = await runHere(home, ['compare', dir, dir, '--fail-on', 'mean>10%']);
  expect(compare).toMatchObject({ exitCode: 5, stderr: expect.stringContaining(`a: ${why}, so no limit counts as met`) });

  numbered(NUMBERED, join(home.path, 'equal'));
  expect((await runHere(home, ['report', join(home.path, 'equal')])).stderr).toBe('');
});

test.each(['target', 'testbed'])(
  'a durability run with its fsync only in the %s of its plan has the store of a newer one',
  async (member) => {
    using home = new Home();
    const [older, newer] = [join(home.path, 'older'), join(home.path, 'newer')];
    for (const dir of [older, newer]) {
      copy(join(testdata, 'runs', 'durability'), dir);
      writeFileSync(join(dir, 'spec.json'), JSON.stringify({ [member]: { spec: { fsync: false } } }));
    }
    change<{ durability: { cluster: object } }>(join(newer, 'summary.json'), ({ durability }) =>
      Object.assign(durability.cluster, { fsync: false }),
    );
    expect(JSON.parse(await succeed(home, 'compare', older, newer, '--json')).settings).toEqual([]);
  },
);

test('compare says why it cannot compare two runs of reads alone', async () => {
  using home = new Home();
  const dir = join(home.path, 'reads');
  await writeRunFolder(dir, makeBenchRun({ quorums: [1, 2], readShare: 1 }));
  const { exitCode, stderr } = await runHere(home, ['compare', dir, dir]);
  expect(exitCode).toBe(2);
  expect(stderr).toContain(
    'the runs made only reads at quorum=1, quorum=2, and compare judges only writes: `kvctl report reads` shows the reads',
  );
});
