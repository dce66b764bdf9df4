/**
 * What only one kind of run measures: stale reads, durability and chaos. Of the fields that belong to extensions, this file has only what the
 * core reads, and keeps the rest unchanged. See result-schema.ts.
 *
 * `still_ms` is the time for which kvctl was suspended.
 */

import { z } from 'zod';
import type { Judgement } from '../../../history/judgement.ts';
import { latencySchema, topologySchema } from '../../../traits/advice/topology.ts';
import type { Conditions } from '../conditions.ts';

const number = z.number();
const count = z.int().min(0);
const numberOrNull = z.number().nullable();
const interval = z.tuple([number, number]);
/** The store and its settings, by the names of conditions.ts. Absent if they were not recorded. */
const storeConditions = (z.record(z.string(), z.string().nullish()) as z.ZodType<Conditions>).optional();

/** How often a read at a follower, some time after the acknowledgement of a write, did not see that write. */
export const staleReadsSchema = z.object({
  name: z.string(),
  /** The name of the step in the scenario file. If that step sweeps a quorum, `name` adds it. */
  step: z.string(),
  quorum: count,
  /** How many followers each read asked; absent for 1. */
  read_quorum: count.optional(),
  followers: count,
  delay: z.string(),
  conditions: storeConditions,
  /** The followers that were read; absent if all were. */
  nodes: z.array(z.string()).optional(),
  /** The number of writes, and of those that failed. These and `reads_failed` are absent if they were not counted. */
  writes: count.optional(),
  failed: count.optional(),
  points: z.array(
    z.object({
      /** `after=50ms` with the name of the step in front, unique in the run. */
      row: z.string(),
      /** The planned time from the response to a write until its read, and the mean of the actual times. */
      after_ms: number,
      sent_ms: number,
      /** The reads that got a response, and the others. */
      reads: count,
      reads_failed: count.optional(),
      stale: count,
      /** 0 to 1; null without reads. */
      share: numberOrNull,
      /** 95 % interval of the fraction (Wilson). */
      ci95: interval.nullable(),
      /** The fraction that the delays drawn for these very writes predict, at the times when the reads were sent. */
      model: numberOrNull,
    }),
  ),
});

const losses = z.object({
  trials: count,
  lost: count,
  /** Null without trials. */
  share: numberOrNull,
  ci95: interval.nullable(),
  expected: number,
  /** Whether the interval contains the expected fraction; null without trials. By chance, this is false in one row of twenty. */
  is_expected: z.boolean().nullable(),
});

/** The result of `bench --durability`: for each quorum, the fraction of acknowledged writes that were lost with their leader. */
export const durabilitySchema = z.object({
  /** The number of trials for each quorum and kind of promotion. */
  trials: count,
  /** `fsync` is present if the nodes did not sync their files. */
  cluster: z.object({ followers: count, store: z.string(), fsync: z.literal(false).optional(), delay: z.string() }),
  results: z.array(
    z.object({
      quorum: count,
      /** Latencies are those of all trials, with both kinds of promotion. */
      writes: count,
      avg_latency_ms: numberOrNull,
      ci95_ms: interval.nullable(),
      model_ms: number,
      /** Mean number of followers that held the write when its leader was dead. */
      held_by: numberOrNull,
      /** Unsafe promotions, which collect no data from the other nodes. */
      alone: losses,
      /** Safe promotions. `refused` counts those that did not take place, because a write could have been lost. */
      safe: losses.extend({ refused: count }),
      verdict: z.enum(['ok', 'inconclusive', 'violation']),
      reasons: z.array(z.string()),
    }),
  ),
  /** Path of the picture; null if none was drawn. */
  plot: z.string().nullable(),
});

/** The result of `chaos`: the requests of the clients, the faults, and the verdicts of the consistency checkers (`judgement`). */
export const chaosSchema = z.object({
  for_ms: number,
  followers: count,
  write_quorum: count,
  delay: z.string(),
  conditions: storeConditions,
  clients: count,
  keys: count,
  /** Requests per second of all clients together, at most. */
  rate: number,
  /** When the clients began. */
  began_ms: number,
  /**
   * The number of requests by outcome: `ok` succeeded, `fail` certainly had no effect, and `info` may have had one. `errors` counts the
   * last two kinds by error code.
   */
  operations: z.array(z.object({ operation: z.string(), ok: count, fail: count, info: count, errors: z.record(z.string(), count) })),
  /** Every fault of the schedule, in the order of its times, which count from when the clients began. */
  faults: z.array(
    z.object({
      kind: z.string(),
      text: z.string(),
      nodes: z.array(z.string()),
      /** True if `nodes` includes the node that was the leader when the fault began. */
      of_leader: z.boolean(),
      planned_ms: number,
      /** When the fault took effect, and when it was undone; null if it was skipped. */
      began_ms: numberOrNull,
      ended_ms: numberOrNull,
      took_effect: z.boolean(),
      /** What was seen of its effect, or why there was none. */
      effect: z.string(),
      /** Present if it had no effect, and kvctl was suspended during it or during a fault that prevented it. */
      still_ms: number.optional(),
    }),
  ),
  /** The kinds that `--faults` named; absent without that option. */
  named_kinds: z.array(z.string()).optional(),
  /** Whether followers were promoted unsafely: without collecting data from the other nodes. */
  promotes_alone: z.boolean(),
  /** From when everything was healed until all replicas were equal; null if they were not in time. */
  settle_ms: numberOrNull,
  /** The acknowledged writes and deletes, and how many of them were lost. Absent if they were not counted. */
  lost_writes: z
    .object({
      acknowledged: count,
      lost: count,
      /** False if more writes may be lost. */
      is_exact: z.boolean(),
      /** How many of the lost writes a database had reported as successful without their copies; absent if none. */
      unreplicated: count.optional(),
      /** How many of the lost writes kvctl's own nodes have rolled back. The others had been overwritten by such a write. */
      rolled_back: count.optional(),
    })
    .optional(),
  /** Reads at followers, which may be stale but must not show what was never written; null: not judged. */
  local_reads: z.object({ reads: count, violations: z.array(z.string()) }).nullable(),
  /** Null: not judged. */
  judgement: z.custom<Judgement>((value) => typeof value === 'object' && value !== null).nullable(),
});

/** The fields of an existing database on which the advice in a sweep and its migration rest. Its extension describes the others. */
export const observedServerSchema = z.looseObject({
  replicas: z.array(z.looseObject({ id: z.string() })),
  /** What the advice rests on; absent for etcd, which has no setting. */
  topology: topologySchema.optional(),
  /** The quorums whose rows are computed from the writes of quorum 0. */
  forecast: z.array(count),
  /** The latency of each setting that is compared; absent where each write has its own quorum. */
  estimates: z.array(latencySchema.extend({ quorum: count, replicas: z.array(z.string()) })).optional(),
  commit_levels: z.array(z.looseObject({ level: z.string(), unknown_because: z.string().optional(), avg_latency_ms: numberOrNull })),
});

/** The fields of a user's program that the migration reads. Its extension describes the others. */
export const measuredProgramSchema = z.looseObject({ name: z.string(), has_known_delays: z.boolean() });
