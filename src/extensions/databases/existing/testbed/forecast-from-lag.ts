/**
 * For an existing database: computes what each write quorum would have cost, from writes that waited for no follower and the
 * time that each replica took to store them.
 *
 * A commit that waits for k replicas returns when the primary and the k-th replica have stored it. So its latency is that of the
 * write without a quorum plus the k-th smallest of these times.
 */

import type { WriteTrace } from '../../../../cluster/model/write-trace.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { Sample } from '../../../../store/client/sample.ts';

export interface ObservedWrite {
  /** The write as it was made, without a quorum. */
  readonly sample: Sample;
  /** By replica: how long after the primary it had flushed the write. Null if it did not get the write in time. */
  readonly lags: ReadonlyMap<string, Ms | null>;
  /** By replica: the time until the stage that PostgreSQL's `synchronous_commit` waits for. Absent if that stage is the flush. */
  readonly levelLags?: ReadonlyMap<string, Ms | null> | undefined;
  /** By replica: the time until it had applied the write. Empty except for the last write; absent if storing a write also applies it. */
  readonly applyLags?: ReadonlyMap<string, Ms | null> | undefined;
}

/** Returns the times after which the replicas would acknowledge a commit. */
export function ackLags({ lags, levelLags }: Omit<ObservedWrite, 'sample'>): ObservedWrite['lags'] {
  return levelLags ?? lags;
}

/** Returns how long the write would have waited for k replicas; null if fewer got it. */
export function waitFor(write: Omit<ObservedWrite, 'sample'>, k: number): Ms | null {
  if (k === 0) return 0;
  const known = [...ackLags(write).values()].filter((ms) => ms !== null).sort((a, b) => a - b);
  return known[k - 1] ?? null;
}

/**
 * Returns the write as a client would have seen it at quorum k. `lags` are the times of the replicas in addition to the write's
 * own. The write failed if fewer than k replicas got it.
 */
export function atQuorum<T extends WriteResponseTimes>(write: T, lags: ObservedWrite['lags'], k: number): T {
  if (!write.ok) return write;
  const waitMs = waitFor({ lags }, k);
  if (waitMs === null) return { ...write, ok: false, status: 0, error: 'quorum_not_met', version: null };
  const primaryMs = write.endMs - write.startMs;
  return { ...write, endMs: write.endMs + waitMs, acks: k, storeMs: primaryMs, quorumMs: primaryMs + waitMs, floorMs: waitMs };
}

type WriteResponseTimes = Omit<Sample, 'quorum' | 'index' | 'phase' | 'op' | 'key' | 'intendedMs'>;

/** Returns the writes as one client would have seen them at quorum k, each sent when the one before was acknowledged. */
export function forecast(writes: readonly ObservedWrite[], k: number): readonly Sample[] {
  let nowMs = 0;
  return writes.map(({ sample, ...times }) => {
    const endMs = nowMs + sample.endMs - sample.startMs;
    const made = atQuorum({ ...sample, quorum: k, intendedMs: nowMs, startMs: nowMs, endMs }, ackLags(times), k);
    nowMs = made.endMs;
    return made;
  });
}

/**
 * Returns how long after the primary k replicas had both stored and acknowledged the write; null if fewer acknowledged it. The two times
 * differ if a commit waits for another stage than the flush. With `remote_write`, a replica may acknowledge after 2 ms and flush after
 * 5 ms, which gives 5 ms.
 */
export function storedAndAckedAt(write: Omit<ObservedWrite, 'sample'>, k: number): Ms | null {
  const ackMs = waitFor(write, k);
  return ackMs === null ? null : Math.max(ackMs, waitFor({ lags: write.lags }, k) ?? 0);
}

/** Returns, for each replica by its id, the fraction of the writes that it had stored when quorum k acknowledged them. */
export function storedFractionsAt(writes: readonly ObservedWrite[], k: number): ReadonlyMap<string, number> {
  const acknowledged = writes.flatMap(({ sample, lags, levelLags }) => {
    const waitMs = sample.ok ? storedAndAckedAt({ lags, levelLags }, k) : null;
    return waitMs === null ? [] : [{ lags, waitMs }];
  });
  const ids = [...(writes[0]?.lags.keys() ?? [])];
  const countStoredBy = (id: string) =>
    acknowledged.filter(({ lags, waitMs }) => (lags.get(id) ?? Number.POSITIVE_INFINITY) <= waitMs).length;
  return new Map(acknowledged.length === 0 ? [] : ids.map((id) => [id, countStoredBy(id) / acknowledged.length]));
}

/** Converts the successful writes to the form of a leader's trace, with the lag of each replica as its delay. */
export function traceFromLag(writes: readonly ObservedWrite[]): readonly WriteTrace[] {
  return writes.flatMap(({ sample, ...replicaTimes }) => {
    if (!sample.ok || sample.version === null) return [];
    const storedMs = sample.endMs - sample.startMs;
    const times = (ms: Ms | null) => ({ delayMs: ms ?? 0, sentMs: null, ackedMs: ms === null ? null : storedMs + ms });
    return [
      {
        version: sample.version,
        // `need` is the quorum, and these writes waited for no replica.
        need: 0,
        storedMs,
        followers: Object.fromEntries([...ackLags(replicaTimes)].map(([id, ms]) => [id, times(ms)] as const)),
      },
    ];
  });
}
