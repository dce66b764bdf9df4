/** What kvctl reports about a replica that has just been copied, or has just changed its primary, is what a native client sees. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clusterPaths } from '../../../../../src/cluster/state/paths.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { Connection } from '../../../../../src/extensions/databases/mariadb/connection.ts';
import { runHere } from '../../../../cli/here.ts';
import { until } from '../../../../cluster/sandbox.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { client, cutOff, healAll, home, killNode, portsOf, put, redisOf, run, sendTo, start, urlOf, useHome } from './engine-cluster.ts';

homePerTest(useHome);

const WAITING_COMMITS = `select count(*)::int from pg_stat_activity where wait_event = 'SyncRep'`;

interface NativeClient {
  /** Returns the text of the key `a`. */
  read(node: string): Promise<unknown>;
  /** Returns true once n1 has logged the write of that key. */
  isLogged(): Promise<boolean>;
  /** Changes the key on n3 alone. */
  damage(): Promise<unknown>;
}

const NATIVE_CLIENTS = {
  postgres: {
    read: (node) => sendTo('postgres', node, `select value from kv where key = 'a'`),
    isLogged: async () => (await sendTo('postgres', 'n1', WAITING_COMMITS)) === 1,
    damage: damagePostgres,
  },
  mariadb: {
    read: readMariadb,
    isLogged: async () => (await readMariadb('n1')) !== undefined,
    damage: () => sendTo('mariadb', 'n3', `set sql_log_bin = 0; update kv set value = '"tampered"' where name = 'a'`),
  },
  redis: {
    read: readRedis,
    isLogged: async () => (await readRedis('n1')) !== null,
    damage: () => sendTo('redis', 'n3', 'config set replica-read-only no').then(() => sendTo('redis', 'n3', 'set a tampered')),
  },
} as const satisfies Record<string, NativeClient>;

async function readMariadb(node: string): Promise<string | undefined> {
  const place = { host: '127.0.0.1', port: portsOf()[Number(node.slice(1)) - 1] as number };
  const { token: password } = loadState('default', home.path);
  const server = await Connection.open({ place, user: 'root', password, database: 'kvctl', timeoutMs: 20_000 });
  const rows = await server.query<{ value: Buffer }>(`select value from kv where name = 'a'`).finally(() => server.close());
  return rows[0]?.value.toString();
}

async function readRedis(node: string): Promise<string | null> {
  const server = await redisOf(node);
  return server.get('a').finally(() => server.destroy());
}

/** A standby takes no writes, so this changes the file of the table while it is stopped. */
async function damagePostgres(): Promise<void> {
  const table = await sendTo('postgres', 'n3', `select pg_relation_filepath('kv')`);
  await sendTo('postgres', 'n1', 'checkpoint');
  await catchUp();
  await sendTo('postgres', 'n3', 'checkpoint');
  await killNode('n3');
  const file = join(clusterPaths('default', home.path).dataRoot, 'n3', `${table}`);
  writeFileSync(file, readFileSync(file, 'latin1').replace('original', 'tampered'), 'latin1');
  await run('restart', 'n3');
}

function catchUp(): Promise<void> {
  return client.catchUp(urlOf('leader'), 60_000, new AbortController().signal);
}

test.for(['postgres', 'mariadb', 'redis'] as const)(
  '%s: a replica that was copied while a write waited shows it after /catch-up, and parity still finds a changed row',
  async (engine, context) => {
    requireEngine(context, engine);
    const native: NativeClient = NATIVE_CLIENTS[engine];
    await start(engine, '--quorum', '1');
    await cutOff('n2');
    await killNode('n3');
    const waiting = put('a', '"original"', 60_000);
    await until('the write waits for its quorum', native.isLogged);
    await Promise.all([waiting, run('restart', 'n3', '--purge', '--force')]);
    await healAll();
    await catchUp();
    expect(await Promise.all(['n1', 'n2', 'n3'].map(native.read))).toEqual(Array(3).fill('"original"'));
    await run('parity');

    await native.damage();
    const { exitCode, stdout } = await runHere(home, ['parity', '--full', '--wait', '60s', '-o', 'json']);
    expect({ exitCode, ...JSON.parse(stdout) }).toMatchObject({ exitCode: 3, parity: [{ status: 'match' }, { status: 'mismatch' }] });
  },
);

test('postgres: the copy of an old primary shows a waiting write when restart returns, at the cost of one commit', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--quorum', '2');
  await run('promote', 'n2');
  const waiting = put('a', '"original"', 60_000);
  await until('the write waits for its quorum', async () => (await sendTo('postgres', 'n2', WAITING_COMMITS)) === 1);
  const waitingXid = Number(await sendTo('postgres', 'n2', `select backend_xid::text from pg_stat_activity where wait_event = 'SyncRep'`));
  await Promise.all([waiting, run('restart', 'n1')]);
  expect(await NATIVE_CLIENTS.postgres.read('n1')).toBe('"original"');
  for (let look = 0; look < 3; look++) await run('status');
  // The empty commit has taken one transaction id, and this query takes the next.
  expect(Number(await sendTo('postgres', 'n2', 'select pg_current_xact_id()::text'))).toBeLessThanOrEqual(waitingXid + 2);
});

test('postgres: promote says "not yet" of a standby that runs but is cut off', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--quorum', '0');
  await cutOff('n3');
  const output = await run('promote', 'n2');
  expect(output).toMatch(/not yet: .*n3/);
  expect(output).not.toMatch(/no\s+follower\s+runs/);
});

test('postgres: a far standby follows when the promotion returns', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--quorum', '0', '--delay', 'n2=0,n3=20000');
  await put('a', '1');
  expect(JSON.parse(await run('promote', 'n2', '-o', 'json'))).toMatchObject({ responders: ['n2', 'n3'], missing: ['n1'] });
});
