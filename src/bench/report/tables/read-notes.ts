/** Notes on loads whose design distorts the values of their reads. Each is one sentence: the reason, and what to change. */

import { greatestLag } from '../../analysis/followers/lag.ts';
import { readsOwnWrites } from '../../analysis/followers/late-reads.ts';
import { foundFewValues } from '../../analysis/followers/staleness.ts';
import { isDisturbed, type Run } from '../../analysis/loads.ts';
import { followersOf, hasOnlyReads } from '../../analysis/rows/row-values.ts';
import type { Row, RunResult, Workload } from '../../analysis/schemas/result-schema.ts';
import { AT_LEADER, type OlderValues } from '../../analysis/schemas/sweep-schema.ts';
import { isScenario } from '../classify.ts';
import { explainCaveats } from '../explain/load.ts';
import { analyseSweep } from '../sweep-analysis.ts';

/**
 * A load begins with all followers in sync, so its first reads are rarely stale. That matters little if the load lasts this many times as
 * long as the lag.
 */
const MIN_DURATION_PER_LAG = 4;

interface RowWithWorkload {
  readonly row: Row;
  readonly workload: Workload;
  /** Writes the name of a setting as the user types it. */
  readonly option: (name: string) => string;
}

export function readNotes(result: RunResult): string[] {
  return [...distortionNotes(result), ...caveatsWithoutWrites(result.sweeps)];
}

export function distortionNotes(result: RunResult & Pick<Run, 'runs'>): string[] {
  if (result.runs !== undefined) return [...new Set(result.runs.flatMap(distortionNotes))].sort();
  const option = (name: string): string => (isScenario(result) ? `\`${name}\`` : `--${name}`);
  const rows = result.sweeps.flatMap(({ results, workload }) => results.map((row) => ({ row, workload, option })));
  const notes = [lostWritesNote, absentKeysNote, olderValuesNote, shortLoadNote, ownWritesNote].flatMap((noteOn) =>
    rows.flatMap((row) => noteOn(row) ?? []),
  );
  return [...new Set(notes)];
}

function lostWritesNote({ row }: RowWithWorkload): string | null {
  if (!readsOwnWrites(row) || !row.lost || !isDisturbed(row.load)) return null;
  return 'A read of a lost write counts as fresh, although its client has missed that write: read `lost` beside the stale reads.';
}

function absentKeysNote({ row: { reads, load }, option }: RowWithWorkload): string | null {
  if (!reads?.without_value || readsOwnWrites({ reads })) return null;
  if (load.filled_keys !== undefined) {
    const advice = `use fewer ${option('keys')}, or fill all with --initial-warmup`;
    return `The warm-up filled only ${load.filled_keys} keys, so reads of others found no value, and count as fresh: ${advice}.`;
  }
  if (!foundFewValues({ reads })) return null;
  return `Most reads of a load found no value, and so count as fresh: use fewer ${option('keys')}, or write them with ${option('warmup')}.`;
}

const WHY_OLDER_VALUES: Readonly<Record<OlderValues, string>> = {
  fault: 'a fault was in force',
  no_warmup: 'the warm-up was off',
  failed_writes: 'some of these writes failed',
};

/** In a sweep of the value size, kvctl writes the keys again before each row. `older_values` says why it could not do that. */
function olderValuesNote({ row: { reads, load } }: RowWithWorkload): string | null {
  const hasFoundValues = reads !== null && reads.successes > (reads.without_value ?? 0);
  if (load.older_values === undefined || !hasFoundValues) return null;
  return `A row read older values of another size: kvctl did not write its keys in its size first, because ${WHY_OLDER_VALUES[load.older_values]}.`;
}

function shortLoadNote({ row, option }: RowWithWorkload): string | null {
  // The lag that a fault causes grows with the load, so a longer load would not help. `settle_ms` is null if the followers did not all
  // catch up, or if kvctl did not wait for them.
  const isAnyAway = row.parity_method?.waited_ms === undefined ? row.lag?.some(({ away }) => away !== undefined) : row.settle_ms === null;
  const hasFault = isDisturbed(row.load) || isAnyAway;
  if (hasFault || !readsCanMissWrites(row)) return null;
  const readNodes = new Set(row.reads_by_node?.map(({ node }) => node));
  const lagMs = greatestLag(row.lag?.filter(({ node }) => readNodes.has(node)))?.max_ms ?? 0;
  if ((row.reads?.span_ms ?? Number.POSITIVE_INFINITY) >= MIN_DURATION_PER_LAG * lagMs) return null;
  return `A load was too short for its lag, which lowers the percentage of stale reads: use a longer ${option('duration')}.`;
}

/** Without a fixed rate (an `open` loop), a client sends its next request as soon as its write is acknowledged. */
function ownWritesNote({ row, workload, option }: RowWithWorkload): string | null {
  if (workload.loop === 'open' || !row.reads?.stale || !readsCanMissWrites(row)) return null;
  return `Each client reads right after its own write, which raises the percentage of stale reads: set ${option('rate')}.`;
}

/** The reads of `read_after` have the same time after their writes in any load, so its design does not distort them. */
function readsCanMissWrites(row: Row): boolean {
  if (readsOwnWrites(row)) return false;
  return row.conditions.read_from !== AT_LEADER && row.successes > 0 && row.quorum < followersOf(row);
}

/** Explains the unreliable means of loads that only read, and had no events. For other loads, the table of writes has these notes. */
function caveatsWithoutWrites(sweeps: RunResult['sweeps']): string[] {
  const isSteadyReading = (row: Row): boolean => hasOnlyReads(row) && !isDisturbed(row.load);
  return explainCaveats(sweeps.map((sweep) => analyseSweep({ ...sweep, results: sweep.results.filter(isSteadyReading) })));
}
