/** Values and properties that follow from the stored fields of a row. */
import type { ParityRow, ParityTotals } from '../../../cluster/model/parity-schema.ts';
import { toleratedOutages } from '../../../lib/majority.ts';
import type { Row, RowValues } from '../schemas/result-schema.ts';
import { AT_LEADER } from '../schemas/sweep-schema.ts';

/** Returns the distance from the mean to the upper end of its 95 % interval, in ms, because the lower end may be cut at zero. */
export function halfInterval({ ci95_ms: interval, avg_latency_ms: mean }: Pick<RowValues, 'ci95_ms' | 'avg_latency_ms'>): number | null {
  return interval === null || mean === null ? null : interval[1] - mean;
}

/** Returns true for a row of an existing database whose writes succeeded, and whose times are left out. */
export function isUntimed(row: RowValues): boolean {
  return row.successes > 0 && row.avg_latency_ms === null;
}

export function hasOnlyReads({ requests, reads }: RowValues): boolean {
  return requests === 0 && reads !== null;
}

/** Returns true if Ctrl-C ended the load of this row early, so that its slowest writes may be missing. */
export function isInterruptedRow({ caveats }: Pick<RowValues, 'caveats'>): boolean {
  return caveats.some(({ code }) => code === 'interrupted');
}

export function hasOnlyFailures({ requests, successes }: RowValues): boolean {
  return requests > 0 && successes === 0;
}

/** Returns the longest time without a successful write. If none succeeded, that is the whole row, for which a result stores no `gap`. */
export function gapOf(row: RowValues): RowValues['gap'] {
  return hasOnlyFailures(row) ? { ms: row.ended_ms - row.began_ms, at_ms: row.began_ms, is_over: false } : row.gap;
}

/** Returns the writes per second; null if they are not known. `writes_per_s` itself is 0 then. */
export function throughputIn(row: RowValues): number | null {
  return isUntimed(row) ? null : row.writes_per_s;
}

/** Returns the successful writes and reads per second; null if they are not known. */
export function requestsPerSecond(row: RowValues): number | null {
  if (isUntimed(row)) return null;
  const requests = row.successes + (row.reads?.successes ?? 0);
  if (row.successes > 0) return (row.writes_per_s * requests) / row.successes;
  return row.ended_ms > row.began_ms ? (1000 * requests) / (row.ended_ms - row.began_ms) : null;
}

/** Returns how many more followers can fail without stopping writes. `cut_off` counts those that a partition separated from the leader. */
export function toleratedOutagesIn(row: Pick<RowValues, 'quorum' | 'parity_at_last_ack' | 'cut_off'>): number {
  const reachable = followersOf(row) - row.parity_at_last_ack.unreachable - (row.cut_off ?? 0);
  return toleratedOutages(row.quorum, reachable);
}

/** Returns the number of followers of the row's cluster, including those that were down. */
export function followersOf({ parity_at_last_ack: totals }: { readonly parity_at_last_ack: ParityTotals }): number {
  const { match, lag, mismatch, unreachable, unknown = 0 } = totals;
  return match + lag + mismatch + unreachable + unknown;
}

/** Returns the number of followers with this status; null instead of 0 if none is known to be in sync, and some may be. */
export function followersWith(status: 'match' | 'lag' | 'mismatch', totals: ParityTotals, endedWithoutLeader: boolean): number | null {
  // Without a leader, the totals count all followers as unreachable, although none was compared.
  if (endedWithoutLeader) return null;
  const { match, unknown = 0 } = totals;
  return match === 0 && unknown > 0 && totals[status] === 0 ? null : totals[status];
}

export function isCompared({ status }: ParityRow): boolean {
  return status !== 'unreachable' && status !== 'unknown';
}

/** Returns true if a report should show the stale reads of a row: they were counted, and some were stale or the reads went to followers. */
export function mayHaveStaleReads({ reads, conditions }: Pick<Row, 'reads' | 'conditions'>): boolean {
  return reads?.stale !== undefined && (reads.stale > 0 || conditions.read_from !== AT_LEADER);
}
