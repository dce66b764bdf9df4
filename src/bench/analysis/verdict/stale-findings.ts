/** The findings of a `stale-reads` step, which speak against its success: its failed writes and reads. */
import { list } from '../../../lib/text.ts';
import type { StaleRead } from '../followers/stale-reads.ts';
import type { StaleReads } from '../schemas/result-schema.ts';
import { type Finding, failedRequests, findingAt, wholeStep } from './finding.ts';

/**
 * `down` has the nodes that the scenario has stopped. If every read at such a node has failed, these reads do not count as failures, unless
 * no follower has responded at all.
 */
export function staleFindings(step: StaleReads, reads: readonly StaleRead[], down: ReadonlySet<string>): Finding[] {
  const { name, writes = 0, failed = 0, points } = step;
  const readFollowers = new Set(reads.map(({ follower }) => follower));
  const successfulReads = reads.filter(({ isStale }) => isStale !== null);
  const responding = new Set(successfulReads.map(({ follower }) => follower));
  const stopped = [...readFollowers].filter((follower) => down.has(follower) && !responding.has(follower));
  const leftOut = responding.size === 0 ? [] : stopped.sort();
  // The writes belong to the whole step.
  const findings = failedRequests(wholeStep(name), 'write', failed, writes);
  for (const point of points) {
    const sent = reads.filter(({ afterMs, follower }) => afterMs === point.after_ms && !leftOut.includes(follower));
    // `point.reads` counts only the successful reads.
    const failedReads = sent.length - point.reads;
    findings.push(...failedRequests({ step: name, row: point.row }, 'read', failedReads, sent.length));
  }
  if (leftOut.length > 0)
    findings.push(findingAt(wholeStep(name), 'unchecked', `the results leave out ${list(leftOut)}, where every read failed`));
  return findings;
}
