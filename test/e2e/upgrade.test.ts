/** An upgrade of kvctl while a cluster runs: its nodes go on, and can be changed as before. */

import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import type { ClusterStatus } from '../../src/cluster/inspect/status.ts';
import { finished, Home, NODE } from '../cli/kvctl.ts';
import { hasCommit, PACKING_MS, pack, packOfToday, unpack } from '../support/packed.ts';
import { requireEngine, requireOrSkip } from '../support/require.ts';

/** The last release whose nodes loaded parts of their program late. */
const OLDER = '73e7965';
const INCONCLUSIVE = 5;

const directory = mkdtempSync(join(tmpdir(), 'kvctl-upgrade-'));
const installed = join(directory, 'node_modules', 'kvctl');
let today = '';

beforeAll(async () => {
  today = await packOfToday();
}, PACKING_MS);
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/**
 * Installs today's package as the next release would be: its build has another name, and none of the files is where it was. As with npm, the new
 * directory takes the old one's place at once, so that a node which starts just then finds one or the other.
 */
function upgrade(): void {
  const [next, old] = [`${installed}-next`, `${installed}-old`];
  unpack(today, next);
  const dist = join(next, 'dist');
  const pointer = join(dist, 'build.json');
  const { directory: before, ...others } = JSON.parse(readFileSync(pointer, 'utf8')) as { directory: string };
  renameSync(join(dist, before), join(dist, 'build-next'));
  writeFileSync(pointer, JSON.stringify({ ...others, directory: 'build-next' }));
  renameSync(installed, old);
  renameSync(next, installed);
  rmSync(old, { recursive: true });
}

/** Runs the installed kvctl, which must succeed, and returns its document. */
async function kvctl(home: Home, line: string) {
  const args = [join(installed, 'bin', 'kvctl'), ...line.split(' '), '-o', 'json'];
  const { exitCode, stdout, stderr } = await finished(spawn(NODE, args, { cwd: home.path, env: home.env() }));
  expect({ line, exitCode, stderr }).toMatchObject({ exitCode: 0 });
  return { answer: JSON.parse(stdout), stderr };
}

/** Installs this package, and starts a cluster, which is removed at the end of the test. */
async function clusterOf(packed: string, options = '--followers 2 --quorum 1'): Promise<Home> {
  const home = new Home();
  unpack(packed, installed);
  onTestFinished(async () => {
    await kvctl(home, 'down --purge');
    home[Symbol.dispose]();
  });
  await kvctl(home, `up ${options} --delay 0`);
  return home;
}

/** Replaces the package under a cluster, and tries what administrators do. Returns what was said. */
async function upgradeUnder(home: Home): Promise<string> {
  let said = '';
  const run = async (line: string) => {
    const { answer, stderr } = await kvctl(home, line);
    said += stderr;
    return answer;
  };
  await run('put a 1');
  upgrade();
  expect(await run('get a')).toMatchObject({ value: 1 });
  expect(await run('quorum 2')).toMatchObject({ write_quorum: 2, previous: 1 });
  expect(await run('network --delay 0-5')).toMatchObject({ nodes: { n2: { delay: '0-5' } } });
  await run('partition n3');
  await run('heal');
  await run('put b 2');
  await run('kill leader');
  expect(await run('promote n2')).toMatchObject({ node: 'n2', write_quorum: 2 });
  await run('restart n1');
  await run('put c 3');
  expect((await run('list')).items).toMatchObject([{ value: 1 }, { value: 2 }, { value: 3 }]);
  const status: ClusterStatus = await run('status');
  expect(status.nodes.map(({ node, state }) => [node, state])).toEqual(['n1', 'n2', 'n3'].map((id) => [id, 'running']));
  return said;
}

test('over a cluster of this kvctl: no node has to be started again (failure 170)', async () => {
  expect(await upgradeUnder(await clusterOf(today))).not.toContain('older kvctl');
});

test('under a command that runs for long: it loads what it needs late, and starts nodes of the new version', async () => {
  using home = new Home();
  unpack(today, installed);
  const words = 'chaos --for 8s --followers 2 --faults kill --seed 3 --delay 0 -o json';
  const child = spawn(NODE, [join(installed, 'bin', 'kvctl'), ...words.split(' ')], { cwd: home.path, env: home.env() });
  const ended = finished(child);
  // Its nodes run then, and it has not needed most of its modules.
  await new Promise<void>((resolve) => child.stderr.on('data', (text) => `${text}`.includes('chaos for') && resolve()));
  // It starts no node while the files are replaced.
  child.kill('SIGSTOP');
  upgrade();
  child.kill('SIGCONT');
  const { exitCode, stderr } = await ended;
  expect([0, INCONCLUSIVE], stderr).toContain(exitCode);
  const runs = join(home.path, 'runs');
  const [run = ''] = readdirSync(runs).filter((name) => name !== 'latest' && name !== '.gitignore');
  expect(readdirSync(join(runs, run))).toEqual(expect.arrayContaining(['report.html']));
  expect(stderr).not.toMatch(/cannot find|could not paint/i);
});

describe('over a cluster of an older kvctl', () => {
  beforeEach((ctx) => requireOrSkip(ctx, 'history', hasCommit(OLDER), `this clone lacks the commit ${OLDER}`));

  let older = '';

  test(
    'its nodes are started again when they need files that are gone',
    async () => {
      mkdirSync(join(directory, 'older'));
      older = pack(join(directory, 'older'), OLDER);
      expect(await upgradeUnder(await clusterOf(older))).toContain('n2, n3, n1 ran an older kvctl');
    },
    PACKING_MS,
  );

  test('a benchmark uses the database behind a gateway that cannot prove that it knows the token', async (ctx) => {
    requireEngine(ctx, 'redis');
    const home = await clusterOf(older, '--engine redis --followers 1');
    upgrade();
    const { exitCode, stderr } = await home.kvctl(['bench', '--writes', '20']);
    expect([0, INCONCLUSIVE], stderr).toContain(exitCode);
  });

  test('a leader that cannot compare versions writes nothing when it is asked to (failure 176)', async () => {
    const home = await clusterOf(older);
    const { version } = (await kvctl(home, 'put a 1')).answer;
    upgrade();
    for (const words of [`put a 2 --if-version ${version}`, `del a --if-version ${version}`, 'put b 2 --if-version none']) {
      const { exitCode, stderr } = await home.kvctl(words.split(' '));
      expect({ exitCode, stderr }).toEqual({
        exitCode: 1,
        stderr: expect.stringContaining('it runs an older kvctl, which has written nothing'),
      });
    }
    expect((await kvctl(home, 'list')).answer.items).toMatchObject([{ key: 'a', value: 1, version }]);
    await kvctl(home, 'restart all');
    await kvctl(home, `put a 2 --if-version ${version}`);
  });

  test.each(['n3 n2 n1', 'n1 n2 n3'])('it takes writes while %s are started again one after the other', async (order) => {
    const home = await clusterOf(older);
    upgrade();
    for (const id of order.split(' ')) {
      await kvctl(home, `restart ${id}`);
      // Both followers are needed.
      expect((await kvctl(home, `put a ${id} --quorum 2`)).answer).toMatchObject({ follower_acks: 2 });
    }
  });

  test('a dead leader is replaced anyway', async () => {
    const home = await clusterOf(older);
    await kvctl(home, 'put a 1');
    upgrade();
    await kvctl(home, 'kill leader');
    expect((await kvctl(home, 'promote n2')).stderr).toContain('n2, n3 ran an older kvctl');
    expect((await kvctl(home, 'get a')).answer).toMatchObject({ value: 1 });
  });
});
