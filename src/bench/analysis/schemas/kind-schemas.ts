/**
 * What only one kind of run measures: stale reads, durability, chaos, an existing database, and the user's own program. See
 * result-schema.ts.
 *
 * `still_ms` is the time for which kvctl was suspended.
 */
import { z } from 'zod';
import { latencySchema, topologySchema } from '../../../databases/advice/topology.ts';
import type { Judgement } from '../../../history/judgement.ts';

const number = z.number();
const count = z.int().min(0);
const numberOrNull = z.number().nullable();
const interval = z.tuple([number, number]);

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

/** An existing database, as a benchmark found it. */
export const databaseSchema = z.object({
  /** Without a password. */
  address: z.string(),
  version: z.string(),
  replicas: z.array(
    z.object({
      id: z.string(),
      /** The name and the state that the server reports. */
      name: z.string(),
      state: z.string(),
      /** `noted` counts the writes for which the lag of this replica was measured. `lag_ms` is null if there are none. */
      noted: count,
      lag_ms: z.object({ median: number, p95: number }).nullable(),
      /** Medians of the time until PostgreSQL's standby had received a write, and replayed it. */
      received_ms: number.optional(),
      replayed_ms: number.optional(),
      /** The fraction of the writes that this replica had stored when each quorum acknowledged them, from 0 to 1. */
      held: z.array(z.object({ quorum: count, share: number })).optional(),
    }),
  ),
  /** What the advice rests on; absent for etcd, which has no setting. */
  topology: topologySchema.optional(),
  /** The quorums whose rows are computed from the writes of quorum 0. */
  forecast: z.array(count),
  /** The latency of each setting that is compared; absent where each write has its own quorum. */
  estimates: z.array(latencySchema.extend({ quorum: count, replicas: z.array(z.string()) })).optional(),
  /** Medians of the quorums that were computed from the writes of quorum 0 and also measured. */
  compared: z.array(z.object({ quorum: count, forecast_ms: number, waited_ms: number })),
  /** How much longer a write takes on average because writers share rows (stats/row-locks.ts); absent without row locks. */
  row_locks: z.object({ writers: count, keys: count, waits: z.array(z.object({ quorum: count, wait_ms: number })) }).optional(),
  /** PostgreSQL as it is set, by its levels of `synchronous_commit`. */
  commit_levels: z.array(
    z.object({
      level: z.string(),
      /** Why the times of successful commits are null, as a clause. */
      unknown_because: z.string().optional(),
      requests: count,
      successes: count,
      avg_latency_ms: numberOrNull,
      ci95_ms: interval.nullable(),
      median_latency_ms: numberOrNull,
      p95_latency_ms: numberOrNull,
    }),
  ),
  /** Sentences about what could not be measured, and which permission or option it needs. */
  limits: z.array(z.string()),
  /** Why no write of the server's own clients succeeded when the run began, and how to end that; absent if they did. */
  outage: z.string().optional(),
  /** A failure that deletes data whatever the quorum is, and how to prevent that; absent if none is known. */
  risk: z.string().optional(),
  /** For how many replicas the server lets each write wait; absent if each write specifies that, or if the server does not report it. */
  waits_for: count.optional(),
});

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
  /** Writes that looked for the cause of `differences` (testbeds/program/cause-experiment.ts); absent if there were none. */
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
