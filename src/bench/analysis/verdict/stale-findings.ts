/** The findings of a `stale-reads` step, which speak against its success: its failed writes and reads. */
import type { StaleReads } from '../schemas/result-schema.ts';
import { type Finding, failedRequests, wholeStep } from './finding.ts';

/** The writes belong to the whole step, and the reads to their time after the acknowledgement. `reads` counts the successful ones. */
export function staleFindings({ name, writes = 0, failed = 0, points }: StaleReads): Finding[] {
  return [
    ...failedRequests(wholeStep(name), 'write', failed, writes),
    ...points.flatMap(({ row, reads, reads_failed: fails = 0 }) => failedRequests({ step: name, row }, 'read', fails, reads + fails)),
  ];
}
