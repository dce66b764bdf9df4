/** The field `lab` of `summary.json`, which only a run on a user's program has. */
import { z } from 'zod';
import type { Document } from '../../lib/document.ts';

const number = z.number();
const count = z.int().min(0);

/** `keys` counts the keys whose writes were acknowledged, and `found` those of them that showed the defect. */
const keysFound = z.object({ keys: count, found: count });

/** The user's own program, as a benchmark found it. */
export const labSchema = z.object({
  /** The directory of a submission, or the address of a leader that was already running. */
  name: z.string(),
  is_submission: z.boolean(),
  /** How its servers are called, like `PUT /kv/{key}`. */
  api: z.string(),
  /** False if the delays of its followers are not known; then there is no model. */
  has_known_delays: z.boolean(),
  /** The arguments of `kvctl check` for this program, from the directory of the run's command; absent for running servers. */
  check_args: z.array(z.string()).optional(),
  /** The environment variables, or the option, with which kvctl set the quorum and the delays; null and none if it did not. */
  set_with: z.object({ quorum: z.string().nullable(), delays: z.array(z.string()) }).optional(),
  /** Present if the quorum's variable was taken only because no other one fits. */
  is_quorum_assumed: z.literal(true).optional(),
  /** A response from the first load whose writes all failed, and the last lines that the leader printed, if kvctl started it. */
  failed_write: z.object({ response: z.string(), log: z.array(z.string()) }).optional(),
  /** Writes before the loads that were not measured. */
  warm_up_writes: count.optional(),
  /** Writes of a single client after the first load; absent if the run has too few quorums for a curve, or unknown delays. */
  single_writes: z
    .object({
      quorum: count,
      /** `stored_on`: the followers that returned the value right after the response; null if one could not be read. */
      writes: z.array(z.object({ ok: z.boolean(), latency_ms: number, stored_on: z.array(z.string()).nullable() })),
    })
    .optional(),
  /** Writes that looked for the cause of `differences` (testbed/cause-experiment.ts); absent if there were none. */
  experiments: z
    .array(
      z.object({
        /** Null if it is unknown. */
        quorum: count.nullable(),
        writes: count,
        /** False if a node could not be read, or a follower still changed at the end. */
        is_complete: z.boolean(),
        /** If false, the spaced writes may have overlapped. */
        are_delays_known: z.boolean(),
        /** Time from the last acknowledgement to the final comparison. */
        waited_ms: number,
        /** Keys that were written once and are missing on a follower: written one at a time, and concurrently. */
        missing_spaced: keysFound,
        missing_concurrent: keysFound,
        /** Keys that were written twice, and of which a follower had the leader's final value before it ended with the other one. */
        reordered: keysFound,
      }),
    )
    .optional(),
  /** Sentences for the report about the settings of the program. */
  remarks: z.array(z.string()),
  /** Connections between leader and followers that were closed during the last load, and its writes; absent if that is not known. */
  connections: z.object({ closed: count, writes: count }).optional(),
  /** One key at which a follower did not become equal to the leader, for each row in which one did not. */
  differences: z.array(
    z.object({
      row: z.string(),
      node: z.string(),
      key: z.string(),
      /** The values that both sides had in the end; null: none. */
      leader: z.string().nullable(),
      follower: z.string().nullable(),
      /**
       * The last writes of the key, and the write of the value that the follower has, which can be much older. They are in the order in
       * which they were sent, and their times count from the first of them.
       */
      writes: z.array(z.object({ value: z.string(), sent_ms: number, answered_ms: number, ok: z.boolean() })),
    }),
  ),
});

export type LabResult = Document<z.infer<typeof labSchema>>;
