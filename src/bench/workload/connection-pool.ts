/** The connections of a load to one node. Each node has its own, so that a node which does not respond holds up no request to another. */
import type { LoadClient, LoadResponse } from '../../store/client/load-client.ts';
import type { Connect } from './connect.ts';

/** Sends one request on the connection that it is given. */
export type Ask = (connection: LoadClient) => Promise<LoadResponse>;

export class ConnectionPool {
  readonly #connect: Connect;
  readonly #all: LoadClient[] = [];
  readonly #idle: LoadClient[] = [];

  constructor(connect: Connect) {
    this.#connect = connect;
  }

  get inUse(): number {
    return this.#all.length - this.#idle.length;
  }

  get node(): string | undefined {
    return this.#all[0]?.node;
  }

  async open(count: number): Promise<void> {
    const added = Array.from({ length: count }, () => this.#add());
    // `send` takes the last idle connection, so the reversed order makes it begin with the first one that was added.
    this.#idle.push(...added.toReversed());
    await Promise.all(added.map((connection) => connection.open()));
  }

  /** Opens another connection if none is idle. Adds the node to the response. */
  async send(ask: Ask): Promise<LoadResponse> {
    const connection = this.#idle.pop() ?? this.#add();
    const { node } = connection;
    const response = await ask(connection);
    this.#idle.push(connection);
    return { ...response, node };
  }

  async close(): Promise<void> {
    await Promise.all(this.#all.map((connection) => connection.close()));
  }

  #add(): LoadClient {
    const connection = this.#connect();
    this.#all.push(connection);
    return connection;
  }
}
