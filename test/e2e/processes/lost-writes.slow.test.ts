/** Every output of a run tells the same story about its lost writes. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { runHere } from '../../cli/here.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

/** Returns what the command has printed, as one line. */
async function kvctl(args: readonly string[], exitCode = 0): Promise<string> {
  const ran = await runHere(home, args);
  expect(ran.exitCode, ran.stderr + ran.stdout).toBe(exitCode);
  return ran.stdout.replace(/\s+/g, ' ');
}

async function run(name: string, scenario: string, exitCode = 0) {
  const { path } = home;
  const [file, folder] = [join(path, 's.yaml'), join(path, 'runs', name)];
  writeFileSync(file, `name: s\n${scenario}`);
  const screen = await kvctl(['run', file, '--out', folder, '--initial-warmup', '0'], exitCode);
  const read = (output: string): string => readFileSync(join(folder, output), 'utf8');
  const result: RunResult = JSON.parse(read('summary.json'));
  return { folder, screen, result, read };
}

const LOAD = `cluster: { followers: 2, quorum: 0, delay: 0 }
steps:
  - { name: l, load: { writes: 8, keys: 1000 } }`;
const LOST_LATER = `${LOAD.replace('steps:', 'steps:\n  - partition: n1')}
  - kill: n1
  - promote: { node: n2, force: true }`;

test('a loss in a later step is in the headline, the table, the charts, CSV, `report` and `compare`', async () => {
  const safe = await run('1', LOAD);
  const { folder, screen, result, read } = await run('2', `${LOST_LATER}\nexpect: { all: [lost==8] }`);
  for (const text of [screen, await kvctl(['report', folder])]) {
    expect(text).toContain('8 of 8 acknowledged writes were lost');
    expect(text).toContain('lost later');
  }
  expect(result.sweeps[0]?.results[0]).toMatchObject({ lost: 8, lost_writes: { own: { lost: 0 }, later: { lost: 8, is_exact: true } } });
  for (const chart of ['timeline', 'time'])
    expect(read(`charts/${chart}.svg`)).toContain('All 8 writes succeeded; acknowledged but lost: 8');
  const [names = '', cells = ''] = read('summary.csv').trim().split('\n');
  expect(names).toMatch(/,upper_bounds,lost_own,lost_own_is_exact,lost_later,.*,lost_total,lost_total_is_exact,reads_backwards\b/);
  expect(cells).toMatch(/,0,1,8,1,0,1,8,1,(,|$)/);
  expect(await kvctl(['compare', safe.folder, folder])).toContain('Lost writes of all steps: 0 in a, 8 in b.');
  expect(await kvctl(['report', join(folder, '..')])).toContain('Acknowledged writes were lost in 1 of 2 runs, 8 in all.');

  // An older version has stored no account.
  writeFileSync(
    join(safe.folder, 'summary.json'),
    JSON.stringify(safe.result, (name, value) => (name === 'lost_writes' ? undefined : value)),
  );
  expect(await kvctl(['compare', safe.folder, folder])).toContain('Lost writes of all steps: not measured in a, 8 in b.');
}, 180_000);

test('`lost_total` fails a run that has lost a write in a later step', async () => {
  const { screen, result } = await run('1', `${LOST_LATER}\nexpect: { all: [lost_total==0, lost_total>0] }`, 99);
  expect(result.expectations.map(({ got, is_met: isMet }) => [got, isMet])).toEqual([
    [8, false],
    [8, true],
  ]);
  expect(screen).toContain('✗ lost_total==0 (got 8)');
}, 120_000);

test('a lower bound of `lost_total` does not meet `==0`', async () => {
  const scenario = `cluster: { followers: 2, quorum: 0, delay: 0 }
steps:
  - put: { key: key0, value: 1 }
  - parity: { within: 30s }
  - { load: { rate: 10, duration: 8s, keys: 1 }, during: [{ at: 0s, promote: n2 }] }
expect: { all: [lost_total==0] }`;
  const { result, screen } = await run('1', scenario, 99);
  expect(result.expectations.at(-1)).toEqual({
    step: 'all',
    threshold: 'lost_total==0',
    got: 0,
    bound: 'lower',
    is_met: false,
    is_undecided: true,
  });
  expect(screen).toContain('got ≥0; the true value may meet it, but kvctl measured only a bound)');
  expect(screen).toContain('`lost_total` needs a leader at the end. It may be only a lower bound');
  // Every load writes `key0` sooner or later.
  expect(screen).not.toContain('use more `keys`');
}, 120_000);

test('the headline names the losses of each row, and `lost_total>0` accepts them', async () => {
  const scenario = `cluster: { followers: 1, quorum: 1, delay: 0, store: memory }
steps:
  - { sweep: { value_bytes: [16, 32] }, load: { writes: 4, keys: 1000, concurrency: 1 }, during: [{ at: 3s, kill: all }, { at: 3100ms, restart: all }] }
accept_inconclusive: true
expect: { all: [lost_total>0] }`;
  const { result, screen } = await run('1', scenario);
  const losses = result.sweeps[0]?.results.map((row) => row.lost_writes?.own.lost);
  expect(losses).toEqual([4, 4]);
  expect(screen).toMatch(/Lost: 4 of 4 writes at value size 16 and 32/);
}, 120_000);

test('`lost_total` under the name of a step is refused', async () => {
  writeFileSync(join(home.path, 's.yaml'), `name: s\n${LOAD}\nexpect: { l: [lost_total==0] }`);
  const { exitCode, stderr } = await runHere(home, ['run', join(home.path, 's.yaml')]);
  expect([exitCode, stderr.replace(/\s+/g, ' ')]).toEqual([104, expect.stringContaining('put it under "all"')]);
});
