/**
 * Finds the times without a successful write, in which clients were kept from writing, for example because the leader had died.
 *
 * Only time in which a write was wanted counts, from the moment when it was due. So an open loop of one write per second has no gap of a
 * second while all is well, and in a closed loop, where a client always waits, it is the longest time between two successes.
 */

import type { Ms } from '../../lib/units.ts';
import type { Sample } from '../../store/client/sample.ts';
import type { Outage, Phase, QuorumResult } from './result-schema.ts';

/** The time until the next success. Its times count from the beginning of the load. */
interface Gap {
  readonly fromMs: Ms;
  readonly ms: Ms;
  /** The write that ended the gap; undefined if the load ended first. */
  readonly success: Sample | undefined;
  /** True if a write was due and failed within the gap, or if only failures followed. */
  readonly hasFailure: boolean;
  /** When the newest write was due that had succeeded before the gap. */
  readonly servedUntilMs: Ms;
}

/** A gap without a failed write is an outage only from this length on, and only from twice the usual latency. */
const MIN_STALL_MS: Ms = 500;

/**
 * Returns null if no write succeeded: then all that is known is that the load was too short.
 * @param writes the measured writes, in any order
 */
export function longestGap(writes: readonly Sample[]): NonNullable<QuorumResult['gap']> | null {
  if (!writes.some(({ ok }) => ok)) return null;
  let longest = { ms: 0, at_ms: 0, is_over: true };
  for (const { ms, fromMs, success } of gapsOf(writes))
    if (ms > longest.ms) longest = { ms, at_ms: fromMs, is_over: success !== undefined };
  return longest;
}

/**
 * Returns the gaps that are outages. Such a gap is longer than a usual write, and either a write failed in it, or it is long and has an
 * event, as when writes wait for a paused node.
 * @param slowestMs the highest latency before the first event
 */
export function outagesOf(writes: readonly Sample[], phases: readonly Phase[], slowestMs: Ms): Outage[] {
  const phaseAt = (atMs: Ms): number => phases.findLastIndex((phase) => phase.from_ms <= atMs);
  const outages: Outage[] = [];
  let usualMs = slowestMs;
  for (const { fromMs, ms, success, hasFailure, servedUntilMs } of gapsOf(writes)) {
    // A wait for a simulated delay is usual, even if no earlier write was as slow.
    usualMs = Math.max(usualMs, success?.floorMs ?? 0);
    if (ms <= usualMs) continue;
    // Writes in flight can still succeed after a fault, so the events of a gap can precede it.
    const eventful = phases.slice(1).filter((phase) => phase.done_ms >= servedUntilMs && phase.from_ms <= fromMs + ms);
    const isStall = eventful.length > 0 && ms >= Math.max(MIN_STALL_MS, 2 * usualMs);
    if (!hasFailure && !isStall) continue;
    // An outage begins with its first event, unless a response was overdue before that event.
    const beganIn = phaseAt(Math.min(eventful[0]?.from_ms ?? fromMs, fromMs + usualMs));
    const endedIn = success === undefined ? null : phaseAt(success.endMs);
    outages.push({ from_ms: fromMs, ms, began_in: beganIn, ended_in: endedIn, events: eventful.flatMap((phase) => phase.events) });
  }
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
  let servedUntilMs = 0;
  for (const write of byResponse) {
    if (!write.ok) {
      hasFailure ||= write.intendedMs >= fromMs;
      continue;
    }
    yield { fromMs, ms: write.endMs - fromMs, success: write, hasFailure, servedUntilMs };
    while (oldestWaiting < byDue.length && (byDue[oldestWaiting] as Sample).endMs <= write.endMs) oldestWaiting++;
    const wanted = byDue[oldestWaiting];
    if (wanted === undefined) return;
    fromMs = Math.max(write.endMs, wanted.intendedMs);
    hasFailure = false;
    servedUntilMs = Math.max(servedUntilMs, write.intendedMs);
  }
  const last = byResponse.at(-1);
  if (last !== undefined) yield { fromMs, ms: last.endMs - fromMs, success: undefined, hasFailure: true, servedUntilMs };
}
