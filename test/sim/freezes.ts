/** Judges the freezes of leaders' networks from outside: by the orders that a leader has taken, and by what it sends. */
import type { Input, PeerRequest } from '../../src/store/core/message.ts';
import type { Goals } from './goals.ts';
import type { SimNode } from './sim-node.ts';
import { must } from './violation.ts';

export class Freezes {
  readonly #goals: Goals;
  /** The epoch in which each node was frozen. */
  readonly #frozenIn = new Map<SimNode, number>();

  constructor(goals: Goals) {
    this.#goals = goals;
  }

  ordered(node: SimNode, { order }: Extract<Input, { t: 'freeze' }>): void {
    if (order === 'freeze' && node.replica.phase === 'open') this.#frozenIn.set(node, node.replica.epoch);
    else if (order !== 'freeze') this.#frozenIn.delete(node);
  }

  sends(node: SimNode, message: PeerRequest): void {
    if ((message.t !== 'replicate' && message.t !== 'install') || message.epoch !== this.#frozenIn.get(node)) return;
    const carriesRows = message.t === 'install' || message.records.length > 0 || message.page !== null;
    must(!carriesRows, 'frozen', () => `${node.id} sends rows while its network is frozen`);
    this.#goals.reach('a frozen leader sent a heartbeat');
  }
}
