/**
 * A node that gets reads of a load. If it stops responding, its reads wait for one of a few connections, as in an application's pool,
 * because a database refuses hundreds. A read that cannot wait fails at this node, so that no other request is affected.
 */
import { type LoadResponse, MAX_OPEN_LOOP_REQUESTS, unanswered } from '../../store/client/load-client.ts';
import { type Connect, READ_TIMEOUT_MS } from './connect.ts';
import { type Ask, ConnectionPool } from './connection-pool.ts';

export const MAX_READ_CONNECTIONS = 32;
/** The most connections that are opened before the load. A read waits for no follower, so few reads are in flight. */
const MAX_OPENED_AHEAD = 10;

export class ReadNode {
  readonly #pool: ConnectionPool;
  /** Each lets a waiting read go on. */
  readonly #waiting: (() => void)[] = [];
  /** How many more reads may be sent now. */
  #free = MAX_READ_CONNECTIONS;
  #isClosed = false;

  constructor(connect: Connect) {
    this.#pool = new ConnectionPool(connect);
  }

  open(clients: number): Promise<void> {
    return this.#pool.open(Math.min(clients, MAX_OPENED_AHEAD));
  }

  /** The wait for a connection is part of the read. */
  async send(ask: Ask): Promise<LoadResponse> {
    const startMs = performance.now();
    if (this.#waiting.length >= MAX_OPEN_LOOP_REQUESTS) return this.#failure(startMs);
    if (this.#free > 0) this.#free -= 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const isTooLate = this.#isClosed || performance.now() - startMs >= READ_TIMEOUT_MS;
    const response = isTooLate ? this.#failure(startMs) : await this.#pool.send(ask);
    const next = this.#waiting.shift();
    if (next === undefined) this.#free += 1;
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
