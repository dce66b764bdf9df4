/**
 * The connections to the nodes of a database: one for each concurrent request, and one control connection per node for status
 * queries and administration, so that blocked writes do not delay these.
 */
import { SYSTEM_TIME, type Time } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';

interface ConnectionFactory<Connection> {
  /** Opens a connection to a node for one request at a time. */
  readonly openPooled: (node: number) => Promise<Connection>;
  readonly openControl: (node: number) => Promise<Connection>;
  /** Returns a text that changes when the server starts again. */
  readonly identify: (connection: Connection) => Promise<string>;
  readonly close: (connection: Connection) => void;
}

export class Connections<Connection extends { readonly isOpen: boolean }> {
  readonly #pools: readonly Pool<Connection>[];
  readonly #controls: readonly ControlConnection<Connection>[];
  readonly #identify: ConnectionFactory<Connection>['identify'];
  /** By node: its incarnation, and the connection on which that was read. While the connection is open, the server has not restarted. */
  readonly #knownIncarnations = new Map<number, { readonly connection: Connection; readonly incarnation: string }>();

  /** @param limit how many requests may wait for one node */
  constructor(
    nodes: number,
    limit: number,
    { openPooled, openControl, identify, close }: ConnectionFactory<Connection>,
    time: Time = SYSTEM_TIME,
  ) {
    this.#identify = identify;
    const indices = Array.from({ length: nodes }, (_, node) => node);
    this.#pools = indices.map((node) => new Pool(() => openPooled(node), close, limit));
    this.#controls = indices.map((node) => new ControlConnection(() => openControl(node), close, time));
  }

  /** Runs a client's read or write on a pooled connection. See `Pool.use`. */
  use<T>(node: number, work: (connection: Connection) => Promise<T>): Promise<T> {
    return (this.#pools[node] as Pool<Connection>).use(work);
  }

  /** Runs a status query or an administrative command on the node's control connection. See `ControlConnection.withControl`. */
  withControl<T>(node: number, work: (connection: Connection) => Promise<T>): Promise<T> {
    return (this.#controls[node] as ControlConnection<Connection>).withControl(work);
  }

  /** Returns the node's incarnation: a text that changes when its server starts again. It asks the server only after a lost connection. */
  async incarnationOf(node: number): Promise<string> {
    const known = this.#knownIncarnations.get(node);
    if (known?.connection.isOpen) return known.incarnation;
    return this.withControl(node, async (connection) => {
      const incarnation = await this.#identify(connection);
      this.#knownIncarnations.set(node, { connection, incarnation });
      return incarnation;
    });
  }

  /** Breaks all connections, those included that wait for a response. */
  close(): void {
    for (const pool of this.#pools) pool.close();
    for (const control of this.#controls) control.close();
  }
}

/**
 * A control connection takes no more calls while this many wait, and the oldest has waited this long. The number alone does not show that
 * the node is frozen, because parallel requests to a healthy node reach it, too.
 */
const STALLED_QUEUE: { readonly calls: number; readonly ageMs: Ms } = { calls: 50, ageMs: 2_000 };

/** Connections to one node, each used by one request at a time. */
class Pool<Connection extends { readonly isOpen: boolean }> {
  readonly #open: () => Promise<Connection>;
  readonly #close: (connection: Connection) => void;
  readonly #limit: number;
  /** The connections that wait for a response. `#busy` also counts the requests whose connection is still being opened. */
  readonly #inUse = new Set<Connection>();
  #idle: Connection[] = [];
  #busy = 0;
  #isClosed = false;

  constructor(open: () => Promise<Connection>, close: (connection: Connection) => void, limit: number) {
    this.#open = open;
    this.#close = close;
    this.#limit = limit;
  }

  /**
   * Throws `overloaded` if all connections wait for responses, and the errors of opening one. A connection that failed is not used
   * again.
   */
  async use<T>(work: (connection: Connection) => Promise<T>): Promise<T> {
    if (this.#busy >= this.#limit) {
      const message = `expected fewer than ${this.#limit} requests that wait for the engine at once: send this one again later`;
      throw new KvctlError('overloaded', message);
    }
    this.#busy += 1;
    try {
      // An idle connection is closed if its server has stopped meanwhile.
      this.#idle = this.#idle.filter(({ isOpen }) => isOpen);
      const connection = this.#idle.pop() ?? (await this.#open());
      this.#inUse.add(connection);
      try {
        if (this.#isClosed) throw new Error('the pool was closed');
        const result = await work(connection);
        this.#idle.push(connection);
        return result;
      } catch (error) {
        this.#close(connection);
        throw error;
      } finally {
        this.#inUse.delete(connection);
      }
    } finally {
      this.#busy -= 1;
    }
  }

  /** Breaks all connections, those included that wait for a response. */
  close(): void {
    this.#isClosed = true;
    for (const connection of [...this.#idle, ...this.#inUse]) this.#close(connection);
    this.#idle = [];
  }
}

/** One connection to a node for status queries and administration, which no write ever occupies. It is opened again after it broke. */
class ControlConnection<Connection extends { readonly isOpen: boolean }> {
  readonly #open: () => Promise<Connection>;
  readonly #close: (connection: Connection) => void;
  readonly #time: Time;
  #connection: Promise<Connection> | null = null;
  /** When each unfinished call was made, the oldest first. They run one at a time, each after `#last` has settled. */
  readonly #queuedAtMs: Ms[] = [];
  #last: Promise<unknown> = Promise.resolve();

  constructor(open: () => Promise<Connection>, close: (connection: Connection) => void, time: Time) {
    this.#open = open;
    this.#close = close;
    this.#time = time;
  }

  /** Rejects with what the connection fails with, and at once if its queue is stalled. */
  async withControl<T>(work: (connection: Connection) => Promise<T>): Promise<T> {
    const nowMs = this.#time.now();
    const ageMs = nowMs - (this.#queuedAtMs[0] ?? nowMs);
    if (this.#queuedAtMs.length >= STALLED_QUEUE.calls && ageMs >= STALLED_QUEUE.ageMs) throw new Error('no answer in time');
    this.#queuedAtMs.push(nowMs);
    const result = this.#last.then(() => this.#runNow(work));
    this.#last = result.catch(() => undefined);
    try {
      return await result;
    } finally {
      this.#queuedAtMs.shift();
    }
  }

  async #runNow<T>(work: (connection: Connection) => Promise<T>): Promise<T> {
    if ((await this.#connection)?.isOpen === false) this.close();
    this.#connection ??= this.#open();
    const connection = this.#connection;
    try {
      return await work(await connection);
    } catch (error) {
      // A connection that failed is not used again. If `close` was called during the work, it is closed already.
      if (this.#connection === connection) this.close();
      throw error;
    }
  }

  close(): void {
    this.#connection?.then(this.#close, () => undefined);
    this.#connection = null;
  }
}
