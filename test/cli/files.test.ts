/** Commands that work with files, as plays: saved runs, keys to write, and clusters that do not run. One cluster runs, in this process. */
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import type { Spread } from '../../src/bench/measure/run-variance.ts';
import { scenarioNames } from '../../src/bench/scenario/files.ts';
import { clusterPaths } from '../../src/cluster/state/paths.ts';
import { thisProcess } from '../../src/io/process.ts';
import { makeBenchRun } from '../bench/report/run-fixture.ts';
import { writeRunFolder } from '../bench/run-folder/run-folder.ts';
import { expectCliPlay } from '../support/cli-play.ts';
import { startHere } from '../support/nodes-here.ts';
import { TOKEN } from '../support/real-node.ts';
import { writeClusterState } from './cluster-state.ts';
import { runHere } from './here.ts';
import { Home } from './kvctl.ts';
import { expectStory } from './story.ts';

const RELEASED = join(packageRoot, 'test/released/testdata/runs');

test('runs.txt', { timeout: 120_000 }, async () => {
  using home = new Home();
  cpSync(RELEASED, home.path, { recursive: true });
  await writeRunFolder(join(home.path, 'before'), makeBenchRun({ quorums: [1, 3], delay: '0-400' }));
  const environment = { kvctl: '0.1.0', node: 'v24.0.0', processors: '64 x another' };
  await writeRunFolder(join(home.path, 'after'), { ...makeBenchRun({ quorums: [1], delay: '0-500', overheadMs: 12 }), environment });
  await writeRunFolder(join(home.path, 'killed'), { ...makeBenchRun({ quorums: [2] }), outcome: { ending: 'running' } });
  const lab = { quorums: [1, 3], delay: '0-400' };
  await writeRunFolder(join(home.path, 'broken'), { ...makeBenchRun(lab), samples: [{ row: 'quorum=1' }, { row: 'quorum=3' }] });
  await writeRunFolder(join(home.path, 'busy'), makeBenchRun({ ...lab, busy: { generator: 0.95 } }));
  // A browser that opens pages. One that fails is noticed only if it does so soon.
  for (const opener of ['xdg-open', 'open']) writeFileSync(join(home.path, opener), '#!/bin/sh\nexit 0\n', { mode: 0o755 });
  await expectStory('test/cli/plays/runs.txt', { home });
  // `report` leaves the raw data unchanged.
  for (const file of ['spec.json', 'outcome.json', 'summary.json', 'trials.ndjson'])
    expect(readFileSync(join(home.path, 'durability', file))).toEqual(readFileSync(join(RELEASED, 'durability', file)));
  expect(readdirSync(join(home.path, 'drawn'))).toEqual(['charts', 'report.html', 'requests.csv', 'summary.csv', 'summary.md']);
});

const FILES = {
  keys: '{"key":"a","value":1}\n\n{"key":"b","value":{"x":1.50}}\n{"key":"a","value":"last"}\n',
  number: '{"key":"c","value":1}\n{"key":7,"value":1}\n{"key":"d","value":1}\n',
  one: '{"key":"a","value":1}\n',
  latin: Buffer.from([0x7b, 0xe9, 0x7d]),
  'clusters/default/logs/n1.log':
    '{"level":30,"time":1767225600000,"msg":"listening","port":8000}\n{"level":50,"time":1767225603000,"msg":"gone","err":{"stack":"Error: x"}}\n',
  'clusters/default/logs/n2.log': '{"level":40,"time":1767225601000,"node":"n2","msg":"slow","why":"a disk"}\nSegmentation fault\n',
};

test('files.txt', { timeout: 120_000 }, async () => {
  using home = new Home();
  await using cluster = await startHere({ followers: 1, quorum: 1 });
  for (const name of ['default', 'two', 'used']) writeClusterState(home.path, name, ['n1', 'n2']);
  const { stateFile } = clusterPaths('used', home.path);
  writeFileSync(stateFile, JSON.stringify({ ...JSON.parse(readFileSync(stateFile, 'utf8')), owner: thisProcess() }));
  mkdirSync(join(home.path, 'clusters/default/logs'), { recursive: true });
  for (const [name, content] of Object.entries(FILES)) writeFileSync(join(home.path, name), content);
  const leader = ['--leader', cluster.leader.url];
  const { stdout } = await runHere(home, ['put', '--from', join(home.path, 'keys'), ...leader]);
  expect(stdout).toMatch(/^3 keys written in [\d.]+ m?s\n$/);
  await expectCliPlay('test/cli/plays/files.txt', home, Object.fromEntries(cluster.nodes.map(({ id, url }) => [`http://${id}`, url])));

  const words = ['bench', ...leader, '--writes', '5', '--runs', '2', '--out', join(home.path, 'runs'), '-o', 'json'];
  const bench = await runHere(home, words, { env: { KVCTL_WARM_UP_WRITES: '1', KVCTL_TOKEN: TOKEN } });
  expect(bench.stderr).toMatch(/^run 2 of 2\ncluster .*\nwarm-up .*\nload .*\nexpected {2}about 1 s$/m);
  const { spread, runs } = JSON.parse(bench.stdout) as { spread: readonly Spread[]; runs: readonly { run: string }[] };
  expect(runs.map(({ run }) => run)).toEqual(['1', '2'].map((run) => join(home.path, 'runs', run)));
  const [one = 0, two = 0] = spread[0]?.means_ms ?? [];
  expect(spread).toMatchObject([
    { row: 'quorum=1', mean_ms: (one + two) / 2, lowest_ms: Math.min(one, two), highest_ms: Math.max(one, two) },
  ]);
});

test('scenarios lists those that come with kvctl, each in one line, with the one for beginners first', async () => {
  using home = new Home();
  const { stdout, stderr } = await runHere(home, ['scenarios']);
  expect(stdout).toMatch(/^Begin with:\n {2}quick +\d+ s +A short demonstration: three quorums, .* …\n/);
  const lines = stdout.split('\n').filter((line) => line.startsWith(' '));
  expect(lines.map((line) => line.trim().split(' ')[0]).sort()).toEqual(scenarioNames());
  expect((await runHere(home, ['scenarios', '--wide'])).stdout).toMatch(/^ {2}quick .* at the end\.$/m);
  expect(stderr).toMatch(
    /^\n`kvctl run NAME` runs one, and with --dry-run only shows its plan; for one of your own copy a file of \/.*scenarios\n$/,
  );
});
