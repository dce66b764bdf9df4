/**
 * The freeze of one leader's network. While it is frozen, the leader sends no record, and its delays stand still. Heartbeats and acks go
 * on. A scenario freezes the network after a load, so that a crash loses the writes that were on their way, however long the crash takes.
 *
 * A freeze ends with the leadership. So it never holds up an election, or what a new or restarted leader sends.
 */
import { DelayClock } from '../../lib/delay-clock.ts';
import type { Ms } from '../../lib/units.ts';

/** `afterWrites` freezes the network as soon as so many further writes have ended, which a request for a freeze could only follow. */
export type FreezeOrder = 'freeze' | 'thaw' | { readonly afterWrites: number };

export class LeaderFreeze {
  readonly clock = new DelayClock();
  /** True if the present freeze began at the end of the write that `afterWrites` has named. */
  isAtLastWrite = false;
  #lastSeq = Number.POSITIVE_INFINITY;

  /** @param headSeq the seq of the leader's newest write */
  order(order: FreezeOrder, headSeq: number, now: Ms): void {
    this.#lastSeq = typeof order === 'object' ? headSeq + order.afterWrites : Number.POSITIVE_INFINITY;
    this.clock.setFrozen(order === 'freeze', now);
    this.isAtLastWrite &&= this.clock.isFrozen;
  }

  /** Call it while no write waits, and before any record is sent. */
  beginIfDue(headSeq: number, now: Ms): void {
    if (headSeq < this.#lastSeq) return;
    this.order('freeze', headSeq, now);
    this.isAtLastWrite = true;
  }
}
