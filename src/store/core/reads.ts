/**
 * Committed reads at the leader.
 *
 * Each read is answered once, with the newest committed record of its key. A linearizable read first waits until a majority has
 * confirmed that no newer leader exists. See docs/protocol.md, "Reading".
 */
import type { Ms } from '../../lib/units.ts';
import type { Confirmations } from './confirmations.ts';
import type { Host, WriteFailure } from './message.ts';
import type { PendingWrites } from './pending-writes.ts';

interface ReadContext {
  /** `waitingWrites` is also the largest number of linearizable reads that may wait. */
  readonly limits: { readonly waitingWrites: number; readonly quorumTimeoutMs: Ms };
  readonly host: Host;
}

export class Reads {
  readonly #nodeId: string;
  readonly #limits: ReadContext['limits'];
  readonly #writes: PendingWrites;
  readonly #host: Host;
  readonly #confirmations: Confirmations;
  /** Numbers of the reads that are not responded yet. */
  readonly #waiting = new Set<number>();

  constructor(nodeId: string, confirmations: Confirmations, writes: PendingWrites, { limits, host }: ReadContext) {
    this.#nodeId = nodeId;
    this.#limits = limits;
    this.#writes = writes;
    this.#host = host;
    this.#confirmations = confirmations;
  }

  /** Returns true if the followers must be asked to confirm the leadership. */
  read(id: number, key: string, isLinearizable: boolean): boolean {
    if (isLinearizable && this.#confirmations.waiting >= this.#limits.waitingWrites) {
      this.#host.emit({ t: 'readFailed', id, result: this.#overloaded() });
      return false;
    }
    this.#waiting.add(id);
    if (!isLinearizable) {
      this.#respond(id, key);
      return false;
    }
    this.#confirmations.add((missing) => {
      if (missing === 0) this.#respond(id, key);
      else if (this.#waiting.delete(id)) this.#host.emit({ t: 'readFailed', id, result: this.#unconfirmed(missing) });
    });
    return this.#confirmations.waiting > 0;
  }

  stop(message: string): void {
    for (const id of this.#waiting) this.#host.emit({ t: 'readFailed', id, result: { ok: false, code: 'deposed', message, detail: {} } });
    this.#waiting.clear();
  }

  #respond(id: number, key: string): void {
    this.#writes.committed(key, (record) => {
      if (this.#waiting.delete(id)) this.#host.emit({ t: 'readReady', id, record });
    });
  }

  #overloaded(): WriteFailure {
    const { waiting } = this.#confirmations;
    const found = `${waiting} linearizable reads wait already for a majority to confirm that ${this.#nodeId} leads`;
    const message = `${found}: try again later, or use read=committed, which answers without asking`;
    return { ok: false, code: 'overloaded', message, detail: { waiting_reads: waiting } };
  }

  #unconfirmed(missing: number): WriteFailure {
    const expected = `expected a majority to confirm within ${Math.round(this.#limits.quorumTimeoutMs)} ms that there is no other leader`;
    const message = `${expected}, but ${missing} more would have had to answer ${this.#nodeId}: read=committed answers without asking`;
    return { ok: false, code: 'not_caught_up', message, detail: { missing } };
  }
}
