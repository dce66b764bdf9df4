import type { PendingWrite } from '../../../src/store/core/pending-writes.ts';
import { AckSet } from '../../../src/store/core/quorum.ts';
import type { KvRecord } from '../../../src/store/core/record.ts';

/** Returns a write that has just arrived at a leader. */
export function pendingWrite(record: KvRecord, more: Partial<PendingWrite> = {}): PendingWrite {
  const { seq } = record.version;
  const times = { admittedAt: 0, floorMs: 0, timeoutMs: 0, storedAt: null, unmeetableSince: null };
  const rest = { clusterQuorum: record.quorum, mayFailEarly: true, isWaiting: true, existed: false };
  return { id: seq, record, acks: new AckSet(), settles: seq, ...times, ...rest, ...more };
}
