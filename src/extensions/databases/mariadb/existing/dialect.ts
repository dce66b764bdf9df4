/**
 * What differs between MariaDB and MySQL: the names of statements and variables, and how a commit is found on a replica.
 *
 * Sources: the manuals of MariaDB, "Global Transaction ID", and of MySQL 8.4, "Functions Used with Global Transaction Identifiers".
 */
import { isAtLeast } from '../../../../lib/program-version.ts';
import type { Ms } from '../../../../lib/units.ts';
import { WRITE_MS } from '../../engines/client-timeouts.ts';
import type { Connection, Value } from '../connection.ts';

/** A row of `show replica status`, with the older words master and slave in its names. */
export type SqlReplicaStatus = Readonly<Record<string, string | number | null>>;

/** A commit of the primary. */
export interface CommitPosition {
  /** Changes when the binary log advances; empty if it has no commit. */
  readonly id: string;
  readonly isReceived: (status: SqlReplicaStatus) => boolean;
  /** Returns when a replica has applied the commit, with true, or when the time is over. */
  readonly untilApplied: (replica: Connection, status: SqlReplicaStatus) => Promise<boolean>;
}

export interface SqlDialect {
  readonly name: 'mariadb' | 'mysql';
  readonly listReplicas: string;
  readonly replicaStatus: string;
  readonly logStatus: string;
  /** The privileges to list the replicas, to see how far they are, and to see the state of the binary log. */
  readonly listing: string;
  readonly monitoring: string;
  readonly logMonitoring: string;
  /** Returns the last commit of a connection; in MySQL, of the server. */
  readonly markOf: (writer: Connection) => Promise<CommitPosition>;
}

const WAIT_S: Ms = WRITE_MS / 1_000;

/** @param variables of the primary */
export function dialectOf(variables: ReadonlyMap<string, string>): SqlDialect {
  const version = variables.get('version') ?? '';
  if (version.includes('MariaDB')) {
    return {
      name: 'mariadb',
      listReplicas: 'show slave hosts',
      replicaStatus: 'show all slaves status',
      logStatus: 'show master status',
      listing: 'REPLICATION MASTER ADMIN',
      monitoring: 'SLAVE MONITOR',
      logMonitoring: 'BINLOG MONITOR',
      markOf: mariadbMark,
    };
  }
  const logStatus = isAtLeast(version.replace(/-.*/, ''), '8.2') ? 'show binary log status' : 'show master status';
  const uuid = variables.get('server_uuid') ?? '';
  return {
    name: 'mysql',
    listReplicas: 'show replicas',
    replicaStatus: 'show replica status',
    logStatus,
    listing: 'REPLICATION SLAVE',
    monitoring: 'REPLICATION CLIENT',
    logMonitoring: 'REPLICATION CLIENT',
    markOf: (writer) => (variables.get('gtid_mode') === 'ON' ? mysqlMark(writer, uuid) : positionMark(writer, logStatus)),
  };
}

/** For a MariaDB with a replica that follows by file and position. It costs each write another question. */
export function withPositions(dialect: SqlDialect): SqlDialect {
  const markOf = async (writer: Connection): Promise<CommitPosition> => {
    const mark = await dialect.markOf(writer);
    const end = await writer.show(`status like 'binlog_snapshot%'`);
    const [file = '', position] = [end.get('binlog_snapshot_file'), Number(end.get('binlog_snapshot_position'))];
    return { ...mark, isReceived: (status) => mark.isReceived(status) || hasRead(status, file, position) };
  };
  return { ...dialect, markOf };
}

function hasRead(status: SqlReplicaStatus, file: string, position: number): boolean {
  const numberOf = (name: unknown): number => Number(`${name}`.split('.').at(-1));
  const filesAhead = numberOf(status['master_log_file']) - numberOf(file);
  return filesAhead > 0 || (filesAhead === 0 && Number(status['read_master_log_pos']) >= position);
}

/** Returns a row with the names that both servers had before MySQL 8.0.22, in lower case. */
export function withOldNames(row: SqlReplicaStatus): SqlReplicaStatus {
  const oldName = (name: string): string => name.toLowerCase().replace('source', 'master').replace('replica_', 'slave_');
  return Object.fromEntries(Object.entries(row).map(([name, value]) => [oldName(name), value]));
}

/** A replica that connects by file and position does not report which GTIDs it has received, only those that it has applied. */
async function mariadbMark(writer: Connection): Promise<CommitPosition> {
  const gtid = `${await resultOf(writer, '@@last_gtid')}`;
  const [domain, , number] = gtid.split('-');
  const isLater = ([own, , last]: readonly string[]): boolean => own === domain && Number(last) >= Number(number);
  const positionsOf = (status: SqlReplicaStatus): string[][] => {
    const gtids = `${status['gtid_io_pos']},${status['gtid_slave_pos']}`.split(',');
    return gtids.map((each) => each.trim().split('-'));
  };
  return {
    id: gtid,
    isReceived: (status) => positionsOf(status).some(isLater),
    untilApplied: async (replica) => (await resultOf(replica, 'master_gtid_wait(?, ?)', [gtid, WAIT_S])) === 0,
  };
}

async function mysqlMark(writer: Connection, uuid: string): Promise<CommitPosition> {
  const lastIn = (set: unknown): number => Number(new RegExp(`${uuid}(?:[:-]\\d+)*[:-](\\d+)`).exec(`${set}`)?.[1] ?? 0);
  const number = lastIn(await resultOf(writer, '@@global.gtid_executed'));
  return {
    id: number === 0 ? '' : `${number}`,
    isReceived: (status) => lastIn(status['retrieved_gtid_set']) >= number,
    untilApplied: async (replica) => (await resultOf(replica, 'wait_for_executed_gtid_set(?, ?)', [`${uuid}:${number}`, WAIT_S])) === 0,
  };
}

/** For a MySQL without GTIDs, which is the default of MySQL 8. */
async function positionMark(writer: Connection, logStatus: string): Promise<CommitPosition> {
  const [{ File: file = '', Position: position = 0 } = {}] = await writer.query<{ File?: string; Position?: number }>(logStatus);
  return {
    id: `${file}:${position}`,
    isReceived: (status) => hasRead(status, file, position),
    untilApplied: async (replica, status) => {
      const events = await resultOf(replica, 'source_pos_wait(?, ?, ?, ?)', [file, position, WAIT_S, `${status['channel_name']}`]);
      return events !== null && events !== -1;
    },
  };
}

async function resultOf(server: Connection, expression: string, values: readonly Value[] = []): Promise<unknown> {
  const [row] = await server.query<{ result: unknown }>(`select ${expression} as result`, values);
  return row?.result;
}
