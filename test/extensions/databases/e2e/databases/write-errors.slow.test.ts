/** An error of a database counts as definite only if the write is not stored. An engine rejects for a definite one. */
import { spawnSync } from 'node:child_process';
import { expect, type TestContext, test } from 'vitest';
import type { EngineName } from '../../../../../src/store/api/store.ts';
import { requireEngine } from '../../../../support/require.ts';
import { startBehindGateway } from '../../gateway-fixture.ts';

async function start(ctx: TestContext, name: EngineName) {
  requireEngine(ctx, name);
  const { engine, send } = await startBehindGateway(name);
  return {
    send: (statement: string) => send('n1', statement),
    write: (key: string, value: string | null) => engine.write(0, { key, value, quorum: 1, timeoutMs: 20_000 }),
    read: async (key: string) => (await engine.read(0, key, { primary: 0 }))?.value,
  };
}

test('a full Redis rejects a put, and takes a delete', async (ctx) => {
  const { send, write, read } = await start(ctx, 'redis');
  await write('a', '1');
  await send('CONFIG SET maxmemory 1');
  await expect(write('a', '2')).rejects.toThrow('maxmemory');
  expect(await read('a')).toBe('1');
  expect(await write('a', null)).toMatchObject({ failureReason: null, existed: true });
  expect(await read('a')).toBeUndefined();
});

test('an error of Redis after it has stored the value is not definite', async (ctx) => {
  const { send, write, read } = await start(ctx, 'redis');
  await send('SET kvctl:keys text');
  expect((await write('a', '1')).failureReason).toMatch(/could not update.*WRONGTYPE/);
  expect(await read('a')).toBe('1');
});

test('an error of MariaDB after the commit is not definite', async (ctx) => {
  const { send, write } = await start(ctx, 'mariadb');
  // The one query sets the isolation level, and the prepared write does not count. So the check of the replication fails.
  await send(`alter user kvctl@'127.0.0.1' with max_queries_per_hour 1`);
  const outcome = await write('a', '1').catch((error: Error) => error);
  await expect(send(`insert into kv values ('a', '2', 0, false)`)).rejects.toThrow('Duplicate entry');
  expect(outcome).toMatchObject({ failureReason: expect.stringContaining('max_queries_per_hour') });
});

test('a commit during which PostgreSQL fails to write its log is not definitely failed', async (ctx) => {
  ctx.skip(spawnSync('prlimit').status !== 0, 'needs prlimit');
  const { send, write } = await start(ctx, 'postgres');
  await write('a', '1');
  await send('create unlogged table until_crash as select 1');
  // The server runs the program, because only its user may limit its processes.
  await send(`do $$ declare id int; begin
    for id in select pid from pg_stat_activity where query like '%insert into kv%' and pid <> pg_backend_pid() loop
      execute format('copy (select where false) to program ''prlimit --fsize=0 --pid %s''', id);
    end loop;
  end $$`);
  expect(await write('a', '2')).toMatchObject({ seq: null });
  // The server now replaces its shared memory, which the fixture checks at the end. Its recovery empties the unlogged table.
  await expect.poll(() => send('do $$ begin assert not exists (select from until_crash); end $$').then(() => true)).toBe(true);
});
