/** `kvctl exec` runs a command against a temporary cluster, and leaves nothing behind however it ends. */
import { type ChildProcess, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, type TestContext, test } from 'vitest';
import { packageRoot } from '#entry';
import { readableStates } from '../../../../../src/cluster/state/state-file.ts';
import { findProcess } from '../../../../../src/io/process.ts';
import { runHere, succeed } from '../../../../cli/here.ts';
import { finished, NODE } from '../../../../cli/kvctl.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine, requireOrSkip } from '../../../../support/require.ts';

homePerTest();

const PATIENT = ['--wait-timeout', '100s'];
const PYTHON = '/usr/bin/python3';

function clusters(): string[] {
  const root = join(home.path, 'clusters');
  return existsSync(root) ? readdirSync(root) : [];
}

/** Starts a shell script that prints a line when it is ready. Returns kvctl and the processes of its cluster. */
async function begin(script: string, ...options: string[]): Promise<{ child: ChildProcess; pids: number[] }> {
  const child = home.start(['exec', ...PATIENT, ...options, '--', 'sh', '-c', script]);
  await once(child.stdout as NodeJS.ReadableStream, 'data');
  const pids = readableStates(home.path).flatMap(({ nodes, gateway }) => [...nodes, gateway].flatMap((each) => each?.pid ?? []));
  expect(pids.length).toBeGreaterThan(1);
  return { child, pids };
}

test('two commands at once get their own clusters, their arguments, stdin and stdout, and return their exit codes', async () => {
  const script = 'read line; echo "$line $1 $DATABASE_URL $REPLICA_DATABASE_URL"; exit $2';
  const exec = (code: string) => home.kvctl(['exec', ...PATIENT, '--', 'sh', '-c', script, 'sh', '-q', code], { stdin: 'typed\n' });
  const ran = await Promise.all([exec('0'), exec('7')]);
  expect(ran.map(({ exitCode }) => exitCode)).toEqual([0, 7]);
  for (const { stdout } of ran) expect(stdout).toMatch(/^typed -q http:\S+ http:\S+\n$/);
  expect(new Set(ran.flatMap(({ stdout }) => stdout.match(/http:\S+/g))).size).toBe(4);
  expect(clusters()).toEqual([]);
});

test('bad input gets an error, and no cluster stays', async () => {
  const port = await freePorts(2);
  const other = createServer().listen(port, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  const cases = [
    [['true'], 2, 'expected -- before the command'],
    [['-n', 'mine', '--', 'true'], 2, 'the cluster is temporary'],
    [['--admin', '--', 'true'], 2, '--admin needs --engine'],
    [['--hold', '--engine', 'etcd', '--', 'true'], 2, '--hold needs --engine'],
    [['--hold', '--engine', 'redis', '--quorum', '1', '--', 'true'], 2, '--hold cannot be used with --quorum 1'],
    [['--hold', '--engine', 'redis', '--followers', '0', '--', 'true'], 2, 'no replica to hold'],
    [['--hold', '--engine', 'redis', '--delay', '5', '--', 'true'], 2, '--hold cannot be used with --delay'],
    [['--port', `${port}`, '--', 'true'], 125, `expected port ${port} to be free`],
    [['--followers', '0', '--', 'no-such-program'], 127, 'command not found'],
  ] as const;
  for (const [words, exitCode, message] of cases) {
    const args = ['exec', ...PATIENT, ...words];
    // An error of usage needs no process of its own.
    const ran = await (exitCode === 2 ? runHere(home, args) : home.kvctl(args));
    expect(ran).toMatchObject({ exitCode, stdout: '', stderr: expect.stringContaining(message) });
    expect(ran.stderr).not.toContain('nothing connected');
    expect(clusters()).toEqual([]);
  }
});

test('a signal goes to the command, which still has the cluster for its cleanup', async (ctx) => {
  requireEngine(ctx, 'redis');
  const cleanUp = `'${NODE}' -e 'fetch(process.env.KVCTL_URL + \\"/health\\").then(({ ok }) => process.exit(ok ? 42 : 1))'; exit \\$?`;
  const { child, pids } = await begin(`trap "${cleanUp}" TERM; echo ready; while sleep 0.1; do :; done`, '--engine', 'redis');
  const ended = finished(child);
  child.kill('SIGTERM');
  expect((await ended).exitCode).toBe(42);
  expect([clusters(), pids.filter((pid) => findProcess(pid) !== null)]).toEqual([[], []]);
});

test('the cluster is removed after Ctrl-C during its start, and after kvctl is killed', async (ctx) => {
  requireEngine(ctx, 'postgres');
  const starting = home.start(['exec', '--engine', 'postgres', ...PATIENT, '--', 'cat']);
  const interrupted = once(starting, 'exit');
  await until('the cluster is being started', () => readableStates(home.path).length > 0);
  starting.kill('SIGINT');
  expect([(await interrupted)[0], clusters()]).toEqual([105, []]);

  const { child, pids } = await begin('echo ready; cat', '--engine', 'postgres');
  child.kill('SIGKILL');
  child.stdin?.end();
  await expect.poll(() => [clusters(), pids.filter((pid) => findProcess(pid) !== null)]).toEqual([[], []]);
});

function requireDjango(ctx: TestContext): void {
  requireOrSkip(ctx, 'django', spawnSync(PYTHON, ['-c', 'import django, psycopg2']).status === 0, `${PYTHON} lacks django or psycopg2`);
}

function requirePytest(ctx: TestContext): void {
  requireDjango(ctx);
  requireOrSkip(ctx, 'django', spawnSync(PYTHON, ['-c', 'import pytest_django']).status === 0, `${PYTHON} lacks pytest-django`);
}

const PYTEST = `${PYTHON} -B -m pytest -p no:cacheprovider`;
const LAGGING = ['exec', '--engine', 'postgres', '--hold', ...PATIENT, '--'];

test('in the example with vitest, only the test of the bug fails', async (ctx) => {
  requireEngine(ctx, 'postgres');
  const vitest = join(packageRoot, 'node_modules', 'vitest', 'vitest.mjs');
  const command = [NODE, vitest, 'run', '--reporter=tap-flat', '--no-cache'];
  const { exitCode, stdout, stderr } = await home.kvctl([...LAGGING, ...command], { cwd: join(packageRoot, 'examples', 'node') });
  expect([exitCode, stdout.match(/^(not )?ok \d+ - .*? > \w+/gm)]).toEqual([
    1,
    ['not ok 1 - notes.test.js > createNote', 'ok 2 - notes.test.js > createNoteCorrected', 'ok 3 - notes.test.js > find'],
  ]);
  expect(stdout).toContain('expected undefined to match object');
  expect(stderr).not.toContain('warning');
});

test('in the example with Django, only the test of the bug fails', async (ctx) => {
  requireEngine(ctx, 'postgres');
  requireDjango(ctx);
  const command = [PYTHON, '-B', 'manage.py', 'test'];
  const { exitCode, stderr } = await home.kvctl([...LAGGING, ...command], { cwd: join(packageRoot, 'examples', 'django') });
  expect([exitCode, stderr.match(/^(FAIL|ERROR): \w+|^Ran \d+ tests/gm)]).toEqual([1, ['FAIL: test_create_note', 'Ran 3 tests']]);
  expect(stderr).not.toContain('warning');
});

test('in the example with Django under pytest, only the test of the bug fails', async (ctx) => {
  requireEngine(ctx, 'postgres');
  requirePytest(ctx);
  const { exitCode, stdout } = await home.kvctl([...LAGGING, ...PYTEST.split(' ')], { cwd: join(packageRoot, 'examples', 'django') });
  expect([exitCode, stdout.match(/^(FAILED|ERROR) \S+|\d+ passed/gm)]).toEqual([
    1,
    ['FAILED notes/tests.py::NoteTests::test_create_note', '2 passed'],
  ]);
});

test.for([
  { runner: 'vitest', example: 'node', command: `'${NODE}' ../../node_modules/vitest/vitest.mjs run --no-cache` },
  { runner: 'manage.py', example: 'django', command: `${PYTHON} -B manage.py test` },
  { runner: 'pytest', example: 'django', command: PYTEST },
])('under $runner, the example uses another server only with SINGLE_DATABASE', async ({ runner, example, command }, ctx) => {
  requireEngine(ctx, 'postgres');
  if (runner === 'manage.py') requireDjango(ctx);
  if (runner === 'pytest') requirePytest(ctx);
  await succeed(home, 'up', '--engine', 'postgres', '--followers', '0', '--port', `${await freePorts(4)}`, ...PATIENT);
  const { DATABASE_URL: other } = JSON.parse(await succeed(home, 'env', '-o', 'json')).variables;
  const cwd = join(packageRoot, 'examples', example);
  const alone = (env: object) => execa('sh', ['-c', command], { cwd, env: { DATABASE_URL: other, ...env }, all: true, reject: false });

  const dotenv = join(home.path, 'other.env');
  writeFileSync(dotenv, `DATABASE_URL=${other}`);
  const overridden = await home.kvctl([...LAGGING, 'sh', '-c', `. '${dotenv}'; ${command} 2>&1`], { cwd });
  expect(overridden).toMatchObject({ exitCode: 1, stdout: expect.stringContaining("is not kvctl's cluster") });
  expect(await alone({})).toMatchObject({ exitCode: 1, all: expect.stringContaining('N1_DATABASE_URL is not set') });
  const { exitCode, all } = await alone({ SINGLE_DATABASE: '1' });
  expect(exitCode, all).toBe(0);
});
