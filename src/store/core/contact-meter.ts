/**
 * Measures on a follower whether its leader reaches it, and how far it is behind. The protocol does not depend on it: it serves
 * `GET /ready?for=quorum` and `GET /status`.
 *
 * Under load the leader's head is always ahead of the follower. So the lag is the time that the follower needs to store everything
 * up to a head that the leader has reported.
 */
import type { Ms } from '../../lib/units.ts';
import { isNewer, type Version } from './version.ts';

/** A leader sends a request at least twice a second. After this time without one, it does not reach the follower. */
export const LEADER_SILENCE_MS: Ms = 2_000;

/**
 * Returns what a read at a follower says about its leader: undefined while they are in contact, and otherwise the time without one.
 * @param silentMs null if they have had no contact
 */
export function lostContactMs(silentMs: Ms | null): Ms | null | undefined {
  if (silentMs === null) return null;
  return silentMs < LEADER_SILENCE_MS ? undefined : Math.round(silentMs);
}

export interface ContactStatus {
  /** Time since the last request of the leader. */
  readonly silentMs: Ms;
  /** Infinity until the follower has reached a head that was reported since the contact began. */
  readonly lagMs: Ms;
}

export class ContactMeter {
  #heardAt: Ms | null = null;
  /** The head that the follower has not reached yet, and when it was reported. */
  #awaited: { readonly head: Version; readonly reportedAt: Ms } | null = null;
  /** How long it took to reach the head before. */
  #lastLagMs: Ms = Number.POSITIVE_INFINITY;

  /** Forgets the contact, because the next request comes from another leader. */
  reset(): void {
    this.#heardAt = null;
    this.#awaited = null;
    this.#lastLagMs = Number.POSITIVE_INFINITY;
  }

  /** @param watermark the durable one of this node */
  onRequest(head: Version, watermark: Version, now: Ms): void {
    if (this.#heardAt !== null && now - this.#heardAt >= LEADER_SILENCE_MS) this.reset();
    this.#heardAt = now;
    if (this.#awaited !== null) {
      if (isNewer(this.#awaited.head, watermark)) return;
      this.#lastLagMs = now - this.#awaited.reportedAt;
    }
    this.#awaited = isNewer(head, watermark) ? { head, reportedAt: now } : null;
    if (this.#awaited === null) this.#lastLagMs = 0;
  }

  /** Returns null if the leader has not sent this process a request. */
  status(now: Ms): ContactStatus | null {
    if (this.#heardAt === null) return null;
    return { silentMs: now - this.#heardAt, lagMs: Math.max(this.#lastLagMs, now - (this.#awaited?.reportedAt ?? now)) };
  }
}
