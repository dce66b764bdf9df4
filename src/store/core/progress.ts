/**
 * The record of a follower (Raft: progress), and the one function that derives its lag, for kvctl's store and for databases.
 *
 * Invariant: a record has only what was observed. A follower that is down keeps its last positions, and `silentMs` is their age.
 */
import type { Ms } from '../../lib/units.ts';
import { isNewer, type Version } from './version.ts';

export interface Progress<Position> {
  /** How far the follower has stored the leader's writes, and how far its readers see them. Null until it has reported that. */
  readonly stored: Position | null;
  readonly applied: Position | null;
  /** When it last responded; null if it never did. */
  readonly contactAt: Ms | null;
  /** True if the last attempt to reach it succeeded, and it receives the leader's writes. */
  readonly isConnected: boolean;
}

export interface LeaderLog<Position> {
  /** Since when the times of writes are known. */
  readonly knownSince: Ms;
  /** Returns when the leader took the first write beyond the position; null if there is none. */
  firstWriteAfter(position: Position): Ms | null;
  /** Returns null if these writes cannot be counted. */
  writesAfter(position: Position): number | null;
}

export interface Lag {
  readonly isUp: boolean;
  /** Null if that is unknown. */
  readonly isInSync: boolean | null;
  /** Time since the follower's last response; null if it never responded. */
  readonly silentMs: Ms | null;
  /** The writes beyond its applied position; null if their number is unknown. */
  readonly lagRecords: number | null;
  /** The age of the oldest of them. Without a position, it is the age of the leader's log. */
  readonly lagMs: Ms;
}

export function lagOf<Position>({ applied, contactAt, isConnected }: Progress<Position>, log: LeaderLog<Position>, now: Ms): Lag {
  const contact = { isUp: isConnected, silentMs: contactAt === null ? null : now - contactAt };
  if (applied === null) return { ...contact, isInSync: null, lagRecords: null, lagMs: now - log.knownSince };
  const missingSince = log.firstWriteAfter(applied);
  if (missingSince === null) return { ...contact, isInSync: true, lagRecords: 0, lagMs: 0 };
  return { ...contact, isInSync: false, lagRecords: log.writesAfter(applied), lagMs: now - missingSince };
}

/**
 * Seqs continue across epochs, but a node in an older epoch may have used the same seqs for writes that it must roll back. Then the
 * result is an estimate, and at least 1.
 */
export function writesBetween(position: Version, head: Version): number {
  return isNewer(head, position) ? Math.max(1, head.seq - position.seq) : 0;
}
