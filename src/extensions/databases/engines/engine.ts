/**
 * The interface between the gateway and a database engine: a primary and N replicas that the cluster's driver started, each at a local
 * port. Nodes are identified by their index, 0 for n1. Benchmarks use this interface directly, without the gateway.
 * An engine does not store which node is the primary: each call names it.
 *
 * A write that waits for its replicas keeps its connection busy, so each request has a separate one (connections.ts).
 */

import type { Advice } from '../../../lib/next-step.ts';
import { parseJson } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import { formatVersion, type Version } from '../../../store/core/version.ts';
import type { Settings } from '../../../traits/database-settings.ts';
import type { SettingDrift } from '../../../traits/setting-drift.ts';
import type { SnapshotReader } from './snapshot.ts';

/** The server takes no writes because it does not lead, no requests because it starts or ends, or no more connections or requests. */
export type Refusal = 'not_leader' | 'unreachable' | 'overloaded';

/** A sign-in that is valid for any number of connections. */
export interface Session {
  token: string | null;
  /** The check of the token that `signIn` has under way. */
  check?: Promise<unknown> | undefined;
}

export interface EngineOptions {
  /** The port at which each node takes clients. */
  readonly ports: readonly number[];
  /** For each node, the port of the proxy through which it replicates from the current primary, with its simulated delay. */
  readonly linkPorts: readonly number[];
  /** Password of the engine, where it has one: the cluster's token. */
  readonly password: string;
  /** The settings that the user has given to the cluster. The servers have them, so they are no drifts. */
  readonly settings?: Settings | undefined;
  /** Shares the sign-in with other engines. All of them must ask only the leader, because a member that lags may lack the token. */
  readonly session?: Session | undefined;
  /** Returns false if an unrelated program listens on the node's port. Neither the password nor a value is then sent there. */
  readonly isManagedServer?: ((node: number) => boolean) | undefined;
  /** The directory with the data directories of the nodes. The engine keeps its records there. Without it, they last as long as it does. */
  readonly dataRoot?: string | undefined;
  /** True if the cluster is removed after one run, so that data which are replaced need not be kept (replaced-data.ts). */
  readonly isTemporary?: boolean | undefined;
  /** Called when the engine has set the data of a node aside. */
  readonly onCopy?: (node: number, directory: string) => void;
}

/**
 * Throws ECONNREFUSED, like a closed port, if an unrelated program listens on the node's port. Call it on a new connection,
 * before anything secret is sent.
 */
export function requireManagedServer({ isManagedServer, ports }: EngineOptions, node: number): void {
  if (isManagedServer === undefined || isManagedServer(node)) return;
  const message = `connect ECONNREFUSED 127.0.0.1:${ports[node]}: another program listens there`;
  throw Object.assign(new Error(message), { code: 'ECONNREFUSED' });
}

/** The writes of epoch e are numbered from (e - 1) times this, so that no two primaries ever give the same number. */
export const EPOCH_SIZE = 1_000_000_000;

/** A key with its value as JSON text; null if the key was deleted. `seq` numbers the writes of all keys, in the order of each key. */
export interface EngineRow {
  readonly key: string;
  readonly value: string | null;
  readonly seq: number;
  /** Set by `read` if an application has written the value, so that `seq` does not identify it. */
  readonly isForeign?: true;
}

export interface EngineWrite {
  readonly key: string;
  /** JSON text; null deletes the key. */
  readonly value: string | null;
  readonly quorum: number;
  readonly timeoutMs: Ms;
  /** Compare-and-set: write only if the key's current `seq` equals this; 0 means that the key must have no value. */
  readonly ifSeq?: number;
  /**
   * For an engine whose keys are also those of applications: true to protect the values that kvctl has not written. A write or a read
   * of one rejects with `unauthorized`, and lists and scans treat it as deleted.
   */
  readonly isOwnOnly?: boolean;
}

export type WriteOutcome = AcknowledgedWrite | Unacknowledged;

/** A write that has met its quorum. */
export interface AcknowledgedWrite {
  readonly failureReason: null;
  readonly seq: number;
  /** How many replicas have it; the quorum if the engine reports no count. */
  readonly acks: number;
  readonly existed: boolean;
}

interface Unacknowledged {
  /** Why the quorum counts as not met. Some engines report success even then. */
  readonly failureReason: string;
  /** Null if it is unknown whether the write took place. */
  readonly seq: number | null;
  /** Present if the write still waits in the server, and readers do not see it. Settles when that ends. */
  readonly hiddenUntil?: Promise<unknown>;
  /** Present if the server has reported the commit as a success, without its copies. */
  readonly isUnreplicated?: true;
  /** Present if the server has reported the commit as a success, and ended before kvctl could ask whether it had waited. */
  readonly isUnverified?: true;
  readonly acks: number;
}

/** Returns the result of a write that may or may not have happened. */
export function unknownOutcome(reason: string): Unacknowledged {
  return { failureReason: reason, seq: null, acks: 0 };
}

/** How current the snapshot was that `Engine.scan` read. */
export interface ScanResult {
  /** The number of the newest write that the node shows. */
  readonly head: number;
  /** True if the snapshot is known to contain every write up to `head`. */
  readonly isComplete: boolean;
}

export interface EngineRange {
  readonly prefix: string;
  /** Only keys that come after this one are wanted. */
  readonly after: string;
  readonly limit: number;
  /** See `EngineWrite`. */
  readonly isOwnOnly?: boolean;
}

/** The position of a node that cannot tell how much of the log it has. It is below all others. */
export const UNKNOWN_POSITION = -1;

/** The replication progress of a node. */
export interface EngineStatus {
  /** The number of the newest write of kvctl that it has. It says nothing about the writes of other clients. */
  readonly head: number;
  /**
   * The position up to which it has applied the database's log, which has the writes of all clients and no holes. The log of a later
   * primary has higher positions than all earlier ones.
   */
  readonly position: number;
  /** The position up to which it has received the log. It may not have applied all of that yet. */
  readonly received: number;
  /** Identifies the log, in engines where a node can have a position in an unrelated one. */
  readonly log?: string;
  /** Whether it receives the log of a source. */
  readonly isStreaming: boolean;
  /** The Raft term for which it was elected, if it still considers itself the leader. */
  readonly electedIn?: number;
  /** True if it may lack writes that it has acknowledged, because it has not recovered or received them again. */
  readonly mayHaveLostWrites?: boolean;
  /** True if readers of a replica may not see commits before `position`, until it has applied a later one (`Engine.commitNothing`). */
  readonly mayHideCommits?: boolean;
  /** True if it will never apply, or pass on, what it has received beyond `position`. It may still acknowledge writes. */
  readonly hasReplayFailed?: boolean;
  /** True if it is known to have no data and no log, as after a purge. */
  readonly isEmpty?: boolean;
  /** True if it has used up its space quota, and takes only deletes. */
  readonly isFull?: boolean;
  /** Present if a replica can log a transaction of its own. */
  readonly origins?: Origins;
}

/** The position of a primary, as in `EngineStatus`. */
export interface LogSample {
  readonly position: number;
  /** Equal in two samples only if no client wrote between them. An idle server moves its position, too, for example with pings. */
  readonly writeMark?: string | undefined;
}

/** Which servers have made the transactions of a log. */
export interface Origins {
  /** The id of the server that has this log. */
  readonly self: number;
  /** The last transaction of each server in each domain. Every domain has its own numbers. */
  readonly last: readonly { readonly domain: number; readonly server: number; readonly number: number }[];
}

/** Returns true if a replica has logged a transaction of its own that the primary lacks. Its position does not show that. */
export function hasErrantTransaction(replica: Origins | undefined, primary: Origins | undefined): boolean {
  if (replica === undefined || primary === undefined) return false;
  return replica.last.some(
    ({ domain, server, number }) =>
      server === replica.self &&
      !primary.last.some((known) => known.domain === domain && known.server === server && known.number >= number),
  );
}

/** Returns true if the readers of a node see all that its source had. Positions that cannot be compared never count. */
export function hasApplied({ position, log, mayHideCommits = false }: EngineStatus, source: EngineStatus): boolean {
  return log === source.log && source.position !== UNKNOWN_POSITION && position >= source.position && !mayHideCommits;
}

/**
 * How the log of a node relates to that of another one.
 * - `contained`: the other one has all of it.
 * - `replaced`: it has records of an earlier epoch, which a promotion has given up.
 * - `ahead`: it has records that the other one lacks, and no promotion has given them up.
 * - `unknown`: the logs have no part in common by which to tell. The node may follow, but its data are kept before they are replaced.
 */
export type LogRelation = 'contained' | 'replaced' | 'ahead' | 'unknown';

export interface Roles {
  /** The node that takes the writes. */
  readonly primary: number;
  /** The node whose log all others receive: the primary, except while the candidate of a promotion catches up from a replica. */
  readonly source: number;
  readonly epoch: number;
}

export interface LeadOrder {
  readonly epoch: number;
  readonly quorum: number;
  /** The position that the node had before it went backwards (gateway/rewind-watch.ts). Its new log must begin beyond that. */
  readonly rewoundFrom?: number | undefined;
  /** If the node is below this, an engine with `positionOf` rejects instead of skipping positions, which would hide the rewind. */
  readonly minPosition?: number | undefined;
  /** Throws if the node is to have another role by now. Call it after each wait, because a frozen server can resume at any time. */
  readonly throwIfSuperseded: () => void;
}

export interface MaintenanceHooks extends Pick<LeadOrder, 'throwIfSuperseded'> {
  /** Call it before the node discards records that it may have acknowledged. */
  readonly onDiscard: () => void;
  /** An engine with replication filters calls it when the node begins to replicate without any data. */
  readonly onEmpty?: () => void;
}

export interface ReadOptions {
  readonly primary: number;
  /** True if even the primary may respond from its own data, without asking whether it still has a majority. */
  readonly isLocal?: boolean;
  /** See `EngineWrite`. */
  readonly isOwnOnly?: boolean;
}

export interface SettingsReading {
  readonly drifts: readonly SettingDrift[];
  /** True if a primary has stopped waiting for its replicas after a timeout. */
  readonly hasStoppedWaiting?: boolean;
}

/** What the gateway needs to choose and protect a primary. */
export interface PrimaryControl {
  /** Returns a text that changes when the node's server starts again. It asks the server only if the connection to it was lost. */
  incarnationOf(node: number): Promise<string>;
  /** Rejects while one of the two does not respond, or still reads its log. */
  compareLog(node: number, other: number): Promise<LogRelation>;
  /** Like `compareLog`, by the files, for a node that `isStarting`. It never returns `replaced`. */
  compareFiles?(node: number, other: number): LogRelation;
  /** Returns the position of `Engine.status` at little cost. Present if an administrator can reset the log of a running server. */
  positionOf?(node: number): Promise<number>;
  /** Returns true if a replica ends its handshake with this message. It is short, and the replica sends it in one piece. */
  readonly isLogRequest: (message: Buffer) => boolean;
  /** Returns true if the server has started, and rejects a new connection. Absent if a replica accepts them without its primary's log. */
  isStarting?(node: number): Promise<boolean>;
  /**
   * Ends the writes of the primary, also on open connections, until the next `lead`. When it returns, the primary's position
   * includes every write that was acknowledged, and replicas can still read its log.
   *
   * @param isPromoting true if a promotion is about to give the node a role, so that writes may wait for that instead of failing
   */
  fence(node: number, isPromoting?: boolean): Promise<void>;
  /**
   * Makes a node other than the primary a connected replica, or the source, and stops one that cannot be either. It is called for all
   * nodes about once a second, so it must be cheap if nothing has to change.
   */
  maintain(node: number, roles: Roles, hooks: MaintenanceHooks): Promise<void>;
  /**
   * Must resolve before each connection of a replica to the source, in engines where that may replace the replica's data. Sets them
   * aside, unless the source is known to contain them. If that fails, `whyReplicaIsStuck` says so.
   */
  keepData?(node: number, source: number): Promise<void>;
  /** Returns false if this running server could not fill an empty replica. Absent if it always can. */
  canRefill?(source: number): Promise<boolean>;
  /** Returns false if the source would send a log that does not continue the node's data, and neither server would detect that. */
  canFollow?(node: number, source: number): Promise<boolean>;
  /** Adds to a finding how a replica gets new data. Absent if its restart is always enough. */
  withRemedy?(finding: string, node: number, primary: number): Promise<Advice>;
  /** Sets the log of a node aside whose replay has failed, because its promotion discards what it has not applied. */
  keepUnapplied?(node: number): Promise<void>;
  /** Returns which sessions block the replay of a replica, with the statement that ends them; null if none does. Only reads. */
  whyReplayIsBlocked?(node: number): Promise<string | null>;
  /** Connects to a node that is about to lead this epoch, to read what it has before its first write. */
  connectForSnapshot(node: number, epoch: number): Promise<SnapshotReader>;
  /** Stops a primary that was fenced, in engines where it cannot become a replica. */
  retire?(node: number): Promise<void>;
  /** True if a replica can receive the log without applying it. Otherwise the gateway has to keep the log back. */
  readonly pausesReplay: boolean;
  /** Holds or releases a replica that `pausesReplay` (gateway/hold.ts). It can be repeated. */
  setHeld(node: number, isHeld: boolean): Promise<void>;
}

export interface Engine {
  /** True if a replica that is ahead of a new primary discards its extra writes by itself. Otherwise it must be reseeded. */
  readonly rollsBack: boolean;
  /** True if `lead` first applies every complete record that the node has received. */
  readonly appliesLogOnPromotion?: boolean;
  /** Null if the nodes elect their primary. */
  readonly control: PrimaryControl | null;
  /** Makes a node the primary of an epoch, with the log that it has. The quorum is in force before its first write. Safe to repeat. */
  lead(node: number, order: LeadOrder): Promise<void>;
  /** Returns for example `PostgreSQL 15.18`. */
  version(node: number): Promise<string>;
  /** Returns the settings that a real cluster needs for this quorum, by name. */
  settings(quorum: number, primary: number): Readonly<Record<string, string>>;
  /** Returns why a single write cannot use `quorum` while the cluster is set to `clusterQuorum`; null if it can. */
  whyQuorumUnsupported(quorum: number, clusterQuorum: number): string | null;
  /** Throws `invalid_quorum`, in engines where the quorum of a cluster cannot be chosen. */
  requireClusterQuorum?(quorum: number): void;
  /** Sets the quorum of all writes, and returns when it is in force. Absent unless it is a setting of the server. */
  setQuorum?(node: number, quorum: number): Promise<void>;
  /**
   * Reads the settings on which the quorum and durability rest. Absent if they cannot change while the server runs.
   * @param quorum the one that the node was given as the primary; null for a replica
   */
  readSettings?(node: number, quorum: number | null): Promise<SettingsReading>;
  /** Reads only those of a replica's drifts that are data settings. Absent if the engine has no such setting. */
  readDataSettings?(replica: number): Promise<readonly SettingDrift[]>;
  /**
   * Rejects if the write certainly did not happen, with `bad_request` for a key that the engine cannot hold, and
   * `version_differs` because of `ifSeq`. If that is unknown, it reports the quorum as unmet. It always settles soon after
   * `timeoutMs`. All other calls wait for a frozen server without limit.
   */
  write(node: number, write: EngineWrite): Promise<WriteOutcome>;
  /** Returns null for a key without a value. Rejects with `bad_request` for one that the engine cannot hold. */
  read(node: number, key: string, options: ReadOptions): Promise<EngineRow | null>;
  /**
   * Reads all rows of a node as they are at one moment, with deleted keys if the engine keeps them. They come in batches, in no
   * certain order, and each batch after `onBatch` has resolved. If `onBatch` rejects, so does this.
   */
  scan(node: number, onBatch: (rows: Iterable<EngineRow>) => Promise<void>, options: ReadOptions): Promise<ScanResult>;
  /** Returns the next rows that have a value, in the order of the keys' UTF-8 bytes: none if there are no more, else at least one. */
  list(node: number, range: EngineRange): Promise<readonly EngineRow[]>;
  /**
   * Returns a text for each key, which differs between two calls if a client wrote the key between them, even with the same value. It is
   * empty where the server cannot tell. Absent if it never can, or if every write has a new `seq`.
   */
  stamps?(primary: number, keys: readonly string[]): Promise<readonly string[]>;
  /** Returns the replication progress of a node, and changes nothing. */
  status(node: number): Promise<EngineStatus>;
  /** Costs less than `status`. Absent if the monitor observes the primary ten times a second anyway. */
  sampleLog?(primary: number): Promise<LogSample>;
  /** Returns when the primary's position includes all commits so far. Absent if it always does. */
  flush?(primary: number): Promise<void>;
  /** Adds a commit to the log that changes no data, and waits for no replica. Present if a replica `mayHideCommits`. */
  commitNothing?(primary: number): Promise<void>;
  /** True if the error came from the server. False if there was no response, for example because the connection broke. */
  isServerError(error: unknown): boolean;
  /** Returns what an error of the server says about its role, its state or its load; null for any other error. */
  refusalIn?(error: unknown): Refusal | null;
  /** Does what makes the first write of a connection slower than the others, but writes nothing. Absent if there is no such work. */
  prepareWrites?(node: number): Promise<void>;
  /** Makes a request that needs a sign-in, and signs in if necessary. Absent if a connection signs in when it is opened. */
  signIn?(node: number): Promise<void>;
  /**
   * Returns why a replica will never catch up by itself, and what repairs it; null if it will, or if that is unknown.
   *
   * @param behind how far its position is behind that of the primary; Infinity if that is not known
   */
  whyReplicaIsStuck(node: number, behind: number, primary: number): Promise<Advice | null>;
  /** True if a read at the primary always shows only writes that have met their quorum. */
  readonly hidesPending: boolean;
  /** True if a write can ask for `ifSeq`. */
  readonly comparesVersions: boolean;
  close(): void;
}

export function versionOf(seq: number): Version {
  return { epoch: Math.floor(seq / EPOCH_SIZE) + 1, seq: seq % EPOCH_SIZE };
}

export function seqOf({ epoch, seq }: Version): number {
  return (epoch - 1) * EPOCH_SIZE + seq;
}

export function formatSeq(seq: number): string {
  return formatVersion(versionOf(seq));
}

/** How many rows are asked of an engine at once. As each may have 1 MiB, more would occupy the gateway for too long. */
export const SCAN_ROWS = 100;
/** How long a scan waits to learn whether a replica has caught up. After that, the scan counts as incomplete. */
export const CAUGHT_UP_CHECK_MS = 1_000;

/** Returns the text if it is JSON, else a JSON string of it: other clients may have written to the engine directly. */
export function asJson(text: string): string {
  return parseJson(text) === undefined ? JSON.stringify(text) : text;
}

/** True if an error means that no process listens on the port, so the request was not executed. */
export function isRefused(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | undefined)?.code === 'ECONNREFUSED';
}
