/** The field `database` of `summary.json`, which only a run on an existing database has. */
import { z } from 'zod';
import { observedServerSchema } from '../../../bench/analysis/schemas/kind-schemas.ts';
import type { Document } from '../../../lib/document.ts';

const number = z.number();
const count = z.int().min(0);
const numberOrNull = z.number().nullable();
const interval = z.tuple([number, number]);
const { topology, forecast, estimates } = observedServerSchema.shape;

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
  topology,
  forecast,
  estimates,
  /** Medians of the quorums that were computed from the writes of quorum 0 and also measured. */
  compared: z.array(z.object({ quorum: count, forecast_ms: number, waited_ms: number })),
  /** How much longer a write takes on average because writers share rows (testbed/lock-wait.ts); absent without row locks. */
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

export type DatabaseResult = Document<z.infer<typeof databaseSchema>>;
