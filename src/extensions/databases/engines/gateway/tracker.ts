/**
 * The last known positions of each node (store/core/progress.ts), and the history of the primary's positions. Every observation of a server
 * updates them, and the lag of a replica is computed from them.
 */
import type { Ms } from '../../../../lib/units.ts';
import type { Progress } from '../../../../store/core/progress.ts';
import type { EngineStatus } from '../engine.ts';
import { PrimaryHistory } from './primary-history.ts';

/** `stored` is how far the node has received the log, `applied` how far it has applied it, and `contactAt` when it last responded. */
export interface NodeRecord extends Progress<number> {
  /** The number of the newest write of kvctl that the node has applied. */
  readonly head: number | null;
  /** When a replica was last connected to a primary that responded. */
  readonly linkedAt: Ms | null;
}

const UNOBSERVED: NodeRecord = { stored: null, applied: null, head: null, contactAt: null, linkedAt: null, isConnected: false };

export class Tracker {
  readonly #records = new Map<number, NodeRecord>();
  /** When the history is shortened, it keeps the times exact for the positions that this callback returns, and so the lag of each node. */
  readonly history = new PrimaryHistory(() => [...this.#records.values()].flatMap(({ applied }) => applied ?? []));

  of(node: number): NodeRecord {
    return this.#records.get(node) ?? UNOBSERVED;
  }

  /** Returns true if the primary was seen with a write beyond the node's last known position. */
  isBehind(node: number): boolean {
    const { applied } = this.of(node);
    return applied !== null && this.history.firstWriteAfter(applied) !== null;
  }

  recordObservation(node: number, { received, position, head, isStreaming }: EngineStatus, at: Ms): void {
    this.#update(node, { stored: received, applied: position, head, contactAt: at, isConnected: isStreaming });
  }

  /** The node has responded to a call that does not report its positions. */
  recordContact(node: number, at: Ms): void {
    this.#update(node, { contactAt: at });
  }

  /**
   * Records that a connected replica was in contact with the primary at the primary's last response. The caller must check that no
   * partition separates the two, because `isConnected` is only what the replica reported at its last observation.
   */
  recordContactWithPrimary(replica: number, primary: number): void {
    if (this.of(replica).isConnected) this.#update(replica, { linkedAt: this.of(primary).contactAt });
  }

  #update(node: number, change: Partial<NodeRecord>): void {
    this.#records.set(node, { ...this.of(node), ...change });
  }
}
