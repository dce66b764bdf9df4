/** Checks that a server can send its whole binary log, from which an empty replica is filled. */
import type { Connection } from './connection.ts';
import { DATABASE } from './schema.ts';

const FIRST_FILE = 'binlog.000001';
/** The first transaction of a cluster, which changes nothing. `RESET MASTER` begins with the first file again, but not with this. */
export const FIRST_STATEMENT = `create database if not exists ${DATABASE}`;
/** The other statement with which the stored log of a cluster can begin. A binary log cannot be rewritten, so it has no migration. */
const OLDER_FIRST_STATEMENT = `use \`${DATABASE}\`; alter sequence kv_seq restart with 0`;
/** More than the events that precede the first statement of a file. */
const HEADER_EVENTS = 20;

/** Whether each closed file ends with a complete event. Finding that out reads the file, and a connection lasts for one start at most. */
const checkedFiles = new WeakMap<Connection, Map<string, boolean>>();

/** Returns false if the beginning was purged or reset, or if a file has lost its end. The server may hang there instead of reporting an error. */
export async function hasWholeLog(server: Connection): Promise<boolean> {
  const files = await server.query<{ Log_name: string; File_size: number }>('show binary logs');
  if (files[0]?.Log_name !== FIRST_FILE) return false;
  const checked = checkedFiles.get(server) ?? new Map<string, boolean>();
  checkedFiles.set(server, checked);
  for (const { Log_name: name, File_size: size } of files.slice(0, -1)) {
    const key = `${name} ${size}`;
    if (!checked.has(key)) checked.set(key, await endsWithEvent(server, name, size));
    if (!checked.get(key)) return false;
  }
  return hasFirstStatement(server);
}

export async function hasFirstStatement(server: Connection): Promise<boolean> {
  const files = await server.query<{ Log_name: string }>('show binary logs');
  if (files[0]?.Log_name !== FIRST_FILE) return false;
  for (const { Log_name: name } of files) {
    const events = await server.query<{ Event_type: string; Info: string }>('show binlog events in ? limit ?', [name, HEADER_EVENTS]);
    const begin = events.findIndex(({ Event_type: type }) => type === 'Gtid');
    if (begin !== -1) return [FIRST_STATEMENT, OLDER_FIRST_STATEMENT].includes(events[begin + 1]?.Info ?? '');
  }
  return false;
}

async function endsWithEvent(server: Connection, name: string, size: number): Promise<boolean> {
  const [row] = await server.query<{ position: unknown }>('select binlog_gtid_pos(?, ?) as position', [name, size]);
  return row?.position != null;
}
