/**
 * A node that gets reads of a load. It has at most `MAX_READ_CONNECTIONS`, as the pool of an application does, because a database refuses
 * hundreds of connections. If the node stops responding, further reads wait for a free connection. A read fails as `unreachable` if too
 * many reads are waiting already, or if it has waited too long. Requests to other nodes are not affected.
 */
import { type LoadResponse, MAX_OPEN_LOOP_REQUESTS, unanswered } from '../../store/client/load-client.ts';
import { type Connect, READ_TIMEOUT_MS } from './connect.ts';
import { type Ask, ConnectionPool } from './connection-pool.ts';

export const MAX_READ_CONNECTIONS = 32;
/** The most connections that are opened before the load. A read waits for no follower, so few reads are in flight. */
const MAX_OPENED_AHEAD = 10;

export class ReadNode {
  readonly #pool: ConnectionPool;
  /** The reads that wait for a connection, oldest first. Calling an entry resumes its read. */
  readonly #waiting: (() => void)[] = [];
  /** How many more reads may be sent now. */
  #freeConnections = MAX_READ_CONNECTIONS;
  #isClosed = false;

  constructor(connect: Connect) {
    this.#pool = new ConnectionPool(connect);
  }

  open(clients: number): Promise<void> {
    return this.#pool.open(Math.min(clients, MAX_OPENED_AHEAD));
  }

  /** Sends a read as soon as a connection is free. Its latency includes that wait. */
  async send(ask: Ask): Promise<LoadResponse> {
    const startMs = performance.now();
    if (this.#waiting.length >= MAX_OPEN_LOOP_REQUESTS) return this.#failure(startMs);
    if (this.#freeConnections > 0) this.#freeConnections -= 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const isTooLate = this.#isClosed || performance.now() - startMs >= READ_TIMEOUT_MS;
    const response = isTooLate ? this.#failure(startMs) : await this.#pool.send(ask);
    // The connection goes straight to the oldest waiting read, if there is one.
    const next = this.#waiting.shift();
    if (next === undefined) this.#freeConnections += 1;
    else next();
    return { ...response, startMs };
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#pool.close();
  }

  #failure(startMs: number): LoadResponse {
    return { ...unanswered(startMs, 'unreachable'), node: this.#pool.node };
  }
}
