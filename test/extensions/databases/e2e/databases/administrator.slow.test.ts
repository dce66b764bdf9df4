/** What kvctl reports after an administrator has reset a log, restored a backup or created a tablespace. */
import { appendFileSync, chownSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { clusterPaths } from '../../../../../src/cluster/state/paths.ts';
import { serverUserOf } from '../../../../../src/extensions/databases/engines/programs.ts';
import { runHere } from '../../../../cli/here.ts';
import { NODE } from '../../../../cli/kvctl.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import {
  client,
  cutOff,
  healAll,
  home,
  killNode,
  portsOf,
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

const dataOf = (name: string): string => join(clusterPaths('default', home.path).dataRoot, name);

async function refused(line: string): Promise<string> {
  const { exitCode, stdout, stderr } = await runHere(home, line.split(' '));
  expect(exitCode, stdout).not.toBe(0);
  return stdout + stderr;
}

test('mariadb: after RESET MASTER all commands report the replica as stuck, and both repairs keep what they promise', async (context) => {
  requireEngine(context, 'mariadb');
  await start('mariadb', '--followers', '1', '--quorum', '0');
  await put('before', '"kept"');
  // A source that an administrator has set, as for an import, begins no new log.
  const setSource = `change master to master_host = '127.0.0.1', master_port = ${portsOf()[1]}`;
  await sendTo('mariadb', 'n1', setSource);
  await run('parity', '--wait', '60s');
  // There are more commits after the reset than before it.
  const commits = Array.from({ length: 20 }, (_, index) => `insert into kv values ('after${index}', '1', 1, false)`);
  await sendTo('mariadb', 'n1', ['reset master', ...commits].join(';'));
  expect(await refused('promote n2')).toContain('have diverged');
  expect(await run('status')).toMatch(/n2 +follower +stuck.*`kvctl restart n1,n2`/s);
  expect(await refused('parity')).toMatch(/n2 +mismatch/);
  const response = await fetch(`${urlOf('n1')}/catch-up`, { method: 'POST' });
  expect(await response.json()).toMatchObject({ error: 'not_caught_up' });
  expect(await refused('restart n2 --purge')).toContain('nothing was deleted');

  // A replica that has lost its log still has its rows.
  await sendTo('mariadb', 'n2', 'reset master');
  await killNode('n2');
  // This stands for RESET SLAVE ALL, which would race with the gateway's next START SLAVE.
  rmSync(join(dataOf('n2'), 'master.info'));
  await refused('restart n2');
  const stuck = { finding: 'n2 has writes that n1 has lost' };
  await expect.poll(() => client.status(urlOf('n2'))).toMatchObject({ has_diverged: true, stuck });

  await killNode('n2');
  rmSync(dataOf('n2'), { recursive: true });
  expect(await refused('restart n2')).toContain('the log of n1 does not begin where the data of n2 end');
  await restartNodes('n1', 'n2');
  await sendTo('mariadb', 'n1', setSource);
  await run('promote', 'n2');
  expect([await valueAt('n2', 'before'), await valueAt('n2', 'after19')]).toEqual(['kept', 1]);

  // In a later epoch, with commits that wait for the replica, and without a command that observes the primary.
  await run('quorum', '1');
  await sendTo('mariadb', 'n2', 'reset master');
  const log = (): string => readFileSync(join(clusterPaths('default', home.path).directory, 'logs', 'gateway.log'), 'utf8');
  await expect.poll(log).toMatch(/the position of n2 went backwards.*n1 is stuck/s);
  await run('promote', 'n1', '--force', '--gather', 'none');
  await expect.poll(() => run('status')).toMatch(/n2 +follower +stuck.*`kvctl restart n1,n2`/s);
  await restartNodes('n1', 'n2');
  await put('last', '"kept"');
  await run('parity', '--wait', '60s');
});

async function backUpPrimary(): Promise<void> {
  await run('down');
  await execa('cp', ['-Rp', dataOf('n1'), dataOf('backup')]);
  await run('up');
}

async function restorePrimary(): Promise<void> {
  await run('down');
  rmSync(dataOf('n1'), { recursive: true });
  renameSync(dataOf('backup'), dataOf('n1'));
  await restartNodes('n1');
}

test('postgres: an unfinished copy of a log that the primary has lost is stuck, and its repair keeps it', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--followers', '1', '--quorum', '0');
  await backUpPrimary();
  await put('order', '"lost"');
  await cutOff('n2');
  await refused('restart n2 --purge --wait-timeout 1s');
  await restorePrimary();
  await healAll();
  expect(await refused('restart n2')).toContain('n2 cannot start without the rest of a log that n1 has lost');
  await restartNodes('n2');
  expect(await run('status')).toMatch(/n2 +follower +running.*n2\.replaced\.1/s);
});

test('postgres: a diverged replica keeps its data through a restart, although the primary has removed their common log', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--followers', '1', '--quorum', '0');
  await backUpPrimary();
  await put('order', '"kept"');
  await run('parity', '--wait', '60s');
  await restorePrimary();
  await refused('restart n2');
  const nextSegment = [`select pg_logical_emit_message(true, '', '')`, 'select pg_switch_wal()', 'checkpoint'];
  for (const text of ['alter system set wal_keep_size = 0', 'select pg_reload_conf()', ...nextSegment, ...nextSegment, ...nextSegment])
    await sendTo('postgres', 'n1', text);
  await killNode('n2');
  const settings = join(dataOf('n2'), 'postgresql.auto.conf');
  appendFileSync(settings, 'hot_standby = off\n');
  expect(await refused('restart n2')).toContain('a log that n1 has lost');
  await run('down');
  appendFileSync(settings, 'hot_standby = on\n');
  expect(await refused('up')).toContain('kvctl promote n2 --force --gather none');
  expect(await valueAt('n2', 'order')).toBe('kept');
  await restartNodes('n2');
  await run('promote', 'n2', '--dry-run');
});

test('postgres: status and exec warn of a shared tablespace, and not of one in place, which a replica has for itself', async (context) => {
  requireEngine(context, 'postgres');
  const location = mkdtempSync('/tmp/kvctl-tablespace-');
  onTestFinished(() => rmSync(location, { recursive: true }));
  const user = serverUserOf('postgres');
  if (user !== null) chownSync(location, user.uid, user.gid);
  const script = `set -e
    for url in "$N1_DATABASE_URL" "$N2_DATABASE_URL"; do psql -Xq "$url" -c 'alter system set allow_in_place_tablespaces = on'; done
    psql -Xq "$DATABASE_URL" -c 'set allow_in_place_tablespaces = on' -c "create tablespace own location ''"
    psql -Xq "$DATABASE_URL" -c 'create table orders tablespace own as select 42'
    "$@" parity --wait 60s -q
    "$@" restart n2 -q
    psql -XAt "$REPLICA_DATABASE_URL" -c 'table orders'
    "$@" status
    echo shared
    psql -Xq "$DATABASE_URL" -c "create tablespace shared location '${location}'"
    "$@" status`;
  const kvctl = [NODE, join(packageRoot, 'bin', 'kvctl')];
  const { exitCode, stdout, stderr } = await home.kvctl([
    'exec',
    '--engine',
    'postgres',
    '--admin',
    '--',
    'sh',
    '-c',
    script,
    'sh',
    ...kvctl,
  ]);
  expect(exitCode, stderr).toBe(0);
  const [inPlace, shared] = stdout.split('shared\n');
  expect(inPlace).toMatch(/^42$/m);
  expect(inPlace).not.toContain('tablespace');
  for (const text of [shared, stderr]) expect(text).toContain(`warning: all nodes write to the files of the tablespace in "${location}"`);
});
