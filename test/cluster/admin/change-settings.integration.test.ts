/** Changes of a running cluster that cannot be recorded in its state file. */

import { expect, onTestFinished, test } from 'vitest';
import { down } from '../../../src/cluster/lifecycle/down.ts';
import { up } from '../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import { withLock } from '../../../src/cluster/state/lock.ts';
import { clusterPaths } from '../../../src/cluster/state/paths.ts';
import { runHere } from '../../cli/here.ts';
import { Home } from '../../cli/kvctl.ts';
import { engines } from '../../support/engines.ts';
import { freePorts } from '../sandbox.ts';

test('a promotion warns if another command holds the lock of the state file', async () => {
  const home = new Home();
  onTestFinished(async () => {
    await down('lab', { engines, home: home.path });
    home[Symbol.dispose]();
  });
  await up(parseSpec({ name: 'lab', followers: 1, delay: '0', port: await freePorts(2) }), { engines, home: home.path });
  const promote = () => runHere(home, ['promote', 'n2', '-n', 'lab']);
  const locked = await withLock(clusterPaths('lab', home.path).lock, { doing: 'a test', timeoutMs: 10_000 }, promote);
  expect(locked).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('the new leader could not be recorded') });
  expect(locked.stderr.replaceAll(/\s+/g, ' ')).toMatch(/a test.* holds it/);
  expect(await promote()).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('could not be recorded') });
});
