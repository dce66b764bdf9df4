/** An upgrade of kvctl while a cluster runs: its nodes go on, and its data stay. */

import { spawn } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ENGINES } from '../../../../../src/store/api/store.ts';
import { finished, Home, NODE } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { INSTALLING_MS } from '../../../../released/release.ts';
import { expectDatabaseUpgrade } from '../../../../released/upgrade.ts';
import { Installation } from '../../../../support/installation.ts';
import { PACKING_MS, packOfToday, unpack } from '../../../../support/packed.ts';

const INCONCLUSIVE = 5;

const installation = new Installation();
let today = '';

beforeAll(async () => {
  today = await packOfToday();
}, PACKING_MS);
afterAll(() => installation[Symbol.dispose]());

test('over a cluster of this kvctl: no node has to be started again (failure 170)', async () => {
  // The ports are claimed, because `up` in another test would take a default port while its node is down.
  const home = await installation.startCluster(today, await freePorts(3));
  await installation.upgradeUnder(home, today);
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

test.for(ENGINES)('%s of the latest release is whole after `down` and `up`', { timeout: INSTALLING_MS }, (engine, ctx) =>
  expectDatabaseUpgrade(ctx, engine, '5f05ba8'),
);
