/** The notes for the figures that analysis/figure-limits.ts has marked. Each function returns at most one line. */
import { list } from '../../lib/text.ts';
import type { QuorumResult } from '../analysis/result-schema.ts';

const MAX_LISTED = 3;

export function rampDownNotes(rows: readonly QuorumResult[]): string[] {
  const marked = rows.filter((row) => row.is_ramp_down);
  if (marked.length === 0) return [];
  return [`writes/s is too low${where(marked, rows)}: the load mostly waited for its last responses, so make more writes.`];
}

export function correlationNotes(rows: readonly QuorumResult[]): string[] {
  const marked = rows.filter((row) => row.batch_ci95_ms !== undefined);
  if (marked.length === 0) return [];
  return [`The mean has no interval${where(marked, rows)}: slow writes followed each other, so repeat the run.`];
}

function where(marked: readonly QuorumResult[], rows: readonly QuorumResult[]): string {
  if (marked.length === rows.length) return '';
  return marked.length > MAX_LISTED ? ` in ${marked.length} of ${rows.length} rows` : ` at ${list(marked.map(({ row }) => row))}`;
}
