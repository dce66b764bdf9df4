/**
 * Measures how long a replica has been trying to connect to the primary without progress. `status` uses the time to tell a replica that is
 * stuck from one that is only starting. No decision of the gateway depends on it.
 */
import type { Ms } from '../../../../lib/units.ts';
import type { PrimaryPhase } from './leadership.ts';

/** The time begins again when one of these changes, so that neither a restart nor a long catch-up counts. */
interface Situation {
  /** The state of the primary, which changes with its restart and with a promotion. */
  readonly phase: PrimaryPhase;
  /** Identifies the present start of the replica's server. */
  readonly incarnation: string;
  /** How far the replica has applied the log. */
  readonly position: number;
}

export class ConnectWatch {
  readonly #waits = new Map<number, Situation & { readonly since: Ms }>();

  /** Records that the replica is still not connected. */
  recordWaiting(node: number, seen: Situation, now: Ms): void {
    const known = this.#waits.get(node);
    const isSame = known?.phase === seen.phase && known.incarnation === seen.incarnation && known.position === seen.position;
    if (!isSame) this.#waits.set(node, { ...seen, since: now });
  }

  forget(node: number): void {
    this.#waits.delete(node);
  }

  waitedMs(node: number, now: Ms): Ms {
    return now - (this.#waits.get(node)?.since ?? now);
  }
}
