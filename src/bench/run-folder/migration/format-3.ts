/**
 * The `summary.json` of format 3. Every release up to b76411a wrote this number, in ten shapes. So this is today's schema, in which the
 * fields that some shape lacks have a default, or are left for the migration to infer.
 */
import { z } from 'zod';
import type { Document } from '../../../lib/document.ts';
import { caveatSchema } from '../../analysis/rows/caveats.ts';
import { chaosSchema, staleReadsSchema } from '../../analysis/schemas/kind-schemas.ts';
import { runSchema } from '../../analysis/schemas/result-schema.ts';
import { AT_LEADER, sweepSchema, tradeoffsSchema } from '../../analysis/schemas/sweep-schema.ts';
import { findingSchema } from '../../analysis/verdict/finding.ts';

export const FORMAT_3 = 3;

const row = sweepSchema.shape.results.element
  .partial({ value: true, load: true, conditions: true, may_be_away: true })
  .extend({ caveats: z.array(caveatSchema).default([]) });

const tradeoff = tradeoffsSchema.shape.quorums.element.partial({ ms: true, is_doubted: true, copies: true, survives: true });
const tradeoffs = tradeoffsSchema
  .partial({ store: true, elects_by_majority: true, recommended: true })
  .extend({ quorums: z.array(tradeoff) });

const sweep = sweepSchema.partial({ step: true, is_split: true }).extend({
  // A release without `read_from` read only at the leader.
  workload: sweepSchema.shape.workload.extend({ read_from: z.string().default(AT_LEADER) }),
  results: z.array(row),
  answer: tradeoffs.optional(),
});

// The rule `no_latency_threshold` has replaced `mean_not_needed`, and accepts all that this one did.
const acceptance = z.literal('mean_not_needed').transform(() => 'no_latency_threshold' as const);
const finding = findingSchema.extend({ accepted_by: acceptance.or(findingSchema.shape.accepted_by).optional() });

export const format3Schema = runSchema.extend({
  findings: z.array(finding).optional(),
  sweeps: z.array(sweep),
  stale_reads: z.array(staleReadsSchema.partial({ step: true })),
  chaos: chaosSchema.extend({ promotes_alone: z.boolean().default(false) }).nullable(),
});

export type StoredRun = Document<z.infer<typeof format3Schema>>;
export type StoredSweep = StoredRun['sweeps'][number];
export type StoredRow = StoredSweep['results'][number];
export type StoredTradeoffs = NonNullable<StoredSweep['answer']>;
