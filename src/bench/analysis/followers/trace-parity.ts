/**
 * Computes from the leader's trace which keys each follower lacked when the last write of a load was acknowledged. All times are
 * from the leader's clock, so the result does not depend on how soon the replicas can be read.
 *
 * A follower lacks a key until it has acknowledged the newest acknowledged write of that key. Failed writes, and keys that the load
 * did not write, are not considered.
 */

import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { Ms } from '../../../lib/units.ts';
import { measured, type Sample, sequenceOf } from '../../../store/client/sample.ts';

export interface LackedKey {
  readonly key: string;
  /** The version of the newest acknowledged write. */
  readonly version: string;
  /** The newest version from this load that the follower had acknowledged; null if there is none. */
  readonly followerVersion: string | null;
}

export interface TraceParity {
  /** Number of keys with an acknowledged write. */
  readonly keys: number;
  /** The keys that each follower lacked, by its id. */
  readonly lacked: ReadonlyMap<string, readonly LackedKey[]>;
  /** Time from the last acknowledgement until no follower lacked a key; null if one still did when the trace was read. */
  readonly inSyncAfterMs: Ms | null;
  /** The same for each follower, with Infinity in place of null. */
  readonly caughtUpAfterMs: ReadonlyMap<string, Ms>;
}

/** A write with absolute times on the leader's clock. */
interface TracedKeyWrite {
  readonly key: string;
  readonly version: string;
  readonly acknowledgedAt: Ms;
  /** When each follower acknowledged the write; Infinity if it did not. */
  readonly storedAt: ReadonlyMap<string, Ms>;
}

/** The trace stores times relative to each write, so two sums for the same instant can differ by a rounding error. */
export const ROUNDING_MS = 1e-5;

/**
 * Returns null if no write was acknowledged, or if the trace lacks the newest write of a key or the last acknowledgement.
 * @param afterMs how long after the last acknowledgement the keys of `lacked` were missing
 */
export function parityFromTrace(samples: readonly Sample[], trace: readonly WriteTrace[], afterMs: Ms = 0): TraceParity | null {
  const acknowledged = measured(samples, 'put')
    .filter(({ ok }) => ok)
    .sort((a, b) => sequenceOf(a) - sequenceOf(b));
  const traced = new Map(trace.map((write) => [write.version, write]));
  const findInTrace = (sample: Sample): TracedKeyWrite | null => timedWrite(sample.key, traced.get(sample.version ?? ''));
  let lastResponse: Sample | null = null;
  for (const sample of acknowledged) {
    if (lastResponse === null || sample.endMs > lastResponse.endMs) lastResponse = sample;
  }
  if (lastResponse === null || findInTrace(lastResponse) === null) return null;

  const writesPerKey: TracedKeyWrite[][] = [];
  for (const ofKey of Map.groupBy(acknowledged, ({ key }) => key).values()) {
    const writes = ofKey.map(findInTrace);
    if (writes.at(-1) === null) return null;
    writesPerKey.push(writes.filter((write) => write !== null));
  }
  const lastAckAt = writesPerKey.flat().reduce((last, { acknowledgedAt }) => Math.max(last, acknowledgedAt), Number.NEGATIVE_INFINITY);
  const newest = writesPerKey.map((writes) => writes.at(-1) as TracedKeyWrite);
  const followers = [...(newest[0]?.storedAt.keys() ?? [])];
  const catchUpMs = (id: string): Ms => {
    const inSyncAt = newest.reduce((last, { storedAt }) => Math.max(last, storedAt.get(id) ?? last), lastAckAt);
    return inSyncAt - lastAckAt <= ROUNDING_MS ? 0 : inSyncAt - lastAckAt;
  };
  const caughtUpAfterMs = new Map(followers.map((id) => [id, catchUpMs(id)]));
  const inSyncAfterMs = Math.max(0, ...caughtUpAfterMs.values());
  const keysLackedBy = (id: string): LackedKey[] => writesPerKey.flatMap((writes) => lackedKey(writes, id, lastAckAt + afterMs) ?? []);
  return {
    keys: writesPerKey.length,
    lacked: new Map(followers.map((id) => [id, keysLackedBy(id)])),
    inSyncAfterMs: Number.isFinite(inSyncAfterMs) ? inSyncAfterMs : null,
    caughtUpAfterMs,
  };
}

function timedWrite(key: string, write: WriteTrace | undefined): TracedKeyWrite | null {
  if (write?.admittedAtMs === undefined || write.acknowledgedMs == null) return null;
  const { version, admittedAtMs, acknowledgedMs, followers } = write;
  const storedAt = Object.entries(followers).map(
    ([id, { ackedMs }]) => [id, admittedAtMs + (ackedMs ?? Number.POSITIVE_INFINITY)] as const,
  );
  return { key, version, acknowledgedAt: admittedAtMs + acknowledgedMs, storedAt: new Map(storedAt) };
}

/** Returns null if the follower had the last of `writes`, which are those of one key in the order of their versions. */
function lackedKey(writes: readonly TracedKeyWrite[], follower: string, at: Ms): LackedKey | null {
  const newest = writes.at(-1) as TracedKeyWrite;
  const stored = writes.findLast(({ storedAt }) => (storedAt.get(follower) ?? Number.POSITIVE_INFINITY) <= at + ROUNDING_MS);
  return stored === newest ? null : { key: newest.key, version: newest.version, followerVersion: stored?.version ?? null };
}
