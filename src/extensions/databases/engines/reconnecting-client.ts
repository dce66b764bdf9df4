/** A connection that is opened when it is needed, and again after it broke or a call took too long. */

import { within } from '../../../io/wait.ts';
import type { Ms } from '../../../lib/units.ts';
import { WRITE_MS } from './client-timeouts.ts';

export class LateError extends Error {}

interface Options<Connection> {
  /** A connection that is open already. */
  readonly first?: Connection;
  /** Ends a connection, and rejects the calls that wait for the server. The default is its `close`. */
  readonly end?: (connection: Connection) => void;
}

export class ReconnectingClient<Connection extends { readonly isOpen: boolean; close(): unknown }> {
  readonly #open: () => Promise<Connection>;
  readonly #end: (connection: Connection) => void;
  #connection: Promise<Connection> | null;
  #isClosed = false;

  constructor(open: () => Promise<Connection>, { first, end = (connection) => connection.close() }: Options<Connection> = {}) {
    this.#open = open;
    this.#end = end;
    this.#connection = first === undefined ? null : Promise.resolve(first);
  }

  /** Throws what opening and the work throw, and `LateError`. */
  async use<T>(work: (connection: Connection) => Promise<T>, timeoutMs: Ms = WRITE_MS): Promise<T> {
    const connection = await this.#connect();
    const answer = await within(
      timeoutMs,
      work(connection).then((value) => ({ value })),
    );
    if (answer !== null) return answer.value;
    this.#end(connection);
    throw new LateError(`no response within ${timeoutMs / 1_000} s`);
  }

  /** Calls that wait for the server are rejected. */
  close(): void {
    this.#isClosed = true;
    this.#connection?.then(this.#end, () => undefined);
  }

  async #connect(): Promise<Connection> {
    const known = this.#connection;
    const connection = await known?.catch(() => null);
    if (this.#isClosed) throw new Error('the connection was closed');
    if (connection?.isOpen) return connection;
    // Another call may have begun to open one meanwhile.
    if (this.#connection === null || this.#connection === known) this.#connection = this.#open();
    return this.#connection;
  }
}
