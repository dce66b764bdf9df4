/**
 * Establishes that a MariaDB or MySQL is a primary with ordinary replication. `read_only` does not tell: it is OFF by default on
 * replicas, too, and a write to a replica can stop its replication.
 */
import { KvctlError } from '../../../../lib/errors.ts';
import { list, visible } from '../../../../lib/text.ts';
import { hasErrno } from '../connection.ts';
import { type SqlReplicaStatus, withOldNames } from './dialect.ts';
import { type FoundReplicas, NO_PRIVILEGE, type Primary } from './find-replicas.ts';

export const ROLE_VARIABLES = ['read_only', 'wsrep_on', 'group_replication_group_name'];

/**
 * Throws `not_ready` if the server is read-only or belongs to a group.
 *
 * @param shown the address of the server
 * @returns one row for each source that it follows; null if this user may not see them
 */
export async function requireWritableServer(
  server: Primary,
  variables: ReadonlyMap<string, string>,
  shown: string,
): Promise<readonly SqlReplicaStatus[] | null> {
  const group = groupOf(variables);
  if (group !== null) throw new KvctlError('not_ready', `${shown} belongs to ${group}, which kvctl cannot measure`);
  const rows = await server.connection.query<SqlReplicaStatus>(server.dialect.replicaStatus).catch((error: unknown) => {
    if (hasErrno(error, NO_PRIVILEGE)) return null;
    throw error;
  });
  const channels = rows?.map(withOldNames) ?? null;
  if (variables.get('read_only') === 'OFF') return channels;
  throw channels?.length ? replicaError(channels, shown) : new KvctlError('not_ready', `${shown} is read-only: specify the primary`);
}

/** Returns null if the writable server is a primary: it follows no server, or only read-only ones that follow it in turn. */
export function roleError(channels: readonly SqlReplicaStatus[], { replicas, remarks }: FoundReplicas, shown: string): KvctlError | null {
  const partners = channels.flatMap((channel) => replicas.filter(({ serverId }) => serverId === `${channel['master_server_id']}`));
  if (partners.length < channels.length)
    return replicaError(channels, shown, remarks[0] === undefined ? '' : `. Whether the two follow each other is unknown (${remarks[0]})`);
  const writable = partners.find(({ isReadOnly }) => !isReadOnly);
  if (writable === undefined) return null;
  const cause = `${shown} and ${visible(writable.name)} follow each other, and both take writes`;
  return new KvctlError('not_ready', `${cause}: kvctl measures such a pair only if the other server has read_only = ON`);
}

export function unknownRoleText({ dialect, account }: Primary): string {
  return `This user may not see whether the server is a replica. Run \`GRANT ${dialect.monitoring} ON *.* TO ${account}\`.`;
}

function groupOf(variables: ReadonlyMap<string, string>): string | null {
  if (variables.get('wsrep_on') === 'ON') return 'a Galera cluster';
  return variables.get('group_replication_group_name') ? 'a replication group (Group Replication)' : null;
}

/** A stopped channel counts, because it can be started again. */
function replicaError(channels: readonly SqlReplicaStatus[], shown: string, doubt = ''): KvctlError {
  const sources = list(channels.map((channel) => visible(`${channel['master_host']}:${channel['master_port']}`)));
  const isStopped = channels.every((channel) => channel['slave_io_running'] === 'No' && channel['slave_sql_running'] === 'No');
  const hint = isStopped ? '. Its replication is stopped. If it was promoted, `RESET REPLICA ALL` removes the configuration' : doubt;
  return new KvctlError('not_ready', `${shown} is a replica of ${sources}: specify the primary${hint}`);
}
