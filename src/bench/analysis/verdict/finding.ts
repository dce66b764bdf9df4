/** A finding is something in the data of a run that speaks against its success. decide.ts says what follows from it. */
import { z } from 'zod';
import type { Document } from '../../../lib/document.ts';
import { count } from '../../../lib/text.ts';

/** The worst comes first. */
export const FINDING_KINDS = [
  /** A replica or a history is wrong. */
  'wrong_data',
  'lost_writes',
  'interrupted',
  /** An error ended the run. */
  'error',
  'missed_threshold',
  /** The replicas did not converge, one stopped replicating, or a program started with none of the quorums. */
  'broken_cluster',
  'failed_writes',
  'failed_reads',
  /** A threshold was missed, but the machine may be the cause: it slept, or it was slow and the scenario has `accept_slow_machine`. */
  'slow_machine',
  'dropped_requests',
  /** The check of a history or of promotions came to no result. */
  'undecided',
  /** A planned fault did not happen, or only after its load. */
  'missed_fault',
  /** A limit on the stale reads of `read_after` is met, but these reads may have come too late. */
  'late_reads',
  'unreliable_mean',
  /** The run shows less than its plan suggests. This is reported, and changes no verdict. */
  'unchecked',
] as const;

export const findingSchema = z.object({
  kind: z.enum(FINDING_KINDS),
  /** The step, and the row within it. They are equal for a finding about the whole step, and empty for one about the whole run. */
  step: z.string(),
  row: z.string(),
  /** The number of requests; 1 for a finding that is not about requests. */
  count: z.int().min(0),
  /** For failed requests, their fraction of all writes or of all reads of the row. */
  share: z.number().optional(),
  /** Names the previous row of a split load, if these writes failed only because the settings of that row were still in force. */
  continues: z.string().optional(),
  /** For lost writes, how many of them had quorum 0 or came before a forced promotion. */
  unprotected: z.int().min(0).optional(),
  /** For an unreliable mean, what was not as the row says: its `settings`, which are the quorum and the network, or only its `nodes`. */
  changed: z.enum(['settings', 'nodes']).optional(),
  text: z.string(),
  /**
   * The rule by which the finding does not fail the run; absent if there is none.
   * - `threshold`: a met threshold allows it, as `failed<5` allows 3 failed writes
   * - `unprotected`: all lost writes had quorum 0, or came before a forced promotion
   * - `first_metric`: the first metric of the scenario counts such failures, or the outage
   * - `expected_failures`: the scenario expects failed or lost writes of the same row, whose cause also makes other requests fail
   * - `no_latency_threshold`: the mean of a scenario's row is unreliable, but no threshold limits the latency of its writes
   * - `during`: the requests failed in a load with actions or a new leader, which has thresholds, but none on the latency of writes
   *   or, if reads failed, on the latency of reads
   * - `tolerance`: only a small fraction of the requests of a scenario's row failed
   * - `accept_inconclusive`: the scenario accepts unreliable means, and faults or reads that came too late
   * - `limit`: the thresholds decide instead of the unreliable mean, because its cause cannot have helped to meet them
   */
  accepted_by: z
    .enum([
      'threshold',
      'unprotected',
      'first_metric',
      'expected_failures',
      'no_latency_threshold',
      'during',
      'tolerance',
      'accept_inconclusive',
      'limit',
    ])
    .optional(),
});

export type Finding = Document<z.infer<typeof findingSchema>>;
export type FindingKind = Finding['kind'];
export type Acceptance = NonNullable<Finding['accepted_by']>;
export type FindingPlace = Pick<Finding, 'step' | 'row'>;

/** The subject of a threshold on all steps of a scenario, such as `lost_total==0`. No step can have this name. */
export const WHOLE_RUN = 'all';

export function wholeStep(step: string): FindingPlace {
  return { step, row: step };
}

export function findingAt(place: FindingPlace, kind: FindingKind, text: string): Finding {
  return { kind, ...place, count: 1, text };
}

export function runFinding(kind: FindingKind, text: string): Finding {
  return findingAt(wholeStep(''), kind, text);
}

/** Returns a finding if any of the requests failed. */
export function failedRequests(place: FindingPlace, operation: 'write' | 'read', failed: number, requests: number): Finding[] {
  if (failed === 0) return [];
  const text = `${failed} of ${count(requests, operation)} failed`;
  return [{ kind: `failed_${operation}s`, ...place, count: failed, share: failed / requests, text }];
}

export function lostWrites(place: FindingPlace, lost: number, unprotected: number): Finding[] {
  if (lost === 0) return [];
  const text = `${count(lost, 'acknowledged write')} ${lost === 1 ? 'is' : 'are'} lost`;
  return [{ kind: 'lost_writes', ...place, count: lost, unprotected, text }];
}

export function describeFinding({ row, text }: Finding): string {
  return row === '' ? text : `${row}: ${text}`;
}
