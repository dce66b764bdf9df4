/** Compares the followers of the user's own program with its leader after a load, until they are in sync or stop changing. */

import type { Row } from '../../../bench/analysis/schemas/result-schema.ts';
import type { ParityRow } from '../../../cluster/model/parity-schema.ts';
import { stillMsBetween } from '../../../io/suspension.ts';
import { pollFor } from '../../../io/wait.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Lab } from '../labs/lab.ts';
import { type ComparedReplicas, compareFollowers } from './compare-replicas.ts';
import type { LabWrite } from './writes.ts';

/** If no follower changes for this long plus twice the longest delay, its differences count as permanent. */
const QUIET_MS = 5_000;
/** How long it may take until nothing changes any more. A queue of a follower can hold hundreds of writes. */
const SETTLE_MS = 120_000;
const POLL_MS = 100;
const SLOW_POLL_MS = 1_000;

/** `differences` and `example` are empty unless the followers stopped changing, and each node agrees with itself. */
export interface SettledReplicas extends Pick<ComparedReplicas, 'differences' | 'example'> {
  readonly atLastAck: readonly ParityRow[];
  readonly settled: readonly ParityRow[];
  /** Time from the last acknowledgement to the end of the first reading that found all followers in sync; null if none did. */
  readonly settleMs: Ms | null;
  /** When the replicas were read; null if they were not. */
  readonly method: NonNullable<Row['parity_method']> | null;
}

const NOT_COMPARED: SettledReplicas = { atLastAck: [], settled: [], settleMs: null, method: null, differences: [], example: null };

/** `writes` are in the order of their responses. Compares nothing if it is interrupted before the end of the first reading. */
export async function settle(
  lab: Pick<Lab, 'servers' | 'longestDelayMs'> & Partial<Pick<Lab, 'hasSplitNode'>>,
  writes: readonly LabWrite[],
  signal: AbortSignal,
): Promise<SettledReplicas> {
  const lastAckMs = lastAckOf(writes);
  // Holds only the first and the latest reading.
  const readings: TimedComparison[] = [];
  // With `isSettled`, a difference counts as wrong data instead of lag.
  const read = async (isSettled: boolean): Promise<TimedComparison> => {
    const replicas = await compareFollowers(lab, writes, isSettled, signal);
    // The time during which kvctl was suspended does not count.
    const afterMs = performance.now() - lastAckMs - stillMsBetween(lastAckMs);
    // The differences of a split node vary from read to read, and no wait removes them. Any other node may be split, too, so a
    // follower that is only slow then gets no more than the quiet time.
    const differences = lab.hasSplitNode ? [] : replicas.differences;
    // `compared_by` is null for a node that could not be read, so a node that begins or ceases to respond counts as a change.
    const state = JSON.stringify([differences, replicas.rows.map(({ compared_by: by }) => by)]);
    const before = readings.at(-1);
    const unchangedSinceMs = before?.state === state ? before.unchangedSinceMs : afterMs;
    const reading = { ...replicas, afterMs, state, unchangedSinceMs };
    if (readings.length === 2) readings.pop();
    readings.push(reading);
    return reading;
  };
  const quietMs = QUIET_MS + 2 * lab.longestDelayMs;
  const hasStoppedChanging = ({ afterMs, unchangedSinceMs }: TimedComparison): boolean => afterMs - unchangedSinceMs > quietMs;
  const pollOptions = { withinMs: SETTLE_MS, everyMs: POLL_MS, slowingToMs: SLOW_POLL_MS, signal };
  try {
    const isOver = (reading: TimedComparison): boolean => areInSync(reading) || hasStoppedChanging(reading);
    const found = await pollFor(() => read(false), isOver, pollOptions);
    // A follower that still changes is late, and not wrong.
    if (!areInSync(found) && hasStoppedChanging(found)) await read(true);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  const [first, last = first] = readings;
  if (first === undefined || last === undefined) return NOT_COMPARED;
  const isPermanent = lab.hasSplitNode !== true && last.rows.some(({ status }) => status === 'mismatch');
  return {
    atLastAck: first.rows,
    settled: last.rows,
    settleMs: areInSync(last) ? last.afterMs : null,
    method: { source: 'read', read_after_ms: first.afterMs, waited_ms: last.afterMs },
    differences: isPermanent ? last.differences : [],
    example: isPermanent ? last.example : null,
  };
}

/**
 * Returns why the matches of a comparison prove nothing; null if they count. A lasting mismatch shows that followers are read from their
 * own data, whatever they seemed to do before.
 */
export function doubtAfter({ settled }: SettledReplicas, whyUnreadable: string | null): string | null {
  return settled.some(({ status }) => status === 'mismatch') ? null : whyUnreadable;
}

/** Makes each match unknown, unless `doubt` is null. The leader may have been compared with itself. */
export function withoutDoubtfulMatches(replicas: SettledReplicas, doubt: string | null): SettledReplicas {
  if (doubt === null) return replicas;
  const unlessMatch = (row: ParityRow): ParityRow => {
    const { compared_keys: _, ...rest } = row;
    return row.status === 'match' ? { ...rest, status: 'unknown', why: doubt, compared_by: null } : row;
  };
  const { atLastAck, settled, method } = replicas;
  const hasOnlyMatches = [...atLastAck, ...settled].every(({ status }) => status === 'match');
  return {
    ...replicas,
    atLastAck: atLastAck.map(unlessMatch),
    settled: settled.map(unlessMatch),
    settleMs: null,
    method: hasOnlyMatches ? null : method,
  };
}

/** Its times count from the last acknowledgement. */
interface TimedComparison extends ComparedReplicas {
  readonly afterMs: Ms;
  /** Equal for readings that found the same. */
  readonly state: string;
  /** When this state was first read. */
  readonly unchangedSinceMs: Ms;
}

/** Returns the time of the last acknowledgement, or of the last response if no write was acknowledged. */
function lastAckOf(writes: readonly LabWrite[]): Ms {
  const last = writes.findLast(({ ok }) => ok) ?? writes.at(-1);
  return last?.answeredMs ?? performance.now();
}

function areInSync({ rows }: ComparedReplicas): boolean {
  return rows.every(({ status }) => status === 'match');
}
