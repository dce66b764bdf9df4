/**
 * Holds and releases the thread that applies the log of a replica. `stop slave` waits for the transaction that is being applied, which
 * a client's lock can block for any time. So it runs on a connection of its own.
 */

import { within } from '../../../io/wait.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Connection } from './connection.ts';
import { blockingSessions } from './locks.ts';
import { applierStateOf } from './roles.ts';

/** See `blockingSessions`. */
const POLL_MS: Ms = 120;
const START = 'start slave sql_thread';

export class Applier {
  readonly #connect: () => Promise<Connection>;
  /** It stays open, because each catch-up ends with a stop. */
  #helper: Connection | null = null;
  #isHeld = false;
  #isStopping = false;

  /** @param connect opens a connection of the administrator */
  constructor(connect: () => Promise<Connection>) {
    this.#connect = connect;
  }

  /** True if kvctl is the reason why the thread may not run. */
  get isHeld(): boolean {
    return this.#isHeld || this.#isStopping;
  }

  /** A blocked thread counts as held, because it stops after the transactions that it has begun. */
  async setHeld(server: Connection, isHeld: boolean): Promise<void> {
    this.#isHeld = isHeld;
    if (this.#isStopping) return;
    const state = await applierStateOf(server);
    if (!isHeld && state === 'stopped') await server.query(START);
    if (!isHeld || state !== 'running') return;
    if (!this.#helper?.isOpen) this.#helper = await this.#connect();
    const stopped = this.#stop(this.#helper);
    while ((await within(POLL_MS, stopped)) === null) if ((await blockingSessions(server)).length > 0) return;
  }

  close(): void {
    this.#helper?.close();
  }

  async #stop(helper: Connection): Promise<void> {
    this.#isStopping = true;
    try {
      do {
        await helper.query('stop slave sql_thread');
        if (this.#isHeld) return;
        await helper.query(START);
      } while (this.#isHeld);
    } finally {
      this.#isStopping = false;
    }
  }
}
