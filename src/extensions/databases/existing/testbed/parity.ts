/**
 * The parity of a row on an existing database. kvctl does not read the data of its replicas, so all it has are the replication
 * positions that the server reports. Replication is an ordered stream: a replica that has a write has all earlier ones.
 *
 * The parity at the last acknowledgement is about stored writes, which survive a failover. The settled one is about applied writes,
 * which readers see.
 *
 * A replica is in sync (`match`) or behind (`lag`). `lags` has the time that each replica took to store a write, `applyLags` the time to
 * apply it, and `levelLags` the time until what PostgreSQL's `synchronous_commit` waits for. A time is null if the replica did not get that
 * far within the timeout, `WRITE_MS`. `applyStateOf` names the cases in which `applyLags` has no time.
 */

import type { Row } from '../../../../bench/analysis/schemas/result-schema.ts';
import type { ParityRow, ParityTotals } from '../../../../cluster/model/parity-schema.ts';
import { parityTotals } from '../../../../cluster/model/replica-diff.ts';
import type { Ms } from '../../../../lib/units.ts';
import { WRITE_MS } from '../../engines/client-timeouts.ts';
import type { ExistingReplica, Lags } from '../existing.ts';
import { type ObservedWrite, storedAndAckedAt, waitFor } from './forecast-from-lag.ts';

export interface DatabaseParity {
  readonly atLastAck: readonly ParityRow[];
  readonly settled: readonly ParityRow[];
  readonly totals: ParityTotals;
  readonly settleMs: Ms | null;
  readonly method: Row['parity_method'];
}

/** Returns the parity after single writes, from the time that each replica took for the last one. */
export function parityOfLastWrite(replicas: readonly ExistingReplica[], writes: readonly ObservedWrite[], quorum: number): DatabaseParity {
  // The last write that this quorum would have acknowledged. A later write may have reached too few replicas.
  const lastAcknowledged = writes.findLast((write) => write.sample.ok && waitFor(write, quorum) !== null);
  const ackMs = lastAcknowledged === undefined ? null : storedAndAckedAt(lastAcknowledged, quorum);
  const atLastAck = replicas.map((replica) => {
    const lagMs = lastAcknowledged?.lags.get(replica.id) ?? null;
    if (ackMs === null || lagMs === null) return positionRow(replica, 'unknown');
    return positionRow(replica, lagMs <= ackMs ? 'match' : 'lag');
  });
  // A replica is in sync in the end if it has the last write of the primary, which may be later than the last acknowledged one. The time
  // until then counts from the last acknowledgement. So if no write reached the quorum, the row has no such result, and shows `unknown`.
  const { lags, levelLags, applyLags } = writes.findLast(({ sample }) => sample.ok) ?? {};
  const settled = replicas.map((replica) => settledRow(replica, ackMs !== null && isKnownToHaveStored(replica, lags), applyLags));
  // A replica that did not apply the write in time counts with the timeout.
  const applyTimes = [...(applyLags?.values() ?? [])].map((ms) => ms ?? WRITE_MS);
  // A replica that did not store the write in time adds nothing to the wait. It is `unknown` in `settled`, so `settleMs` is null.
  const storeTimes = [...(lags?.values() ?? []), ...(levelLags?.values() ?? [])].map((ms) => ms ?? 0);
  const waitedMs = ackMs === null ? 0 : Math.max(ackMs, ...storeTimes, ...applyTimes) - ackMs;
  return {
    atLastAck,
    settled,
    totals: parityTotals(atLastAck),
    settleMs: ackMs !== null && settled.every(({ status }) => status === 'match') ? waitedMs : null,
    // `trace` means that the parity is computed from the times of single writes, and not read after the load.
    method: { source: 'trace', read_after_ms: null, waited_ms: waitedMs },
  };
}

interface EndOfLoad extends Pick<ObservedWrite, 'applyLags'> {
  /** The number of replicas for which each acknowledged write waited. */
  readonly quorum: number;
  /** The number of replicas that had all writes at the last acknowledgement, if the server reported it. */
  readonly acks: number | null;
  /** Which replicas had all writes in the end; undefined if the server does not report it. */
  readonly lags: Lags | undefined;
  /** Time from the last acknowledgement until all lags were known. */
  readonly waitedMs: Ms;
}

/** Returns the parity after a load. The quorum gives the number of replicas that were in sync, but not which ones they were. */
export function parityAfterLoad(
  replicas: readonly ExistingReplica[],
  { quorum, acks, lags, applyLags, waitedMs }: EndOfLoad,
): DatabaseParity {
  const match = Math.min(acks ?? quorum, replicas.length);
  const others = replicas.length - match;
  const haveAllStored = others === 0;
  const settled = replicas.map((replica) => settledRow(replica, haveAllStored || isKnownToHaveStored(replica, lags), applyLags));
  const isInSync = settled.every(({ status }) => status === 'match');
  // If the server did not count its acknowledgements, the replicas beyond the quorum may or may not have had the last write.
  const rest = acks === null && !haveAllStored ? { unknown: others } : { lag: others };
  // If all replicas had stored the last write at its acknowledgement, and storing also applies it, they were already in sync then.
  const settleMs = haveAllStored && applyLags === undefined ? 0 : waitedMs;
  return {
    atLastAck: replicas.map((replica) => positionRow(replica, haveAllStored ? 'match' : 'unknown')),
    settled,
    totals: { ...parityTotals([]), match, ...rest },
    settleMs: isInSync ? settleMs : null,
    method: { source: 'read', read_after_ms: 0, waited_ms: waitedMs },
  };
}

/** Returns false if no lags were measured (no map), if this replica was not measured (no entry), or if it timed out (null). */
function isKnownToHaveStored({ id }: ExistingReplica, lags: Lags | undefined): boolean {
  return lags?.get(id) != null;
}

type ApplyState = 'appliesWhenStoring' | 'notMeasured' | 'timedOut' | 'applied';

function applyStateOf({ id }: ExistingReplica, applyLags: Lags | undefined): ApplyState {
  if (applyLags === undefined) return 'appliesWhenStoring';
  if (!applyLags.has(id)) return 'notMeasured';
  return applyLags.get(id) === null ? 'timedOut' : 'applied';
}

function settledRow(replica: ExistingReplica, hasStored: boolean, applyLags: Lags | undefined): ParityRow {
  const applyState = applyStateOf(replica, applyLags);
  if (!hasStored || applyState === 'notMeasured') return positionRow(replica, 'unknown');
  return positionRow(replica, applyState === 'timedOut' ? 'lag' : 'match');
}

function positionRow({ id, name }: ExistingReplica, status: 'match' | 'lag' | 'unknown'): ParityRow {
  const counts = { missing: 0, stale: 0, extra: 0, corrupt: 0, keys: [], reasons: [], altered: [] };
  const why = status === 'unknown' ? { why: 'the server did not report its position' } : {};
  return { url: name, node: id, status, ...why, ...counts, compared_by: 'position' };
}
