/** Finds the sessions whose locks can block the replay of a replica. A transaction locks each table that it has used, until it ends. */
import type { BlockingSession } from '../engines/blocked-replay.ts';
import { type Connection, hasErrno } from './connection.ts';

interface LockHolder extends BlockingSession {
  /** Empty if the server does not report it. */
  readonly tableName: string;
}

const UNKNOWN_TABLE = 1109;
const UNKNOWN_SESSION = 1094;
const NO_PLUGIN = 1126;

const IS_CLIENT = `id <> connection_id() and user <> 'system user'`;
const TABLE_LOCKS = `
select id, user, table_name as tableName from information_schema.metadata_lock_info join information_schema.processlist on id = thread_id
where ${IS_CLIENT} and lock_type <> 'User lock' order by id`;
const TRANSACTIONS = `
select id, user, '' as tableName from information_schema.innodb_trx join information_schema.processlist on id = trx_mysql_thread_id
where ${IS_CLIENT} order by id`;
const APPLIERS = `
select coalesce(state, '') as state, coalesce(info, '') as statement from information_schema.processlist where user = 'system user'`;
const ROW_LOCKS = `
select distinct id, user from information_schema.innodb_lock_waits
  join information_schema.innodb_trx waiter on waiter.trx_id = requesting_trx_id
  join information_schema.innodb_trx holder on holder.trx_id = blocking_trx_id and holder.trx_rows_locked > 0
  join information_schema.processlist on id = holder.trx_mysql_thread_id
where ${IS_CLIENT} and waiter.trx_mysql_thread_id in (select id from information_schema.processlist where user = 'system user') order by id`;

/** InnoDB renews its tables of locks only after they were not read for 100 ms, so do not poll this faster. */
export async function blockingSessions(server: Connection): Promise<readonly BlockingSession[]> {
  const appliers = await server.query<{ state: string; statement: string }>(APPLIERS);
  const waiting = appliers.filter(({ state }) => state.startsWith('Waiting for') && state.endsWith(' lock'));
  if (waiting.length === 0) return server.query<BlockingSession>(ROW_LOCKS);
  // The server does not report which lock is awaited, but the statement usually names the table.
  const words = waiting.flatMap(({ statement }) => statement.split(/[\s`".,;()]/)).filter((word) => word !== '');
  const holders = await lockHolders(server);
  const named = holders.filter(({ tableName }) => words.includes(tableName));
  return distinct(named.length > 0 ? named : holders);
}

/** Ends the sessions that have an open transaction or have locked a table. */
export async function endLockHolders(server: Connection): Promise<void> {
  for (const { id } of distinct(await lockHolders(server))) await endSession(server, id);
}

export async function endSession(server: Connection, id: number): Promise<void> {
  await server.query('kill connection ?', [id]).catch((error: unknown) => {
    if (!hasErrno(error, UNKNOWN_SESSION)) throw error;
  });
}

/** The plugin comes with MariaDB. An installation without it shows only the transactions of InnoDB. */
async function lockHolders(server: Connection): Promise<readonly LockHolder[]> {
  try {
    return await server.query<LockHolder>(TABLE_LOCKS).catch(async (error: unknown) => {
      if (!hasErrno(error, UNKNOWN_TABLE)) throw error;
      await server.query(`install soname 'metadata_lock_info'`);
      return server.query<LockHolder>(TABLE_LOCKS);
    });
  } catch (error) {
    if (!hasErrno(error, NO_PLUGIN)) throw error;
    return server.query<LockHolder>(TRANSACTIONS);
  }
}

function distinct(sessions: readonly BlockingSession[]): readonly BlockingSession[] {
  return [...new Map(sessions.map((session) => [session.id, session])).values()];
}
