/**
 * The last step of a comparison of replicas (check-parity.ts). It passes the two readings of each differing key to `judgeKey`, and collects
 * the verdicts into one row for each follower. It sends no request.
 */

import type { NodeStatus, ReplicaStatus } from '../../store/api/api.ts';
import { traitsOf } from '../../traits/traits.ts';
import { type FollowerContext, isNewer, isSameRow, judgeKey, versionOf } from '../model/key-verdict.ts';
import type { ParityRow } from '../model/parity-schema.ts';
import { type JudgedKey, judgedRow, unreadRow } from '../model/replica-diff.ts';
import { type FirstReading, type FollowerRows, isParityRow } from './first-reading.ts';
import type { InPlaceWrites, PickedRows, SecondReading } from './second-reading.ts';

export interface ParityReadings {
  /** The leader's newest version when the comparison began. */
  readonly startVersion: string;
  readonly first: FirstReading;
  /** The followers that had applied everything up to the checkpoint before the second reading. */
  readonly reached: ReadonlySet<string>;
  readonly second: SecondReading;
  readonly inPlaceWrites: InPlaceWrites;
  /** The leader's status after all readings. */
  readonly last: NodeStatus;
  /** True for a cluster that is reached without its state file, as with --leader. Its leader may reach followers that kvctl cannot. */
  readonly isRemote: boolean;
}

export interface ParityJudgement {
  readonly rows: readonly ParityRow[];
  /** True if the leader has shown a write since the comparison began. */
  readonly hasNewerWrites: boolean;
  /**
   * True if a key has the verdict `wrong unless restored`: it is wrong, unless a client changed it and wrote it back between the readings.
   */
  readonly mayBeRestored: boolean;
}

export function judgeReadings(readings: ParityReadings): ParityJudgement {
  const { first, second, inPlaceWrites } = readings;
  let hasNewerWrites = false;
  let mayBeRestored = false;
  const rows = first.followers.map((follower) => {
    // This follower has its result already, because its digest was equal or it could not be read.
    if (isParityRow(follower)) return judgeIfUnreached(follower, readings);
    const judged = judgeFollower(follower, readings);
    const isWritten = ({ key, leader }: JudgedKey): boolean =>
      inPlaceWrites(key).wasWrittenInPlace === true || !isSameRow(leader, second.leader.get(key));
    // If no follower was read again, neither was the leader. `second.leader` is then empty, and its missing rows would look like writes.
    const wasReadAgain = second.followers.has(follower.node);
    hasNewerWrites ||= wasReadAgain && judged.some(isWritten);
    mayBeRestored ||= judged.some(({ verdict }) => verdict === 'wrong unless restored');
    const row = judgedRow({ ...follower, leaderKeys: first.checkpoint.count, judged });
    const failure = second.failures.get(follower.node);
    // A fault that the first reading has proven needs no second one.
    return failure === undefined || row.status === 'mismatch' ? row : judgeIfUnreached(failure, readings);
  });
  return { rows, hasNewerWrites, mayBeRestored };
}

function judgeFollower({ node, watermark, differences }: FollowerRows, readings: ParityReadings): JudgedKey[] {
  const { startVersion, first, reached, second, inPlaceWrites, last } = readings;
  const { hasGateway, keepsTombstones, locksRows } = traitsOf(last.store);
  const head = versionOf(first.checkpoint.head);
  const secondRows = second.followers.get(node);
  const hasAcknowledgedStart = last.replicas.some((replica) => replica.node === node && hasAcknowledged(replica, startVersion));
  // A replica of a database that had not reached the checkpoint may still have caught up by its second reading.
  const hadCaughtUpAtSecondReading = hadAppliedLog(secondRows);
  const circumstances: FollowerContext = {
    checkpoint: { epoch: first.checkpoint.epoch, head },
    acknowledgedStart: hasAcknowledgedStart ? versionOf(startVersion) : null,
    lastHead: versionOf(last.head),
    // The watermark of a database proves nothing, because its commits become visible in another order than their versions.
    watermark: hasGateway ? null : versionOf(watermark),
    isStuckBehind: !reached.has(node) && !hadCaughtUpAtSecondReading,
    keepsTombstones,
    // With too few followers, a commit may still wait for its quorum. The leader then hides it, while this follower shows it.
    mayShowPendingCommit: locksRows && reached.size < (last.write_quorum ?? 0) && !hadCaughtUpAtSecondReading,
  };
  // A follower of kvctl's store is read again after it has reached the checkpoint. If its watermark is below the checkpoint now, it has
  // lost its data meanwhile, and the second reading is ignored.
  const isSecondReadingUsable = secondRows !== undefined && (hasGateway || !isNewer(head, versionOf(secondRows.watermark)));
  return [...differences].map(([key, pair]) => {
    const secondPair = isSecondReadingUsable ? { leader: second.leader.get(key), follower: secondRows.rows.get(key) } : null;
    const verdict = judgeKey({ first: pair, second: secondPair, ...inPlaceWrites(key) }, circumstances);
    return { key, ...pair, verdict };
  });
}

/** The dump of a database has a watermark only if the replica had applied the primary's log, and no commit was waiting. */
function hadAppliedLog(dump: PickedRows | undefined): boolean {
  return dump !== undefined && dump.watermark !== '0.0';
}

/** A follower that only kvctl cannot reach is judged by what it has acknowledged to the leader. */
function judgeIfUnreached(row: ParityRow, { startVersion, last, isRemote }: ParityReadings): ParityRow {
  const replica = last.replicas.find(({ node }) => node === row.node);
  if (!isRemote || row.status !== 'unreachable' || !replica?.is_up) return row;
  return unreadRow(row.node, row.url, hasAcknowledged(replica, startVersion));
}

/** Returns true if the leader reports that the follower has all of kvctl's writes up to the version. */
export function hasAcknowledged({ lag_records: lag, watermark }: ReplicaStatus, version: string): boolean {
  return lag === 0 || !isNewer(versionOf(version), versionOf(watermark));
}
