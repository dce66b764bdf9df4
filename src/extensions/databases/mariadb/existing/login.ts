/**
 * Connects to a MariaDB or MySQL as their own clients do. What the URL leaves open comes from the group [client] of ~/.my.cnf,
 * and the password also from MYSQL_PWD. Replicas get the same login as the primary.
 *
 * Sources: the manual of MySQL 8.4, "Connecting to the Server Using URI-Like Strings" and "Using Option Files".
 */
import { isIP } from 'node:net';
import { userInfo } from 'node:os';
import type { SslOptions } from 'mysql2';
import { KvctlError } from '../../../../lib/errors.ts';
import { mariadb } from '../../../../traits/descriptors/mariadb.ts';
import type { Address } from '../../address.ts';
import { CONNECT_MS } from '../../engines/client-timeouts.ts';
import { readNamed } from '../../existing/existing.ts';
import { Connection, hasErrno, type Target } from '../connection.ts';
import { readOptionFile } from './option-file.ts';

export interface Place {
  readonly host: string;
  readonly port: number;
}

export const DEFAULT_PORT = mariadb.url.defaultPort;
export const ACCESS_DENIED = 1045;
const MODES = ['DISABLED', 'PREFERRED', 'REQUIRED', 'VERIFY_CA', 'VERIFY_IDENTITY'];

export class Login {
  readonly primary: Place;
  readonly database: string;
  readonly #shown: string;
  readonly #socket: string | undefined;
  readonly #account: { readonly user: string; readonly password: string };
  readonly #mode: string;
  readonly #ssl: SslOptions;
  readonly #takesServerKey: boolean;
  /** Servers without encryption. They count each attempt with it as a failed connection. */
  readonly #plain = new Set<string>();

  /** Throws `usage`, and `io` for a file that cannot be read. */
  constructor({ host, port, user, password, database, options, shown }: Address) {
    if (database === null) {
      const example = 'like mysql://db1.internal/test';
      throw new KvctlError('usage', `--database: expected the name of a database in which the run may create a table, ${example}`);
    }
    const file = readOptionFile();
    const option = (name: string): string | undefined => options.get(name) ?? file.get(name);
    this.primary = { host: host || (file.get('host') ?? 'localhost'), port: port ?? portIn(file) };
    this.database = database;
    this.#shown = shown;
    const isLocal = this.primary.host === 'localhost' && port === null;
    this.#socket = isLocal ? option('socket') : options.get('socket');
    this.#account = {
      user: user ?? file.get('user') ?? userInfo().username,
      password: password ?? (file.get('password') || process.env['MYSQL_PWD']) ?? '',
    };
    this.#mode = option('ssl-mode')?.toUpperCase() ?? impliedMode(option);
    if (!MODES.includes(this.#mode)) throw new KvctlError('usage', `ssl-mode: expected one of ${MODES.join(', ')}`);
    const files = ['ca', 'cert', 'key'].flatMap((name) => {
      const path = option(`ssl-${name}`);
      return path === undefined ? [] : [[name, readNamed(`ssl-${name}`, path)]];
    });
    const checks = { rejectUnauthorized: this.#mode.startsWith('VERIFY'), verifyIdentity: this.#mode === 'VERIFY_IDENTITY' };
    this.#takesServerKey = isOn(option('get-server-public-key'));
    this.#ssl = { ...Object.fromEntries(files), ...checks };
  }

  /** Throws `unreachable`, with the error of the server as its cause. */
  async toPrimary(more: Pick<Target, 'multipleStatements'> = {}): Promise<Connection> {
    const socket = this.#socket === undefined ? {} : { place: { path: this.#socket } };
    try {
      return await this.#open(this.primary, { database: this.database, ...socket, ...more });
    } catch (error) {
      const lacksPassword = hasErrno(error, ACCESS_DENIED) && this.#account.password === '';
      const advice = lacksPassword ? ': set MYSQL_PWD, or add the password to the group [client] of ~/.my.cnf' : '';
      throw new KvctlError('unreachable', `could not connect to ${this.#shown}: ${reasonOf(error)}${advice}`, {}, error);
    }
  }

  toReplica(place: Place): Promise<Connection> {
    return this.#open(place, {});
  }

  async #open(place: Place, more: Partial<Target>): Promise<Connection> {
    const target = {
      place,
      host: place.host,
      ...this.#account,
      allowPublicKeyRetrieval: this.#takesServerKey,
      timeoutMs: CONNECT_MS,
      ...more,
    };
    if (this.#mode === 'DISABLED' || this.#plain.has(nameOf(place))) return Connection.open(target);
    // The driver would compare the certificate with the name localhost.
    if (this.#ssl.verifyIdentity && isIP(place.host) !== 0) throw new Error('ssl-mode=VERIFY_IDENTITY needs the name of the host');
    return Connection.open({ ...target, ssl: this.#ssl }).catch((error: NodeJS.ErrnoException) => {
      if (this.#mode !== 'PREFERRED' || error.code !== 'HANDSHAKE_NO_SSL_SUPPORT') throw error;
      this.#plain.add(nameOf(place));
      return Connection.open(target);
    });
  }
}

export function nameOf({ host, port }: Place): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Replaces the messages of the driver that name its own options. The error for a name with several addresses has only a code. */
export function reasonOf(error: unknown): string {
  const { message, code } = error as NodeJS.ErrnoException;
  if (/RSA public key/.test(message))
    return 'without TLS, this login needs the RSA key of the server: use TLS, or add `?get-server-public-key=1` on a network that you trust';
  const [, unknown, clear] = /unknown plugin (\w+)|using (mysql_clear_password)/.exec(message) ?? [];
  const plugin = unknown ?? clear;
  if (plugin === undefined) return message || `${code}`;
  return `kvctl does not support the authentication plugin ${plugin}: use a user with mysql_native_password or caching_sha2_password`;
}

/** A switch without a value is on. */
function isOn(value = 'off'): boolean {
  return /^(|1|on|true)$/i.test(value);
}

function portIn(file: ReadonlyMap<string, string>): number {
  const port = Number(file.get('port') ?? DEFAULT_PORT);
  if (Number.isInteger(port) && port >= 1 && port <= 65_535) return port;
  throw new KvctlError('usage', 'port in ~/.my.cnf: expected a number from 1 to 65535');
}

/** MariaDB's client has two switches instead of `ssl-mode`. */
function impliedMode(option: (name: string) => string | undefined): string {
  if (isOn(option('ssl-verify-server-cert'))) return 'VERIFY_IDENTITY';
  if (option('ssl-ca') !== undefined) return 'VERIFY_CA';
  return isOn(option('ssl')) ? 'REQUIRED' : 'PREFERRED';
}
