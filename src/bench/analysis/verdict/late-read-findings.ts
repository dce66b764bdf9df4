/** A count of stale reads that may be too low (followers/late-reads.ts) proves no upper limit. Without such a limit, it changes no verdict. */
import { describeLateReads } from '../followers/late-reads.ts';
import { isDisturbed, type Load } from '../loads.ts';
import { doubtsOf } from '../metrics/measurement.ts';
import { withoutFailureCaveat } from '../rows/caveats.ts';
import { type JudgedThreshold, limitsStaleReads } from './decide.ts';
import { type Finding, findingAt } from './finding.ts';

export function lateReadFindings(load: Load, thresholds: readonly JudgedThreshold[]): Finding[] {
  // Writes that fail after an event belong to its phase, and mark no value of the whole load.
  const rows = isDisturbed(load) ? load.rows.map(withoutFailureCaveat) : load.rows;
  return rows.flatMap((row) => {
    const hasFreshReads = row.reads?.stale !== row.reads?.successes;
    if (!hasFreshReads || !doubtsOf(row).includes('late_reads')) return [];
    const limit = thresholds.find((each) => each.isMet && [load.name, row.row].includes(each.row) && limitsStaleReads(each));
    const [cause] = [...describeLateReads(row), ...row.reasons];
    return limit === undefined
      ? []
      : findingAt({ step: load.name, row: row.row }, 'late_reads', `${limit.text} proves nothing, because ${cause}`);
  });
}
