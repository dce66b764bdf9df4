/**
 * Makes a MariaDB that kvctl started the primary or a replica. Each function can be repeated after it was interrupted.
 *
 * The transactions of an epoch are numbered after all of earlier ones, so a GTID never means two transactions, and the number of
 * a server's last one is its position in the log.
 */
import { sleep, within } from '../../../io/wait.ts';
import { APPLICATION } from '../engines/application.ts';
import { EPOCH_SIZE, type Origins } from '../engines/engine.ts';
import { type Connection, isRejected, quotedName } from './connection.ts';
import { endLockHolders, endSession } from './locks.ts';
import { DATABASE, SCHEMA_STATEMENTS, USERS } from './schema.ts';
import { FIRST_STATEMENT } from './whole-log.ts';

/** What a server reports about its replication. */
export interface Role {
  readonly isReadOnly: boolean;
  /** The number of the last transaction that it has committed, and of the last that it has received. */
  readonly position: number;
  readonly received: number;
  /** True if it will not apply the rest: its applier has failed, or both threads have stopped, and discard it when they start. */
  readonly hasReplayFailed: boolean;
  /** Null for a server that follows no other node. */
  readonly link: ReplicaLink | null;
}

export interface ReplicaLink {
  readonly port: number;
  /** `rejected`: the source lacks the last transaction of this replica. `failed`: it could not apply one. */
  readonly state: 'streaming' | 'connecting' | 'stopped' | 'rejected' | 'failed';
  /** Empty if there is none. */
  readonly error: string;
  /** True if an error has ended the thread that receives the log. */
  readonly isRefused?: boolean;
  /** False until it has reached a source after its start, which discards what it had received and not applied. */
  readonly hasConnected: boolean;
}

interface SlaveStatus {
  readonly Master_Port: number;
  readonly Master_Server_Id: number;
  readonly Master_Log_File: string;
  readonly Slave_IO_Running: string;
  readonly Slave_SQL_Running: string;
  readonly Last_IO_Error: string;
  readonly Last_SQL_Error: string;
  readonly Gtid_IO_Pos: string;
}

/** A replica has two threads. The receiver (IO) writes the source's log to the relay log, and the applier (SQL) executes it. */
type ApplierState = 'running' | 'stopped' | 'failed';

interface Positions {
  readonly isReadOnly: boolean;
  /** The last transaction in the server's own binary log. */
  readonly logged: number;
  /** The last transaction that it has applied as a replica. */
  readonly applied: number;
}

interface PositionsRow {
  /** A number until MariaDB 11, and then a text like `OFF` or `NO_LOCK`. */
  readonly readOnly: number | string;
  readonly logged: string;
  readonly applied: string;
}

interface Account {
  readonly user: string;
  readonly host: string;
  readonly isRole: number;
}

/** The number of this error, 1236, also stands for a log that cannot be read. */
const REJECTED = /not in the master's binlog|missing the GTID/;
const SYSTEM_DATABASES = ['mysql', 'information_schema', 'performance_schema', 'sys'];
/** The accounts that neither the installation nor kvctl has created. */
const ACCOUNTS = `
select user as user, host as host, is_role = 'Y' as isRole from mysql.user
where user not in ('', 'PUBLIC', 'mariadb.sys', 'mysql', '${APPLICATION}', '${Object.values(USERS).join(`', '`)}')`;
const TRIGGERS = `
select trigger_schema as databaseName, trigger_name as name from information_schema.triggers
where trigger_schema not in ('${SYSTEM_DATABASES.join(`', '`)}')`;
/**
 * The first session that opens a MEMORY table after a start logs that it is empty. On a replica, that would take the number of the
 * primary's next transaction, which then could not be applied.
 */
const OPEN_MEMORY_TABLES = `
select table_rows from information_schema.tables where engine = 'MEMORY' and table_schema not in ('${SYSTEM_DATABASES.join(`', '`)}')`;
/** Has no row on a new server. */
const ANY_DATA = `
(select 1 from kv limit 1)
union select 1 from information_schema.tables
  where table_schema not in ('${SYSTEM_DATABASES.join(`', '`)}') and not (table_schema = '${DATABASE}' and table_name in ('kv', 'kv_seq'))
union select 1 from information_schema.routines where routine_schema not in ('${SYSTEM_DATABASES.join(`', '`)}')`;
/** The first transaction after a gap (gaps.ts). */
const GAP_STATEMENT = `create /* after a gap */ database if not exists ${DATABASE}`;
/** The binary log, which has every transaction since the cluster was created, and the relay log. */
export const LOG_FILES = /^(?:binlog|relay)\.\d+$/;
/** How long a replica may take to apply what it has received, in s. */
const APPLY_S = 20;
/** How long the statements of clients may delay a step-down before they are ended, in ms. */
const STATEMENT_GRACE_MS = 500;
/** How long a step-down waits for locks that idle clients hold, in s. */
const LOCK_WAIT_S = 10;
const POLL_MS = 5;
/** The connections of clients, without the two of a step-down. */
const CLIENTS = `
select id from information_schema.processlist
where id not in (connection_id(), ?) and user not in ('system user', 'event_scheduler', '${USERS.replica}')`;

interface ExpectedLink {
  /** A source at another port is an administrator's, as for an import, and says nothing about the position in the cluster's log. */
  readonly port: number;
  /** True if kvctl has stopped the thread that applies the log. It then counts as running while the other one does. */
  readonly isHeld: boolean;
}

export async function roleOf(server: Connection, expected?: ExpectedLink): Promise<Role> {
  const [status] = await server.query<SlaveStatus>('show slave status');
  const positions = await readPositions(server);
  const { isReadOnly, logged, applied } = positions;
  if (status === undefined || followsOtherSource(status, positions, expected))
    return { isReadOnly, position: logged, received: logged, hasReplayFailed: false, link: null };

  const applier = applierOf(status, expected?.isHeld ?? false);
  const link = linkOf(status, applier);
  const hasJustStarted = !link.hasConnected && applier !== 'running';
  if (hasJustStarted && logged < applied) {
    // If it went on, its log would have a hole, and so would the data of each replica that it fills after a promotion.
    const failedLink = { port: link.port, state: 'failed', error: 'its own binary log has lost its end', hasConnected: false } as const;
    return { isReadOnly, position: logged, received: applied, hasReplayFailed: true, link: failedLink };
  }

  const received = Math.max(applied, numberOf(status.Gtid_IO_Pos));
  // If both threads have stopped, their next start discards the relay log.
  const willApply = applier === 'running' || (applier === 'stopped' && isReceiving(status));
  return { isReadOnly, position: applied, received, hasReplayFailed: received > applied && !willApply, link };
}

async function readPositions(server: Connection): Promise<Positions> {
  const text = 'select @@read_only as readOnly, @@gtid_binlog_pos as logged, @@gtid_slave_pos as applied';
  const [row] = (await server.query<PositionsRow>(text)) as [PositionsRow];
  const isReadOnly = !['0', 'OFF'].includes(`${row.readOnly}`);
  return { isReadOnly, logged: numberOf(row.logged), applied: numberOf(row.applied) };
}

/** Returns true if what the server has applied says nothing about its position in the cluster's log; see `ExpectedLink.port`. */
function followsOtherSource(status: SlaveStatus, { isReadOnly, logged, applied }: Positions, expected?: ExpectedLink): boolean {
  if (expected === undefined || status.Master_Port === expected.port) return false;
  // The replica of a cluster that was moved has another port, too. If it has lost the end of its log, that must still be found.
  const mayLackLog = isReadOnly && logged < applied;
  return !mayLackLog;
}

/** The thread also counts while it tries to connect. */
function isReceiving(status: SlaveStatus): boolean {
  return status.Slave_IO_Running !== 'No';
}

function applierOf(status: SlaveStatus, isHeld: boolean): ApplierState {
  if (status.Slave_SQL_Running === 'Yes') return 'running';
  if (status.Last_SQL_Error !== '') return 'failed';
  return isHeld && isReceiving(status) ? 'running' : 'stopped';
}

function linkOf(status: SlaveStatus, applier: ApplierState): ReplicaLink {
  return {
    port: status.Master_Port,
    state: applier === 'running' ? receiverOf(status) : applier,
    error: status.Last_SQL_Error || status.Last_IO_Error,
    isRefused: !isReceiving(status) && status.Last_IO_Error !== '',
    hasConnected: status.Master_Server_Id !== 0,
  };
}

function receiverOf(status: SlaveStatus): ReplicaLink['state'] {
  if (!isReceiving(status)) return REJECTED.test(status.Last_IO_Error) ? 'rejected' : 'stopped';
  // The source names its file after it has accepted the position of the replica.
  return status.Slave_IO_Running === 'Yes' && status.Master_Log_File !== '' ? 'streaming' : 'connecting';
}

/** Reads the default domain from a list of GTIDs. Only an administrator can write in another one. */
function numberOf(gtids: string): number {
  const gtid = gtids.split(',').find((each) => each.startsWith('0-'));
  return Number(gtid?.split('-').at(-1) ?? 0);
}

/** The log records the last transaction of each server that has made one, also after later transactions of other servers. */
export async function originsOf(server: Connection): Promise<Origins> {
  const [row] = await server.query<{ id: number; state: string }>('select @@server_id as id, @@gtid_binlog_state as state');
  const gtids = (row?.state ? row.state.split(',') : []).map((gtid) => gtid.split('-'));
  const last = gtids.map(([domain, id, number]) => ({ domain: Number(domain), server: Number(id), number: Number(number) }));
  return { self: Number(row?.id), last };
}

export async function lastLoggedBy(server: Connection): Promise<number> {
  const [row] = await server.query<{ logged: string }>('select @@gtid_binlog_pos as logged');
  return numberOf(row?.logged ?? '');
}

/** Returns true if a server has never led, and has no data. An empty log does not show that, because it may have been reset. */
export async function isEmpty(server: Connection): Promise<boolean> {
  const rows = await server.query(
    `select 1 from kv_seq where next_not_cached_value = 0 and concat(@@gtid_binlog_pos, @@gtid_slave_pos) = ''`,
  );
  if (rows.length === 0) return false;
  const data = await server.query(ANY_DATA);
  return data.length === 0;
}

/**
 * Opens a server for writes, after it has applied all that it has received: it may have acknowledged that.
 * @param nextAfter returns the number of its next transaction, given that of its last one
 */
export async function becomePrimary(server: Connection, epoch: number, quorum: number, nextAfter: (last: number) => number): Promise<void> {
  if ((await applierStateOf(server)) === 'stopped') await server.query('start slave sql_thread');
  await server.query('stop slave io_thread');
  await applyReceived(server);
  await server.query('stop slave');
  await server.query('reset slave all');
  await setQuorum(server, 0);
  const statement = (await isEmpty(server)) ? FIRST_STATEMENT : GAP_STATEMENT;
  await server.query('set gtid_seq_no = ?', [nextAfter(await lastLoggedBy(server))]);
  await server.query(statement);
  const first = (epoch - 1) * EPOCH_SIZE;
  // Each primary sets its own sequence. In the log, this statement could deadlock the parallel threads of a replica.
  await withoutLog(server, async () => {
    await server.query('alter sequence kv_seq restart with ?', [first + ((await headOf(server)) % EPOCH_SIZE)]);
    // The first number takes a commit of its own, for which no write should wait.
    await server.query('do nextval(kv_seq)');
  });
  await setQuorum(server, quorum);
  await server.query('set global read_only = 0');
}

/**
 * Lets a primary that takes writes go on with this number. It returns when that is logged, because the commit may wait for a replica.
 * @param helper a second connection of the administrator, which the caller closes afterwards
 */
export async function skipTo(server: Connection, helper: Connection, next: number): Promise<void> {
  await helper.query('set gtid_seq_no = ?', [next]);
  // A statement about kvctl's own database would lock it while the commit waits.
  const committed = helper.query(`drop database if exists ${DATABASE}_gap_${next}`);
  while ((await within(POLL_MS, committed)) === null) if ((await lastLoggedBy(server)) >= next) return;
}

async function applyReceived(server: Connection): Promise<void> {
  const { position, received, hasReplayFailed } = await roleOf(server);
  // Only a forced promotion chooses a server whose replay has failed.
  if (position >= received || hasReplayFailed) return;
  const [row] = await server.query<{ result: number }>('select master_gtid_wait(?, ?) as result', [`0-0-${received}`, APPLY_S]);
  if (row?.result !== 0) throw new Error(`it has not applied its relay log within ${APPLY_S} s`);
}

/** Returns the number of the newest write that a server shows. */
export async function headOf(server: Connection): Promise<number> {
  const [row] = await server.query<{ head: number | null }>('select max(seq) as head from kv');
  return row?.head ?? 0;
}

export async function setQuorum(server: Connection, quorum: number): Promise<void> {
  await server.query('set global rpl_semi_sync_master_enabled = ?', [quorum]);
}

/**
 * Ends the writes of a primary. Idle connections stay open, except those of administrators, who could still write, and those with
 * locks, which would block its replay. Commits that wait for a replica are ended without a response, because they would report success
 * when the server stops waiting.
 * @param helper a second connection of the administrator
 */
export async function stepDown(server: Connection, helper: Connection): Promise<void> {
  const [own] = await helper.query<{ id: number }>('select connection_id() as id');
  const endClients = async (condition: string): Promise<number> => {
    const clients = await server.query<{ id: number }>(`${CLIENTS} and ${condition}`, [own?.id ?? 0]);
    for (const { id } of clients) await endSession(server, id);
    return clients.length;
  };
  const locked = helper.query(`set statement lock_wait_timeout = ${LOCK_WAIT_S} for set global read_only = 1`);
  while ((await within(STATEMENT_GRACE_MS, locked)) === null) await endClients(`command <> 'Sleep'`);
  const mayCommit = `(user = '${USERS.admin}' or state like '%semi-sync%' or state like 'commit%')`;
  while ((await endClients(mayCommit)) > 0) await sleep(POLL_MS);
  await endLockHolders(server);
}

/** Lets a read-only server follow the one behind a port, from its own last transaction on. */
export async function becomeReplica(server: Connection, port: number, password: string): Promise<void> {
  await setQuorum(server, 0);
  await server.query('stop slave');
  await server.query('reset slave all');
  await server.query('set global gtid_slave_pos = @@gtid_binlog_pos');
  const source = `master_host = '127.0.0.1', master_port = ?, master_user = ?, master_password = ?, master_ssl = 0`;
  // The heartbeats let the primary detect a replica that is gone. Their default interval is half of `slave_net_timeout`.
  const timers = 'master_connect_retry = 1, master_heartbeat_period = 30';
  await server.query(`change master to ${source}, master_use_gtid = slave_pos, ${timers}`, [port, USERS.replica, password]);
  await resumeReplication(server);
}

/** Returns the state of the thread that applies the log; null if it has failed, or if the server receives no log. */
export async function applierStateOf(server: Connection): Promise<'running' | 'stopped' | null> {
  const [status] = await server.query<SlaveStatus>('show slave status');
  if (status === undefined || status.Slave_IO_Running === 'No' || status.Last_SQL_Error !== '') return null;
  return status.Slave_SQL_Running === 'Yes' ? 'running' : 'stopped';
}

/** Starts the threads of a replica that do not run. */
export async function resumeReplication(server: Connection): Promise<void> {
  if (!(await roleOf(server)).link?.hasConnected) await withoutLog(server, async () => void (await server.query(OPEN_MEMORY_TABLES)));
  await enableAcknowledgements(server);
  await server.query('start slave');
}

/**
 * Does this once per start of the server, so that a later change of an administrator stays. As an option of the server, the setting
 * would make some versions cut the log of a primary that recovers from a crash.
 */
async function enableAcknowledgements(server: Connection): Promise<void> {
  const name = 'rpl_semi_sync_slave_enabled';
  const text = 'select global_value_origin as origin from information_schema.system_variables where variable_name = ?';
  const [row] = await server.query<{ origin: string }>(text, [name]);
  if (row?.origin !== 'SQL') await server.query(`set global ${name} = 1`);
}

/** Deletes the data and the log of a replica, which then gets all transactions of its source again. */
export async function discardData(server: Connection): Promise<void> {
  await endLockHolders(server);
  await server.query('stop slave');
  await withoutLog(server, () => dropReplicated(server));
  await server.query('reset slave all');
  // This comes last, so that an interrupted call leaves the log, by which it is repeated.
  await server.query('reset master');
}

/** Runs statements that replicas do not get, and that no foreign key holds up. */
async function withoutLog(server: Connection, work: () => Promise<void>): Promise<void> {
  await server.query('set sql_log_bin = 0, foreign_key_checks = 0');
  try {
    await work();
  } finally {
    await server.query('set sql_log_bin = 1, foreign_key_checks = 1');
  }
}

/** Leaves only what a new server has. Whatever other clients have created is in the log, too, and could not be created twice. */
async function dropReplicated(server: Connection): Promise<void> {
  await dropTriggers(server);
  const databases = await server.query<{ name: string }>('select schema_name as name from information_schema.schemata');
  for (const { name } of databases) {
    if (![...SYSTEM_DATABASES, DATABASE].includes(name)) await server.query(`drop database ${quotedName(name)}`);
  }
  await server.query(`create or replace database ${DATABASE}`);
  await server.query(`use ${DATABASE}`);
  for (const statement of SCHEMA_STATEMENTS) await server.query(statement);
  for (const { user, host, isRole } of await server.query<Account>(ACCOUNTS)) {
    if (isRole === 1) await server.query('drop role ?', [user]);
    else await server.query('drop user ?@?', [user, host]);
  }
}

/**
 * Call it before databases are dropped. If a shutdown interrupts the drop of a table, the files of its triggers can stay behind, and the
 * database can then never be dropped.
 */
async function dropTriggers(server: Connection): Promise<void> {
  for (const { databaseName, name } of await server.query<{ databaseName: string; name: string }>(TRIGGERS)) {
    await server.query(`drop trigger ${quotedName(databaseName)}.${quotedName(name)}`).catch((error: unknown) => {
      // A trigger that cannot be dropped, as when its table cannot be opened, is left to the drop of its database.
      if (!isRejected(error)) throw error;
    });
  }
}
