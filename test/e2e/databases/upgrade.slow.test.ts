/** An upgrade of kvctl while a cluster runs: its nodes go on, and can be changed as before. */

import { spawn } from 'node:child_process';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { portCount } from '../../../src/cluster/spec/spec.ts';
import { finished, Home, NODE } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { Installation } from '../../support/installation.ts';
import { hasCommit, PACKING_MS, pack, packOfToday, unpack } from '../../support/packed.ts';
import { requireEngine, requireOrSkip } from '../../support/require.ts';

/** The last release whose nodes loaded parts of their program late. */
const OLDER = '73e7965';
const INCONCLUSIVE = 5;

const installation = new Installation();
let today = '';

beforeAll(async () => {
  today = await packOfToday();
}, PACKING_MS);
afterAll(() => installation[Symbol.dispose]());

/** Claims the ports, because `up` in another test would take a default port while its node is down. A database needs the most. */
async function startCluster(packed: string, options = '--followers 2 --quorum 1'): Promise<Home> {
  const port = await freePorts(portCount({ followers: 2, store: 'redis' }));
  return installation.startCluster(packed, `${options} --port ${port}`);
}

test('over a cluster of this kvctl: no node has to be started again (failure 170)', async () => {
  expect(await installation.upgradeUnder(await startCluster(today), today)).not.toContain('older kvctl');
});

test('under a command that runs for long: it loads what it needs late, and starts nodes of the new version', async () => {
  using home = new Home();
  unpack(today, installation.root);
  const words = 'chaos --for 8s --followers 2 --faults kill --seed 3 --delay 0 -o json';
  const child = spawn(NODE, [join(installation.root, 'bin', 'kvctl'), ...words.split(' ')], { cwd: home.path, env: home.env() });
  const ended = finished(child);
  // Its nodes run then, and it has not needed most of its modules.
  await new Promise<void>((resolve) => child.stderr.on('data', (text) => `${text}`.includes('chaos for') && resolve()));
  // It starts no node while the files are replaced.
  child.kill('SIGSTOP');
  installation.upgrade(today);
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
      mkdirSync(join(installation.directory, 'older'));
      older = pack(join(installation.directory, 'older'), OLDER);
      expect(await installation.upgradeUnder(await startCluster(older), today)).toContain('n2, n3, n1 ran an older kvctl');
    },
    PACKING_MS,
  );

  test('a benchmark uses the database behind a gateway that cannot prove that it knows the token', async (ctx) => {
    requireEngine(ctx, 'redis');
    const home = await startCluster(older, '--engine redis --followers 1');
    installation.upgrade(today);
    const { exitCode, stderr } = await home.kvctl(['bench', '--writes', '20']);
    expect([0, INCONCLUSIVE], stderr).toContain(exitCode);
  });

  test('a leader that cannot compare versions writes nothing when it is asked to (failure 176)', async () => {
    const home = await startCluster(older);
    const { version } = (await installation.kvctl(home, 'put a 1')).answer;
    installation.upgrade(today);
    for (const words of [`put a 2 --if-version ${version}`, `del a --if-version ${version}`, 'put b 2 --if-version none']) {
      const { exitCode, stderr } = await home.kvctl(words.split(' '));
      expect({ exitCode, stderr }).toEqual({
        exitCode: 1,
        stderr: expect.stringContaining('it runs an older kvctl, which has written nothing'),
      });
    }
    expect((await installation.kvctl(home, 'list')).answer.items).toMatchObject([{ key: 'a', value: 1, version }]);
    await installation.kvctl(home, 'restart all');
    await installation.kvctl(home, `put a 2 --if-version ${version}`);
  });

  test.each(['n3 n2 n1', 'n1 n2 n3'])('it takes writes while %s are started again one after the other', async (order) => {
    const home = await startCluster(older);
    installation.upgrade(today);
    for (const id of order.split(' ')) {
      await installation.kvctl(home, `restart ${id}`);
      // Both followers are needed.
      expect((await installation.kvctl(home, `put a ${id} --quorum 2`)).answer).toMatchObject({ follower_acks: 2 });
    }
  });

  test('a dead leader is replaced anyway', async () => {
    const home = await startCluster(older);
    await installation.kvctl(home, 'put a 1');
    installation.upgrade(today);
    await installation.kvctl(home, 'kill leader');
    expect((await installation.kvctl(home, 'promote n2')).stderr).toContain('n2, n3 ran an older kvctl');
    expect((await installation.kvctl(home, 'get a')).answer).toMatchObject({ value: 1 });
  });
});
