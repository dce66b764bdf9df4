/**
 * Checks the advice for databases on real servers: every number of followers that may be down and of failures before a safe failover, and the first sentence of `kvctl bench --database`. A replica counts
 * as down while its link is cut, so it certainly lacks what is written then.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { createClient } from '@redis/client';
import { expect, onTestFinished, test } from 'vitest';
import { computeTradeoffs } from '../../../../../src/bench/analysis/quorums/quorum-tradeoffs.ts';
import { parseAddress } from '../../../../../src/extensions/databases/address.ts';
import type { ProxyLink } from '../../../../../src/extensions/databases/engines/gateway/link.ts';
import { openExisting } from '../../../../../src/extensions/databases/existing/open.ts';
import { Prng } from '../../../../../src/lib/prng.ts';
import type { EngineName } from '../../../../../src/store/api/store.ts';
import { quorumLimit } from '../../../../../src/traits/traits.ts';
import { until } from '../../../../cluster/sandbox.ts';
import { requireEngine } from '../../../../support/require.ts';
import { consecutiveSeeds, FIRST_SEED, HAS_USUAL_SEEDS } from '../../../../support/seeds.ts';
import { startEtcd } from '../../existing-etcd.ts';
import { startMariadb } from '../../existing-mariadb.ts';
import { type OwnPostgres, PASSWORD, startPostgres } from '../../existing-postgres.ts';
import { PASSWORD as REDIS_PASSWORD, startRedis } from '../../existing-redis.ts';

/** How long a write is watched that cannot succeed. Nothing can end it, however slow the machine is. */
const HANGING_MS = 500;

function rowOf(store: EngineName, quorum: number) {
  const costs = [0, 1, 2].map((each) => ({ quorum: each, forecastMs: each }));
  return computeTradeoffs({ source: 'model', followers: 2, costs, store })!.quorums[quorum]!;
}

const isEnded = (written: Promise<unknown>) => Promise.race([written.then(() => true), pause(HANGING_MS, false)]);

/** A primary with two replicas. */
interface Lab {
  readonly links: readonly ProxyLink[];
  /** Returns when `k` replicas have acknowledged the write. */
  write(text: string, k: number): Promise<unknown>;
  /** Whether readers see it on the primary (null) or a replica. */
  shows(text: string, replica: number | null): Promise<boolean>;
  failOver(replica: number): Promise<unknown>;
}

/** Changes for how many standbys a commit waits, and returns when the server does so. */
async function configure(server: OwnPostgres, names: string): Promise<void> {
  await server.query(`alter system set synchronous_standby_names = '${names}'`);
  await server.query('select pg_reload_conf()');
  const read = `select from pg_settings where name = 'synchronous_standby_names' and setting = '${names}'`;
  await until('the setting is read', async () => (await server.query(read)).length === 1);
  // Commits begin to wait only when the checkpointer has read the setting.
  if (names !== '') await server.query('checkpoint');
}

async function postgresLab(): Promise<Lab> {
  const server = await startPostgres({ standbys: { near: 0, far: 0 } });
  onTestFinished(() => server.stop());
  await server.query('create table writes (text text)');
  const isThere = async (text: string, port?: number) => (await server.query(`select from writes where text = '${text}'`, port)).length > 0;
  const hasTable = async (port: number) => (await server.query(`select from pg_tables where tablename = 'writes'`, port)).length > 0;
  for (const port of server.standbyPorts) await until('the standby has the table', () => hasTable(port));
  const replaying = 'select where pg_is_in_recovery() and pg_last_wal_replay_lsn() < pg_last_wal_receive_lsn()';
  return {
    links: server.links,
    write: async (text, k) => {
      await configure(server, k === 0 ? '' : `ANY ${k} (near, far)`);
      return server.query(`insert into writes values ('${text}')`);
    },
    shows: async (text, replica) => {
      const port = replica === null ? undefined : server.standbyPorts[replica];
      // A standby acknowledges a commit before it replays it.
      await until('it has replayed what it has received', async () => (await server.query(replaying, port)).length === 0);
      return isThere(text, port);
    },
    failOver: server.failOver,
  };
}

async function redisLab(): Promise<Lab> {
  const server = await startRedis([0, 0]);
  onTestFinished(() => server.stop());
  const client = createClient({ socket: { host: '127.0.0.1', port: server.port, reconnectStrategy: false }, password: REDIS_PASSWORD });
  client.on('error', () => undefined);
  await client.connect();
  return {
    links: server.links,
    write: async (text, k) => {
      await client.sendCommand(['SET', text, '']);
      if (k > 0) await client.sendCommand(['WAIT', `${k}`, '0']);
    },
    shows: async (text, replica) => (await server.ask(['EXISTS', text], replica === null ? undefined : server.replicaPorts[replica])) === 1,
    failOver: async (replica) => {
      await server.killPrimary();
      await server.ask(['REPLICAOF', 'NO', 'ONE'], server.replicaPorts[replica]);
    },
  };
}

async function mariadbLab(): Promise<Lab> {
  const { links, query, set, standbyPorts, failOver, stop } = await startMariadb('mariadb', [0, 0]);
  onTestFinished(stop);
  await set('timeout', 600_000);
  return {
    links,
    write: (text, k) => set('enabled', k).then(() => query(`insert into app.writes values ('${text}')`)),
    shows: async (text, replica) => {
      const port = replica === null ? undefined : standbyPorts[replica];
      // A replica acknowledges a commit before it applies it.
      const [status] = await query<{ Gtid_IO_Pos: string }>('show slave status', port);
      await query(`do master_gtid_wait('${status?.Gtid_IO_Pos ?? ''}')`, port);
      return (await query(`select 1 from app.writes where text = '${text}'`, port)).length > 0;
    },
    failOver,
  };
}

const LABS = { postgres: postgresLab, redis: redisLab, mariadb: mariadbLab } as const;
const quorumsOf = (store: EngineName) => [0, 1, 2].slice(0, quorumLimit(store, 2).most + 1);

test.for((['postgres', 'redis', 'mariadb'] as const).flatMap((store) => quorumsOf(store).map((quorum) => [store, quorum] as const)))(
  '%s at quorum %d: as many can be down, and as many can fail, as the advice says',
  async ([store, quorum], ctx) => {
    requireEngine(ctx, store);
    const { may_be_away: away, survives = 0 } = rowOf(store, quorum);
    const lab = await LABS[store]();
    const holders = lab.links.slice(0, 2 - away);
    for (const link of lab.links.slice(2 - away)) link.isCut = true;
    await lab.write('first', quorum);
    const [next] = holders;
    if (next !== undefined) {
      next.isCut = true;
      const late = lab.write('late', quorum);
      expect(await isEnded(late)).toBe(false);
      await expect.poll(() => lab.shows('late', null)).toBe(store !== 'postgres');
      next.isCut = false;
      await late;
    }
    await lab.write('last', quorum);
    const has = await Promise.all([0, 1].map((replica) => lab.shows('last', replica)));
    await lab.failOver(Math.max(0, survives - 1));
    // The primary has failed, and then the replicas one after the other, those first that have the write.
    const isLeftAfter = (failures: number) => has.slice(failures - 1).includes(true);
    if (survives > 0) expect(isLeftAfter(survives)).toBe(true);
    expect(isLeftAfter(survives + 1)).toBe(false);
    if (survives > 0) expect(await lab.shows('last', survives - 1)).toBe(true);
  },
);

test('etcd: as many members can fail as the advice says, and after one more it takes no writes', async (ctx) => {
  requireEngine(ctx, 'etcd');
  const { survives, may_be_away: away } = rowOf('etcd', 1);
  expect([survives, away]).toEqual([1, 1]);
  const server = await startEtcd();
  onTestFinished(() => server.stop());
  const [key, value] = ['a', 'b'].map((text) => Buffer.from(text).toString('base64'));
  const put = () =>
    server.ask<{ header?: object }>('kv/put', { key, value }, 2).then(
      ({ header }) => header !== undefined,
      () => false,
    );
  await until('a write succeeds', put);
  await server.kill(0);
  await until('the others take writes', put);
  expect(await server.ask('kv/range', { key }, 2)).toMatchObject({ kvs: [{ value }] });
  await server.kill(1);
  expect(await isEnded(put().then((isStored) => isStored || new Promise(() => undefined)))).toBe(false);
});

const ROUNDS = consecutiveSeeds(25).length;
test(
  `the first sentence says that commits hang if, and only if, they do: ${ROUNDS} random settings and standbys`,
  async (ctx) => {
    requireEngine(ctx, 'postgres');
    const names = ['s1', 'S 2', 'any', 'walreceiver'];
    const server = await startPostgres({ standbys: Object.fromEntries(names.map((name) => [name, 0])) });
    onTestFinished(() => server.stop());
    const address = parseAddress(`postgres://postgres:${encodeURIComponent(PASSWORD)}@127.0.0.1:${server.port}/postgres`);
    if (!address.ok) throw new Error(address.message);
    const prng = new Prng(FIRST_SEED);
    const pick = <T>(values: readonly T[]) => values[Math.floor(prng.next() * values.length)] as T;
    const found = { hangs: 0, goesOn: 0 };
    let victim = pick([0, 1, 2, 3]);
    let dead: number | null = null;
    for (let round = 0; round < ROUNDS; round += 1) {
      if (round % 5 === 4) {
        await (dead === null ? server.kill(victim) : server.revive(victim));
        dead = dead === null ? victim : null;
        if (dead === null) victim = pick([0, 1, 2, 3]);
        const streaming = "select from pg_stat_replication where state = 'streaming'";
        await expect.poll(() => server.query(streaming)).toHaveLength(dead === null ? names.length : names.length - 1);
      }
      const listed = [...names, 'absent'].filter(() => prng.next() < 0.5).map((name) => `"${name}"`);
      const setting =
        listed.length === 0
          ? pick(['', '*', '2 (*)', 'ANY 4 (*)'])
          : `${pick(['ANY', 'FIRST', ''])} ${pick([1, 2, 3])} (${listed.join(', ')})`;
      await configure(server, setting);
      const database = await openExisting(address.value);
      await database.close();
      const { outage } = database.found;
      const commit = server.query('select pg_logical_emit_message(true, $$test$$, $$$$)').catch(() => undefined);
      const text = `round ${round}: synchronous_standby_names = '${setting}', replicas ${database.found.replicas.map(({ name }) => name)}: ${outage}`;
      if (outage === null) await Promise.race([commit, pause(20_000).then(() => Promise.reject(new Error(`the commit hangs in ${text}`)))]);
      else expect(await isEnded(commit), text).toBe(false);
      found[outage === null ? 'goesOn' : 'hangs'] += 1;
      await configure(server, '');
      await commit;
    }
    if (HAS_USUAL_SEEDS) expect(Math.min(found.hangs, found.goesOn)).toBeGreaterThan(ROUNDS / 10);
  },
  60_000 + 5_000 * ROUNDS,
);
