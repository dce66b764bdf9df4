/** Dates the events of a run, which are stored as its `marks`, for tables and charts. */
import type { RunEvent } from '../analysis/schemas/result-schema.ts';
import { beginningOf } from '../analysis/timeline.ts';

/**
 * Returns the events by the time at which their actions began. A stored event has the time at which its action had taken effect: a restart
 * that began at 5.0 s may be stored with 5.4 s. Here it is dated 5.0 s, and so is the end of the fault that it undid.
 */
export function eventsInOrder(events: readonly RunEvent[]): readonly RunEvent[] {
  const beginnings = new Map<number | null, number>(events.map((event) => [event.at_ms, beginningOf(event)]));
  const dated = events.map((event) => ({
    ...event,
    at_ms: beginningOf(event),
    until_ms: beginnings.get(event.until_ms) ?? event.until_ms,
  }));
  return dated.sort((a, b) => a.at_ms - b.at_ms);
}
