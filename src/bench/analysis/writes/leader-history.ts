/**
 * What has happened to the leader of one cluster, and what that means for a write. Each query is a bisection.
 *
 * The `at_ms` of an event is when it was done, and `beginningOf` returns when it began. A `takeover` is an automatic failover.
 */
import { hasEffect, leavesDown } from '../../../cluster/model/action.ts';
import { countBefore } from '../../../lib/bisection.ts';
import type { Ms } from '../../../lib/units.ts';
import { beginningOf } from '../event-times.ts';
import type { RunEvent } from '../schemas/result-schema.ts';
import type { LedgerWrite, StepTally } from './entry.ts';

export interface LeaderChange {
  readonly event: RunEvent;
  /** The leader afterwards; null if it is down. */
  readonly leader: string | null;
  readonly step: StepTally;
}

export class LeaderHistory {
  /** The leader was killed, restarted or replaced. */
  readonly changes: LeaderChange[] = [];
  /** The restarts and replacements of the leader. Only after one of these can a cluster continue without a write that it had. */
  readonly successions: LeaderChange[] = [];
  readonly #restarts: RunEvent[] = [];
  readonly #changesToQuorum0: RunEvent[] = [];
  #lastForcedMs: Ms = Number.NEGATIVE_INFINITY;
  /** When the last change was done. */
  changedMs: Ms = Number.NEGATIVE_INFINITY;
  leader: string;

  constructor(leader: string) {
    this.leader = leader;
  }

  /** Takes the events in the order of their beginnings. Returns true for a change of the leader. */
  add(event: RunEvent, step: StepTally): boolean {
    const { nodes, at_ms: doneMs } = event;
    if (event.quorum === 0) this.#changesToQuorum0.push(event);
    if (event.is_forced) this.#lastForcedMs = Math.max(this.#lastForcedMs, doneMs);
    const replacesLeader = hasEffect(event, 'promotes');
    const stopsLeader = hasEffect(event, 'stops') && nodes.includes(this.leader);
    if (!replacesLeader && !stopsLeader) return false;
    if (replacesLeader) this.leader = nodes[0] ?? this.leader;
    const change = { event, leader: leavesDown(event) ? null : this.leader, step };
    this.changes.push(change);
    if (!leavesDown(event)) this.successions.push(change);
    if (hasEffect(event, 'starts')) this.#restarts.push(event);
    this.changedMs = Math.max(this.changedMs, doneMs);
    return true;
  }

  /** Returns the first restart of the leader that was not done before this time. */
  restartSince(atMs: Ms): RunEvent | undefined {
    return firstDoneSince(this.#restarts, atMs);
  }

  /** Returns the last restart of the leader that had begun by this time. */
  restartBefore(atMs: Ms): RunEvent | undefined {
    return this.#restarts[countBefore(this.#restarts, (event) => beginningOf(event) > atMs) - 1];
  }

  /**
   * Returns true if the store has promised to keep the write from `fromMs` to `toMs`. There is no such promise if:
   * - the write waited for no follower;
   * - a promotion was forced at `fromMs` or later;
   * - a leader acknowledged the write while a forced promotion was replacing it, or had replaced it;
   * - the quorum was lowered to 0 in that period.
   */
  isProtected(write: LedgerWrite, fromMs: Ms, toMs: Ms = Number.POSITIVE_INFINITY): boolean {
    if (write.quorum === 'none' || this.#lastForcedMs >= fromMs) return false;
    const threat = threatTo(write, this.successions);
    if (threat?.event.is_forced && beginningOf(threat.event) <= write.acknowledgedMs) return false;
    const lowering = firstDoneSince(this.#changesToQuorum0, fromMs);
    return lowering === undefined || beginningOf(lowering) > toMs;
  }
}

/** Returns the first of the changes that could have lost the write. The old leader may acknowledge writes after a change has begun. */
export function threatTo({ acknowledgedMs, node }: LedgerWrite, changes: readonly LeaderChange[]): LeaderChange | undefined {
  const next = countBefore(changes, ({ event }) => beginningOf(event) > acknowledgedMs);
  const previous = changes[next - 1];
  if (previous === undefined) return changes[next];
  // The previous change began before the acknowledgement, but can still lose the write in two cases. A replaced leader may have
  // acknowledged it. Or the change is a restart that was not done yet: the leader stays the same node, so only the time can show that.
  const isFromOtherLeader = node !== previous.leader;
  const isDuringRestart = hasEffect(previous.event, 'starts') && previous.event.at_ms > acknowledgedMs;
  return isFromOtherLeader || isDuringRestart ? previous : changes[next];
}

function firstDoneSince(events: readonly RunEvent[], atMs: Ms): RunEvent | undefined {
  return events[countBefore(events, (event) => event.at_ms >= atMs)];
}
