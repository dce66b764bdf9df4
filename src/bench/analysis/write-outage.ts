/**
 * Finds the times without a successful write, in which clients were kept from writing, for example because the leader had died.
 *
 * A time counts only while a write is due or waiting. An open loop of one write per second is idle between its writes, and that second
 * does not count. In a closed loop, a client always waits, so all the time between two successes counts.
 *
 * Such a time is a `Gap`. Every load has short gaps between its successes. Only a gap in which writes failed or stalled is reported as an
 * outage.
 */

import type { Ms } from '../../lib/units.ts';
import { latencyOf, type Sample } from '../../store/client/sample.ts';
import { summarise } from '../stats/statistics.ts';
import { partAt } from './boundary.ts';
import type { Outage, Phase, Row } from './schemas/result-schema.ts';

/** The time until the next success. Its times count from the beginning of the load. */
interface Gap {
  readonly fromMs: Ms;
  readonly ms: Ms;
  /** The write that ended the gap; undefined if the load ended first. */
  readonly success: Sample | undefined;
  /**
   * True if the cluster refused writes during the gap: a write that was due in the gap failed, and the write that ends the gap was not
   * already waiting when the gap began. For a gap from 100 to 900 ms, in which a write was due at 200 ms and failed:
   * - True if the write that succeeds at 900 ms was due at 850 ms.
   * - False if that write was due at 50 ms. The cluster was working on it during the whole gap, so it did not refuse all writes.
   */
  readonly isFailing: boolean;
  /** Of the writes that succeeded before the gap, the latest time at which one was due. The cluster still worked at that time. */
  readonly lastServedDueMs: Ms;
}

/** Writes have stalled once an acknowledgement is overdue by this time. */
export const STALL_MS: Ms = 500;

/**
 * Returns the longest gap; null if no write succeeded, because the gap is then only as long as the load happened to be.
 * @param writes the measured writes, in any order
 * @param actionsMs when the planned actions were due
 */
export function longestGap(writes: readonly Sample[], actionsMs: readonly Ms[] = []): NonNullable<Row['gap']> | null {
  if (!writes.some(({ ok }) => ok)) return null;
  let longest = { ms: 0, at_ms: 0, is_over: true };
  for (const gap of gapsOf(writes)) {
    const isOver = gap.success !== undefined;
    if (!isOver && isAfterRecovery(gap, writes, actionsMs)) continue;
    if (gap.ms > longest.ms) longest = { ms: gap.ms, at_ms: gap.fromMs, is_over: isOver };
  }
  return longest;
}

/**
 * Returns true for a gap at the end of a load that is no outage: a write that was due after all failed writes and all actions has
 * succeeded, so the cluster has recovered. The load then only waits for earlier writes to time out.
 */
function isAfterRecovery({ fromMs, ms, lastServedDueMs }: Gap, writes: readonly Sample[], actionsMs: readonly Ms[]): boolean {
  const hasLaterAction = actionsMs.some((atMs) => atMs >= lastServedDueMs && atMs <= fromMs + ms);
  return !hasLaterAction && writes.every(({ ok, intendedMs }) => ok || intendedMs < lastServedDueMs);
}

/** Returns the gaps in which writes failed, and the gaps with an event in which writes stalled, as when they wait for a paused node. */
export function outagesOf(writes: readonly Sample[], phases: readonly Phase[]): Outage[] {
  const startsMs = phases.map((phase) => phase.from_ms);
  const medianMs = summarise(writes.filter(({ ok }) => ok).map(latencyOf))?.median ?? 0;
  const outages: Outage[] = [];
  for (const gap of gapsOf(writes)) {
    // Every phase except the first begins with events: actions, or a change of the leader.
    const phasesWithEvent = phases.slice(1).filter((phase) => isEventOf(gap, phase));
    const stalledAtMs = phasesWithEvent.length === 0 ? null : stallTimeMs(gap, writes, medianMs);
    if (!gap.isFailing && stalledAtMs === null) continue;
    // An outage begins in the phase of its first event, unless writes had stalled before that event.
    // An outage without events begins in the phase in which its gap begins.
    const firstEventMs = phasesWithEvent[0]?.from_ms ?? gap.fromMs;
    const beganMs = stalledAtMs === null ? firstEventMs : Math.min(firstEventMs, stalledAtMs);
    outages.push({
      from_ms: gap.fromMs,
      ms: gap.ms,
      began_in: partAt(startsMs, beganMs),
      ended_in: gap.success === undefined ? null : partAt(startsMs, gap.success.endMs),
      events: phasesWithEvent.flatMap((phase) => phase.events),
    });
  }
  return longestPerPhases(outages);
}

/**
 * Returns true if the events that begin this phase belong to the gap. They can precede the gap: after a kill at 2,000 ms, a write that was
 * in flight may still succeed at 2,010 ms, and only then does the gap begin. They do not belong to it if a write that was due after them
 * has succeeded before the gap.
 *
 * `from_ms` and `done_ms` are when the events of the phase began, and when they had taken effect.
 */
function isEventOf({ fromMs, ms, lastServedDueMs }: Gap, phase: Phase): boolean {
  return phase.done_ms >= lastServedDueMs && phase.from_ms <= fromMs + ms;
}

/**
 * Returns when the first response was overdue by `STALL_MS` within the gap; null if the gap ended before that. A write is expected to take
 * its simulated delay (`floorMs`), or `medianMs` if that delay is unknown.
 */
function stallTimeMs({ fromMs, ms }: Gap, writes: readonly Sample[], medianMs: Ms): Ms | null {
  if (ms < STALL_MS) return null;
  const unanswered = writes.filter(({ endMs }) => endMs > fromMs);
  const expectedMs = unanswered.map(({ intendedMs, floorMs }) => intendedMs + (floorMs ?? medianMs));
  const firstExpectedMs = expectedMs.reduce((first, atMs) => Math.min(first, atMs));
  const stalledAtMs = Math.max(fromMs, firstExpectedMs) + STALL_MS;
  return stalledAtMs <= fromMs + ms ? stalledAtMs : null;
}

/** If failures alternate with successes, a phase has hundreds of outages. The longest one stands for them. */
function longestPerPhases(outages: readonly Outage[]): Outage[] {
  const byPhases = Map.groupBy(outages, (outage) => `${outage.began_in} ${outage.ended_in}`);
  return [...byPhases.values()].map((alike) => alike.reduce((longest, outage) => (outage.ms > longest.ms ? outage : longest)));
}

/**
 * Returns all gaps in their order. A gap begins when the load begins, or with a success; but if no write waits for its response then,
 * only when the next one is due. It ends with the next success, or with the last response to a write.
 */
function* gapsOf(writes: readonly Sample[]): Generator<Gap> {
  const byDue = writes.toSorted((a, b) => a.intendedMs - b.intendedMs);
  const byResponse = writes.toSorted((a, b) => a.endMs - b.endMs);
  let oldestWaiting = 0;
  let fromMs = byDue[0]?.intendedMs ?? 0;
  let hasFailure = false;
  let lastServedDueMs = 0;
  for (const write of byResponse) {
    if (!write.ok) {
      // A write that was due before the gap says nothing about this time.
      hasFailure ||= write.intendedMs >= fromMs;
      continue;
    }
    const wasDueBeforeGap = write.intendedMs < fromMs;
    yield { fromMs, ms: write.endMs - fromMs, success: write, isFailing: hasFailure && !wasDueBeforeGap, lastServedDueMs };
    // Skip to the oldest write that has no response yet. If every write has its response, there is no further gap.
    while (oldestWaiting < byDue.length && (byDue[oldestWaiting] as Sample).endMs <= write.endMs) oldestWaiting++;
    const nextWaiting = byDue[oldestWaiting];
    if (nextWaiting === undefined) return;
    fromMs = Math.max(write.endMs, nextWaiting.intendedMs);
    hasFailure = false;
    lastServedDueMs = Math.max(lastServedDueMs, write.intendedMs);
  }
  // The load has ended with failed writes, so no success ends its last gap.
  const last = byResponse.at(-1);
  if (last !== undefined) yield { fromMs, ms: last.endMs - fromMs, success: undefined, isFailing: hasFailure, lastServedDueMs };
}
