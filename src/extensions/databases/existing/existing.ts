/**
 * What a benchmark needs of a database that kvctl did not start. No call changes a setting. Opening one only reads; the caller of
 * `open` also calls `close`.
 *
 * Replicas get the ids n2, n3 and so on, like followers, because their own names may have any characters and may occur twice.
 */

import { readFileSync } from 'node:fs';
import { fileError } from '../../../io/file-error.ts';
import { retryUntilSuccess } from '../../../io/wait.ts';
import { decodeLeniently } from '../../../lib/decode.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import type { DatabaseName } from '../../../store/api/store.ts';
import type { LoadClient, LoadResponse } from '../../../store/client/load-client.ts';
import type { Topology } from '../../../traits/advice/topology.ts';
import type { Address } from '../address.ts';

export interface ExistingReplica {
  readonly id: string;
  /** The name on the server. */
  readonly name: string;
  /** The state that the server reports, for example `async`. */
  readonly state: string;
}

/** What can be read without a change. */
export interface FoundDatabase {
  readonly engine: DatabaseName;
  /** For example `PostgreSQL 15.18`. */
  readonly version: string;
  /** The address, without a password. */
  readonly address: string;
  /** Only those that can be promoted or vote. */
  readonly replicas: readonly ExistingReplica[];
  /** What advice rests on. It has `replicas` under the same ids, and also those that cannot be measured. Absent without settings. */
  readonly topology?: Topology;
  /** True if this user may not see the replicas. */
  readonly hidesReplicas: boolean;
  /** The settings that decide for how many replicas a write waits. */
  readonly settings: Readonly<Record<string, string>>;
  /** Caveats of a measurement with this server or user, as sentences, each with the command that removes it. */
  readonly limits: readonly string[];
  /** A sentence on why all writes fail or block now, and the remedy; null if no outage was detected. */
  readonly outage: string | null;
  /** Present unless a write is known to be harmless: why, and what to do. */
  readonly unverified?: string;
  /** For how many replicas the server lets each write wait; null where each write says that itself, and if it is not known. */
  readonly waitsFor: number | null;
  /** Present if the writes of a run wait for these replicas, too, so that no load can have a lower quorum. */
  readonly alwaysWaits?: true;
  /** Present if `lags` show only whether a replica has a write, and not when: the reason, as a clause. */
  readonly untimed?: string;
  /** A sentence on a failure that loses data at any quorum, and how to prevent that; null if none is known. */
  readonly risk: string | null;
  /** A phrase that describes what a run creates on the server, and when that is removed. */
  readonly makes: string;
  /** Null if the server reports none. */
  readonly space: Space | null;
}

export interface Space {
  readonly freeBytes: number;
  /** True if each write takes space, also that of a key which exists. */
  readonly keepsHistory: boolean;
}

/** The time from the commit on the primary until each replica had stored it, by the id of the replica; null: not in time. */
export type Lags = ReadonlyMap<string, Ms | null>;

/** The state of the server during a load; null where the server reports none. */
export interface ServerStatus {
  readonly connected: number | null;
  /** How far the slowest replica is behind. */
  readonly behindBytes: number | null;
  readonly freeBytes?: number;
}

/** The state of replication after the writes of a run. Replicas are given by their ids. */
export interface Review {
  /** What replicated before the run and no longer does, each as a clause with its repair. `id` is absent unless it is disconnected. */
  readonly stopped: readonly { readonly id?: string; readonly text: string }[];
  /** The receivers that `lags` does not follow, and that have not stored its last write. */
  readonly notStoring?: readonly string[];
  readonly notApplying?: readonly string[];
}

export interface ExternalDatabase {
  readonly found: FoundDatabase;
  readonly refusal: ConnectFailure;
  /** Set when a write of the run was not replicated as the settings say: the evidence, as a clause. `refusal` then ends the run. */
  readonly unreplicated?: string | undefined;
  /** Tries one write. Throws `not_ready` with the server's own message. */
  prepare?(): Promise<void>;
  /**
   * Returns a connection whose writes wait for `quorum` replicas. Those of PostgreSQL wait for none, because that would need a
   * changed setting.
   */
  writer(quorum: number): LoadClient;
  /**
   * Returns when `count` replicas, by default all, have stored what was written before the call. Absent if the server does not
   * report it.
   */
  lags?(signal: AbortSignal, count?: number): Promise<Lags>;
  /** Like `lags`, for what a commit waits for at the present level; undefined if that is the same. */
  levelLags?(signal: AbortSignal, count?: number): Promise<Lags | undefined>;
  /** Like `lags`, until the readers of these replicas see the last write. Absent where a replica applies a write as it stores it. */
  applyLags?(signal: AbortSignal, ids: readonly string[]): Promise<Lags>;
  /** Returns why a commit would not wait for this replica as long as its `lags` say, as a clause. */
  doubtAbout?(id: string, shortestLagMs: Ms, isConcurrent: boolean): string | undefined;
  /** The ways to commit with the present settings of the server, like the levels of `synchronous_commit`; may be empty. */
  readonly levels: readonly string[];
  writerAt?(level: string): LoadClient;
  /** Returns why an application's commits at this level would take another time than those of `writerAt`, as a clause. */
  whyLevelIsUntimed?(level: string): string | undefined;
  /** The times until each replica had received and replayed writes, by its id. Absent where the server does not report them. */
  readonly stages?: ReadonlyMap<string, { readonly written: readonly Ms[]; readonly replayed: readonly Ms[] }>;
  /** Gives the replicas `HANG_MS` to apply the writes, unless the signal has aborted. */
  review(signal: AbortSignal): Promise<Review>;
  status(): Promise<ServerStatus>;
  /** Removes what this run wrote. Returns a message for each thing that it could not remove. */
  close(): Promise<readonly string[]>;
}

/**
 * Throws `not_ready` unless the server is known to be a primary whose commits return. A write to a replica can stop its replication,
 * and a commit that times out can make the server stop waiting for replicas for all of its clients.
 */
export function requireWritable({ outage, unverified }: FoundDatabase): void {
  const reason = outage ?? unverified;
  if (reason !== undefined) throw new KvctlError('not_ready', `${reason} Nothing was written.`);
}

/** Returns why no settings are compared for a server that shows this sign of being a managed service. */
export function managedObstacle(sign: string): string {
  return `the server has ${sign} of a managed service, whose storage may be replicated in a way that kvctl cannot see`;
}

/** A commit that waits longer counts as hanging. A replica on another continent takes less. */
export const HANG_MS = 3_000;

/** Polling over a longer round trip cannot time a replica. */
export const NEAR_MS: Ms = 3;
const PINGS = { least: 3, most: 50, withinMs: 500 };

/** Returns the shortest of several round trips. It goes on while they are long, because a busy machine must not look distant. */
export async function roundTripOf(ping: () => Promise<unknown>): Promise<Ms> {
  const endMs = performance.now() + PINGS.withinMs;
  let shortestMs = Number.POSITIVE_INFINITY;
  for (let sent = 0; sent < PINGS.least || (shortestMs > NEAR_MS && sent < PINGS.most && performance.now() < endMs); sent++) {
    const startMs = performance.now();
    await ping();
    shortestMs = Math.min(shortestMs, performance.now() - startMs);
  }
  return shortestMs;
}

export async function untimedIfDistant(ping: () => Promise<unknown>): Promise<Pick<FoundDatabase, 'untimed'>> {
  const ms = await roundTripOf(ping);
  return ms > NEAR_MS ? { untimed: `the primary is ${Math.ceil(ms)} ms away, too far to time its replicas: run kvctl near it` } : {};
}

/** The names of all keys of a run begin with this. */
export const NAME = 'kvctl_bench';
/** When they expire, in s, if kvctl is killed before it removes them. */
export const EXPIRE_S = 3_600;
/** How long kvctl tries to remove them, and the pause between two attempts. */
const REMOVE_TIMEOUT_MS = 10_000;
const REMOVE_RETRY_MS = 250;

/** Removes the keys of a run. Returns a message if that was not possible. */
export async function removeKeys(prefix: string, remove: () => Promise<unknown>): Promise<readonly string[]> {
  try {
    await retryUntilSuccess(remove, { withinMs: REMOVE_TIMEOUT_MS, everyMs: REMOVE_RETRY_MS });
    return [];
  } catch (error) {
    return [`could not remove the keys that begin with ${prefix} (${(error as Error).message}): they expire within an hour`];
  }
}

/** Ends a run for a reason that repeating a request would not change, for example when the server rejects it. */
export class ConnectFailure {
  readonly #controller = new AbortController();

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  refuse({ message }: Error, advice = ''): void {
    this.end(`the server rejected a request: ${message}${advice}`);
  }

  end(message: string): void {
    this.#controller.abort(new KvctlError('not_ready', message));
  }
}

/** Returns an error that a command prints; one that is not for people yet gets the address. */
export function openError(error: unknown, { shown }: Pick<Address, 'shown'>): KvctlError {
  return error instanceof KvctlError ? error : new KvctlError('not_ready', `${shown}: ${(error as Error).message}`, {}, error);
}

/** Returns the text of a file that an option or variable names. Throws `io`. */
export function readNamed(name: string, file: string): string {
  try {
    return decodeLeniently(readFileSync(file));
  } catch (error) {
    throw fileError(`${name}: expected a file that can be read`, error);
  }
}

const NOTHING = { version: null, acks: null, storeMs: null, quorumMs: null, floorMs: null };

/** Times a request, and returns its response: what `send` resolves to, or `unreachable` if it rejects. */
export async function timed(send: () => Promise<Partial<LoadResponse>>): Promise<LoadResponse> {
  const startMs = performance.now();
  const outcome = await send().catch(() => ({ error: 'unreachable' }));
  const { error = null } = outcome;
  const isOk = error === null;
  return { ...NOTHING, ...outcome, startMs, endMs: performance.now(), ok: isOk, status: isOk ? 200 : 0, error };
}
