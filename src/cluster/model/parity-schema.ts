/**
 * The result of comparing the followers with their leader, as `kvctl parity` prints it and a run stores it: one row for each follower.
 * replica-diff.ts makes the rows.
 *
 * A replica *claims* to have every write up to a version that it reports, its watermark.
 */
import { z } from 'zod';
import type { Document } from '../../lib/document.ts';

const count = z.int().min(0);

const reasonSchema = z.object({
  key: z.string(),
  /**
   * - `lag`: the replica never claimed to have it, which is not a fault
   * - `lost-update`: it claims to, and has an older version or none
   * - `corruption`: another value of the same version
   * - `phantom`: a version that the leader never wrote
   */
  reason: z.enum(['lag', 'lost-update', 'corruption', 'phantom']),
  /** The versions that both sides have of the key, tombstones included; null: none. */
  leader: z.string().nullable(),
  replica: z.string().nullable(),
});

export const parityRowSchema = z.object({
  url: z.string(),
  /** The replica; the leader in the only row of a comparison for which it did not answer. */
  node: z.string(),
  /**
   * - `lag`: behind the leader, but only by what the replica does not claim to have
   * - `mismatch`: replication got something wrong
   * - `unknown`: the node answers kvctl or its leader, but its data could not be read, for example because that takes too long
   */
  status: z.enum(['match', 'lag', 'mismatch', 'unreachable', 'unknown']),
  /** Why the status is `unknown`; absent if it is not. */
  why: z.string().optional(),
  /** Number of keys that the replica lacks. */
  missing: count,
  /** Number of keys of which the replica has an older version than the leader. */
  stale: count,
  /** Number of keys that the leader lacks, or of which the replica has a newer version. */
  extra: count,
  /** Number of keys for which the replica has another value of the same version. */
  corrupt: count,
  /** Up to five of the keys that differ, the worst first. */
  keys: z.array(z.string()),
  /** Up to twenty of them in the same order, each with the reason. */
  reasons: z.array(reasonSchema),
  /**
   * - `digest`: both sides hold as many rows with the same digest
   * - `rows`: every row was read
   * - `trace`: computed from the follower's acknowledgements, for the keys of one load. A key is `missing` if the run had not written
   *   it before, and the `replica` version of a reason is null if it is from before the load
   * - `position`: from the replication position that an existing database reports
   * - `acks`: kvctl cannot reach the follower, so its data were not read. The status is `unknown` if it has acknowledged every
   *   write to the leader, and otherwise `lag`. The numbers of keys are 0
   * - null: the node could not be asked
   */
  compared_by: z.enum(['digest', 'rows', 'trace', 'position', 'acks']).nullable(),
  /** Number of keys at the leader that were compared, without the unverified ones; absent if it is unknown. */
  compared_keys: count.optional(),
  /** Number of keys whose difference a concurrent write may explain (key-verdict.ts); absent if there are none. */
  unverified_keys: count.optional(),
  /** Nodes whose rows do not fit the digest that they keep of them: the rows were changed on disk. Only known from `rows`. */
  altered: z.array(z.string()),
});

/** How many nodes have which status, and their missing and stale keys added up. */
export const parityTotalsSchema = z.object({
  match: count,
  lag: count,
  mismatch: count,
  unreachable: count,
  /** Absent if there are none. */
  unknown: count.optional(),
  missing: count,
  stale: count,
});

/** One line of the result, for one follower. */
export type ParityRow = Document<z.infer<typeof parityRowSchema>>;
export type ParityReason = ParityRow['reasons'][number];
export type ParityTotals = Document<z.infer<typeof parityTotalsSchema>>;
