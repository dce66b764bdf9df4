/** The connections of a load to one node. Each node has its own, so that a node which does not respond holds up no request to another. */
import type { LoadClient } from '../../store/client/load-client.ts';
import type { Connect } from './connect.ts';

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

  async open(count: number): Promise<void> {
    const added = Array.from({ length: count }, () => this.#add());
    this.#idle.push(...added.toReversed());
    await Promise.all(added.map((connection) => connection.open()));
  }

  /** Returns a new connection if none is idle. */
  take(): LoadClient {
    return this.#idle.pop() ?? this.#add();
  }

  release(connection: LoadClient): void {
    this.#idle.push(connection);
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
