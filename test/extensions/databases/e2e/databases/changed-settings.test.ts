/** What kvctl reports after an administrator has changed a setting on which the quorum or durability rests. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connectorOf } from '../../../../../src/bench/workload/connect.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { findProgram } from '../../../../../src/extensions/databases/engines/programs.ts';
import { SettingsReader } from '../../../../../src/extensions/databases/mariadb/drift.ts';
import { readAppendOnlyFile } from '../../../../../src/extensions/databases/redis/append-only-file.ts';
import type { EngineName } from '../../../../../src/store/api/store.ts';
import { runHere } from '../../../../cli/here.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { engines } from '../../../../support/engines.ts';
import { requireEngine } from '../../../../support/require.ts';
import { adminOf, startMariadb } from '../../existing-mariadb.ts';
import { client, cutOff, healAll, home, killNode, portsOf, put, redisOf, run, sendTo, start, urlOf, useHome } from './engine-cluster.ts';

homePerTest(useHome);

const UNREPLICATED = { code: 'quorum_not_met', detail: { unreplicated: true, follower_acks: 0 } };
const status = () => client.status(urlOf('n1'));
const untilDrifts = (...names: string[]) => expect.poll(async () => (await status()).drifts?.map(({ name }) => name) ?? []).toEqual(names);
const printed = async (line: string): Promise<string> => (await runHere(home, line.split(' '))).marked;

async function administer(engine: EngineName, id: string, statements: string): Promise<void> {
  for (const statement of statements.split(';').filter(Boolean)) await sendTo(engine, id, statement);
}

/** Returns the commands of the warning that says what restores a setting. */
function restoringCommands(text: string): string[] {
  const warning = text.split('\n').find((line) => line.endsWith('restores it')) ?? '';
  return [...warning.matchAll(/`([^`]+)`/g)].map(([, command = '']) => command);
}

test.for([
  {
    engine: 'postgres',
    changes: {
      synchronous_commit: 'alter system set synchronous_commit = local; select pg_reload_conf()',
      synchronous_standby_names: 'alter system reset all; select pg_reload_conf()',
    },
  },
  {
    engine: 'mariadb',
    changes: {
      rpl_semi_sync_master_wait_no_slave: 'set global rpl_semi_sync_master_wait_no_slave = 0',
      rpl_semi_sync_master_enabled: 'set global rpl_semi_sync_master_enabled = 0',
    },
  },
] as const)('$engine: a weaker quorum fails writes until the printed command restores it', async ({ engine, changes }, context) => {
  requireEngine(context, engine);
  await start(engine, '--quorum', '1');
  await cutOff('n2');
  await cutOff('n3');
  for (const [name, statements] of Object.entries(changes)) {
    await administer(engine, 'n1', statements);
    await untilDrifts(name);
    expect(await status()).toMatchObject({ write_quorum: 1, effective_quorum: 0, k_min: 0 });
    expect(await printed('status')).toContain('writes are unreplicated');
    const text = await printed('quorum');
    expect(text).toContain('quorum 1, but 0 is in force');
    const commands = restoringCommands(text);
    if (commands.includes('kvctl quorum 1')) {
      await expect(put('a', '1')).rejects.toMatchObject(UNREPLICATED);
      await run('quorum', '1');
    } else for (const command of commands) await sendTo(engine, 'n1', command);
    await untilDrifts();
  }
  // The replicas still lack what was committed meanwhile.
  await killNode('n1');
  await healAll();
  expect(await printed('promote n2 --dry-run')).toContain('the quorum was 0 before it was raised');
});

test('postgres: after a write with quorum 0, the next one has the level of the server, and at least "on"', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--followers', '1', '--quorum', '1');
  const { nodes, token } = loadState('default', home.path);
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const cluster = { name: 'default', store: 'postgres', access: { token }, nodes, leader: { id: 'n1', url: urlOf('n1') } } as const;
  // A deferred trigger runs at the commit, and so sees the level that counts.
  const body = `begin update kv set value = to_json(current_setting('synchronous_commit')) where key = 'level'; return null; end`;
  await put('level', '0');
  await sendTo('postgres', 'n1', `create function note_level() returns trigger language plpgsql as $$ ${body} $$`);
  const trigger = `after insert or update on kv initially deferred for each row when (new.key = 'a') execute function note_level()`;
  await sendTo('postgres', 'n1', `create constraint trigger note_level ${trigger}`);
  const levelOfBenchmark = async (): Promise<unknown> => {
    const connection = (await (await connectorOf(cluster, engines)).toLeader(cluster.leader, { quorum: 1, delays: [] }))();
    await connection.open();
    expect(await connection.put('a', '1', null).finally(() => connection.close())).toMatchObject({ ok: true });
    return (await client.get(urlOf('n1'), 'level')).value;
  };
  for (const level of ['off', 'local', 'remote_write']) {
    await sendTo('postgres', 'n1', `alter role current_user set synchronous_commit = ${level}`);
    expect(await levelOfBenchmark()).toBe('on');
  }
  await sendTo('postgres', 'n1', 'alter role current_user reset all');
  for (const scope of ['ROLE postgres', 'DATABASE postgres']) {
    await sendTo('postgres', 'n1', `alter ${scope} set synchronous_commit = remote_apply`);
    await untilDrifts('synchronous_commit');
    const restore = `ALTER ${scope} RESET synchronous_commit;`;
    expect(await status()).toMatchObject({ drifts: [{ value: await levelOfBenchmark(), restore }] });
    await sendTo('postgres', 'n1', restore);
    await untilDrifts();
  }
  await administer('postgres', 'n1', 'alter system set synchronous_commit = remote_apply; select pg_reload_conf()');
  await untilDrifts('synchronous_commit');
  expect(await levelOfBenchmark()).toBe('remote_apply');
});

test('mariadb: after its own timeout, status and put call the writes unreplicated', async (context) => {
  requireEngine(context, 'mariadb');
  await start('mariadb', '--followers', '1', '--quorum', '1');
  await sendTo('mariadb', 'n1', 'set global rpl_semi_sync_master_timeout = 100');
  await cutOff('n2');
  await expect(put('a', '1')).rejects.toMatchObject(UNREPLICATED);
  await expect.poll(() => printed('status')).toContain('writes are unreplicated');
  expect(await status()).not.toHaveProperty('effective_quorum');
  await healAll();
  await expect.poll(status).not.toHaveProperty('is_unreplicated');
});

test('mariadb: status names a replica that was made asynchronous, until the printed command restores it', async (context) => {
  requireEngine(context, 'mariadb');
  await start('mariadb', '--followers', '1', '--quorum', '1');
  await administer('mariadb', 'n2', 'set global rpl_semi_sync_slave_enabled = 0; stop slave io_thread');
  // This write arrives only after the gateway has started the thread again.
  await run('quorum', '0');
  await put('a', '1');
  await run('parity', '--wait');
  await untilDrifts('rpl_semi_sync_slave_enabled');
  for (const command of restoringCommands(await printed('status'))) await sendTo('mariadb', 'n2', command);
  await untilDrifts();
});

test('mariadb: a benchmark counts its writes as unreplicated while the quorum is weaker', async (context) => {
  requireEngine(context, 'mariadb');
  await start('mariadb', '--followers', '1', '--quorum', '1');
  const { nodes, token } = loadState('default', home.path);
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const cluster = { name: 'default', store: 'mariadb', access: { token }, nodes, leader: { id: 'n1', url: urlOf('n1') } } as const;
  const connection = (await (await connectorOf(cluster, engines)).toLeader(cluster.leader, { quorum: 1, delays: [] }))();
  onTestFinished(() => connection.close());
  const write = () => connection.put('a', '1', null);
  expect(await write()).toMatchObject({ ok: true });
  await sendTo('mariadb', 'n1', 'set global rpl_semi_sync_master_wait_no_slave = 0');
  // The polls are the load during which the setting changes.
  await expect.poll(write).toMatchObject({ ok: false, error: 'quorum_not_met', isUnreplicated: true });
});

test('mariadb: an external replica counts if it is semi-synchronous, also beside an asynchronous member', async (context) => {
  requireEngine(context, 'mariadb');
  const files = [['rpl_semi_sync_master_enabled = ON'], [], ['rpl_semi_sync_slave_enabled = ON']];
  const { port, standbyPorts, stop } = await startMariadb('mariadb', [0, 0], { files });
  onTestFinished(stop);
  const driftsWith = async (member: number): Promise<string[]> => {
    const reader = new SettingsReader([port, member]);
    const [primary, replica] = await Promise.all([adminOf(port), adminOf(member)]);
    await reader.read(1, replica, null).finally(() => replica.close());
    const { drifts } = await reader.read(0, primary, 1).finally(() => primary.close());
    return drifts.map(({ name, value }) => `${name}=${value}`);
  };
  expect(await Promise.all(standbyPorts.map(driftsWith))).toEqual([['external_replicas=1'], []]);
});

test('redis: an external replica does not count for kvctl’s writes, and less durability only warns', async (context) => {
  requireEngine(context, 'redis');
  await start('redis', '--quorum', '1');
  const source = [`replicaof 127.0.0.1 ${portsOf()[0]}`, `masterauth ${loadState('default', home.path).token}`];
  const input = ['bind 127.0.0.1', `port ${await freePorts(1)}`, ...source].join('\n');
  const replica = execa(findProgram('redis'), ['-'], { input, cwd: home.path, reject: false });
  onTestFinished(() => void replica.kill('SIGKILL'));
  await untilDrifts('external_replicas');
  await cutOff('n2');
  const responses = await Promise.all(Array.from({ length: 60 }, () => client.put(urlOf('n1'), 'a', '0', { timeoutMs: 20_000 })));
  for (const response of responses) expect(response).toMatchObject({ follower_acks: 1 });
  const healthy = await printed('status');
  expect(healthy).toContain('n1 counts 1 replica outside the cluster');
  expect(healthy).not.toContain('unreplicated');
  expect(await printed('quorum')).toContain("kvctl's writes still wait for 1 of 2 followers");
  await cutOff('n3');
  await expect(put('a', '1', 2_000)).rejects.toMatchObject(UNREPLICATED);
  await healAll();
  replica.kill('SIGKILL');
  await sendTo('redis', 'n2', 'config set appendonly no');
  await untilDrifts('appendonly');
  await put('a', '2');
  await expect.poll(async () => (await status()).k_min).toBe(1);
  const text = await printed('down');
  expect(text).toContain('appendonly is no on n2, instead of yes; `CONFIG SET appendonly yes` restores it');
  expect(text).not.toContain('its data is kept');
});

test('mariadb: a replica with a filter gets no promise, and is refused once it has skipped a write', async (context) => {
  requireEngine(context, 'mariadb');
  await start('mariadb', '--followers', '1', '--quorum', '1');
  // The gateway would start the threads again between the statements.
  const gateway = loadState('default', home.path).gateway?.pid ?? expect.fail('no gateway');
  process.kill(gateway, 'SIGSTOP');
  const filter = "stop slave; set global replicate_do_db = 'shop'; start slave";
  await administer('mariadb', 'n2', filter).finally(() => process.kill(gateway, 'SIGCONT'));
  await untilDrifts('replicate_do_db');
  expect(await run('promote', 'n2', '--dry-run')).toContain('acknowledged writes may be lost');
  await put('a', '1');
  await expect.poll(() => printed('promote n2 --dry-run')).toContain('n2 lacks an acknowledged write that n1 has');
  expect(await printed('promote n2')).toContain('n2 lacks an acknowledged write that n1 has');
  expect(await run('promote', 'n2', '--dry-run', '--force')).toContain('by force');
  expect(await printed('status')).toContain('`kvctl restart n2 --purge` restores the setting and the data');
  // After a write that passes the filter, a restart and a further write, nothing on n2 shows that it has skipped one.
  await sendTo('mariadb', 'n1', 'create database shop');
  await expect.poll(() => sendTo('mariadb', 'n2', 'use shop').then(() => true)).toBe(true);
  await run('restart', 'n2');
  await put('b', '1');
  await expect.poll(() => printed('promote n2 --dry-run')).toContain('acknowledged writes may be lost');
  await run('restart', 'n2', '--purge');
  expect(await run('promote', 'n2')).toMatch(/^n2 has the whole log of n1/m);
  expect(await run('get', 'a')).toContain('1');
});

test('redis: a replica that was writable gets no promise, and status advises another one', async (context) => {
  requireEngine(context, 'redis');
  await start('redis', '--quorum', '2');
  await sendTo('redis', 'n2', 'config set replica-read-only no');
  await untilDrifts('replica-read-only');
  await sendTo('redis', 'n2', 'config set replica-read-only yes');
  await untilDrifts();
  await put('a', '1');
  await killNode('n1');
  expect(await printed('status')).toContain('`kvctl promote n3`');
  const text = await run('promote', 'n2');
  expect(text).toContain('n2 may lack them, because its replica-read-only was changed');
  expect(text).not.toContain('longest log');
});

test.for([
  { next: 'nothing', follow: async () => undefined },
  // After a mark of the gateway, the logs of both servers end alike.
  { next: 'a mark and a write', follow: () => rewriteFileOf('n3').then(() => put('b', '1')) },
])('redis: a writable replica restarts, and a write of its client is set aside if $next follows it', async ({ follow }, context) => {
  requireEngine(context, 'redis');
  await start('redis', '--quorum', '2');
  await put('a', '1');
  await sendTo('redis', 'n2', 'config set replica-read-only no');
  await untilDrifts('replica-read-only');
  await sendTo('redis', 'n2', 'set own of-a-client');
  await follow();
  const { exitCode, stderr } = await home.kvctl(['restart', 'n2']);
  expect(exitCode, stderr).toBe(0);
  expect(stderr).toContain('replica-read-only was no on n2');
  expect(stderr).toContain('n2.replaced.1');
  const copy = join(loadState('default', home.path).data_root, 'n2.replaced.1', 'appendonlydir');
  expect(readdirSync(copy).map((file) => readFileSync(join(copy, file), 'latin1'))).toContainEqual(expect.stringContaining('of-a-client'));
  expect(await run('list', '--node', 'n2', '-o', 'ndjson')).not.toContain('own');
});

/** Returns when the node has a new append-only file, and the gateway's mark is in it. */
async function rewriteFileOf(id: string): Promise<void> {
  const directory = join(loadState('default', home.path).data_root, id);
  const lastMark = async (): Promise<number> => (await readAppendOnlyFile(directory, new Set()))?.sections.at(-1)?.serial ?? 0;
  const server = await redisOf(id);
  const untilRewritten = () => expect.poll(() => server.info('persistence')).toMatch(/aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/);
  await untilRewritten();
  const beganAt = Date.now();
  try {
    await server.bgRewriteAof();
    await untilRewritten();
  } finally {
    server.destroy();
  }
  // The new file can begin with an earlier mark, which was still being replicated.
  await expect.poll(lastMark).toBeGreaterThanOrEqual(beganAt);
}

test.for([
  { lost: 'only a mark', command: 'ping', exitCode: 0 },
  { lost: 'a write before the mark', command: 'hset of-application field new', exitCode: 4 },
])('redis: up exits with $exitCode if the primary has lost $lost', async ({ command, exitCode }, context) => {
  requireEngine(context, 'redis');
  await start('redis', '--followers', '1', '--quorum', '1');
  await put('a', '1');
  await administer('redis', 'n1', `hset of-application field old;config set appendonly no;${command}`);
  await run('parity', '--wait');
  await rewriteFileOf('n2');
  await run('down');
  expect(await runHere(home, ['up'])).toMatchObject({ exitCode });
});

test.for(['redis', 'postgres'] as const)('%s: bookkeeping in the log is no lag, but a write is', async (engine, context) => {
  requireEngine(context, engine);
  await start(engine, '--quorum', '0');
  if (engine === 'postgres') await administer(engine, 'n1', 'alter system set autovacuum = off; select pg_reload_conf()');
  const lagOfN2 = async () => (await status()).replicas.find(({ node }) => node === 'n2');
  await run('parity', '--wait');
  await expect.poll(lagOfN2).toMatchObject({ lag_records: 0 });
  await cutOff('n2');
  if (engine === 'redis') await rewriteFileOf('n3');
  else await sendTo(engine, 'n1', 'select pg_switch_wal()');
  // n2 stays cut off, so only the bookkeeping can make this true.
  await expect.poll(lagOfN2).toMatchObject({ lag_records: 0 });
  await sendTo(engine, 'n1', engine === 'redis' ? 'mset a 1 b 2' : 'create table t ()');
  await expect.poll(lagOfN2).toMatchObject({ is_behind: true });
});
