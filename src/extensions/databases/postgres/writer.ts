/** A connection that writes to an existing PostgreSQL, one commit at a time. */

import { type Client, DatabaseError, escapeLiteral } from 'pg';
import { afterAwake } from '../../../io/suspension.ts';
import { sleep } from '../../../io/wait.ts';
import type { LoadClient, LoadResponse } from '../../../store/client/load-client.ts';
import type { Address } from '../address.ts';
import { WRITE_MS } from '../engines/client-timeouts.ts';
import { type ConnectFailure, timed } from '../existing/existing.ts';
import { backendPidOf, connectPostgres, disconnect } from './client.ts';

/** The prefix of the messages, by which consumers of a logical replication slot can recognise them. */
export const PREFIX = 'kvctl_bench';
/** How long a canceled commit may take to return. */
const RELEASE_MS = 1_000;
/** The class of errors like "too many connections". */
const INSUFFICIENT_RESOURCES = /^53/;

/** True if the connection broke or the server ends it. False for any other error that the server reports. */
export function isBroken(error: unknown): boolean {
  return !(error instanceof DatabaseError) || error.code?.startsWith('57P') === true;
}

export class PostgresWriter implements LoadClient {
  readonly #address: Address;
  readonly #level: string;
  readonly #refusal: ConnectFailure;
  /** Cancels the commit of a connection. */
  readonly #release: (pid: number) => Promise<void>;
  #client: Promise<Client> | null = null;
  #isWaiting = false;
  #warning: string | null = null;
  readonly #closing = new AbortController();
  #closed: Promise<void> | null = null;

  constructor(address: Address, level: string, refusal: ConnectFailure, release: (pid: number) => Promise<void>) {
    this.#address = address;
    this.#level = level;
    this.#refusal = refusal;
    this.#release = release;
  }

  async open(): Promise<void> {
    await this.get().catch(() => undefined);
  }

  put(_key: string, valueText: string): Promise<LoadResponse> {
    const write = `select pg_logical_emit_message(true, '${PREFIX}', ${escapeLiteral(valueText)})`;
    return timed(async () => {
      this.#warning = null;
      // The levels are set in the transaction, because a pooler may give each one another session.
      const levels = `set local client_min_messages = warning; set local synchronous_commit = ${this.#level}`;
      const isCanceled = await this.#query(`begin; ${levels}; ${write}; commit`);
      // A commit that was canceled while it waited for standbys succeeds, with a warning.
      return isCanceled || this.#warning !== null ? { error: 'quorum_not_met' } : {};
    });
  }

  get(): Promise<LoadResponse> {
    return timed(async () => {
      await this.#query('select 1');
      return {};
    });
  }

  close(): Promise<void> {
    this.#closed ??= this.#end();
    return this.#closed;
  }

  async #end(): Promise<void> {
    // The request forgets both as soon as it is aborted, but its commit goes on waiting on the server.
    const [connecting, isWaiting] = [this.#client, this.#isWaiting];
    this.#closing.abort();
    const client = await connecting?.catch(() => null);
    if (!client) return;
    if (isWaiting) await this.#release(backendPidOf(client) ?? 0).catch(() => undefined);
    await disconnect(client);
  }

  /** Returns true if the commit was canceled, because it took too long. Rejects if there is no response. */
  async #query(text: string): Promise<boolean> {
    const own = Promise.withResolvers<never>();
    const giveUp = () => own.reject(new Error('no response'));
    this.#closing.signal.throwIfAborted();
    this.#client ??= this.#connect();
    const client = await this.#client.catch((error: Error) => {
      this.#client = null;
      // Other errors can end by themselves, for example after a failover.
      if (error.cause instanceof DatabaseError && INSUFFICIENT_RESOURCES.test(error.cause.code ?? ''))
        this.#refusal.refuse(error, '; open fewer connections with --concurrency or --rate');
      throw error;
    });
    // A commit that is sent after `close` would not be canceled.
    this.#closing.signal.throwIfAborted();
    this.#isWaiting = true;
    let isLate = false;
    const end = async () => {
      isLate = true;
      // A server that does not respond does not cancel it, either.
      this.#release(backendPidOf(client) ?? 0).catch(() => undefined);
      await sleep(RELEASE_MS);
      giveUp();
    };
    const stopTimer = afterAwake(WRITE_MS, () => void end());
    this.#closing.signal.addEventListener('abort', giveUp);
    try {
      await Promise.race([client.query(text), own.promise]);
      // The cancellation may come after the response, and would then hit the next write of this connection.
      if (isLate) this.#drop(client);
      return isLate;
    } catch (error) {
      this.#drop(client);
      if (!isBroken(error)) this.#refusal.refuse(error as Error);
      throw error;
    } finally {
      stopTimer();
      this.#closing.signal.removeEventListener('abort', giveUp);
      this.#isWaiting = false;
    }
  }

  #drop(client: Client): void {
    this.#client = null;
    void disconnect(client);
  }

  async #connect(): Promise<Client> {
    const client = await connectPostgres(this.#address);
    // The class of the code does not depend on the language of the server, as the severity does.
    client.on('notice', ({ code, message }) => {
      if (code?.startsWith('01') || code?.startsWith('57')) this.#warning = message ?? '';
    });
    return client;
  }
}
