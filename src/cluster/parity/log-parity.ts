/**
 * Extends a comparison of kvctl's keys to the rest of a database. Other clients' data are not read: a follower has them if it has
 * applied the leader's log.
 *
 * A comparison (check-parity.ts) begins at its *start*, and reads the leader's keys a little later, at its checkpoint.
 */
import { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { FollowerLog } from '../../store/api/api.ts';
import { MAX_LOG_WAIT_MS } from '../../store/api/query.ts';
import type { KvClient } from '../../store/client/kv-client.ts';
import type { ParityRow } from '../model/parity-schema.ts';
import type { NodeAddress } from '../state/cluster-state.ts';

export interface LogParityRow extends ParityRow {
  /** Whether the follower has applied the leader's log, and why it cannot. Absent if the leader does not report it. */
  readonly log?: FollowerLog['state'];
  readonly log_error?: string | null;
}

/**
 * How long a single comparison waits for the log. An idle database adds records of its own every few seconds, which reach a follower
 * after its delay. This is more than the default delays.
 */
export const LOG_GRACE_MS: Ms = 1_500;

/**
 * Returns null if the leader has no such log: it is a node of kvctl's own store. Returns no follower if aborted,
 * so that an interrupted experiment keeps its row.
 */
export function waitForLog(
  client: KvClient,
  leader: NodeAddress,
  withinMs: Ms,
  signal: AbortSignal,
): Promise<readonly FollowerLog[] | null> {
  return client.logStatus(leader.url, Math.min(Math.ceil(withinMs), MAX_LOG_WAIT_MS), signal).catch((error: unknown) => {
    if (signal.aborted) return [];
    if (error instanceof KvctlError && error.code === 'not_found') return null;
    throw error;
  });
}

/**
 * A comparison waits for the log twice: as it was at the start, and as it was at the checkpoint. Only the first is required, because other
 * clients may keep writing. So this returns `logs`, in which a follower that is `behind` counts as `applied` if the earlier wait found it
 * so.
 */
export async function mergeEarlierLogStates(
  logs: readonly FollowerLog[] | null,
  earlierWait: Promise<readonly FollowerLog[] | null> | null,
): Promise<readonly FollowerLog[] | null> {
  if (!logs?.some(({ state }) => state === 'behind')) return logs;
  const applied = (await earlierWait)?.filter(({ state }) => state === 'applied') ?? [];
  return logs.map((log) => {
    if (log.state !== 'behind') return log;
    return applied.find(({ node }) => node === log.node) ?? log;
  });
}

/** Adds the state of each follower's log to its row. A follower whose keys match is in sync only if it has also applied the log. */
export function addLogStates(rows: readonly ParityRow[], logs: readonly FollowerLog[] | null): LogParityRow[] {
  return rows.map((row) => {
    const log = logs?.find(({ node }) => node === row.node);
    return log === undefined ? row : { ...row, ...combinedStatus(row, log), log: log.state, log_error: log.error };
  });
}

function combinedStatus({ status }: ParityRow, { state }: FollowerLog): Pick<ParityRow, 'status' | 'why'> {
  if (state === 'failed') return { status: 'mismatch' };
  if (status !== 'match' || state === 'applied') return { status };
  return state === 'behind' ? { status: 'lag' } : { status: 'unknown', why: 'its position in the log could not be read' };
}
