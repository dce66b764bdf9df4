/** An unforced promotion of a database keeps every acknowledged write. These cases need the gateway's files; contract/ has the others. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withLeader } from '../../../../../src/cluster/state/cluster-state.ts';
import { lacksGateway } from '../../../../../src/cluster/state/observe.ts';
import { clusterPaths } from '../../../../../src/cluster/state/paths.ts';
import { loadState, writeState } from '../../../../../src/cluster/state/state-file.ts';
import { runHere } from '../../../../cli/here.ts';
import { until } from '../../../../cluster/sandbox.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import {
  client,
  cutOff,
  healAll,
  home,
  killNode,
  put,
  restartNodes,
  run,
  sendTo,
  start,
  urlOf,
  useHome,
  valueAt,
} from './engine-cluster.ts';

homePerTest(useHome);

/** For a cluster without a leader. */
async function restartGateway(): Promise<void> {
  const state = loadState('default', home.path);
  process.kill(state.gateway?.pid as number, 'SIGKILL');
  await until('the gateway has ended', () => lacksGateway(state));
  // It starts the gateway, and then reports that there is no leader.
  await runHere(home, ['restart', 'n2', '--wait-timeout', '1s']);
  for (const id of ['n2', 'n3']) await until(`${id} responds`, () => client.health(urlOf(id)).then(Boolean, () => false));
}

test('a replica that was emptied does not count until it has caught up, also after the gateway restarts', async (ctx) => {
  requireEngine(ctx, 'redis');
  await start('redis', '--quorum', '1');
  await cutOff('n3');
  await put('a', '1');
  await cutOff('n2');
  await runHere(home, ['restart', 'n2', '--purge', '--force', '--wait-timeout', '1s']);
  await until('n2 responds', () => client.health(urlOf('n2')).then(Boolean, () => false));
  await killNode('n1');
  await restartGateway();
  await healAll();
  expect((await runHere(home, ['promote', 'n3'])).stderr).toMatch(/because\s+n2\s+may\s+have\s+lost\s+data/);

  writeFileSync(join(clusterPaths('default', home.path).dataRoot, 'refills.json'), '[1');
  await restartGateway();
  expect((await runHere(home, ['promote', 'n3'])).stderr).toMatch(/n2,\s+n3\s+may\s+have\s+lost\s+data/);
});

test('a cluster that has lost the record of its promotion does not start with n1 as the primary', async (ctx) => {
  requireEngine(ctx, 'postgres');
  await start('postgres', '--followers', '1', '--quorum', '0');
  await run('promote', 'n2');
  await put('a', '1');
  const paths = clusterPaths('default', home.path);
  // Earlier versions of kvctl wrote no marker.
  for (const file of ['term.json', 'promoted']) rmSync(join(paths.dataRoot, file), { force: true });
  expect((await runHere(home, ['restart', 'n2'])).stderr).toMatch(/the\s+file\s+is\s+missing/);
  expect(await valueAt('n2', 'a'), 'a refused restart stops no node').toBe(1);
  await run('down');
  const refusalOfUp = async (): Promise<string> => (await runHere(home, ['up'])).stderr.replaceAll(/\s+/g, ' ');
  expect(await refusalOfUp()).toContain('the file is missing, although kvctl last saw n2 as the primary');
  expect(await refusalOfUp(), 'a refused start keeps the evidence').toContain('kvctl last saw n2 as the primary');
  // The state file does not record a promotion over HTTP.
  writeState(paths, withLeader(loadState('default', home.path), 'n1'));
  expect(await refusalOfUp()).toContain('the data of n2 show a promotion');

  writeFileSync(join(paths.dataRoot, 'term.json'), '{"primary":1,"epoch":2}');
  await run('up', '--wait-timeout', '100s');
  expect(await valueAt('n2', 'a')).toBe(1);
});

test('PostgreSQL promotes a standby although the longest WAL ends within a record', async (ctx) => {
  requireEngine(ctx, 'postgres');
  await start('postgres', '--quorum', '1');
  await cutOff('n3');
  await put('a', '1');
  // Without a commit, the primary flushes and sends only the complete pages of this record.
  const begin = await sendTo('postgres', 'n1', 'select pg_current_wal_insert_lsn()');
  const unfinished = `select pg_logical_emit_message(false, 'test', repeat('x', 100000)), pg_sleep(600)`;
  void sendTo('postgres', 'n1', unfinished).catch(() => undefined);
  const hasReceived = `select pg_last_wal_receive_lsn() - '${begin}' > 50000`;
  await until('n2 has received most of the record', async () => (await sendTo('postgres', 'n2', hasReceived)) === true);
  await killNode('n1');
  await healAll();

  expect(await run('promote', 'n3')).toContain("1 of kvctl's writes that it lacked came from n2");
  expect(await valueAt('n3', 'a')).toBe(1);
  // This write needs n2, so n2 follows the new timeline.
  await put('b', '2');
});

test('a raised quorum does not protect earlier writes until a remaining node has them, also after the gateway restarts', async (ctx) => {
  requireEngine(ctx, 'redis');
  await start('redis', '--quorum', '0');
  await cutOff('n1');
  await put('early', '1');
  await run('quorum', '1');
  await killNode('n1');
  await restartGateway();
  await healAll();

  const refused = await runHere(home, ['promote', 'n2']);
  expect(refused.stderr).toMatch(/the\s+quorum\s+was\s+0\s+before\s+it\s+was\s+raised/);
  expect(refused.exitCode).not.toBe(0);

  await restartNodes('n1');
  await run('parity', '--wait', '30s');
  await killNode('n1');
  await run('promote', 'n2');
  expect(await valueAt('n2', 'early')).toBe(1);
});
