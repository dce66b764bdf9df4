/**
 * Connects to a PostgreSQL as `psql` does. What the URL leaves open comes from the service file, then from PGHOST, PGUSER and so
 * on, and the password also from the password file.
 *
 * The driver reads some of these variables itself, but treats `require` as `verify-full`, and never falls back to an unencrypted
 * connection.
 *
 * Sources: PostgreSQL's manual on libpq, "Connection Strings", "Environment Variables", "The Password File", "The Connection
 * Service File" and "SSL Support".
 */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { isIP } from 'node:net';
import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { Client, type ClientConfig, DatabaseError } from 'pg';
import { decodeLeniently } from '../../../lib/decode.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import { postgres } from '../../../traits/descriptors/postgres.ts';
import { type Address, ONE_HOST } from '../address.ts';
import { CONNECT_MS } from '../engines/client-timeouts.ts';
import { passwordIn } from './password-file.ts';

/** The name by which the server's administrator recognises the connections. */
export const APPLICATION_NAME = 'kvctl bench';

/** The parameters of libpq that are used here, each with its environment variable. */
const VARIABLES = {
  host: 'PGHOST',
  hostaddr: 'PGHOSTADDR',
  port: 'PGPORT',
  user: 'PGUSER',
  password: 'PGPASSWORD',
  dbname: 'PGDATABASE',
  passfile: 'PGPASSFILE',
  connect_timeout: 'PGCONNECT_TIMEOUT',
  options: 'PGOPTIONS',
  channel_binding: 'PGCHANNELBINDING',
  sslmode: 'PGSSLMODE',
  sslrootcert: 'PGSSLROOTCERT',
  sslcert: 'PGSSLCERT',
  sslkey: 'PGSSLKEY',
} as const;

type Parameters = Partial<Record<keyof typeof VARIABLES, string>>;

const MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'];
/** Where packages of PostgreSQL put the socket of a server on this machine. */
const SOCKET_DIRECTORIES = ['/var/run/postgresql', '/tmp'];
/** How long the server may take to end a connection. */
const END_MS = 1_000;
/** The server rejects this user, host or encryption by its `pg_hba.conf`. */
const NOT_AUTHORIZED = '28000';

const brokenClients = new WeakSet<Client>();

/** Returns the client, or a new one if its connection broke while it was idle, for example by `idle_session_timeout`. */
export async function reconnectIfBroken(client: Client, address: Address): Promise<Client> {
  if (!brokenClients.has(client)) return client;
  destroySocket(client);
  return connectPostgres(address);
}

/** Returns an open connection. Throws `unreachable` with the message of the server, and `usage` for invalid parameters. */
export async function connectPostgres(address: Address): Promise<Client> {
  const parameters = resolveParameters(address);
  const [first, second] = sslAttempts(parameters);
  try {
    return await open(parameters, first).catch((error: Error) => {
      const isRefused = /does not support SSL/.test(error.message) || (error instanceof DatabaseError && error.code === NOT_AUTHORIZED);
      if (second === undefined || !isRefused) throw error;
      return open(parameters, second);
    });
  } catch (error) {
    if (error instanceof KvctlError) throw error;
    throw new KvctlError('unreachable', `could not connect to ${address.shown}: ${describeConnectError(error as Error)}`, {}, error);
  }
}

/** Returns a connection to a server that kvctl started on this machine. It has yet to be opened. */
export function managedClient(port: number, password: string | (() => Promise<string>), timeoutMs: Ms): Client {
  const server = { host: '127.0.0.1', port, user: 'postgres', database: 'postgres', password };
  // The driver takes each of these from the user's environment if it is missing or empty.
  const settings = { ssl: false, sslnegotiation: 'postgres', options: ' ', replication: 'false', client_encoding: 'utf8' } as const;
  const client = new Client({ ...server, ...settings, connectionTimeoutMillis: timeoutMs });
  // The caller that waits for a response gets the error, too.
  client.on('error', () => undefined);
  return client;
}

/** Returns the backend pid that the client was given when it connected. A connection pooler gives a made-up one. */
export function backendPidOf(client: Client): number | null {
  // The driver's types do not have it.
  return (client as Client & { readonly processID: number | null }).processID;
}

/** Merges the sources of parameters. From weakest to strongest: defaults, environment, service file, URL. */
function resolveParameters({ host, port, user, password, database, options }: Address): Parameters {
  const urlParts = { host: host || null, port: port === null ? null : `${port}`, user, password, dbname: database };
  const given = { ...Object.fromEntries(Object.entries(urlParts).filter(([, value]) => value !== null)), ...Object.fromEntries(options) };
  const service = options.get('service') ?? process.env['PGSERVICE'];
  const names = Object.entries(VARIABLES);
  const environment = Object.fromEntries(
    names.flatMap(([name, variable]) => (process.env[variable] ? [[name, process.env[variable]]] : [])),
  );
  const merged: Parameters = { ...environment, ...(service === undefined ? {} : serviceParameters(service)), ...given };
  const { port: portText = `${postgres.url.defaultPort}`, user: name = userInfo().username, hostaddr, sslrootcert, sslmode } = merged;
  if (`${merged.host} ${hostaddr}`.includes(',')) throw new KvctlError('usage', ONE_HOST);
  const directory = SOCKET_DIRECTORIES.find((path) => existsSync(join(path, `.s.PGSQL.${portText}`)));
  const defaultMode = options.get('ssl') === 'true' ? 'require' : 'prefer';
  return {
    host: hostaddr ?? directory ?? 'localhost',
    port: portText,
    user: name,
    dbname: name,
    ...merged,
    sslmode: sslmode ?? (sslrootcert === 'system' ? 'verify-full' : defaultMode),
  };
}

/** Reads the section of a service from the user's file, or else from that of the machine. */
function serviceParameters(service: string): Parameters {
  const own = process.env['PGSERVICEFILE'] ?? join(homedir(), '.pg_service.conf');
  const files = [own, join(process.env['PGSYSCONFDIR'] ?? '/etc/postgresql-common', 'pg_service.conf')];
  for (const file of files) {
    const lines = (readIfThere(file) ?? '').split(/\r?\n/).map((line) => line.trim());
    const start = lines.indexOf(`[${service}]`);
    if (start === -1) continue;
    const rest = lines.slice(start + 1);
    const end = rest.findIndex((line) => line.startsWith('['));
    const section = rest.slice(0, end === -1 ? undefined : end).filter((line) => line !== '' && !line.startsWith('#'));
    return Object.fromEntries(section.map((line) => [line.slice(0, line.indexOf('=')).trim(), line.slice(line.indexOf('=') + 1).trim()]));
  }
  throw new KvctlError('usage', `there is no service ${JSON.stringify(service)} in ${files.join(' or ')}`);
}

async function open(parameters: Parameters, ssl: NonNullable<ClientConfig['ssl']>): Promise<Client> {
  const { host, hostaddr, port, user, password, dbname, options, connect_timeout: seconds, channel_binding: binding } = parameters;
  if (binding === 'require' && ssl === false) throw new KvctlError('usage', 'channel_binding=require needs an encrypted connection');
  const client = new Client({
    host: hostaddr ?? host,
    port: Number(port),
    user,
    database: dbname,
    // The driver calls this only if the server asks for a password.
    password: () => password ?? lookUpPassword(parameters),
    ssl,
    options,
    enableChannelBinding: binding === 'require',
    application_name: APPLICATION_NAME,
    connectionTimeoutMillis: Number(seconds) > 0 ? Number(seconds) * 1_000 : CONNECT_MS,
    keepAlive: true,
  } as ClientConfig);
  // The caller that waits for a response gets the error, too.
  client.on('error', () => brokenClients.add(client));
  try {
    await client.connect();
    return client;
  } catch (error) {
    // Without this, the process waits until the server closes the connection.
    destroySocket(client);
    throw error;
  }
}

/** Ends a connection, also one whose server no longer responds. Never rejects. */
export async function disconnect(client: Client): Promise<void> {
  const timer = setTimeout(() => destroySocket(client), END_MS);
  await client.end().catch(() => undefined);
  clearTimeout(timer);
}

function destroySocket(client: Client): void {
  // The driver's types do not have it.
  (client as Client & { readonly connection: { readonly stream: { destroy(): void } } }).connection.stream.destroy();
}

function describeConnectError({ message }: Error): string {
  if (/must be a (?:non-empty )?string/.test(message))
    return 'the server asks for a password: set PGPASSWORD, or add a line to ~/.pgpass, which only you may read';
  return message;
}

/** Returns how to encrypt the connection, and how to try it again if the server rejects that. */
function sslAttempts(parameters: Parameters): readonly [NonNullable<ClientConfig['ssl']>, NonNullable<ClientConfig['ssl']>?] {
  const { host = '', sslmode = '', sslrootcert } = parameters;
  if (!MODES.includes(sslmode))
    throw new KvctlError('usage', `sslmode: expected one of ${MODES.join(', ')}, got ${JSON.stringify(sslmode)}`);
  if (sslrootcert === 'system' && sslmode !== 'verify-full')
    throw new KvctlError('usage', `sslrootcert=system needs sslmode=verify-full, got ${sslmode}`);
  if (sslmode === 'disable' || host.startsWith('/')) return [false];
  const encrypted = tlsOptions(parameters, sslmode);
  if (sslmode === 'allow') return [false, encrypted];
  return sslmode === 'prefer' ? [encrypted, false] : [encrypted];
}

/** As in libpq, `require` accepts any certificate unless there is a root certificate to check it with. */
function tlsOptions({ host = '', hostaddr, sslrootcert, sslcert, sslkey }: Parameters, mode: string): ConnectionOptions {
  const fileOf = (name: string) => join(homedir(), '.postgresql', name);
  const root = sslrootcert ?? fileOf('root.crt');
  const ca = root === 'system' ? null : readIfThere(root);
  const cert = readIfThere(sslcert ?? fileOf('postgresql.crt'));
  const key = readIfThere(sslkey ?? fileOf('postgresql.key'));
  const isChecked = mode.startsWith('verify') || (mode === 'require' && ca !== null);
  if (isChecked && ca === null && root !== 'system')
    throw new KvctlError('usage', `sslmode=${mode}: expected the root certificate in ${root}; PGSSLROOTCERT names another file`);
  return {
    rejectUnauthorized: isChecked,
    // When connecting to `hostaddr`, verify the certificate against the host name.
    ...(hostaddr === undefined || isIP(host) !== 0 ? {} : { servername: host }),
    ...(ca === null ? {} : { ca }),
    ...(cert === null || key === null ? {} : { cert, key }),
    ...(mode === 'verify-full' ? {} : { checkServerIdentity: () => undefined }),
  };
}

function readIfThere(file: string): string | null {
  try {
    return decodeLeniently(readFileSync(file));
  } catch {
    return null;
  }
}

/** Returns the password of the first matching line of the password file; an empty text if none matches, or if others may read the file. */
function lookUpPassword({ host = '', port, dbname, user, passfile }: Parameters): string {
  const file = passfile ?? join(homedir(), '.pgpass');
  const text = readIfThere(file);
  if (text === null || (statSync(file).mode & 0o077) !== 0) return '';
  return passwordIn(text, [SOCKET_DIRECTORIES.includes(host) ? 'localhost' : host, port, dbname, user]);
}
