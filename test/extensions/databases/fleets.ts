/** Real servers in a random topology, with what an administrator and an application can do to them. */
import { spawnSync } from 'node:child_process';
import { onTestFinished } from 'vitest';
import type { ProxyLink } from '../../../src/extensions/databases/engines/gateway/link.ts';
import { type SqlReplicaStatus, withOldNames } from '../../../src/extensions/databases/mariadb/existing/dialect.ts';
import { clientOf } from '../../../src/extensions/databases/redis/client.ts';
import type { Prng } from '../../../src/lib/prng.ts';
import { until } from '../../cluster/sandbox.ts';
import { startMariadb } from './existing-mariadb.ts';
import { PASSWORD as POSTGRES_PASSWORD, startPostgres } from './existing-postgres.ts';
import { PASSWORD, startRedis } from './existing-redis.ts';
import type { Instruction } from './printed-settings.ts';

/** A cascading replica follows the first one, which is always ordinary. */
export type Kind = 'ordinary' | 'asynchronous' | 'down' | 'delayed' | 'cascading' | 'not applying';

/** Replicas are given by their index. */
export interface Fleet {
  readonly url: string;
  readonly env: Readonly<Record<string, string>>;
  /** The names of the replicas in kvctl's output. */
  readonly names: readonly string[];
  readonly links: readonly ProxyLink[];
  /** How the servers were set at first, for the message of a failure. */
  readonly description: string;
  /** Throws for a place that it does not know. */
  apply(instructions: readonly Instruction[]): Promise<void>;
  /** Returns when the write is acknowledged. */
  write(text: string): Promise<unknown>;
  kill(replica: number): Promise<unknown>;
  /** Kills the primary, promotes the replica, and returns whether it has the write. */
  hasAfterFailover(replica: number, text: string): Promise<boolean>;
}

export const pick = <T>(prng: Prng, values: readonly T[]): T => values[prng.int(values.length)] as T;

const TIMEOUT_MS = 100_000;
const delaysOf = (prng: Prng, kinds: readonly Kind[]): number[] => kinds.map(() => pick(prng, [0, 2, 10]));
const indexesOf = (kinds: readonly Kind[], ...wanted: Kind[]): number[] =>
  kinds.flatMap((kind, index) => (wanted.includes(kind) ? [index] : []));
const connectedOf = (kinds: readonly Kind[]): number => kinds.length - indexesOf(kinds, 'down', 'cascading').length;

export async function postgresFleet(prng: Prng, kinds: readonly Kind[]): Promise<Fleet> {
  // PostgreSQL ignores the case of names, so no setting can tell the first from the last.
  const names = ['s1', 'Standby 2', 'any', pick(prng, ['db-4', 'S1'])].slice(0, kinds.length);
  const delays = delaysOf(prng, kinds);
  const server = await startPostgres({ standbys: Object.fromEntries(names.map((name, index) => [name, delays[index] as number])) });
  onTestFinished(() => server.stop());
  const { query, standbyPorts } = server;
  const set = async (name: string, value: string, port?: number): Promise<void> => {
    await query(`alter system set ${name} = $$${value}$$`, port);
    await query('select pg_reload_conf()', port);
    await until(
      `${name} is read`,
      async () => (await query(`select from pg_settings where name = '${name}' and sourcefile like '%auto.conf'`, port)).length > 0,
    );
  };
  await query('create table writes (text text)');
  for (const [index, kind] of kinds.entries()) {
    const port = standbyPorts[index];
    const source = `host=127.0.0.1 port=${standbyPorts[0]} user=postgres password='${POSTGRES_PASSWORD}' application_name='${names[index]}'`;
    if (kind === 'down') await server.kill(index);
    if (kind === 'delayed') await set('recovery_min_apply_delay', '1h', port);
    if (kind === 'not applying') await query('select pg_wal_replay_pause()', port);
    if (kind === 'cascading') await set('primary_conninfo', source, port);
  }
  await until('the standbys are connected', async () => (await query('select from pg_stat_replication')).length === connectedOf(kinds));
  const listed = [...indexesOf(kinds, 'ordinary'), ...indexesOf(kinds, 'down', 'delayed', 'cascading', 'not applying')];
  const quorum = prng.int(indexesOf(kinds, 'ordinary').length + 1);
  const list =
    quorum === 0
      ? ''
      : `${names.includes('S1') ? 'ANY' : pick(prng, ['ANY', 'FIRST'])} ${quorum} (${listed.map((index) => `"${names[index]}"`).join(', ')})`;
  const level = pick(prng, ['on', 'on', 'local', 'remote_write', 'remote_apply']);
  await set('synchronous_commit', level);
  await set('synchronous_standby_names', list);
  return {
    url: `postgres://postgres@127.0.0.1:${server.port}/postgres`,
    env: { PGPASSWORD: POSTGRES_PASSWORD },
    names,
    links: server.links,
    description: `'${list}' at ${level}`,
    apply: async (instructions) => {
      const loadedAt = async () => (await query<{ at: string }>('select pg_conf_load_time()::text as at'))[0]?.at;
      for (const { place, lines } of instructions) {
        if (place !== 'psql on the primary') throw new Error(`unknown place: ${place}`);
        const before = await loadedAt();
        for (const line of lines) await query(line);
        await until('the configuration is loaded', async () => (await loadedAt()) !== before);
      }
    },
    write: (text) => query(`insert into writes values ('${text}')`),
    kill: server.kill,
    hasAfterFailover: async (replica, text) => {
      await server.failOver(replica);
      return (await query(`select from writes where text = '${text}'`, standbyPorts[replica])).length > 0;
    },
  };
}

export async function redisFleet(prng: Prng, kinds: readonly Kind[]): Promise<Fleet> {
  const server = await startRedis(delaysOf(prng, kinds));
  onTestFinished(() => server.stop());
  const { ask, replicaPorts } = server;
  const ports = [server.port, ...replicaPorts.filter((_, index) => kinds[index] !== 'down')];
  for (const index of indexesOf(kinds, 'down')) await server.kill(index);
  for (const index of indexesOf(kinds, 'cascading')) await ask(['REPLICAOF', '127.0.0.1', `${replicaPorts[0]}`], replicaPorts[index]);
  const settle = () => until('the replicas are connected', async () => (await server.online()) === connectedOf(kinds), TIMEOUT_MS);
  await settle();
  const hasLog = prng.int(2) === 0;
  if (hasLog) for (const command of ['CONFIG SET appendonly yes', 'CONFIG REWRITE']) await ask(command.split(' '));
  let afterWrite: readonly string[] = [];
  return {
    url: `redis://127.0.0.1:${server.port}`,
    env: { REDISCLI_AUTH: PASSWORD },
    names: replicaPorts.map((port) => `127.0.0.1:${port}`),
    links: server.links,
    description: `appendonly ${hasLog}`,
    apply: async (instructions) => {
      for (const { place, lines } of instructions) {
        if (place.startsWith('after each write')) afterWrite = lines;
        else if (place !== 'redis-cli on each server') throw new Error(`unknown place: ${place}`);
        else for (const port of ports) for (const line of lines) await ask(line.split(' '), port);
      }
      const isWritten = async () => /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/.test(await ask<string>(['INFO', 'persistence']));
      await until('the log is written', isWritten, TIMEOUT_MS);
      await ask(['SET', 'before the restart', '']);
      await server.restartPrimary();
      await settle();
      if ((await ask(['EXISTS', 'before the restart'])) !== 1) throw new Error('the restart of the primary has lost a write');
    },
    write: async (text) => {
      const client = clientOf({ host: '127.0.0.1', port: server.port }, { password: PASSWORD });
      await client.connect();
      await client.sendCommand(['SET', text, '']);
      // A lower result is not an acknowledgement, so the application goes on waiting.
      for (const words of afterWrite.map((line) => line.split(' '))) while ((await client.sendCommand<number>(words)) < Number(words[1]));
      client.destroy();
    },
    kill: server.kill,
    hasAfterFailover: async (replica, text) => {
      await server.killPrimary();
      await ask(['REPLICAOF', 'NO', 'ONE'], replicaPorts[replica]);
      return (await ask(['EXISTS', text], replicaPorts[replica])) === 1;
    },
  };
}

/** Returns my.cnf of the primary and of each replica. Each MySQL has one of the generations of its plugin, or none. */
function semiSyncFiles(database: 'mariadb' | 'mysql', prng: Prng, kinds: readonly Kind[]): string[][] {
  const isMysql = database === 'mysql';
  const hasOlder = !isMysql || /Ver 8\./.test(`${spawnSync('mysqld', ['--version']).stdout}`);
  const wordOf = (older: string, newer: string): string => (!isMysql || (hasOlder && prng.int(2) === 0) ? older : newer);
  const plugin = (word: string): string[] => (isMysql ? [`plugin-load-add = semisync_${word}.so`] : []);
  const quorum = prng.int((isMysql ? indexesOf(kinds, 'ordinary').length : 1) + 1);
  const source = wordOf('master', 'source');
  const count = `rpl_semi_sync_${source}_wait_for_${source === 'master' ? 'slave' : 'replica'}_count = ${quorum}`;
  // Without a timeout, a commit that returns was acknowledged.
  const timeouts = ['master', 'source'].map((word) => `loose-rpl_semi_sync_${word}_timeout = 3600000`);
  const primary =
    quorum === 0
      ? pick(prng, [[], plugin(source)])
      : [...plugin(source), `rpl_semi_sync_${source}_enabled = ON`, ...(isMysql ? [count] : [])];
  const replicas = kinds.map((kind) => {
    const word = wordOf('slave', 'replica');
    const own = kind === 'asynchronous' ? pick(prng, [[], plugin(word)]) : [...plugin(word), `rpl_semi_sync_${word}_enabled = ON`];
    return isMysql ? own : ['log_slave_updates', ...own];
  });
  return [[...timeouts, ...primary], ...replicas];
}

export async function semiSyncFleet(database: 'mariadb' | 'mysql', prng: Prng, kinds: readonly Kind[]): Promise<Fleet> {
  const files = semiSyncFiles(database, prng, kinds);
  const server = await startMariadb(database, delaysOf(prng, kinds), { files, cascading: indexesOf(kinds, 'cascading') });
  onTestFinished(() => server.stop());
  const { query, standbyPorts } = server;
  const names = standbyPorts.map((port) => `127.0.0.1:${port}`);
  const delay = database === 'mysql' ? 'change replication source to source_delay = 3600' : 'change master to master_delay = 3600';
  for (const index of indexesOf(kinds, 'delayed')) await query(`stop replica; ${delay}; start replica`, standbyPorts[index]);
  for (const index of indexesOf(kinds, 'down')) await server.kill(index);
  const statusOf = async (port?: number): Promise<SqlReplicaStatus> =>
    withOldNames((await query<SqlReplicaStatus>('show replica status', port))[0] ?? {});
  const settle = async (): Promise<void> => {
    for (const index of indexesOf(kinds, 'not applying')) await query('stop replica sql_thread', standbyPorts[index]);
    for (const port of standbyPorts.filter((_, index) => kinds[index] !== 'down')) {
      const isConnected = async (): Promise<boolean> => {
        const { slave_io_running: state, last_io_error: error } = await statusOf(port);
        if (state === 'No' && error !== '')
          throw new Error(`the replica at ${port} has stopped: ${error}; ${kinds}, ${JSON.stringify(files)}`);
        return state === 'Yes';
      };
      await until('the replica is connected', isConnected, TIMEOUT_MS);
    }
    // The primary detects a closed connection when it sends something.
    const isListed = async (): Promise<boolean> => {
      await query(`insert into app.writes values ('')`);
      const [listed, senders] = [
        await query(database === 'mysql' ? 'show replicas' : 'show slave hosts'),
        await query<{ Command: string }>('show processlist'),
      ];
      // MySQL counts the old connection of a replica for a while after the new one was made.
      const direct = standbyPorts.filter((_, index) => kinds[index] !== 'down' && kinds[index] !== 'cascading');
      const acknowledging = `show status where variable_name rlike 'semi_sync_(slave|replica)_status' and value = 'ON'`;
      const { length: expected } = (await Promise.all(direct.map((port) => query(acknowledging, port)))).flat();
      const [clients] = await query<{ Value: string }>(`show status like 'rpl_semi_sync%clients'`);
      if (Number(clients?.Value ?? 0) > expected) return false;
      return [listed, senders.filter(({ Command: command }) => command.startsWith('Binlog Dump'))].every(
        ({ length }) => length === connectedOf(kinds),
      );
    };
    await until('the primary lists its replicas', isListed, TIMEOUT_MS);
  };
  await settle();
  return {
    url: `mysql://bench@127.0.0.1:${server.port}/app`,
    env: { MYSQL_PWD: PASSWORD },
    names,
    links: server.links,
    description: JSON.stringify(files),
    apply: async (instructions) => {
      for (const { place, lines } of instructions) {
        const servers = /^SQL on (.*)$/.exec(place)?.[1]?.split(', ');
        if (servers === undefined) throw new Error(`unknown place: ${place}`);
        for (const name of servers) await query(lines.join(' '), name === 'the primary' ? server.port : Number(name.split(':')[1]));
      }
      await settle();
    },
    write: (text) => query(`insert into app.writes values ('${text}')`),
    kill: server.kill,
    hasAfterFailover: async (replica, text) => {
      await server.kill(-1);
      const isApplied = async (): Promise<boolean> => {
        const status = await statusOf(standbyPorts[replica]);
        return (
          status['master_log_file'] === status['relay_master_log_file'] && status['read_master_log_pos'] === status['exec_master_log_pos']
        );
      };
      await until('the replica has applied what it received', isApplied, TIMEOUT_MS);
      await server.failOver(replica);
      return (await query(`select 1 from app.writes where text = '${text}'`, standbyPorts[replica])).length > 0;
    },
  };
}
