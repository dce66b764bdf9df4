/**
 * State directories that are copied, moved or reached by a link. A copy has the processes and ports of the original in its state file, and no command may
 * use them.
 */

import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { restart } from '../../../src/cluster/lifecycle/restart.ts';
import { up } from '../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import type { ClusterState } from '../../../src/cluster/state/cluster-state.ts';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import type { EngineName } from '../../../src/store/api/store.ts';
import { runHere, succeed } from '../../cli/here.ts';
import type { Home } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { DockerStandIn } from '../../support/docker-stand-in.ts';
import { engines } from '../../support/engines.ts';
import { requireDocker, requireEngine } from '../../support/require.ts';
import { homePerTest } from '../home-per-test.ts';

let original: Home;
let copy: Home;
homePerTest((home) => {
  original = home;
});
homePerTest((home) => {
  copy = home;
});

/** Starts a cluster with one key. */
const started = async (store: string, followers = 1): Promise<ClusterState> => {
  const port = await freePorts(4 * (followers + 1));
  const spec = parseSpec({ followers, delay: '0', store, port });
  await up(spec, { engines, home: original.path, waitTimeoutMs: 100_000 });
  await succeed(original, 'put', 'k', '1');
  return loadState('default', original.path);
};
const copyHome = () => cpSync(original.path, copy.path, { recursive: true });
const succeeded = (stdout: string) => ({
  exitCode: 0,
  stderr: expect.not.stringContaining('kvctl:'),
  stdout: expect.stringContaining(stdout),
});
/** Checks that the processes of the original still run, and that it has this value. */
async function expectUntouched(before: ClusterState, value: string): Promise<void> {
  expect(loadState('default', original.path)).toEqual(before);
  expect(await runHere(original, ['ls'])).toMatchObject(succeeded(`${before.nodes.length} of ${before.nodes.length}`));
  expect(await runHere(original, ['get', 'k'])).toMatchObject(succeeded(value));
}

test('no command in a copy touches the original, `up --adopt` makes a separate cluster of the copy, and `down --purge` deletes only the copy', async () => {
  const before = await started('sqlite');
  copyHome();
  const commands = [
    ['up'],
    ['down'],
    ['restart', 'n2', '--purge', '--force'],
    ['kill', 'all'],
    ['pause', 'n2'],
    ['put', 'k', '2'],
    ['quorum', '0'],
  ];
  for (const words of commands) {
    const stderr = expect.stringContaining(`is a copy of ${join(original.path, 'clusters', 'default')}: start it`);
    expect(await runHere(copy, words), words.join(' ')).toMatchObject({ exitCode: 1, stderr });
  }
  expect(await runHere(copy, ['ls'])).toMatchObject(succeeded('copy'));
  await expectUntouched(before, '1');

  expect(await runHere(copy, ['up', '--adopt', '--port', `${await freePorts(2)}`])).toMatchObject(succeeded('is ready'));
  expect(await runHere(copy, ['put', 'k', '2'])).toMatchObject({ exitCode: 0 });
  const adopted = loadState('default', copy.path);
  expect(adopted.token).not.toBe(before.token);
  const hardState = readFileSync(join(adopted.nodes[1]?.data_dir ?? '', 'hard-state.json'), 'utf8');
  expect(JSON.parse(hardState)).toMatchObject({ members: adopted.nodes.map(({ id, url }) => ({ id, url })) });
  expect(await runHere(copy, ['restart', 'n2', '--purge'])).toMatchObject(succeeded(join(copy.path, 'clusters', 'default', 'data', 'n2')));
  for (const isAdopted of [true, false]) {
    if (!isAdopted) copyHome();
    expect(await runHere(copy, ['down', '--purge'])).toMatchObject(succeeded('its data is deleted'));
    expect(existsSync(join(copy.path, 'clusters', 'default'))).toBe(false);
    await expectUntouched(before, '1');
  }
});

test('a copy of a cluster beside it in the same state directory is recognised too', async () => {
  const before = await started('sqlite');
  const clusters = join(original.path, 'clusters');
  cpSync(join(clusters, 'default'), join(clusters, 'two'), { recursive: true });
  const stderr = expect.stringContaining('`kvctl up -n two --adopt`');
  expect(await runHere(original, ['down', '-n', 'two'])).toMatchObject({ exitCode: 1, stderr });
  const adopted = await runHere(original, ['up', '--adopt', '-n', 'two', '--port', `${await freePorts(2)}`]);
  expect(adopted).toMatchObject(succeeded('cluster "two" is ready'));
  expect(await runHere(original, ['down', '--purge', '-n', 'two'])).toMatchObject({ exitCode: 0 });
  await expectUntouched(before, '1');
});

test('a state directory that was moved, or is reached by a symbolic link, keeps its cluster', async () => {
  await started('sqlite');
  const link = join(copy.path, 'link');
  symlinkSync(original.path, link);
  const env = { KVCTL_HOME: link };
  expect(await runHere(copy, ['restart', 'n2', '--purge'], { env })).toMatchObject(succeeded('n2 runs again'));
  expect(await runHere(copy, ['down'], { env })).toMatchObject(succeeded('is stopped (n1, n2)'));
  renameSync(join(original.path, 'clusters'), join(copy.path, 'clusters'));
  expect(await runHere(copy, ['up'])).toMatchObject(succeeded(join(copy.path, 'clusters', 'default', 'data')));
  expect(await runHere(copy, ['get', 'k'])).toMatchObject(succeeded('1'));
  await restart('default', ['n2'], { engines, home: copy.path, purge: true });
  expect(existsSync(join(original.path, 'clusters'))).toBe(false);
});

test.for<EngineName>(['postgres', 'redis'])('a copy of %s gets its own ports while the original runs', async (engine, ctx) => {
  requireEngine(ctx, engine);
  const before = await started(engine);
  copyHome();
  expect(await runHere(copy, ['down'])).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('is a copy of') });
  expect(await runHere(copy, ['up', '--adopt', '--port', `${await freePorts(8)}`])).toMatchObject(succeeded('is ready'));
  expect(await runHere(copy, ['get', 'k'])).toMatchObject(succeeded('1'));
  // The write needs the replica of the copy.
  expect(await runHere(copy, ['put', 'k', '2', '--quorum', '1'])).toMatchObject({ exitCode: 0 });
  expect(await runHere(copy, ['down', '--purge'])).toMatchObject({ exitCode: 0 });
  await expectUntouched(before, '1');
});

test('a copy of a cluster of containers gets its own volumes, and `down --purge` in it keeps those of the original', async (ctx) => {
  requireDocker(ctx);
  const up = (home: Home, ...more: string[]) => runHere(home, ['up', '--wait-timeout', '100s', ...more]);
  const port = async () => ['--port', `${await freePorts(2)}`];
  try {
    expect(await up(original, '--target', 'compose', '--followers', '1', '--delay', '0', ...(await port()))).toMatchObject(
      succeeded('is ready'),
    );
    expect(await runHere(original, ['put', 'k', '1'])).toMatchObject({ exitCode: 0 });
    copyHome();
    const refused = { exitCode: 1, stderr: expect.stringContaining('n1, n2 of the original cluster run') };
    expect(await up(copy, '--adopt')).toMatchObject(refused);
    expect(await runHere(original, ['down'])).toMatchObject(succeeded('is stopped (n1, n2)'));
    expect(await up(copy, '--adopt', ...(await port()))).toMatchObject(succeeded('is ready'));
    expect(await runHere(copy, ['get', 'k'])).toMatchObject(succeeded('1'));
    expect(await runHere(copy, ['down', '--purge'])).toMatchObject(succeeded('its data is deleted'));
    expect(await up(original)).toMatchObject(succeeded('is ready'));
    expect(await runHere(original, ['get', 'k'])).toMatchObject(succeeded('1'));
  } finally {
    for (const home of [copy, original]) await runHere(home, ['down', '--purge']);
  }
}, 600_000);

test('neither a copy of a cluster of containers nor a new cluster at the old place gets the volumes of one that was moved', async () => {
  await using docker = await DockerStandIn.start();
  const run = async (home: Home, line: string, env: Readonly<Record<string, string>> = {}) => {
    const { exitCode, stdout, stderr } = await runHere(home, line.split(' '), { env: { PATH: docker.path, ...env } });
    return `${exitCode} ${stdout}${exitCode === 0 ? '' : stderr}`;
  };
  const up = async () => `up --target compose --followers 0 --port ${await freePorts(1)}`;
  expect(await run(original, await up())).toContain('is ready');
  expect(await run(original, 'put k 1')).toMatch(/^0 k: written/);
  expect(await run(original, 'down')).toContain('is stopped (n1)');
  const moved = { KVCTL_HOME: join(original.path, 'moved') };
  copyHome();
  mkdirSync(moved.KVCTL_HOME);
  renameSync(join(original.path, 'clusters'), join(moved.KVCTL_HOME, 'clusters'));
  expect(await run(copy, 'down --purge')).toContain('its data is deleted');
  expect(await run(original, await up())).toContain('is ready');
  expect(await run(original, 'get k')).toMatch(/^1 /);
  expect(await run(original, 'down --purge')).toContain('its data is deleted');
  expect(await run(original, 'up', moved)).toContain('is ready');
  expect(await run(original, 'get k', moved)).toBe('0 1\n');
  expect(await run(original, 'down --purge', moved)).toContain('its data is deleted');
  expect(docker.left).toEqual([]);
});
