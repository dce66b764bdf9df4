/**
 * Confirms the differences between the replicas of a database. Versions do not decide there: a native client changes a row without
 * a new version, and commits become visible in another order than their versions.
 *
 * A difference is a fault only if both rows were the same in three readings, and the follower had applied the log before the
 * last one. Limit: a value that a client changes and restores between the readings counts as unchanged.
 */

import { traitsOf } from '../../databases/traits.ts';
import type { FollowerLog } from '../../store/api/api.ts';
import type { ParityRow } from '../model/parity-schema.ts';
import { isAtMost, type Judge, type KeyDifference, type Verdict } from '../model/replica-diff.ts';
import type { Checkpoint } from './checkpoint.ts';

interface Confirmation {
  readonly checkpoint: Checkpoint;
  /** False to accept as lag what the dumps show as lag, which saves the wait for the log. */
  readonly doubtsLag: boolean;
  /** With `suspected`, it reads the rows of only these followers. */
  readonly compare: (judge: Judge, suspected?: ReadonlySet<string>) => Promise<ParityRow[]>;
  readonly waitForLog: () => Promise<readonly FollowerLog[] | null>;
}

interface Reading {
  readonly rows: ParityRow[];
  /** The differences that every reading so far has found, each with the same two rows, and the follower of each. */
  readonly suspects: ReadonlyMap<string, string>;
}

export async function compareAndConfirm(confirmation: Confirmation): Promise<ParityRow[]> {
  const first = await read(confirmation, null, null);
  if (first.suspects.size === 0) return first.rows;
  // A key that is written often has changed by now, which saves the wait.
  const second = await read(confirmation, first, null);
  if (second.suspects.size === 0) return second.rows;
  const logs = await confirmation.waitForLog();
  const third = await read(confirmation, second, logs);
  return third.rows;
}

async function read(
  { checkpoint, doubtsLag, compare }: Confirmation,
  previous: Reading | null,
  logs: readonly FollowerLog[] | null,
): Promise<Reading> {
  const suspects = new Map<string, string>();
  const judge: Judge = (difference) => {
    const { node, key, leaderRow, followerRow } = difference;
    const verdict = checkpoint.judge(difference);
    const isSuspect = verdict === 'fault' || (verdict === 'lag' && doubtsLag && isOverdue(difference, checkpoint));
    if (!isSuspect) return verdict;
    const id = JSON.stringify([node, key, leaderRow, followerRow]);
    const hasChanged = checkpoint.isRewritten(difference) || (previous !== null && !previous.suspects.has(id));
    if (hasChanged) return checkpoint.isReachedBy(node) ? 'rewritten' : 'lag';
    suspects.set(id, node);
    const log = logs?.find((each) => each.node === node);
    return verdictAfterWait(difference, log, checkpoint);
  };
  if (previous === null) return { rows: await compare(judge), suspects };
  const reread = await compare(judge, new Set(previous.suspects.values()));
  const rows = previous.rows.map((row) => reread.find(({ node }) => node === row.node) ?? row);
  return { rows, suspects };
}

/** Returns true if the follower should have the leader's row, according to its position. */
function isOverdue({ node, leaderRow }: KeyDifference, checkpoint: Checkpoint): boolean {
  return checkpoint.isReachedBy(node) || (leaderRow !== undefined && isAtMost(leaderRow.version, checkpoint.watermarkOf(node)));
}

function verdictAfterWait({ kind, verdict }: KeyDifference, log: FollowerLog | undefined, { status }: Checkpoint): Verdict {
  if (log === undefined || log.state === 'failed') return verdict;
  if (log.state !== 'applied') return 'lag';
  // A replica of PostgreSQL can show a commit that its primary hides until the quorum is met.
  return kind === 'extra' && traitsOf(status.store).locksRows ? verdict : 'fault';
}
