/**
 * Decides whether a follower has the right row of one key. `judgeKey` is the only place that does, for kvctl's store and for databases.
 *
 * Clients may write during a comparison, so two different rows prove nothing by themselves. parity/check-parity.ts takes these readings:
 *
 *     first reading      the leader's rows, which are the checkpoint, and then the follower's
 *     wait               until the follower has applied everything up to the checkpoint
 *     second reading     the follower's rows, and then the leader's
 *
 * A correct follower's second row is therefore one that the leader had between its own two readings.
 *
 * Versions are compared here and not by the code of the store, so that an error in that code cannot hide itself.
 */
import type { DumpedRow } from '../../store/api/api.ts';

export type DumpedVersion = DumpedRow['version'];

/** What a node has stored for one key. */
export interface ComparedRow {
  readonly version: DumpedVersion;
  /** A digest of the value; null for a tombstone. */
  readonly content: string | null;
}

/** One reading of a key; undefined where a node has no row. */
export interface RowPair {
  readonly leader: ComparedRow | undefined;
  readonly follower: ComparedRow | undefined;
}

export interface KeyReadings {
  readonly first: RowPair;
  /** Null if the follower was not read again, because it was not seen to reach the checkpoint. */
  readonly second: RowPair | null;
  /** Whether a client may have written the key between the readings without changing its version; null if the database cannot tell. */
  readonly wasWrittenInPlace: boolean | null;
  /** True if the leader was seen without a row between the readings, as after a native client has deleted it. */
  readonly wasAbsent?: boolean;
}

/** What holds for all keys of one follower. */
export interface FollowerContext {
  /** The leader's epoch and newest version in the first reading. */
  readonly checkpoint: { readonly epoch: number; readonly head: DumpedVersion };
  /**
   * The leader's newest version when the comparison began, if the follower has acknowledged it; otherwise null. If the comparison began at
   * 1.100 and the checkpoint is 1.105, the follower may have had no time for these five writes, so they do not count as lag.
   */
  readonly acknowledgedStart: DumpedVersion | null;
  /** The leader's newest version after all readings. */
  readonly lastHead: DumpedVersion;
  /**
   * The version up to which the follower claimed to have every write in the first reading (src/store/INTERNALS.md, "Links and
   * catch-up"). Null for a database, where commits become visible in another order than their versions.
   */
  readonly watermark: DumpedVersion | null;
  /** True if the follower was read again although it has not reached the checkpoint, because it no longer applies the log. */
  readonly isStuckBehind: boolean;
  /** False for etcd, where a deleted key has no row. */
  readonly keepsTombstones: boolean;
  /**
   * True if the follower may show a commit that the leader hides, because it still waits for its quorum. That explains only a newer
   * version: a waiting commit that keeps the version counts as `wasWrittenInPlace`.
   */
  readonly mayShowPendingCommit: boolean;
}

export type KeyVerdict =
  /** The follower has a row that the leader had at the checkpoint or later. */
  | 'verified'
  /** The rows differ, and the follower has not reached the checkpoint. */
  | 'lag'
  /** The rows differ, and a write during the comparison may be the reason. */
  | 'unverified'
  /** No lag and no write explains the follower's row. */
  | 'wrong'
  /** Wrong, unless a native client (such as psql) changed or removed the row, and it was written again between the readings. */
  | 'wrong unless restored';

export function judgeKey(readings: KeyReadings, context: FollowerContext): KeyVerdict {
  const { first, second } = readings;
  if (isSameRow(first.follower, first.leader)) return 'verified';
  if (contradictsWatermark(first, context)) return 'wrong';
  if (second === null) return isWrittenSinceStart(first, context) ? 'unverified' : 'lag';

  return judgeSecondReading({ ...readings, second }, context);
}

/** Judges a key that differed in the first reading, by the row that the follower has in the second. */
function judgeSecondReading(readings: KeyReadings & { readonly second: RowPair }, context: FollowerContext): KeyVerdict {
  const { first, second, wasWrittenInPlace, wasAbsent } = readings;
  const row = second.follower;
  if (isSameRow(row, first.leader) || isSameRow(row, second.leader)) return 'verified';
  // The leader also had no row for a while, so the follower may have been read in that state.
  if (row === undefined && wasAbsent) return 'unverified';
  // A follower that is stuck never reached the checkpoint, so an older or missing row is only lag.
  if (context.isStuckBehind && compareRowVersions(row, first.leader) < 0) return 'lag';
  // A row that is older than the leader's is wrong. Both readings of the leader count, because versions begin again after FLUSHDB of Redis.
  const isOlderThanBoth = compareRowVersions(row, first.leader) < 0 && compareRowVersions(row, second.leader) < 0;
  if (row !== undefined && isOlderThanBoth) return 'wrong';

  // If the follower's row has changed between its readings, it may come from a write that the leader's readings do not show.
  if (!isSameRow(row, first.follower)) return 'unverified';
  // The same holds for a version that the leader gave out during the comparison, or may still hide while it waits for its quorum.
  if (isWrittenSinceCheckpoint(row, context)) return 'unverified';
  if (context.mayShowPendingCommit && compareRowVersions(row, second.leader) > 0) return 'unverified';
  // The leader has not given out this version, even after all readings, so none of its writes explains the row.
  if (row !== undefined && isNewer(row.version, context.lastHead)) return 'wrong';
  // The follower has no row of a key that kvctl keeps writing. Only a native client could have removed the row in between.
  if (row === undefined && isRewrittenByKvctl(first.leader, second.leader, context))
    return wasWrittenInPlace === false ? 'wrong' : 'wrong unless restored';
  // The key was written between the leader's readings, so the follower may have a row that the leader had only in between.
  if (!isSameRow(first.leader, second.leader) || wasWrittenInPlace) return 'unverified';

  // Neither row has changed, although the follower has applied everything. If the database cannot tell whether the key was written in
  // place (null), a native client may still have changed the row and restored it.
  return wasWrittenInPlace === null ? 'wrong unless restored' : 'wrong';
}

/**
 * Returns true if kvctl's own writes cannot explain a difference, however far the follower lags or leads. Lag explains a missing or older
 * row, and a later write explains a row that is newer than `head`, the leader's newest version at the checkpoint. Without tombstones, a
 * delete that the follower has not applied yet also explains a row that the leader lacks.
 */
export function isSuspect({ leader, follower }: RowPair, head: DumpedVersion, keepsTombstones: boolean): boolean {
  if (follower === undefined || (leader === undefined && !keepsTombstones)) return false;
  return compareRowVersions(follower, leader) >= 0 && !isNewer(follower.version, head);
}

/**
 * Returns true if the first reading alone proves a fault. That is possible only in kvctl's store, in three cases: the follower has another
 * value for the same version, it lacks a write below its own watermark, or it has a newer row that no write of the leader explains.
 */
function contradictsWatermark({ leader, follower }: RowPair, context: FollowerContext): boolean {
  const { watermark, checkpoint } = context;
  if (watermark === null) return false;
  const order = compareRowVersions(follower, leader);
  // The caller has found that the rows differ, so the same version means another value.
  if (order === 0) return true;
  if (order < 0) return leader !== undefined && !isNewer(leader.version, watermark);
  // A follower that is still in an older epoch has writes that it will roll back (INTERNALS.md, "Opening an epoch").
  return !isWrittenSinceCheckpoint(follower, context) && watermark.epoch >= checkpoint.epoch;
}

/** Returns true if a write during the comparison explains why the rows of the first reading differ. */
function isWrittenSinceStart({ leader, follower }: RowPair, context: FollowerContext): boolean {
  const { acknowledgedStart: start } = context;
  return isWrittenSinceCheckpoint(follower, context) || (leader !== undefined && start !== null && isNewer(leader.version, start));
}

/** Returns true if the leader gave out the version of this row during the comparison. */
function isWrittenSinceCheckpoint(row: ComparedRow | undefined, { checkpoint, lastHead }: FollowerContext): boolean {
  if (row === undefined || row.version.epoch !== lastHead.epoch) return false;
  return isNewer(row.version, checkpoint.head) && !isNewer(row.version, lastHead);
}

/** Returns true if the leader's row has got a new version, and none of kvctl's writes can have removed it meanwhile. */
function isRewrittenByKvctl(
  before: ComparedRow | undefined,
  after: ComparedRow | undefined,
  { keepsTombstones }: FollowerContext,
): boolean {
  return keepsTombstones && before !== undefined && compareRowVersions(before, after) < 0;
}

export function isSameRow(a: ComparedRow | undefined, b: ComparedRow | undefined): boolean {
  return compareRowVersions(a, b) === 0 && a?.content === b?.content;
}

/** Like `compareDumpedVersions`. A missing row is older than any other. */
export function compareRowVersions(a: ComparedRow | undefined, b: ComparedRow | undefined): number {
  if (a === undefined || b === undefined) return Number(a !== undefined) - Number(b !== undefined);
  return compareDumpedVersions(a.version, b.version);
}

export function isNewer(a: DumpedVersion, b: DumpedVersion): boolean {
  return compareDumpedVersions(a, b) > 0;
}

/** Returns a negative number, zero or a positive number if `a` is older than, the same as, or newer than `b`. */
export function compareDumpedVersions(a: DumpedVersion, b: DumpedVersion): number {
  return a.epoch === b.epoch ? a.seq - b.seq : a.epoch - b.epoch;
}

export function versionOf(text: string): DumpedVersion {
  const [epoch, seq] = text.split('.');
  return { epoch: Number(epoch), seq: Number(seq) };
}
