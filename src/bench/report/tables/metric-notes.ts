/** Notes below a table for values that would mislead without them. The analysis has marked these values in the rows. */
import { list } from '../../../lib/text.ts';
import { lagBound } from '../../analysis/followers/lag.ts';
import type { Measurement } from '../../analysis/metrics/measurement.ts';
import type { RowMetric } from '../../analysis/metrics/row-metric.ts';
import type { RowValues as Row } from '../../analysis/schemas/result-schema.ts';
import { CAVEAT_MARK } from './table.ts';

const LATE_CRASH = `${CAVEAT_MARK} The fault of the leader came late, so the count of lost writes may be too low: use longer delays.`;
const LATE_READS = `${CAVEAT_MARK} Some reads left late, so too few may be stale: use an idle machine, a lower rate, or longer delays.`;
const UNSEEN_LAG = 'A lag of ≥0 ms means that no poll saw a lag. A follower may have lagged between two polls.';
const MAX_LISTED = 3;

/** Returns the notes on the column of a metric. */
export function metricNotes({ names: [name], heading, unit, countsStale }: RowMetric, lines: readonly Measurement[]): string[] {
  if (name === 'lost') return lines.some(({ doubts }) => doubts?.includes('late_crash')) ? [LATE_CRASH] : [];
  if (countsStale) return lines.some(({ load }) => load?.rows?.some(({ reads }) => reads?.late)) ? [LATE_READS] : [];
  if (name === 'lag_max')
    return lines.flatMap((line) => line.runs ?? line).some(({ lag }) => lag?.max_ms === 0 && lagBound(lag)) ? [UNSEEN_LAG] : [];
  return unit === 'per second'
    ? rampDownNotes(
        heading,
        lines.flatMap(({ wholeRow }) => wholeRow ?? []),
      )
    : [];
}

/**
 * At the end of a load, fewer and fewer clients still wait for a response. If this *ramp-down* was most of the load, the rate is too low.
 */
function rampDownNotes(heading: string, rows: readonly Row[]): string[] {
  const marked = rows.filter((row) => row.is_ramp_down);
  if (marked.length === 0) return [];
  return [
    `${CAVEAT_MARK} ${heading} is too low${rowsClause(marked, rows)}: the load mostly waited for its last responses, so make more writes.`,
  ];
}

/** The analysis stores `batch_ci95_ms` in place of the usual interval if slow writes followed each other. */
export function correlationNotes(rows: readonly Row[]): string[] {
  const marked = rows.filter((row) => row.batch_ci95_ms !== undefined);
  if (marked.length === 0) return [];
  return [`The mean has no interval${rowsClause(marked, rows)}: slow writes followed each other, so repeat the run.`];
}

function rowsClause(marked: readonly Row[], rows: readonly Row[]): string {
  if (marked.length === rows.length) return '';
  return marked.length > MAX_LISTED ? ` in ${marked.length} of ${rows.length} rows` : ` at ${list(marked.map(({ row }) => row))}`;
}
