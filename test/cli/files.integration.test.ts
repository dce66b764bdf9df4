/** Commands that write or list files. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import type { Spread } from '../../src/bench/report/exports/series-rows.ts';
import { scenarioNames } from '../../src/bench/scenario/files.ts';
import { startHere } from '../support/nodes-here.ts';
import { TOKEN } from '../support/real-node.ts';
import { runHere } from './here.ts';
import { Home } from './kvctl.ts';

test('--runs keeps each run in a directory of its own, and reports their spread', async () => {
  using home = new Home();
  await using cluster = await startHere({ followers: 1, quorum: 1 });
  const leader = ['--leader', cluster.leader.url];
  const words = ['bench', ...leader, '--writes', '5', '--runs', '2', '--out', join(home.path, 'runs'), '-o', 'json'];
  const bench = await runHere(home, words, { env: { KVCTL_WARM_UP_WRITES: '1', KVCTL_TOKEN: TOKEN } });
  expect(bench.stderr).toMatch(
    /^cluster .*\nwarm-up .*\nload .*\nexpected {2}about \d s for 2 runs.*\nrun 1 of 2\nrun 2 of 2\nwriting the report/m,
  );
  const { spread, runs } = JSON.parse(bench.stdout) as { spread: readonly Spread[]; runs: readonly { run: string }[] };
  expect(runs.map(({ run }) => run)).toEqual(['1', '2'].map((run) => join(home.path, 'runs', run)));
  const [one = 0, two = 0] = spread[0]?.means_ms ?? [];
  expect(spread).toMatchObject([
    { row: 'quorum=1', mean_ms: (one + two) / 2, lowest_ms: Math.min(one, two), highest_ms: Math.max(one, two) },
  ]);

  const series = join(home.path, 'runs');
  expect(readdirSync(series)).toEqual(['1', '2', 'charts', 'report.html', 'summary.csv', 'summary.md']);
  const compare = async () => (await runHere(home, ['compare', series, series, '--expect', 'failed<1%'])).exitCode;
  expect(await compare()).toBe(0);
  rmSync(join(series, '2', 'summary.json'));
  expect(await compare(), 'run 2 ended before it had results').toBe(5);
  rmSync(join(series, '2'), { recursive: true });
  expect(await compare(), 'run 2 did not begin').toBe(5);

  const report = await runHere(home, ['report', series]);
  expect(report.stdout).toMatch(/^interrupted: the series is incomplete\nplot .*\nreport .*runs.report\.html$/m);
  writeFileSync(join(series, 'summary.md'), 'my notes');
  expect((await runHere(home, ['report', series])).stderr).toContain('summary.md it would replace');

  // Without --out, the folder of a series lists the runs beside it.
  const listing = join(series, 'bench-series');
  mkdirSync(listing);
  writeFileSync(join(listing, 'series.json'), '{"runs": ["1", "2"]}');
  expect((await runHere(home, ['compare', listing, series])).stdout).toContain('bench-series (only 1 of 2 runs)');
});

test.each([
  ['no write', '0', 0],
  ['a write for each key that it reads', '0.9', 30],
])('a series warms up a running cluster once, and a later run begins with %s', async (_, readShare, laterWrites) => {
  using home = new Home();
  await using cluster = await startHere({ followers: 1, quorum: 1 });
  const load = ['--writes', '5', '--keys', '30', '--read-share', readShare, '--initial-warmup', '50'];
  const words = ['bench', '--leader', cluster.leader.url, ...load, '--runs', '2', '--out', home.path];
  const { stderr } = await runHere(home, words, { env: { KVCTL_TOKEN: TOKEN } });
  expect(stderr).toContain(`warm-up   50 unmeasured writes in run 1${laterWrites === 0 ? '' : ', then 30 per run'} (`);
  const runs = ['1', '2'].map((run): RunResult => JSON.parse(readFileSync(join(home.path, run, 'summary.json'), 'utf8')));
  expect(runs.map((run) => run.initial_warmup_writes)).toEqual([50, laterWrites]);
  const reports = ['1', '2'].map((run) => readFileSync(join(home.path, run, 'report.html'), 'utf8'));
  expect(reports.map((report) => report.includes('An earlier run of the series has warmed up'))).toEqual([false, true]);
  const reads = runs.flatMap(({ sweeps }) => sweeps[0]?.results[0]?.reads ?? []);
  expect(reads.map((each) => each.without_value ?? 0)).toEqual(laterWrites === 0 ? [] : [0, 0]);
});

test('commands with --leader leave the state directory empty', async () => {
  using home = new Home();
  await using cluster = await startHere({ followers: 1, quorum: 1 });
  for (const words of [['put', 'a', '1'], ['quorum', '0'], ['network', '--delay', '1'], ['partition', 'n2'], ['heal'], ['parity']])
    await runHere(home, words, { env: { KVCTL_LEADER: cluster.leader.url, KVCTL_TOKEN: TOKEN } });
  expect((await cluster.leader.status())?.write_quorum).toBe(0);
  expect(readdirSync(home.path)).toEqual([]);
});

test('scenarios lists those that come with kvctl, each in one line, with the one for beginners first', async () => {
  using home = new Home();
  const { stdout, stderr } = await runHere(home, ['scenarios']);
  expect(stdout).toMatch(/^Begin with:\n {2}quick +\d+ s +Three quorums, and a follower that crashes\.\n/);
  const lines = stdout.split('\n').filter((line) => line.startsWith(' '));
  expect(lines.map((line) => line.trim().split(' ')[0]).sort()).toEqual(scenarioNames());
  expect(lines.filter((line) => line.length > 80 || line.endsWith('…'))).toEqual([]);
  expect(stderr).toMatch(
    /^\n`kvctl run NAME` runs one, and with --dry-run only shows its plan; for one of your own copy a file of .*[/\\]scenarios\n$/,
  );
});
