/**
 * The data that the store, the core and the messages between nodes share. The fields of `HardState`, `QuorumSetting` and
 * `Progress` have these names on disk, too, and keep them. README.md in this directory defines the terms.
 */
import { compareVersions, type Version } from './version.ts';

export interface KvRecord {
  /** From 1 to 1,024 bytes of UTF-8. */
  readonly key: string;
  /** The JSON text of the value, or null if the record is a tombstone. The leader serialises it once, and followers reuse the text. */
  readonly value: string | null;
  readonly version: Version;
  /** The write quorum that applied to this write: how many followers must ack it. On disk and in the trace it is called `need`. */
  readonly quorum: number;
  /** The leader's wall clock when it accepted the write. It is shown to people, and no decision depends on it. */
  readonly timestampMs: number;
}

/** How much a node had stored when another node last heard from it. */
export interface Progress {
  readonly incarnation: string;
  /** Start of the process that reported this; see `RunningIdentity`. */
  readonly start: number;
  /** See `Position.changes`. */
  readonly changes: number;
}

/** Progress of each node, by its id. */
export type ProgressTable = ReadonlyMap<string, Progress>;

/**
 * Notes the progress of a node, unless a later one of the same data directory is known. Messages may be late or repeated, so the
 * larger number of changes is the later one.
 */
export function learnProgress(known: Map<string, Progress>, node: string, { incarnation, start, changes }: Progress): void {
  const before = known.get(node);
  if (before?.incarnation !== incarnation || before.changes <= changes) known.set(node, { incarnation, start, changes });
}

/** The cluster's write quorum, as a leader was last told it. */
export interface QuorumSetting {
  readonly quorum: number;
  /** Epoch of the leader that was told, and the number of the change there. The newest setting counts. */
  readonly setAt: Version;
}

/** How far the data of a node goes, and what the cluster promises for them. Stored in the same transaction as these records. */
export interface Position {
  /**
   * For every key, the node holds the newest version up to the watermark, or a
   * newer one. The watermark's epoch is the epoch that the node has reached.
   */
  readonly watermark: Version;
  /** How far the running catch-up has read; equal to the watermark if none runs. It has a meaning only in the epoch `movedInEpoch`. */
  readonly cursor: Version;
  /** Epoch of the leader that last moved this position, or 0 after a rollback. */
  readonly movedInEpoch: number;
  /**
   * Null before any leader reported it. This and `kMin` come from the leader that this node follows, even before the node has
   * reached that leader's epoch.
   */
  readonly quorum: QuorumSetting | null;
  /**
   * The smallest quorum that may still count: the present one, or that of a write that some node may lack. A new leader must not
   * lose a write with this many acks. As the leader last reported it; null before any did.
   */
  readonly kMin: number | null;
  /** The openings that led to the epoch which this node has reached; see rollback.ts. */
  readonly history: OpenedEpochs;
  /**
   * Number of commits that changed rows, the epoch or a quorum. The other nodes remember it, and so does the node's own commit
   * mark. A node that holds a smaller number is outdated: it lost the end of its log, or its data were replaced by an older copy.
   * Writes that it acked are missing, so it does not count until it has been filled again.
   */
  readonly changes: number;
  readonly peers: ProgressTable;
}

/** The start of one epoch. Every node keeps the recent ones, to find the rows that it must roll back. */
export interface OpenedEpoch {
  readonly epoch: number;
  readonly leader: string;
  /** Seq of the newest record that the new leader had gathered. The first write of the epoch has the next seq. */
  readonly seq: number;
  /** The new leader had every write of the previous epoch up to this version. Above it, it had only what the responding nodes held. */
  readonly completeTo: Version;
  /** True if the epoch was opened although acknowledged writes may have been lost. */
  readonly isForced: boolean;
  /**
   * The lineage has every write of the previous epoch that was acknowledged with at least this quorum, even if a responder had lost
   * the end of its log undetected. Absent if the history was stored without it.
   */
  readonly certainForQuorum?: number;
}

/** The newest openings on the way to an epoch, the oldest one first. */
export type OpenedEpochs = readonly OpenedEpoch[];

/** A rollback of one key: the row that the leader's lineage does not have is replaced by the row that it has. */
export interface Replacement {
  readonly key: string;
  /** The row that is put in its place, whatever its version; null if the lineage has no row for the key. */
  readonly record: KvRecord | null;
  /** The row that is rolled back. It is kept in the rollback file before it is replaced. */
  readonly rolledBack: KvRecord;
  /** False if the write was certainly not acknowledged, or if a newer write of the lineage had replaced it. */
  readonly mayLoseAcknowledged: boolean;
}

/** A summary of everything in a store, kept up to date with each change; see node/store/digest.ts. */
export interface Content {
  /** Number of keys that have a value, tombstones not counted. */
  readonly live: number;
  /**
   * A checksum of 32 hexadecimal digits over all keys that have a value.
   * It does not depend on the kind of store or on the order of the writes.
   */
  readonly digest: string;
}

/** Names a node and its data. The incarnation belongs to the data directory; with the memory store, every start has a new one. */
export interface Identity {
  readonly nodeId: string;
  readonly incarnation: string;
}

export interface RunningIdentity extends Identity {
  /** A number that differs from start to start of the process, even if the data are the same. It also seeds the jitter of backoffs. */
  readonly start: number;
}

/** What a node has promised. It is kept in a file of its own, beside the data. */
export interface HardState {
  /** Random id of the cluster's data, made when the cluster first starts. Nodes with different ids refuse each other. */
  readonly lineage: string;
  readonly nodeId: string;
  /** Random id of this data directory or, with the memory store, of this start. */
  readonly incarnation: string;
  /** Every node of the cluster. The ids never change after the bootstrap. For the addresses, see `Follower.members`. */
  readonly members: readonly Member[];
  /** The node refuses everything of an older epoch. */
  readonly promisedEpoch: number;
  /** The candidate or leader to which `promisedEpoch` was promised. */
  readonly promisedTo: string;
  /** True for a node that lost its hard state and has not recovered yet; see recovery.ts. */
  readonly blank: boolean;
}

export interface Member {
  readonly id: string;
  readonly url: string;
}

export const EMPTY_POSITION: Position = {
  watermark: { epoch: 0, seq: 0 },
  cursor: { epoch: 0, seq: 0 },
  movedInEpoch: 0,
  quorum: null,
  kMin: null,
  history: [],
  changes: 0,
  peers: new Map(),
};

/** Returns true if both positions have the same epoch and the same quorums, by which a candidate decides how many nodes it needs. */
export function hasSameEpochAndQuorums(a: Position, b: Position): boolean {
  return a.watermark.epoch === b.watermark.epoch && a.kMin === b.kMin && isSameSetting(a.quorum, b.quorum);
}

function isSameSetting(a: QuorumSetting | null, b: QuorumSetting | null): boolean {
  return a === b || (a !== null && b !== null && a.quorum === b.quorum && compareVersions(a.setAt, b.setAt) === 0);
}

/** Returns the approximate size of a record in bytes: its key, its value, and 64 for the rest. */
export function sizeOf({ key, value }: KvRecord): number {
  return key.length + (value?.length ?? 0) + 64;
}
