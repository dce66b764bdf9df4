/**
 * Everything that enters and leaves the core: inputs and effects, the messages
 * between nodes, and the `Host` through which the core's parts cause effects.
 *
 * The shell passes inputs in through drive.ts, at any time. Effects are applied in the order of the list, but
 * nothing may rely on that order: what has to come after a durable write is done when the input `persisted` or `hardSaved` reports
 * it. The wire format of the messages is api/internal.ts, so their tags (`t`) and members cannot be renamed.
 */

import type { ErrorDetail } from '../../lib/errors.ts';
import type { Advice } from '../../lib/next-step.ts';
import type { Ms } from '../../lib/units.ts';
import type { FreezeOrder } from './freeze.ts';
import type { LinkChange } from './network.ts';
import type { HardState, KvRecord, Member, OpenedEpochs, Position, ProgressTable, QuorumSetting, Replacement } from './record.ts';
import type { Version } from './version.ts';

export interface PutInput {
  readonly t: 'put';
  /** Identifies the client's request; the effect `reply` repeats it. */
  readonly id: number;
  readonly key: string;
  /** The value as JSON text; null deletes the key. */
  readonly value: string | null;
  readonly quorum: number | null;
  readonly timeoutMs: number | null;
  /**
   * The write happens only if this is the newest version of the key, or if it is ZERO and the key has no value. Null or absent:
   * always.
   */
  readonly ifVersion?: Version | null;
  /** The leader's wall clock in ms of Unix time. It is only shown to people. */
  readonly timestampMs: number;
}

/** Why a node campaigns, and how. */
export interface ElectionOptions {
  /**
   * - `start`: it bootstraps the cluster, for which every node must be there and blank; or it led when it stopped. It waits for no
   *   node beyond a majority, but gathers from all that respond, because it may have lost the end of its log.
   * - `operator`: it waits until each node has responded or failed once, because every response makes the change safer.
   * - `handover`: its leader shuts down and named it, or a candidate that cannot lead asked it. It continues as soon as nothing
   *   can be lost.
   * - `failover`: its election timeout has expired. Like `handover`, but a majority must have lost contact with the leader.
   */
  readonly reason: 'start' | 'operator' | 'handover' | 'failover';
  /** True to go on even if acknowledged writes may be lost. */
  readonly isForced: boolean;
  /** False to use only this node's own data, whatever the others hold. This needs `isForced`. */
  readonly gathers: boolean;
  /** null keeps the cluster's quorum. */
  readonly quorum: number | null;
}

/** An operator wants this node to lead. The request gets one `promoteReply`. */
export interface PromoteInput extends Omit<ElectionOptions, 'reason'> {
  readonly t: 'promote';
  readonly id: number;
  /** True to find out what would happen, without changing anything. */
  readonly isDryRun: boolean;
  /** How long the operator waits for the epoch to open. A promotion that has changed something goes on after that. */
  readonly timeoutMs: Ms;
}

export type Input =
  | PutInput
  | PromoteInput
  /** The client of this `put` has disconnected. It gets no reply, and its write goes on. */
  | { readonly t: 'left'; readonly id: number }
  /**
   * A committed read at the leader, which ends with `readReady` or `readFailed`. If it
   * is linearizable, a majority first has to confirm that no newer leader exists.
   */
  | { readonly t: 'read'; readonly id: number; readonly key: string; readonly isLinearizable?: boolean }
  /**
   * All inputs that arrived together have been passed in, so their effects may be stored and sent now. A `turn` must follow every
   * other input soon, and is due at the time that `nextDelayDeadline` and `nextTimerDeadline` return.
   */
  | { readonly t: 'turn' }
  | { readonly t: 'persisted'; readonly token: number; readonly previous: ReadonlyMap<string, KvRecord | null> }
  /** A commit failed, so that it is unknown whether it is durable. The core does not use the store after this. */
  | { readonly t: 'storeFailed'; readonly reason: string }
  | { readonly t: 'hardSaved'; readonly token: number }
  | { readonly t: 'request'; readonly id: number; readonly message: PeerRequest }
  | { readonly t: 'answer'; readonly request: number; readonly message: PeerResponse }
  /** No response will come: the connection was refused, reset or partitioned, or the call timed out. */
  | { readonly t: 'failed'; readonly request: number; readonly reason: string }
  | { readonly t: 'setQuorum'; readonly id: number; readonly quorum: number; readonly isForced: boolean }
  | { readonly t: 'setNetwork'; readonly change: LinkChange }
  | { readonly t: 'freeze'; readonly order: FreezeOrder }
  /** The node takes no new writes from now on. Clients that are waiting go on waiting. */
  | { readonly t: 'drain' }
  /**
   * Passed in at most once, and before any `request`, to a node that was
   * started without a name. `nodeId` is the name that the other nodes use.
   */
  | { readonly t: 'named'; readonly nodeId: NodeId }
  /** The node shuts down. Waiting requests fail, and the outcome of their writes is unknown. */
  | { readonly t: 'stop'; readonly message: string };

export interface WriteSuccess {
  readonly ok: true;
  readonly version: Version;
  readonly acks: number;
  readonly quorum: number;
  /** The cluster's quorum when the write was accepted. If the write needed fewer acks, a change of leader may lose it. */
  readonly clusterQuorum: number;
  readonly existed: boolean;
  /** Time from accepting the write until the leader had stored it. */
  readonly storeMs: Ms;
  /** Time from accepting the write until it was committed. */
  readonly quorumMs: Ms;
  /** The smallest latency possible with the delays that were drawn: the k-th smallest of them for quorum k. */
  readonly floorMs: Ms;
}

export interface WriteFailure extends Partial<Advice> {
  readonly ok: false;
  readonly code:
    | 'not_leader'
    | 'not_open'
    | 'not_caught_up'
    | 'invalid_quorum'
    | 'version_differs'
    | 'overloaded'
    | 'draining'
    | 'not_lossless'
    | 'storage_failed'
    | 'quorum_not_met'
    | 'deposed';
  readonly message: string;
  readonly detail: ErrorDetail;
}

export type QuorumOutcome = { readonly ok: true; readonly quorum: number; readonly previous: number } | WriteFailure;

export interface PromoteSuccess {
  readonly ok: true;
  readonly isDryRun: boolean;
  /** In a dry run, the epoch that would be opened. */
  readonly epoch: number;
  /** The nodes, this one included, that promised the epoch or, in a dry run, responded. */
  readonly responders: readonly NodeId[];
  /** All other nodes. */
  readonly missing: readonly NodeId[];
  /** No write was lost that at least this many followers had acknowledged; 0 if the previous leader was among the responders. */
  readonly losslessForQuorum: number;
  /** See `Position.kMin`, as far as the responders know. */
  readonly kMin: number | null;
  readonly isForced: boolean;
  /** Number of rows that this node has copied from others. */
  readonly recovered: number;
  /** The nodes that have handed over such a row. */
  readonly recoveredFrom: readonly NodeId[];
  readonly quorum: number;
}

export type PromoteResult = PromoteSuccess | WriteFailure;

/** A commit is one transaction of the store: all of it becomes durable, or nothing. */
export interface Commit {
  /** Records in any order. There may be several of one key, of which only the newest is stored. */
  readonly records: readonly KvRecord[];
  /** The new position; the stored one stays if it is absent. */
  readonly position?: Position;
  /** Keys whose rows before this commit are reported with `persisted`. */
  readonly previousOf?: readonly string[];
  /**
   * These are applied before `records`, whatever their versions are. The rows that they replace
   * are kept in the rollback file before that. No other commit may run at the same time.
   */
  readonly replacements?: readonly Replacement[];
}

/** Selects one page of changes: the rows with versions in (since, until], the oldest first. */
export interface ScanRange {
  readonly since: Version;
  readonly until: Version;
  /** Limits for the number of rows and for the bytes of their keys and values. A page has at least one row, even if it is larger. */
  readonly limit: number;
  readonly maxBytes: number;
}

/** A page of changes, all read at the same moment. Its `head` is the version of the newest row or the watermark, whichever is newer. */
export interface RecordPage extends PageHeader {
  readonly rows: readonly KvRecord[];
}

/** The committed rows of this node. Reading takes microseconds, so the core calls it, and does not wait for a response. */
export interface StoredRows {
  /** Returns the row of the key, which may be a tombstone; null if there is none. */
  get(key: string): KvRecord | null;
  scan(range: ScanRange): RecordPage;
}

export type Effect =
  /** Store this, then report `persisted` or `storeFailed`. At most one `persist` or `saveHard` is outstanding. */
  | ({ readonly t: 'persist'; readonly token: number } & Commit)
  /** Store the hard state, then report `hardSaved`. If it cannot be stored, the process ends. */
  | { readonly t: 'saveHard'; readonly token: number; readonly state: HardState }
  /** Call the node, then report `answer` or `failed` once, with the same request number. */
  | { readonly t: 'send'; readonly to: NodeId; readonly request: number; readonly message: PeerRequest }
  /** Respond to a request of another node. Everything that the response reports is durable already. */
  | { readonly t: 'respond'; readonly id: number; readonly message: PeerResponse }
  /** Respond to a client's write. This happens exactly once per `put`, unless the client has `left`. */
  | { readonly t: 'reply'; readonly id: number; readonly result: WriteSuccess | WriteFailure }
  | { readonly t: 'quorumReply'; readonly id: number; readonly result: QuorumOutcome }
  | { readonly t: 'promoteReply'; readonly id: number; readonly result: PromoteResult }
  | { readonly t: 'readReady'; readonly id: number; readonly record: CommittedRecord }
  /** This node does not lead, or stopped leading while the read was waiting. */
  | { readonly t: 'readFailed'; readonly id: number; readonly result: WriteFailure }
  /** Write this to the log. */
  | {
      readonly t: 'note';
      readonly level: 'info' | 'warn' | 'error';
      readonly event: string;
      readonly data: Readonly<Record<string, unknown>>;
    };

export type NodeId = string;

/** Identifies the leader, and the process that the message is meant for. */
export interface LeaderHeader {
  readonly from: NodeId;
  readonly lineage: string;
  readonly epoch: number;
  /** The receiver's incarnation as the leader knows it; null in a probe, which asks for it. */
  readonly incarnation: string | null;
  /**
   * The receiver's start as it last responded, or null if that is not known. If
   * it names an older start, the message was sent before the receiver's restart.
   */
  readonly start: number | null;
  readonly members: readonly Member[];
  /** True if the leader steps down. The receiver may campaign at once. */
  readonly hasLeft?: boolean;
  /** Sent with `hasLeft`: this node is to lead next. The others delay their own elections. */
  readonly successor?: NodeId;
  /** True if the leader has lost contact with a majority. The request then does not reset the receiver's election timeout. */
  readonly isAlone?: boolean;
}

/** Sends records of the stream or a page of catch-up to a follower (Raft: AppendEntries). Without either, the request is a probe or a heartbeat. */
export interface ReplicateRequest extends LeaderHeader {
  readonly t: 'replicate';
  /**
   * Grows with every request of the leader's process, whatever epochs it leads, so that it also names the request on a replication stream.
   * A request that arrives late must not undo the `quorum` and `kMin` of a later one.
   */
  readonly order: number;
  /** The newest version that the leader has accepted. */
  readonly head: Version;
  /** Every version up to this one is committed, or was replaced by a committed one. */
  readonly committedThrough: Version;
  readonly quorum: QuorumSetting;
  readonly kMin: number;
  /** Progress of all nodes, the receiver included; null in most requests of a busy stream. */
  readonly peers: ProgressTable | null;
  readonly records: readonly KvRecord[];
  readonly page: PageHeader | null;
  /** Sent with pages to a follower that has not reached the epoch; null otherwise. */
  readonly history: OpenedEpochs | null;
}

/**
 * The records of the message are all rows with versions in (since, coversTo],
 * from a view of the leader's store whose newest version was `head`.
 */
export interface PageHeader {
  readonly since: Version;
  readonly coversTo: Version;
  readonly head: Version;
}

/** Sent when everything in the request is durable. */
export interface ReplicateResponse {
  readonly t: 'replicated';
  readonly incarnation: string;
  /** See `RunningIdentity`. */
  readonly start: number;
  readonly watermark: Version;
  readonly cursor: Version;
  readonly movedInEpoch: number;
  readonly isBlank: boolean;
  /** True if the node is not blank, had reached the leader's epoch, and the leader knew its start. The leader counts only such acks. */
  readonly isCounted: boolean;
  /** The node holds no row that is newer than this. */
  readonly newest: Version;
  /** See `Position.changes`. */
  readonly changes: number;
}

/**
 * Asks a follower of an older epoch which of its rows the leader may not have. The
 * request also carries the leader's rows for the keys that the follower listed last.
 */
export interface InstallRequest extends LeaderHeader {
  readonly t: 'install';
  readonly history: OpenedEpochs;
  /** The request decides the suspects up to this version: those without an entry in `rows` are the same at the leader. */
  readonly after: Version;
  /** The rows that differ, by key; null means that the leader has no row for the key. */
  readonly rows: ReadonlyMap<string, KvRecord | null>;
}

/** A row that may have to be rolled back, without its value. */
export interface Suspect {
  readonly key: string;
  readonly version: Version;
}

/** The rows of the request are durable. If there are no more suspects, the follower can be caught up. */
export interface InstallResponse {
  readonly t: 'installed';
  readonly answer: ReplicateResponse;
  readonly suspects: readonly Suspect[];
  /** Every suspect up to this version has been listed. */
  readonly checkedTo: Version;
}

/** Asks a node that promised the candidate its epoch for one page of rows above `since`. */
export interface RowsRequest {
  readonly t: 'rows';
  readonly from: NodeId;
  readonly lineage: string;
  readonly epoch: number;
  readonly incarnation: string;
  readonly since: Version;
  readonly limit: number;
  readonly maxBytes: number;
}

export interface RowsResponse {
  readonly t: 'rows';
  readonly page: PageHeader;
  readonly rows: readonly KvRecord[];
  /** After a restart, the node may hold less than it reported with its promise. */
  readonly start: number;
}

/** Asks a node for its position (Raft: PreVote). A blank node also sends it, to learn what it had promised. */
export interface PositionRequest {
  readonly t: 'preVote';
  readonly from: NodeId;
  /**
   * True to ask the receiver to lead: the sender made nodes promise it an epoch and then found that it cannot lead, because the
   * receiver has reached a newer one. The receiver agrees only while the sender is the last candidate that it promised an epoch to.
   */
  readonly isHandover: boolean;
  /** True if the sender's election timeout has expired. The receiver then delays its own pre-vote. */
  readonly isSuccessor?: boolean;
}

/** Asks a node to promise an epoch to `from` (Raft: RequestVote). It then rejects every leader of an older epoch. */
export interface VoteRequest {
  readonly t: 'vote';
  readonly from: NodeId;
  readonly lineage: string;
  readonly epoch: number;
  readonly members: readonly Member[];
  readonly peers: ProgressTable;
  /**
   * At the bootstrap, the incarnation that the receiver reported in the pre-vote; otherwise null. A late request must not be
   * accepted by a data directory that was created since.
   */
  readonly incarnation: string | null;
  /**
   * The `start` that the receiver reported in the pre-vote, or null if it did not respond. After a restart it refuses, because its data
   * may be an older copy.
   */
  readonly start: number | null;
  /** True if the cluster is being bootstrapped: every node is blank, and becomes a member by this promise. */
  readonly isBootstrap: boolean;
  /**
   * True if an operator forces this leader although too few nodes have data. Blank nodes then promise the epoch and are filled by
   * the leader.
   */
  readonly refills?: boolean;
}

/** The position of a node: its response to a pre-vote, and to a vote once the promise is durable. */
export interface NodePosition {
  readonly t: 'position';
  readonly node: NodeId;
  readonly incarnation: string;
  readonly start: number;
  readonly lineage: string | null;
  readonly isBlank: boolean;
  /** Only of a blank node that still has rows: the epoch that it had reached with them. */
  readonly leftoverEpoch?: number;
  /** Without a hard state, the epoch of the node's newest row, because it must have promised that one. */
  readonly promisedEpoch: number;
  readonly promisedTo: NodeId | null;
  /** The watermark's epoch is the epoch that the node has reached. */
  readonly watermark: Version;
  readonly quorum: QuorumSetting | null;
  readonly kMin: number | null;
  /** The epoch that the node has reached, if it was its leader and still holds everything that it wrote; otherwise 0. */
  readonly ledEpoch: number;
  /**
   * True if the node has led or caught up with a leader since its start. Until then, it may lack writes that it acked before the start.
   */
  readonly hasCaughtUp: boolean;
  /** See `Position.changes`. */
  readonly changes: number;
  /** How much data the other nodes had when this node last heard of them. */
  readonly peers: ProgressTable;
  /** Only in responses to a pre-vote, and only of a node with failover. */
  readonly contact?: LeaderContact;
}

/**
 * A node's response to a pre-vote. Only `missed` grants it.
 * - `heard`: the node has had a recent message of its leader, or it leads and has contact with a majority.
 * - `missed`: the node has had no such message or, if it leads, has lost the majority.
 * - `candidate`: the node has recently asked for votes itself.
 */
export type LeaderContact = 'heard' | 'missed' | 'candidate';

export interface Rejection {
  readonly t: 'refused';
  readonly code: 'stale_epoch' | 'wrong_lineage' | 'wrong_incarnation' | 'not_in_epoch' | 'storage_failed';
  /** The epoch that the refusing node has promised. */
  readonly epoch: number;
  readonly message: string;
}

export type PeerRequest = ReplicateRequest | InstallRequest | PositionRequest | VoteRequest | RowsRequest;
export type PeerResponse = ReplicateResponse | InstallResponse | NodePosition | RowsResponse | Rejection;

/** Rows by their keys; null means that the key has no row. */
export type Rows = ReadonlyMap<string, KvRecord | null>;

/** The newest committed record of a key; null if it has none. Without a pending write, it is the row that the store has. */
export type CommittedRecord = KvRecord | null | 'in-store';

/**
 * The interface through which the core's parts cause effects and read the store. A write takes a callback, which runs in the step that
 * reports it durable.
 */
export interface Host extends StoredRows {
  /** Returns the time of the current step on the node's monotonic clock. */
  now(): Ms;
  emit(effect: Effect): void;
  /** Returns an id that is higher than all before it. Requests and store operations take theirs from the same sequence. */
  nextId(): number;
  /** Returns false while a commit or a save of the hard state is outstanding, and after the store has failed. */
  isStoreFree(): boolean;
  /** @param then receives the previous rows of the keys in `previousOf` */
  persist(commit: Commit, then: (previous: Rows) => void): void;
  saveHard(state: HardState, then: () => void): void;
  /** Sends a request to the node, and returns the request's number. */
  send(to: NodeId, message: PeerRequest): number;
  /** Returns a random factor from 0.5 to 1.5 for backoff. */
  jitter(): number;
}
