/** Applications connect with the variables of `kvctl env`. */
import { createClient } from '@redis/client';
import { expect, test } from 'vitest';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { HELD } from '../../../../support/gate.ts';
import { requireEngine } from '../../../../support/require.ts';
import { CLIENTS, catchUp, READ_ONLY } from './application-clients.ts';
import { home, run, start, useHome } from './engine-cluster.ts';

homePerTest(useHome);

const TEXTS = ['a', 'b', 'c', 'd', 'Ä🙂'];

test.for(['postgres', 'mariadb', 'redis'] as const)('%s: stale reads, waiting, and a promotion', async (engine, ctx) => {
  requireEngine(ctx, engine);
  expect(await start(engine, '--followers', '1', '--quorum', '0', '--delay', '0')).toContain('eval "$(kvctl env)" && ');
  const printed = await run('env', '-o', 'json');
  expect(printed).not.toContain(loadState('default', home.path).token);
  expect((await run('env')).includes('\nunset PGHOSTADDR PGSERVICE ')).toBe(engine === 'postgres');
  const { DATABASE_URL, REPLICA_DATABASE_URL, KVCTL_URL } = JSON.parse(printed).variables;
  const [primary, replica] = [await CLIENTS[engine](DATABASE_URL), await CLIENTS[engine](REPLICA_DATABASE_URL)];
  await primary.migrate();
  expect((await catchUp(KVCTL_URL)).status).toBe(200);
  await expect(replica.add('x')).rejects.toThrow(READ_ONLY[engine]);
  expect((await primary.lower?.('Ä')) ?? 'ä').toBe('ä');
  if (engine === 'redis') await expectRedisRights(DATABASE_URL, REPLICA_DATABASE_URL);

  await run('network', '--delay', HELD);
  for (const text of TEXTS) {
    await primary.add(text);
    expect([await replica.has(text), await primary.has(text)]).toEqual([false, true]);
  }
  expect((await catchUp(KVCTL_URL)).status).toBe(200);
  for (const text of TEXTS) expect(await replica.has(text)).toBe(true);

  await run('network', '--delay', '100');
  await run('partition', 'followers');
  await primary.add('held');
  expect(await (await catchUp(KVCTL_URL, 100)).json()).toMatchObject({ error: 'not_caught_up', detail: { nodes: ['n2'] } });
  await run('heal');

  await primary.add('before');
  await run('promote', 'n2');
  await expect(primary.add('lost')).rejects.toThrow(engine === 'postgres' ? /terminat|not queryable|ECONNRESET/ : READ_ONLY[engine]);
  const next = await CLIENTS[engine](DATABASE_URL);
  await next.add('after');
  expect((await catchUp(KVCTL_URL)).status).toBe(200);
  const reader = await CLIENTS[engine](REPLICA_DATABASE_URL);
  for (const text of ['held', 'before', 'lost', 'after']) expect(await reader.has(text), text).toBe(text !== 'lost');
  // The connection that was made to the replica now has the primary.
  await replica.add('promoted');
});

async function expectRedisRights(...urls: readonly string[]): Promise<void> {
  for (const url of urls) {
    const client = await createClient({ url }).connect();
    try {
      const shown = JSON.stringify([await client.configGet('*'), await client.clientList(), await client.role()]);
      expect(shown).toContain('maxmemory-policy');
      expect(shown).not.toContain(loadState('default', home.path).token);
      await expect(client.configSet('maxmemory', '1')).rejects.toThrow('NOPERM');
      await client.set('session', 'of the application').catch(() => undefined);
    } finally {
      client.destroy();
    }
  }
  // kvctl's commands send the token, without which they would not get this value.
  expect(await run('get', 'session')).toBe('of the application\n');
}
