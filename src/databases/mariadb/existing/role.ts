/**
 * Establishes that a MariaDB or MySQL is a primary with ordinary replication. `read_only` does not tell: it is OFF by default on
 * replicas, too, and a write to a replica can stop its replication.
 */
import { KvctlError } from '../../../lib/errors.ts';
import { list, visible } from '../../../lib/text.ts';
import { hasErrno } from '../connection.ts';
import { type SqlReplicaStatus, withOldNames } from './dialect.ts';
import { NO_PRIVILEGE, type Primary } from './find-replicas.ts';

export const ROLE_VARIABLES = ['read_only', 'wsrep_on', 'group_replication_group_name'];

/**
 * Throws `not_ready` if the server is not such a primary.
 *
 * @param shown the address of the server
 * @returns why the role is unknown; null if the server is a primary
 */
export async function requirePrimary(server: Primary, variables: ReadonlyMap<string, string>, shown: string): Promise<string | null> {
  const group = groupOf(variables);
  if (group !== null) throw new KvctlError('not_ready', `${shown} belongs to ${group}, which kvctl cannot measure`);
  const channels = await server.connection.query<SqlReplicaStatus>(server.dialect.replicaStatus).catch((error: unknown) => {
    if (hasErrno(error, NO_PRIVILEGE)) return null;
    throw error;
  });
  if (channels !== null && channels.length > 0) throw replicaError(channels.map(withOldNames), shown);
  if (variables.get('read_only') !== 'OFF') throw new KvctlError('not_ready', `${shown} is read-only: specify the primary`);
  if (channels !== null) return null;
  return `This user may not see whether the server is a replica. Run \`GRANT ${server.dialect.monitoring} ON *.* TO ${server.account}\`.`;
}

function groupOf(variables: ReadonlyMap<string, string>): string | null {
  if (variables.get('wsrep_on') === 'ON') return 'a Galera cluster';
  return variables.get('group_replication_group_name') ? 'a replication group (Group Replication)' : null;
}

/** A stopped channel counts, because it can be started again. */
function replicaError(channels: readonly SqlReplicaStatus[], shown: string): KvctlError {
  const sources = list(channels.map((channel) => visible(`${channel['master_host']}:${channel['master_port']}`)));
  const isStopped = channels.every((channel) => channel['slave_io_running'] === 'No' && channel['slave_sql_running'] === 'No');
  const hint = isStopped ? '. Its replication is stopped. If it was promoted, `RESET REPLICA ALL` removes the configuration' : '';
  return new KvctlError('not_ready', `${shown} is a replica of ${sources}: specify the primary${hint}`);
}
