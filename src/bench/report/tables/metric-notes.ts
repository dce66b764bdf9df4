/**
 * Notes below a table for values that would mislead without them: a rate that is too low, a mean without an interval, or a lag that a fault
 * has caused. The analysis has marked these values in the rows.
 */
import { list } from '../../../lib/text.ts';
import type { PeakLag } from '../../analysis/followers/lag.ts';
import type { Row } from '../../analysis/schemas/result-schema.ts';
import { lagText } from '../format.ts';
import type { ColumnNote } from './table.ts';

const UNSEEN_LAG = '≥0 ms';

const MAX_LISTED = 3;

/**
 * At the end of a load, fewer and fewer clients still wait for a response. If this *ramp-down* was most of the load, the rate is too low.
 */
export function rampDownNotes(rows: readonly Row[]): ColumnNote[] {
  const marked = rows.filter((row) => row.is_ramp_down);
  if (marked.length === 0) return [];
  const text = `writes/s is too low${rowsClause(marked, rows)}: the load mostly waited for its last responses, so make more writes.`;
  return [{ column: 'writes/s', text }];
}

/** The analysis stores `batch_ci95_ms` in place of the usual interval if slow writes followed each other. */
export function correlationNotes(rows: readonly Row[]): string[] {
  const marked = rows.filter((row) => row.batch_ci95_ms !== undefined);
  if (marked.length === 0) return [];
  return [`The mean has no interval${rowsClause(marked, rows)}: slow writes followed each other, so repeat the run.`];
}

/** Returns the notes that explain the cells of the column `max lag`. */
export function lagCellNotes(peaks: readonly (PeakLag | undefined)[]): ColumnNote[] {
  const hasUnseenLag = peaks.some((peak) => peak !== undefined && lagText(peak) === UNSEEN_LAG);
  const unseen = `A lag of ${UNSEEN_LAG} means that no poll saw a lag. A follower may have lagged between two polls.`;
  return [...awayNotes(peaks), ...(hasUnseenLag ? [unseen] : [])].map((text) => ({ column: 'max lag', text }));
}

/**
 * Names the followers whose lags are long because they were down or cut off (`away`). In a cell, the name would push the column off a
 * narrow terminal.
 */
function awayNotes(peaks: readonly (PeakLag | undefined)[]): string[] {
  const ofAway = peaks.flatMap((peak) => (peak?.away !== undefined && peak.max_ms ? peak : []));
  return [...Map.groupBy(ofAway, ({ node, away }) => `${node}, which was ${away}`)].map(([follower, ofFollower]) => {
    const lags = [...new Set(ofFollower.map((peak) => `${lagText(peak)}`))];
    return lags.length === 1 ? `The lag of ${lags[0]} is that of ${follower}.` : `The lags of ${list(lags)} are those of ${follower}.`;
  });
}

function rowsClause(marked: readonly Row[], rows: readonly Row[]): string {
  if (marked.length === rows.length) return '';
  return marked.length > MAX_LISTED ? ` in ${marked.length} of ${rows.length} rows` : ` at ${list(marked.map(({ row }) => row))}`;
}
