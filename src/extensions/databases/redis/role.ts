/** Establishes that a Redis or Valkey is a primary in a mode that kvctl knows. */
import { KvctlError } from '../../../lib/errors.ts';
import { type Client, infoOf } from './client.ts';

export type Mode = 'standalone' | 'cluster';

interface Reported {
  readonly mode: string | undefined;
  readonly role: string | undefined;
  /** The address of the primary of a replica, if this user may read it. */
  readonly primary: string | null;
}

/**
 * Throws `not_ready` for every other server.
 *
 * @param shown the address of the server
 */
export async function requirePrimary(client: Client, shown: string): Promise<Mode> {
  const { mode, role, primary } = await reportedBy(client);
  if (mode === 'sentinel') throw await sentinelError(client, shown);
  if (role === 'slave' || role === 'replica')
    throw new KvctlError('not_ready', `${shown} is a replica${primary === null ? '' : ` of ${primary}`}: specify the primary`);
  if (mode !== 'standalone' && mode !== 'cluster')
    throw new KvctlError('not_ready', `${shown}: expected the mode standalone or cluster, got ${JSON.stringify(mode) ?? 'none'}`);
  if (role !== 'master') throw new KvctlError('not_ready', `${shown}: expected the role master, got ${JSON.stringify(role) ?? 'none'}`);
  return mode;
}

async function reportedBy(client: Client): Promise<Reported> {
  const server = await infoOf(client, 'server');
  if (server === null) return greetingOf(client);
  const replication = await infoOf(client, 'replication');
  return {
    // Valkey has used the second name since version 8.0.
    mode: server.get('redis_mode') ?? server.get('server_mode'),
    role: replication?.get('role'),
    primary: replication?.has('master_host') ? `${replication.get('master_host')}:${replication.get('master_port')}` : null,
  };
}

/** For a user who may not run INFO. HELLO needs no permission. */
async function greetingOf(client: Client): Promise<Reported> {
  const fields = await client.sendCommand<unknown[]>(['HELLO', '2']);
  return { mode: memberOf(fields, 'mode'), role: memberOf(fields, 'role'), primary: null };
}

/** A Sentinel stores no keys. It reports where the primary of each name is. */
async function sentinelError(client: Client, shown: string): Promise<KvctlError> {
  const masters = await client.sendCommand<string[][]>(['SENTINEL', 'MASTERS']).catch(() => []);
  const places = masters.map((fields) => `${memberOf(fields, 'name')} at ${memberOf(fields, 'ip')}:${memberOf(fields, 'port')}`);
  return new KvctlError('not_ready', `${shown} is a Sentinel: specify the primary${places.length === 0 ? '' : `, ${places.join(' or ')}`}`);
}

/** @param fields names and values in turn */
function memberOf(fields: readonly unknown[], name: string): string | undefined {
  const at = fields.findIndex((field, index) => index % 2 === 0 && field === name);
  return at === -1 ? undefined : String(fields[at + 1]);
}
