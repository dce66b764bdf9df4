/** What kvctl reports after an administrator has changed a setting on which the quorum or durability rests. */
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { findProgram } from '../../../src/databases/programs.ts';
import type { EngineName } from '../../../src/store/api/store.ts';
import { runHere } from '../../cli/here.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { requireEngine } from '../../support/require.ts';
import { homePerTest } from '../home-per-test.ts';
import { client, cutOff, healAll, home, killNode, portsOf, put, run, sendTo, start, urlOf, useHome } from './engine-cluster.ts';

homePerTest(useHome);

const UNREPLICATED = { code: 'quorum_not_met', detail: { unreplicated: true, follower_acks: 0 } };
const status = () => client.status(urlOf('n1'));
const untilDrifts = (...names: string[]) => expect.poll(async () => (await status()).drifts?.map(({ name }) => name) ?? []).toEqual(names);
const printed = async (line: string): Promise<string> => (await runHere(home, line.split(' '))).marked;

async function administer(engine: EngineName, id: string, statements: string): Promise<void> {
  for (const statement of statements.split(';').filter(Boolean)) await sendTo(engine, id, statement);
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
    const [, command = ''] = /`([^`]+)` restores it/.exec(text) ?? [];
    if (command === 'kvctl quorum 1') {
      await expect(put('a', '1')).rejects.toMatchObject(UNREPLICATED);
      await run('quorum', '1');
    } else await administer(engine, 'n1', command);
    await untilDrifts();
  }
  // The replicas still lack what was committed meanwhile.
  await killNode('n1');
  await healAll();
  expect(await printed('promote n2 --dry-run')).toContain('the quorum was 0 before it was raised');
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

test('redis: an external replica weakens the quorum, and less durability only warns', async (context) => {
  requireEngine(context, 'redis');
  await start('redis', '--quorum', '1');
  const source = [`replicaof 127.0.0.1 ${portsOf()[0]}`, `masterauth ${loadState('default', home.path).token}`];
  const input = ['bind 127.0.0.1', `port ${await freePorts(1)}`, ...source].join('\n');
  const replica = execa(findProgram('redis'), ['-'], { input, cwd: home.path, reject: false });
  onTestFinished(() => void replica.kill('SIGKILL'));
  await untilDrifts('external_replicas');
  await expect(put('a', '1')).rejects.toMatchObject({ code: 'quorum_not_met', detail: { unreplicated: true } });
  expect(await run('up')).toContain('n1 counts 1 replica outside the cluster');
  replica.kill('SIGKILL');
  await sendTo('redis', 'n2', 'config set appendonly no');
  await untilDrifts('appendonly');
  await put('a', '2');
  await expect.poll(async () => (await status()).k_min).toBe(1);
  const text = await printed('down');
  expect(text).toContain('appendonly is no on n2, instead of yes; `CONFIG SET appendonly yes` restores it');
  expect(text).not.toContain('its data is kept');
});
