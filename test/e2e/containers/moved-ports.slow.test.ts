/** A stopped cluster moves to other ports with its data. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { isEngine } from '../../../src/store/api/store.ts';
import { runHere, succeed } from '../../cli/here.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { requireDocker, requireEngine } from '../../support/require.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

const WAIT = ['--wait-timeout', '100s'];
const CLUSTER = ['--followers', '1', '--quorum', '1', '--delay', '0', ...WAIT];

test.for([
  ['sqlite', 'local'],
  ['postgres', 'local'],
  ['redis', 'local'],
  ['mariadb', 'local'],
  ['sqlite', 'compose'],
] as const)('%s, %s', { timeout: 400_000 }, async ([store, target], ctx) => {
  if (isEngine(store)) requireEngine(ctx, store);
  if (target === 'compose') requireDocker(ctx);
  const [before, after] = [await freePorts(8), await freePorts(8)];
  await succeed(home, 'up', isEngine(store) ? '--engine' : '--store', store, '--target', target, '--port', `${before}`, ...CLUSTER);
  await succeed(home, 'put', 'old', '1');
  await succeed(home, 'down');
  const other = createServer().listen(before, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');

  expect((await runHere(home, ['up'])).stderr).toMatch(/`kvctl\s+up\s+--port\s+PORT`/);
  await succeed(home, 'up', '--port', `${after}`, ...WAIT);
  expect(loadState('default', home.path).nodes.map(({ port }) => port)).toEqual([after, after + 1]);
  await succeed(home, 'put', 'new', '2');
  expect(await succeed(home, 'parity', '--wait', '30s')).toMatch(/1 of 1 follower is in sync with the leader \(2 keys/);
  await succeed(home, 'down', '--purge');
});
