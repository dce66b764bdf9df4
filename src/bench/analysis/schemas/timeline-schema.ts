/** What happened during one load of a scenario. timeline.ts derives it. Times count from the beginning of the load. */

import { z } from 'zod';
import { peakLagSchema } from '../followers/lag.ts';

const count = z.int().min(0);
const interval = z.tuple([z.number(), z.number()]).readonly();
const events = z.array(z.object({ kind: z.string(), text: z.string() }));

/** The time between two actions or changes of leader. A request belongs to the phase in which it was due. */
const phase = z.object({
  from_ms: z.number(),
  /** The simultaneous events that begin it; none for the first phase. */
  events,
  /** When all of them had taken effect. A restart or a promotion can take seconds. */
  done_ms: z.number(),
  /** The write quorum, the leader, and the killed or paused nodes, once these events had taken effect. */
  quorum: count,
  leader: z.string(),
  down: z.array(z.string()),
  writes: count,
  failed: count,
  /** The failed writes that were committed without their copies; absent if there are none. */
  unreplicated: count.optional(),
  /**
   * The failed writes that waited longer than the mean latency; absent if there are none. The mean leaves them out, and so is too low. A
   * write that failed only after the phase does not count, because the next event may have caused its failure.
   */
  timed_out: count.optional(),
  /** The requests that failed only after the next event had begun; absent if there are none. */
  failed_later: count.optional(),
  /** Of the successful writes; null without any. */
  mean_ms: z.number().nullable(),
  /** The 95 % interval of the mean; null with fewer than two writes, and absent if it was not recorded. */
  ci95_ms: interval.nullable().optional(),
  p95_ms: z.number().nullable(),
  /** The median and p99 are absent if they were not recorded. */
  median_ms: z.number().nullable().optional(),
  p99_ms: z.number().nullable().optional(),
  /** Present if too much of the mean is overhead, which is latency beyond the simulated delays. It has no effect on the verdict. */
  is_unreliable: z.literal(true).optional(),
  reads: count,
  reads_failed: count,
  /** Absent if no read was judged. */
  reads_stale: count.optional(),
  /** The reads that missed only writes which may be lost; absent if none. */
  reads_unjudged: count.optional(),
  /** The greatest of all followers; absent if none was observed. */
  lag: peakLagSchema.optional(),
});

/** A gap in which writes failed or stalled (write-outage.ts). */
const outage = z.object({
  from_ms: z.number(),
  ms: z.number(),
  /** The indexes of the phases with which it began, and in which it ended. `ended_in` is null if it lasted until the end of the load. */
  began_in: count,
  ended_in: count.nullable(),
  /** All events from the time at which the last successful write was due until the end of the outage. Absent if they were not recorded. */
  events: events.optional(),
});

export const timelineSchema = z.object({
  /** The name of the row or, for a load with several rows, of the step. */
  load: z.string(),
  /** When its last request ended. */
  ended_ms: z.number(),
  /** The mean overhead of the writes before the first event, without their waits for row locks; absent if it is not known. */
  overhead_ms: z.number().optional(),
  phases: z.array(phase),
  /** If several outages began in the same phase and ended in the same phase, only the longest is listed. */
  outages: z.array(outage),
});
