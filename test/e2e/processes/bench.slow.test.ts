/** `kvctl bench` as a process that gets signals, and on nodes that are killed. test/cli/running.integration.test.ts has its options, and what it restores. */

import { spawn, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { BenchResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { listNames, loadState } from '../../../src/cluster/state/state-file.ts';
import { isListening } from '../../../src/io/listening.ts';
import { changeClusterState, writeClusterState } from '../../cli/cluster-state.ts';
import { runHere, succeed } from '../../cli/here.ts';
import { finished, KVCTL, MEASURED, NODE } from '../../cli/kvctl.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { needs } from '../../support/capabilities.ts';
import { home, homePerTest } from '../home-per-test.ts';

/** A program of util-linux that runs a command on its own terminal. */
const PSEUDO_TERMINAL = 'script';

homePerTest();

const fileOf = (...path: string[]) => join(home.path, 'runs', 'latest', ...path);
const jsonOf = (file: string) => JSON.parse(readFileSync(file, 'utf8'));
const isKnown = () => until('a cluster is known', () => listNames(home.path).length > 0, 60_000);
const start = (line: string) => home.start(line.split(' '));

/** Waits until some writes of the first quorum were made. Their values say so (`q1.` and their number); those of the warm-up begin with another letter. */
async function untilUnderWay(): Promise<void> {
  await isKnown();
  const hasWrites = async () => {
    const answer = await fetch(`${loadState(`${listNames(home.path)[0]}`, home.path).nodes[0]?.url}/kv`).catch(() => null);
    const { items = [] } = ((await answer?.json()) ?? {}) as { items?: { value: unknown }[] };
    return items.some(({ value }) => Number.parseInt(/q\d+\.(\w+)$/.exec(`${value}`)?.[1] ?? '0', 36) > 25);
  };
  await until('the first quorum is under way', hasWrites, 60_000);
}

test('Ctrl-C in the middle ends with 105, keeps and prints what was measured, and leaves no process', async () => {
  const port = await freePorts(2);
  const child = start(`bench --followers 1 --port ${port} --delay 0-10 --writes 100000 -o json`);
  const ended = finished(child);
  await untilUnderWay();
  child.kill('SIGINT');
  const { exitCode, stdout } = await ended;
  expect(exitCode).toBe(105);
  expect(JSON.parse(stdout).results).toMatchObject([{ row: 'quorum=1', fails: 0, avg_latency_ms: expect.any(Number) }]);
  expect([readdirSync(join(home.path, 'clusters')), await isListening(port), await isListening(port + 1)]).toEqual([[], false, false]);
  expect(readdirSync(fileOf('..')).sort()).toEqual(['.gitignore', expect.stringMatching(/-bench$/), 'latest']);
  expect(jsonOf(fileOf('outcome.json'))).toMatchObject({ ending: 'interrupted', exit_code: 105 });
  expect((await home.kvctl(['report', '--list'])).stdout).toMatch(/^run .*\n\w+-bench +interrupted, 105 +kvctl bench .*\n$/);
  expect(new Set(readFileSync(fileOf('samples.ndjson'), 'utf8').match(/"ok":\w+/g))).toEqual(new Set(['"ok":true']));
});

test('a closed terminal ends it like Ctrl-C, and a killed run leaves no cluster (failure 81)', async () => {
  if (spawnSync(PSEUDO_TERMINAL, ['--version']).status === 0) {
    const command = `"${NODE}" "${KVCTL}" bench --followers 1`;
    const terminal = spawn(PSEUDO_TERMINAL, ['-qec', command, '/dev/null'], { cwd: home.path, env: home.env() });
    await isKnown();
    terminal.kill('SIGKILL');
    await until('the cluster is removed', () => listNames(home.path).length === 0, 30_000);
  }
  const child = start('bench --followers 1');
  const ended = finished(child);
  await isKnown();
  child.kill('SIGKILL');
  await ended;
  await until('the watchdog has removed the cluster', () => listNames(home.path).length === 0, 60_000);
});

test('doctor and the next run name a temporary cluster that has outlived its run and its watchdog', async () => {
  writeClusterState(home.path, 'bench-1', ['n1']);
  changeClusterState(home.path, () => ({ owner: { pid: process.pid, start_time: 'earlier' } }), 'bench-1');
  const remedy = ['down', '-n', 'bench-1', '--purge'];
  const told = `\`kvctl ${remedy.join(' ')}\` removes it`;
  expect((await runHere(home, ['doctor'])).stdout).toContain(told);
  expect((await runHere(home, ['bench', '--out', '/dev/null/none'])).stderr).toContain(told);
  await succeed(home, ...remedy);
  expect(listNames(home.path)).toEqual([]);
});

test('`nohup kvctl bench` goes on when the terminal is closed, and leaves only the run folder with its report', async (ctx) => {
  needs(ctx, '/proc');
  // nohup gives a program that has a terminal as stdin a file that can only be written.
  const prefix = ['sh', '-c', 'exec "$@" 0>/dev/null', 'sh'];
  const child = home.start('bench --followers 2 --delay 0-20 --writes 20 -o json'.split(' '), { prefix });
  const ended = finished(child);
  await isKnown();
  child.kill('SIGHUP');
  const { exitCode, stdout, stderr } = await ended;
  expect(MEASURED, stderr).toContain(exitCode);
  const plot = realpathSync(fileOf('charts', 'latency-vs-quorum.png'));
  expect(JSON.parse(stdout)).toMatchObject({ ...jsonOf(fileOf('summary.json')).sweeps[0], plot });
  expect(JSON.parse(stdout)).toMatchObject({ results: Array(2).fill({ successes: 20 }), parity: Array(2).fill({ status: 'match' }) });
  expect(readFileSync(fileOf('report.html'), 'utf8')).toContain('--seed 10</code>');
  expect(listNames(home.path)).toEqual([]);
});

test('on a running cluster it is killed and its settings are restored (failure 220), writes fail, and the leader is killed', async () => {
  await succeed(home, ...`up --followers 2 --quorum 1 --delay 0 --port ${await freePorts(3)}`.split(' '));
  const killed = start('bench --quorums 2 --delay 7 --writes 1000000');
  const end = finished(killed);
  await untilUnderWay();
  killed.kill('SIGKILL');
  await end;
  await expect.poll(() => loadState('default', home.path).run, { timeout: 60_000 }).toBeUndefined();
  expect(await succeed(home, 'quorum')).toMatch(/^quorum 1:/);
  expect(await succeed(home, 'bench', '--restore')).toMatch(/^no settings to restore: .*\n(removed \d+ keys? of earlier benchmarks\n)?$/);
  expect(await succeed(home, 'list')).not.toContain('kvctl_bench_');

  await succeed(home, 'kill', 'n3');
  const failed = await runHere(home, ['bench', '--quorums', '2', '--writes', '10', '-o', 'json', '--out', join(home.path, 'failed')]);
  const results = [{ successes: 0, fails: 10, avg_latency_ms: null }];
  const parity = [{ status: 'match' }, { status: 'unreachable' }];
  expect([failed.exitCode, JSON.parse(failed.stdout)]).toMatchObject([1, { results, parity }]);

  await succeed(home, 'restart');
  const ended = finished(start('bench --quorums 2,1 --rate 50 --duration 4s -o json'));
  await untilUnderWay();
  // A signal is faster than a command, which a busy machine might finish only when the load is over.
  process.kill(loadState('default', home.path).nodes[0]!.pid!, 'SIGKILL');
  const { exitCode, stdout, stderr } = await ended;
  const result: BenchResult = JSON.parse(stdout);
  expect(result.results.map(({ quorum, successes, fails }) => [quorum, successes > 0, fails > 0])).toEqual([[2, true, true]]);
  expect([exitCode, result.parity]).toMatchObject([1, [{ node: 'n1', status: 'unreachable' }]]);
  expect(stderr).toMatch(/n1 did not respond: there is no leader\n.*`kvctl restart n1`.*\n.*`kvctl bench --restore` restores quorum 1 /);
  expect(jsonOf(fileOf('outcome.json'))).toMatchObject({ ending: 'failed', error: { error: 'unreachable' } });
}, 240_000);
