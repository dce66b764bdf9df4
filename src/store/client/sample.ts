/**
 * Selects the requests that are measured, and defines their latency. Callers leave out failed requests: a refusal after 1 ms is not a fast
 * write.
 */
import { z } from 'zod';
import type { Document } from '../../lib/document.ts';

/**
 * One request of a load, as the client saw it: a line of samples.ndjson without the name of its row. Every figure is computed
 * from these. Moments are in ms since the load began. The descriptions appear in docs/run-files.md.
 */
export const sampleSchema = z.object({
  quorum: z.int().min(0).describe('the write quorum when the request was sent'),
  index: z.int().min(0).describe('the number of the request in its phase, from 0'),
  phase: z.enum(['warmup', 'load']).describe('`load`, or `warmup`, which is not measured'),
  op: z.enum(['put', 'get']).describe('`put` or `get`'),
  key: z.string().describe('the key'),
  intendedMs: z.number().describe('when the request was due'),
  afterMs: z.number().optional().describe('for a read of `read_after`: its planned time after the write with the same `index`'),
  lateMs: z.number().optional().describe('how much later than that the read left, also because it waited for a connection'),
  startMs: z.number().describe('when the request was sent'),
  endMs: z.number().describe('when the response was complete, or the request failed'),
  ok: z.boolean().describe('whether the request succeeded'),
  status: z.number().describe('the HTTP status, or 0 without a response; 200 or 0 for a database without HTTP'),
  error: z.string().nullable().describe('the error code, or `unreachable`'),
  serverMessage: z
    .string()
    .optional()
    .describe('what the server responded, if the code is `storage_failed`, or `overloaded` of a database'),
  isUnreplicated: z.literal(true).optional().describe('present if a database committed this failed write without its copies'),
  wasSuspended: z.literal(true).optional().describe('present if the request timed out, and kvctl was suspended while it waited'),
  version: z
    .string()
    .nullable()
    .describe('the version that was written or read; a failed write has one if a database reported it as successful'),
  acks: z.number().nullable().describe('how many followers had confirmed the write at its response'),
  storeMs: z.number().nullable().describe('how long the leader took to store the write'),
  quorumMs: z.number().nullable().describe('how long the write took to reach its quorum'),
  floorMs: z.number().nullable().describe('the shortest latency that the simulated delays allowed'),
  node: z.string().optional().describe('the node whose response was returned, in a load on a cluster of kvctl'),
  asked: z.array(z.string()).readonly().optional().describe('all nodes that such a read asked; absent with a read quorum of 1'),
  isStale: z.boolean().optional().describe('whether a successful read of such a load was stale'),
  isUnjudged: z
    .literal(true)
    .optional()
    .describe('present if the read is not counted as stale because the write that it missed may be lost'),
  isBackwards: z.literal(true).optional().describe('present if such a read went back in time'),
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
