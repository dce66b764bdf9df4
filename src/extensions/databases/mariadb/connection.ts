/**
 * A connection to MariaDB or MySQL. Its errors never have the text of a statement, which may contain a password or a value, and
 * every call settles when the connection ends.
 */

import { once } from 'node:events';
import { connect, type NetConnectOpts, type Socket } from 'node:net';
import { type ConnectionOptions, createConnection, type Connection as Driver, type PrepareStatementInfo } from 'mysql2';
import { afterAwake } from '../../../io/suspension.ts';
import type { Ms } from '../../../lib/units.ts';

export interface Target extends Pick<ConnectionOptions, 'user' | 'password' | 'database' | 'ssl' | 'host' | 'multipleStatements'> {
  /** True if the password may be encrypted with a key that the server sends, which a third party on the network could replace. */
  readonly allowPublicKeyRetrieval?: boolean;
  readonly place: NetConnectOpts;
  readonly timeoutMs: Ms;
  /** Is called before anything is sent, and throws to prevent that. */
  readonly onConnected?: () => void;
}

export type Value = string | number | Buffer | null;

/** An error that the server has reported. */
export class ServerError extends Error {
  readonly errno: number;

  constructor(message: string, errno: number) {
    super(message);
    this.errno = errno;
  }
}

/** Errors by which the server ends a connection or a statement, which may have committed: shutdown, interrupted, killed. */
const ENDED = [1053, 1317, 1927];
/** Of the server, of this user, and of this user's account. */
export const TOO_MANY_CONNECTIONS = [1040, 1203, 1226];

/** True if the server has answered that it did not execute the statement. */
export function isRejected(error: unknown): error is ServerError {
  return error instanceof ServerError && !ENDED.includes(error.errno);
}

export function hasErrno(error: unknown, ...numbers: readonly number[]): error is ServerError {
  return error instanceof ServerError && numbers.includes(error.errno);
}

export function quotedName(name: string): string {
  return `\`${name.replaceAll('`', '``')}\``;
}

type Done = (error: Error | null, rows?: unknown) => void;

export class Connection {
  isOpen = true;
  readonly #socket: Socket;
  readonly #driver: Driver;
  readonly #waiting = new Set<Done>();
  /** By their texts. The driver's `execute` has a cache of its own, which its `prepare` does not fill. */
  readonly #statements = new Map<string, PrepareStatementInfo>();

  private constructor(socket: Socket, options: ConnectionOptions) {
    this.#socket = socket;
    // A server could ask for any file of this machine as the data of a statement.
    this.#driver = createConnection({ ...options, stream: socket, connectTimeout: 0, charset: 'utf8mb4', flags: ['-LOCAL_FILES'] });
    this.#driver.on('error', (error: Error) => this.#fail(error));
    socket.once('close', () => this.#fail(new Error('the server closed the connection')));
  }

  static async open({ place, timeoutMs, onConnected, ...options }: Target): Promise<Connection> {
    const socket = connect(place).setNoDelay(true).setKeepAlive(true);
    socket.on('error', () => undefined);
    const stopTimer = afterAwake(timeoutMs, () => socket.destroy(new Error(`no response within ${timeoutMs} ms`)));
    try {
      await once(socket, 'connect');
      onConnected?.();
      // The driver treats a connection with `socketPath` as secure, as the server does.
      const connection = new Connection(socket, 'path' in place ? { ...options, socketPath: place.path } : options);
      await connection.#call((done) => connection.#driver.connect(done));
      return connection;
    } catch (error) {
      socket.destroy();
      throw error;
    } finally {
      stopTimer();
    }
  }

  /** Runs a statement of kvctl's own, in which each `?` stands for a number or a name. */
  query<Row>(text: string, values: readonly Value[] = []): Promise<Row[]> {
    return this.#call((done) => this.#driver.query(text, [...values], done));
  }

  /** Runs a prepared statement, so the values are never read as SQL, whatever the `sql_mode` of the server is. */
  async execute<Row>(text: string, values: readonly Value[]): Promise<Row[]> {
    const statement = this.#statements.get(text) ?? (await this.#prepare(text));
    return this.#call((done) => statement.execute([...values], done));
  }

  /** Prepares a statement, so that its first `execute` needs no further round trip. */
  async prepare(text: string): Promise<void> {
    if (!this.#statements.has(text)) await this.#prepare(text);
  }

  async #prepare(text: string): Promise<PrepareStatementInfo> {
    const statement = await this.#call<PrepareStatementInfo>((done) => this.#driver.prepare(text, done));
    this.#statements.set(text, statement);
    return statement;
  }

  /** Returns the variables or counters that a `show` statement lists, by their names in lower case. */
  async show(what: string): Promise<ReadonlyMap<string, string>> {
    const rows = await this.query<{ Variable_name: string; Value: string }>(`show ${what}`);
    return new Map(rows.map((row) => [row.Variable_name.toLowerCase(), row.Value]));
  }

  /** Does not wait for the server. An idle connection says goodbye, because the server logs all others as aborted. */
  close(): void {
    if (this.isOpen && this.#waiting.size === 0) this.#driver.end(() => undefined);
    this.#fail(new Error('the connection was closed'));
  }

  #call<T>(send: (done: Done) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      if (!this.isOpen) throw new Error('the connection is closed');
      const done: Done = (error, rows) => {
        this.#waiting.delete(done);
        if (error) reject(withoutStatement(error));
        else resolve(rows as T);
      };
      this.#waiting.add(done);
      send(done);
    });
  }

  #fail(error: Error): void {
    this.isOpen = false;
    for (const done of this.#waiting) done(error);
    // An encrypted connection sends its goodbye in the next turn.
    setImmediate(() => this.#socket.destroy());
  }
}

function withoutStatement(error: Error): Error {
  const { message, code, errno = 0, sqlState } = error as NodeJS.ErrnoException & { readonly sqlState?: string };
  return sqlState === undefined ? Object.assign(new Error(message), { code }) : new ServerError(message, errno);
}
