/**
 * What the gateway asks of an engine: a primary and N replicas that were started by the cluster's driver, each reached at a port of this
 * machine. Nodes are named by their index, 0 for n1. The load of a benchmark writes and reads by the same code, past the gateway.
 *
 * A write that waits for its replicas keeps its connection busy, so each request has one of its own (connections.ts).
 */
import { parseJson } from '../lib/text.ts';
import type { Ms } from '../lib/units.ts';

export interface EngineOptions {
  /** The port at which each node takes clients. */
  readonly ports: readonly number[];
  /** The port at which a node finds the present primary, with the delay of that node. */
  readonly linkPorts: readonly number[];
  /** Password of the engine, where it has one: the cluster's token. */
  readonly password: string;
  /** The node that is to take the writes. */
  readonly primary: number;
  /** Returns false if another program than the node's has its port, which then gets neither the password nor a value. */
  readonly isOwn?: ((node: number) => boolean) | undefined;
}

/**
 * Throws the error of a closed port if another program has that of the node. Call it on a new connection, before anything secret
 * is sent.
 */
export function requireManagedServer({ isOwn, ports }: EngineOptions, node: number): void {
  if (isOwn === undefined || isOwn(node)) return;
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
}

export interface EngineWrite {
  readonly key: string;
  /** JSON text; null deletes the key. */
  readonly value: string | null;
  readonly quorum: number;
  readonly timeoutMs: Ms;
  /** The write happens only if the newest one of the key has this number, or if this is 0 and the key has no value. Absent: in any case. */
  readonly ifSeq?: number;
}

export type EngineWritten = AcknowledgedWrite | Unacknowledged;

/** A write that has met its quorum. */
export interface AcknowledgedWrite {
  readonly unmet: null;
  readonly seq: number;
  /** How many replicas have it, as far as the engine tells. */
  readonly acks: number;
  readonly existed: boolean;
}

interface Unacknowledged {
  /** What the engine said, which may have been "success". */
  readonly unmet: string;
  /** Null if it is unknown whether the write took place. */
  readonly seq: number | null;
  readonly acks: number;
}

/** Returns the result of a write that the engine has said nothing of. */
export function unanswered(unmet: string): Unacknowledged {
  return { unmet, seq: null, acks: 0 };
}

/** What the rows of a node are worth that were read at one moment. */
export interface Extent {
  /** The number of the newest write that the node shows. */
  readonly head: number;
  /** Whether the node certainly lacks nothing up to there. */
  readonly isComplete: boolean;
}

export interface EngineRange {
  readonly prefix: string;
  /** Only keys that come after this one are wanted. */
  readonly after: string;
  readonly limit: number;
}

/** How far a node has come. */
export interface EngineStatus {
  /** The number of the newest write that it has. */
  readonly head: number;
  /** Position in the engine's log: a node with the same position has the same data, because a log has no holes. */
  readonly position: number;
  /** The position up to which it has received the log. It may not show the end of it yet. */
  readonly received: number;
  /** Whether it receives the log of the present primary; true for the primary itself. */
  readonly isStreaming: boolean;
  /** True if it may lack writes that it has acknowledged, because it has not recovered or received them again. */
  readonly mayHaveForgotten?: boolean;
  /** Present if `position` counts only kvctl's writes: the offset in the log of all clients. Only those of one log can be compared. */
  readonly offset?: { readonly log: string; readonly bytes: number };
}

/** Returns true if a node has applied all that the primary had in its log, also the writes of other clients. */
export function hasApplied({ position, offset }: EngineStatus, primary: EngineStatus): boolean {
  if (offset === undefined || primary.offset === undefined) return position >= primary.position;
  return offset.log === primary.offset.log && offset.bytes >= primary.offset.bytes;
}

export interface Engine {
  /** The node that takes the writes. */
  readonly primary: number;
  /** The node whose log all others receive: the primary, except while the next one takes over what it lacks. */
  readonly source: number;
  /** True if a replica that has more than a new primary gives it up by itself; else it follows only with a new copy of the data. */
  readonly rollsBack: boolean;
  /** Changes the source. It may be a replica. */
  follow(node: number): void;
  /** Ends the server of the primary before another node replaces it, if two primaries at once would be two databases. */
  retire(): Promise<void>;
  /** Makes a node the primary of an epoch, with the log that it has, unless it is already. Returns when it can take writes. */
  lead(node: number, epoch: number): Promise<void>;
  /** Returns for example `PostgreSQL 15.18`. */
  version(): Promise<string>;
  /** Returns the settings that a real cluster needs for this quorum, by name. */
  settings(quorum: number): Readonly<Record<string, string>>;
  /** Returns why the engine cannot have a single write wait for this quorum while all others wait for `usual`; null if it can. */
  refusalOf(quorum: number, usual: number): string | null;
  /** Sets the quorum of all writes, where it does not travel with each of them. Returns when it is in force. */
  setQuorum(quorum: number): Promise<void>;
  /**
   * Rejects if the write certainly did not happen, with `bad_request` for a key that the engine cannot hold, and
   * `version_differs` because of `ifSeq`. If that is unknown, it reports the quorum as unmet. It always settles soon after
   * `timeoutMs`. All other calls wait for a frozen server without limit.
   */
  write(write: EngineWrite): Promise<EngineWritten>;
  /** Returns null for a key without a value. Rejects with `bad_request` for one that the engine cannot hold. */
  read(node: number, key: string): Promise<EngineRow | null>;
  /**
   * Reads all rows of a node as they are at one moment, with deleted keys if the engine keeps them. They come in batches, in no
   * certain order, and each batch after `take` has resolved. If `take` rejects, so does this.
   */
  scan(node: number, take: (rows: Iterable<EngineRow>) => Promise<void>): Promise<Extent>;
  /** Returns the next rows that have a value, in the order of the keys' UTF-8 bytes: none if there are no more, else at least one. */
  list(node: number, range: EngineRange): Promise<readonly EngineRow[]>;
  standing(node: number): Promise<EngineStatus>;
  /** Returns when the primary's position includes all commits so far. Absent if it always does. */
  flush?(): Promise<void>;
  /** True if the error came from the server. False if there was no response, for example because the connection broke. */
  isAnswer(error: unknown): boolean;
  /**
   * Returns why a replica will never catch up by itself, and what to type; null if it will, or if that is unknown.
   *
   * @param behind how far its position is behind that of the primary; Infinity if that is not known
   */
  obstacleOf(node: number, behind: number): Promise<string | null>;
  /** True if a read at the primary shows only writes that have met their quorum. */
  readonly hidesPending: boolean;
  /** True if a write can ask for `ifSeq`. */
  readonly comparesVersions: boolean;
  close(): void;
}

export function formatSeq(seq: number): string {
  return `${Math.floor(seq / EPOCH_SIZE) + 1}.${seq % EPOCH_SIZE}`;
}

/** How many rows are asked of an engine at once. As each may have 1 MiB, more would occupy the gateway for too long. */
export const SCAN_ROWS = 100;
/** How long a scan waits to learn whether a replica has everything; if it does not, the replica counts as one that may lack something. */
export const LEVEL_MS = 1_000;

/** Returns the text if it is JSON, else a JSON string of it: other clients may have written to the engine directly. */
export function asJson(text: string): string {
  return parseJson(text) === undefined ? JSON.stringify(text) : text;
}

/** Returns what `work` resolves to, or null if that takes longer. The work continues, and its error is then ignored. */
export async function within<T>(timeoutMs: Ms, work: Promise<T>): Promise<T | null> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<null>((resolve) => {
    timer = setTimeout(() => resolve(null), timeoutMs);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
    work.catch(() => undefined);
  }
}

/** The same, and null also if the work fails. */
export function tryWithin<T>(timeoutMs: Ms, work: Promise<T>): Promise<T | null> {
  return within(timeoutMs, work).catch(() => null);
}

/** True if an error means that no process listens on the port, so the request was not executed. */
export function isRefused(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | undefined)?.code === 'ECONNREFUSED';
}
