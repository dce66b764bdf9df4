/**
 * Decides which acknowledged writes have survived the changes and restarts of the leader. The last leader's data decide where they can.
 * If the key was written again, a write has survived provided that its quorum protected it, and may be lost otherwise.
 */
import { compareDumpedVersions } from '../../cluster/model/key-verdict.ts';
import type { DumpedRow } from '../../store/api/api.ts';
import type { AcknowledgedWrite } from './staleness.ts';
import type { LeaderChange } from './timeline.ts';

/** What a leader has of the written keys; null if it could not be read. */
export type LeaderRows = ReadonlyMap<string, { readonly version: DumpedRow['version']; readonly isDeleted: boolean }> | null;

export interface SurvivalEvidence {
  /** In the order of their times. */
  readonly changes: readonly LeaderChange[];
  readonly rows: LeaderRows;
  /** The writes whose numbers a later leader has used again (lost-writes.ts). */
  readonly replaced: ReadonlySet<AcknowledgedWrite>;
  /** False after a forced promotion, or a change to quorum 0. */
  readonly doQuorumsProtect: boolean;
}

export function stateAtLeader(write: AcknowledgedWrite, rows: LeaderRows): 'present' | 'missing' | 'overwritten' | 'unknown' {
  if (rows === null) return 'unknown';
  const row = rows.get(write.key);
  // Some databases keep no tombstone.
  if (row === undefined) return write.mayLeaveNoValue ? 'present' : 'missing';
  const order = compareDumpedVersions(row.version, write.version);
  if (order === 0) return 'present';
  return order < 0 ? 'missing' : 'overwritten';
}

/** Returns the writes of a load and of earlier steps, with a `loss` for each that has not certainly survived the load. */
export function withLosses(writes: readonly AcknowledgedWrite[], evidence: SurvivalEvidence): AcknowledgedWrite[] {
  const { changes, rows, replaced, doQuorumsProtect } = evidence;
  const isLost = (write: AcknowledgedWrite): boolean => replaced.has(write) || stateAtLeader(write, rows) === 'missing';
  // For example, all nodes have restarted without their data.
  const hasQuorumFailed = writes.some((write) => write.quorum > 0 && isLost(write));
  return writes.map((write) => {
    const change = firstThreat(write, changes);
    if (change === undefined || write.loss !== undefined) return write;
    // Of several changes, any may have lost the write. A write of an earlier step also stands for older ones, which may have survived.
    const mayHideOlder = write.node === undefined && rows?.has(write.key) === true;
    const isCertain = change === changes.at(-1) && !mayHideOlder;
    if (isLost(write)) return { ...write, loss: { fromMs: change.atMs, isCertain } };
    const isProtected = write.quorum > 0 && doQuorumsProtect && !hasQuorumFailed;
    if (isProtected || stateAtLeader(write, rows) === 'present') return write;
    return { ...write, loss: { fromMs: change.atMs, isCertain: false } };
  });
}

/** Returns the first change that could have lost the write. The old leader may acknowledge writes until a change is done. */
function firstThreat({ acknowledgedMs, node }: AcknowledgedWrite, changes: readonly LeaderChange[]): LeaderChange | undefined {
  const previous = changes.findLast(({ atMs }) => atMs <= acknowledgedMs);
  const isOfOldLeader = previous !== undefined && node !== previous.leader;
  return isOfOldLeader ? previous : changes.find(({ atMs, restartedMs }) => (restartedMs ?? atMs) > acknowledgedMs);
}
