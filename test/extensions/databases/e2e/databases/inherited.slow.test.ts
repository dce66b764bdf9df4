/** Programs that outlive kvctl keep nothing of the script that started it, such as the lock with which it runs once at a time. */

import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { up as upHere } from '../../../../../src/cluster/lifecycle/up.ts';
import { parseSpec, portCount } from '../../../../../src/cluster/spec/spec.ts';
import { KVCTL, NODE, type Ran } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { engines } from '../../../../support/engines.ts';
import { requireEngine, requireOrSkip } from '../../../../support/require.ts';

homePerTest();

const hasFlock = spawnSync('flock', ['--version']).status === 0;
beforeEach((ctx) => requireOrSkip(ctx, 'flock', hasFlock, 'there is no program flock'));

/** Runs kvctl in a script that ends with 99 if a process still has its lock. 200 is the number in the manual of flock. */
function runLocked(args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<Ran> {
  const script = '( flock -n 200 || exit 99; "$@" ) 200> job.lock';
  return home.kvctl(args, { prefix: ['bash', '-c', script, 'bash'], env });
}

/** Starts a leader and a follower. Returns the port of the leader. */
async function up(...more: string[]): Promise<number> {
  // A database needs more ports than kvctl's own store.
  const port = await freePorts(portCount({ followers: 1, store: 'redis' }));
  const ran = await runLocked(['up', '--followers', '1', '--delay', '0', '--port', `${port}`, ...more]);
  expect(ran.exitCode, ran.stderr).toBe(0);
  return port;
}

/** Expects that a second script with the same lock runs. */
async function expectUnlocked(): Promise<void> {
  expect(await runLocked(['ls'])).toMatchObject({ exitCode: 0 });
}

test('nodes', async () => {
  await up();
  await expectUnlocked();
  expect(await runLocked(['restart', 'n2'])).toMatchObject({ exitCode: 0 });
  await expectUnlocked();
});

test('a node keeps the files that V8 has opened, so that V8 does not write into its data', async () => {
  const spec = parseSpec({ followers: 1, delay: '0', port: await freePorts(2) });
  const { state } = await upHere(spec, { engines, home: home.path, environment: { n2: { NODE_OPTIONS: '--perf-prof' } } });
  const files = `/proc/${state.nodes[1]?.pid}/fd`;
  // The node may close a connection while its files are listed.
  const links = await Promise.allSettled(readdirSync(files).map((name) => readlink(join(files, name))));
  const targets = links.flatMap((link) => (link.status === 'fulfilled' ? [link.value] : []));
  const dump = targets.find((target) => /jit-\d+\.dump$/.test(target));
  rmSync(dump ?? expect.fail(targets.join('\n')));
});

test('the servers of a database, and their gateway', async (ctx) => {
  requireEngine(ctx, 'redis');
  await up('--engine', 'redis');
  await expectUnlocked();
});

test('a server that the command of `check --start-cmd` starts', async () => {
  const port = await up('--set', 'DIALECT=lab-2');
  const running = join(home.path, 'running');
  const kvctl = `"${NODE}" "${KVCTL}"`;
  const start = `${kvctl} resume {node} && touch ${running} && { while [ -e ${running} ]; do sleep 0.1; done & }`;
  const servers = ['--leader', `http://127.0.0.1:${port}`, '--leader-name', 'n1', '--follower', `n2=http://127.0.0.1:${port + 1}`];
  const commands = ['--stop-cmd', `${kvctl} pause {node}`, '--start-cmd', start];
  const ran = await runLocked(['check', ...servers, ...commands, '--only', 'catch-up']);
  expect(existsSync(running), `${ran.stdout}${ran.stderr}`).toBe(true);
  await expectUnlocked();
});

test('a browser, which does not keep the working directory either', async () => {
  const [opener, ready] = [join(home.path, 'browser'), join(home.path, 'ready')];
  // A browser stays. This one ends when the test removes its directory.
  const browser = `pwd >${ready}.part; echo "$1" >>${ready}.part; mv ${ready}.part ${ready}; while [ -e ${ready} ]; do sleep 0.1; done`;
  writeFileSync(opener, `#!/bin/sh\n${browser}\n`, { mode: 0o755 });
  const env = { BROWSER: opener, KVCTL_WARM_UP_WRITES: '10' };
  const bench = ['bench', '--followers', '1', '--delay', '0', '--quorums', '1', '--writes', '10', '--out', 'run', '--open'];
  const ran = await runLocked(bench, env);
  await expect.poll(() => existsSync(ready), { message: ran.stderr }).toBe(true);
  expect(readFileSync(ready, 'utf8')).toBe(`/\n${join(realpathSync(home.path), 'run', 'report.html')}\n`);
  await expectUnlocked();
});
