/**
 * Selects the requests that are measured, and defines their latency. Callers leave out failed requests: a refusal after 1 ms is not a fast
 * write.
 */
import { z } from 'zod';
import type { Document } from '../../lib/document.ts';

/**
 * One request of a load, as the client saw it: a line of samples.ndjson without the name of its row. Every figure is computed
 * from these.
 */
export const sampleSchema = z.object({
  /** The write quorum in force when the request was sent. */
  quorum: z.int().min(0),
  /** The number of the request in its phase, from 0, in the order in which requests were due. */
  index: z.int().min(0),
  /** Requests of the warm-up are kept but not measured. */
  phase: z.enum(['warmup', 'load']),
  op: z.enum(['put', 'get']),
  key: z.string(),
  /** When the request was due, in ms since the load began; in a closed loop the same as `startMs`. */
  intendedMs: z.number(),
  startMs: z.number(),
  /** When the response was complete, or the request timed out. */
  endMs: z.number(),
  ok: z.boolean(),
  /** The HTTP status, or 0 if there was no response; a database that is asked without HTTP has only 200 and 0. */
  status: z.number(),
  /** The error code of the response, or `unreachable`; null for a success. */
  error: z.string().nullable(),
  /** Present for a failed write that a database has committed without its copies. */
  isUnreplicated: z.literal(true).optional(),
  /** The version that was written or read, `epoch.seq`; null if the request failed. */
  version: z.string().nullable(),
  /** How many followers had acked the write when its client was answered. */
  acks: z.number().nullable(),
  /**
   * These three times, in ms, come from the header Server-Timing: until the leader had stored the write, until its quorum was met, and the
   * least that its delays allow.
   */
  storeMs: z.number().nullable(),
  quorumMs: z.number().nullable(),
  floorMs: z.number().nullable(),
});

export type Sample = Document<z.infer<typeof sampleSchema>>;

/**
 * Returns the time from the intended start of a request to its parsed answer, in ms. In an open loop this includes the time by which the
 * generator sent the request too late, which avoids "coordinated omission"; in a closed loop requests start when they are intended to.
 */
export function latencyOf(sample: Sample): number {
  return sample.endMs - sample.intendedMs;
}

/** Returns the writes (`put`) or reads (`get`) without those of the warm-up. */
export function measured(samples: readonly Sample[], op: Sample['op']): readonly Sample[] {
  return samples.filter((sample) => sample.phase === 'load' && sample.op === op);
}

/** Returns 17 for version `2.17`: the number of a write, which goes on when the leader changes. */
export function sequenceOf({ version }: Sample): number {
  return Number(version?.split('.')[1]);
}
