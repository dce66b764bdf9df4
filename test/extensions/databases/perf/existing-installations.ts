/** Random installations for existing.ts: real servers, their links, and a present setting. */
import { setTimeout as pause } from 'node:timers/promises';
import type { ProxyLink } from '../../../../src/extensions/databases/engines/gateway/link.ts';
import type { Prng } from '../../../../src/lib/prng.ts';
import { until } from '../../../cluster/sandbox.ts';
import { startMariadb } from '../existing-mariadb.ts';
import { PASSWORD as POSTGRES_PASSWORD, startPostgres } from '../existing-postgres.ts';
import { PASSWORD, startRedis } from '../existing-redis.ts';
import type { Instruction } from '../printed-settings.ts';
import { twoWayLink } from '../two-way-link.ts';
import { mariadb, psql, redis, type Session } from './existing-client.ts';

export const pick = <T>(prng: Prng, values: readonly T[]): T => values[prng.int(values.length)] as T;

export interface Site {
  readonly prng: Prng;
  readonly cleanup: AsyncDisposableStack;
  /** Round trips between the primary and each replica, in ms. */
  readonly delays: readonly number[];
  /** The replica whose link holds back one chunk in ten; -1 for none. */
  readonly stalling: number;
  /** The round trip between kvctl and the primary. */
  readonly distanceMs: number;
  /** True if the installation must get all its figures. */
  readonly isPlain: boolean;
}

export interface Installation {
  readonly port: number;
  readonly description: string;
  /** True if kvctl can give it only one write at a time. */
  readonly isSemiSync?: boolean;
  urlOf(port: number): string;
  open(port: number): Session;
  /** Restores the present setting, and then runs the printed statements. */
  apply(instructions: readonly Instruction[]): Promise<void>;
}

export const PASSWORDS = { PGPASSWORD: POSTGRES_PASSWORD, MYSQL_PWD: PASSWORD, REDISCLI_AUTH: PASSWORD };
const STALL_MS = 250;
const TIMEOUT_MS = 100_000;

/** Replaces the links of a fixture. The replicas then connect again. */
async function relink(
  { prng, cleanup, delays, stalling }: Site,
  { port, links }: { port: number; links: readonly ProxyLink[] },
): Promise<void> {
  const stalls = prng.fork('stalls');
  for (const link of links) link.close();
  await pause(500);
  for (const [index, link] of links.entries()) {
    const stallMs = (): number => (index === stalling && stalls.int(10) === 0 ? STALL_MS : 0);
    cleanup.use(await twoWayLink(port, delays[index] ?? 0, { port: link.port, stallMs }));
  }
}

export async function postgresInstallation(site: Site): Promise<Installation> {
  const { prng, cleanup, delays } = site;
  const names = ['a', 'b-2', 'c'].slice(0, delays.length);
  const server = await startPostgres({ standbys: Object.fromEntries(names.map((name) => [name, 0])) });
  cleanup.defer(server.stop);
  await server.query('create table kv (k text primary key, v text)');
  await relink(site, server);
  const streaming = `select from pg_stat_replication where state = 'streaming' and replay_lsn is not null`;
  await until('the standbys follow', async () => (await server.query(streaming)).length === names.length, TIMEOUT_MS);
  const list = pick(prng, ['', 'a', 'FIRST 1 ("b-2", a)', 'ANY 1 (a, "b-2")', 'ANY 2 (*)']);
  const level = pick(prng, ['on', 'on', 'on', 'local', 'remote_write', 'remote_apply']);
  const present = [`alter system set synchronous_standby_names = '${list}'`, `alter system set synchronous_commit = ${level}`];
  return {
    port: server.port,
    description: `'${list}' at ${level}`,
    urlOf: (port) => `postgres://postgres@127.0.0.1:${port}/postgres`,
    open: (port) => psql(port, POSTGRES_PASSWORD),
    apply: async (instructions) => {
      for (const line of [...present, 'select pg_reload_conf()', ...instructions.flatMap(({ lines }) => lines)]) await server.query(line);
      await pause(500);
    },
  };
}

export async function redisInstallation(site: Site): Promise<Installation> {
  const server = await startRedis(site.delays.map(() => 0));
  site.cleanup.defer(server.stop);
  await relink(site, server);
  await until('the replicas follow', async () => (await server.online()) === site.delays.length, TIMEOUT_MS);
  let afterWrite: readonly string[] = [];
  return {
    port: server.port,
    description: 'WAIT',
    urlOf: (port) => `redis://127.0.0.1:${port}`,
    open: (port) => redis(port, PASSWORD, afterWrite),
    apply: async (instructions) => {
      afterWrite = instructions.flatMap(({ lines }) => lines);
    },
  };
}

export async function semiSyncInstallation(kind: 'mariadb' | 'mysql', site: Site): Promise<Installation> {
  const { prng, cleanup, delays, distanceMs, isPlain } = site;
  const server = await startMariadb(
    kind,
    delays.map(() => 0),
  );
  cleanup.defer(server.stop);
  const { query, set, standbyPorts } = server;
  await query('create table app.kv (k varchar(20) primary key, v text)');
  await relink(site, server);
  const isSemiSync = !isPlain && prng.int(3) === 0;
  const members = delays.map((_, index) => index === 0 || prng.int(2) === 0);
  const point = pick(prng, ['AFTER_COMMIT', 'AFTER_SYNC']);
  const hasShortcut = !isPlain && prng.int(5) === 0;
  const routes = await Promise.all(
    standbyPorts.map((port, index) => twoWayLink(port, hasShortcut ? 0 : distanceMs + (delays[index] ?? 0))),
  );
  const names = routes.map((route) => `127.0.0.1:${cleanup.use(route).port}`);
  const variable = `rpl_semi_sync_${kind === 'mysql' ? 'replica' : 'slave'}_enabled`;
  await set('wait_point', point);
  await set('timeout', TIMEOUT_MS);
  return {
    port: server.port,
    isSemiSync,
    description: `${isSemiSync ? 'waits' : 'asynchronous'}, ${point}, acknowledging ${members}${hasShortcut ? ', shortcut to the replicas' : ''}`,
    urlOf: (port) => `mysql://bench@127.0.0.1:${port}/app?replicas=${names}`,
    open: mariadb,
    apply: async (instructions) => {
      await set('enabled', 0);
      if (kind === 'mysql') await set('wait_for_replica_count', 1);
      for (const [index, port] of standbyPorts.entries()) {
        const [{ own } = { own: -1 }] = await query<{ own: number }>(`select @@${variable} as own`, port);
        const wanted = Number(members[index]);
        if (own !== wanted) await query(`set global ${variable} = ${wanted}; stop replica io_thread; start replica io_thread`, port);
      }
      await server.settle();
      await set('enabled', Number(isSemiSync));
      for (const { place, lines } of instructions)
        for (const name of place.replace('SQL on ', '').split(', ')) await query(lines.join(' '), standbyPorts[names.indexOf(name)]);
      await server.settle();
    },
  };
}
