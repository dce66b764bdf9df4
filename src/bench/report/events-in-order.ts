/** Dates the events of a run, which are stored as its `marks`, for tables and charts. */

import { beginningOf } from '../analysis/event-times.ts';
import type { RunEvent } from '../analysis/schemas/result-schema.ts';

/** An event whose `at_ms` is the time at which its action began. */
export type DatedEvent = RunEvent & {
  /** When the action had taken effect. */
  readonly doneMs: number;
};

/**
 * Returns the events by the time at which their actions began. A stored event has the time at which its action had taken effect: a restart
 * that began at 5.0 s may be stored with 5.4 s. Here it is dated 5.0 s. The kill that it undid still lasts until 5.4 s, when the node is back.
 */
export function eventsInOrder(events: readonly RunEvent[]): readonly DatedEvent[] {
  return events.map((event) => ({ ...event, at_ms: beginningOf(event), doneMs: event.at_ms })).sort((a, b) => a.at_ms - b.at_ms);
}
