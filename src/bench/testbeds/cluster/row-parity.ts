/**
 * The parity of one measured row: the state of the followers when its last write was acknowledged, and after they had time to catch
 * up.
 *
 * The replicas are read at both moments, because only their data show an unreachable node or a wrong value. The first reading comes some
 * time after the last acknowledgement, when the followers may have caught up. So if the leader's trace covers the load, the numbers of
 * missing and stale keys at that moment are taken from the trace.
 *
 * To *settle* is to catch up after the load. `gone` names the nodes that a fault keeps from that, and that are not waited for.
 */

import type { ParityRow, ParityTotals } from '../../../cluster/model/parity-schema.ts';
import { hasCaughtUp, namedKeys, parityTotals } from '../../../cluster/model/replica-diff.ts';
import { tryCheckParity } from '../../../cluster/parity/check-parity.ts';
import { type Distribution, quantileOf } from '../../../lib/distribution.ts';
import type { Ms } from '../../../lib/units.ts';
import type { LackedKey, TraceParity } from '../../analysis/followers/trace-parity.ts';
import { isCompared } from '../../analysis/rows/row-values.ts';
import type { Mark, Row } from '../../analysis/schemas/result-schema.ts';
import { downNodes, faultsAt } from '../../analysis/timeline.ts';
import type { StepContext } from './step-context.ts';
import type { TimedLoad } from './timed-load.ts';
import type { WriteAudit } from './write-audit.ts';

/** How long a follower may take to catch up in addition to its simulated delay. */
const SETTLE_MS = 10_000;

/** One comparison of the replicas, with its times on the clock of the run. */
export interface ReplicaReading {
  readonly rows: readonly ParityRow[];
  /** True if the leader could not be read. The only row is then its own. */
  readonly isWithoutLeader: boolean;
  readonly beganMs: Ms;
  readonly endedMs: Ms;
}

export interface FinalReading extends Pick<ReplicaReading, 'rows' | 'endedMs'> {
  /** When all followers were first seen in sync; null if they were not. */
  readonly inSyncMs: Ms | null;
}

export interface RowParity {
  readonly atLastAck: readonly ParityRow[];
  readonly settled: readonly ParityRow[];
  readonly comparedAtMs: { readonly atLastAck: Ms; readonly settled: Ms };
  readonly totals: ParityTotals;
  readonly settleMs: Ms | null;
  readonly reachableSettleMs: Ms | undefined;
  readonly method: NonNullable<Row['parity_method']>;
}

/** Returns how long to wait at most for the replicas to become equal. */
export function settleTimeoutMs(delays: ReadonlyMap<string, Distribution>): Ms {
  return SETTLE_MS + Math.max(0, ...[...delays.values()].map((distribution) => quantileOf(distribution, 0.9999)));
}

export async function readReplicas({ cluster, control, signal, nowMs }: StepContext): Promise<ReplicaReading> {
  const beganMs = nowMs();
  const { rows } = await tryCheckParity(cluster, { withinMs: 0, signal, gone: control.faults.unableToFollow });
  const isWithoutLeader = rows.some((row) => row.node === cluster.leader.id && !isCompared(row));
  return { rows, isWithoutLeader, beganMs, endedMs: nowMs() };
}

export async function readWhenInSync(context: StepContext, delays: ReadonlyMap<string, Distribution>): Promise<FinalReading> {
  const { cluster, control, signal, nowMs } = context;
  const beganMs = nowMs();
  const { rows, settleMs } = await tryCheckParity(cluster, {
    withinMs: settleTimeoutMs(delays),
    signal,
    gone: control.faults.unableToFollow,
  });
  return { rows, endedMs: nowMs(), inSyncMs: settleMs === null ? null : beganMs + settleMs };
}

interface ParityEvidence {
  readonly load: TimedLoad;
  readonly first: ReplicaReading;
  readonly final: FinalReading;
  /** Null if the trace does not cover the load. */
  readonly traced: TraceParity | null;
}

/** Combines the two readings of the replicas with the trace. */
export function rowParity({ cluster, audit, recorder, nowMs }: StepContext, { load, first, final, traced }: ParityEvidence): RowParity {
  const acknowledged = load.samples.filter(({ op, ok }) => op === 'put' && ok);
  const lastResponseMs = load.beganMs + load.elapsedMs;
  const lastAckMs = acknowledged.length === 0 ? lastResponseMs : load.beganMs + (acknowledged.at(-1)?.endMs ?? 0);
  const marks = recorder.marks.list(nowMs());
  const atLastAck = first.rows.map((row) => {
    return traced === null ? row : applyTrace(row, traced, audit, wentDownAfter(lastAckMs, row.node, marks));
  });
  const totals = parityTotals(atLastAck);
  const observedSettleMs = final.inSyncMs === null ? null : Math.max(0, final.inSyncMs - lastResponseMs);
  const method: RowParity['method'] = {
    source: traced === null ? 'read' : 'trace',
    read_after_ms: traced === null ? first.endedMs - lastAckMs : null,
    waited_ms: final.endedMs - lastAckMs,
  };
  // The trace has the exact time until the followers were in sync, unless it lacks an acknowledgement (`inSyncAfterMs` is null). The
  // time of the final reading is then used instead, and is only an upper bound.
  const isSettleBound = traced?.inSyncAfterMs === null && observedSettleMs !== null;
  // If the leader did not respond, there is only its row, and all followers count as unreachable.
  const responding = totals.match + totals.lag + totals.mismatch + (totals.unknown ?? 0);
  return {
    atLastAck,
    settled: final.rows,
    comparedAtMs: { atLastAck: traced === null ? first.beganMs : lastAckMs, settled: final.endedMs },
    totals: { ...totals, unreachable: cluster.followers.length - responding },
    settleMs: observedSettleMs === null ? null : (traced?.inSyncAfterMs ?? observedSettleMs),
    reachableSettleMs: reachableCatchUpMs(final.rows, traced),
    method: isSettleBound ? { ...method, is_settle_bound: true } : method,
  };
}

/** Returns undefined unless some followers were unreachable, and the trace shows when all others had caught up. */
function reachableCatchUpMs(rows: readonly ParityRow[], traced: TraceParity | null): Ms | undefined {
  const reached = rows.filter(({ status }) => status !== 'unreachable');
  if (reached.length === rows.length || !reached.every(hasCaughtUp)) return undefined;
  const slowestMs = Math.max(...reached.map(({ node }) => traced?.caughtUpAfterMs.get(node) ?? Number.POSITIVE_INFINITY));
  return Number.isFinite(slowestMs) ? slowestMs : undefined;
}

/** Returns true if the node was up at this time of the run, and was killed or paused later. */
function wentDownAfter(atMs: Ms, node: string, marks: readonly Mark[]): boolean {
  const later = marks.filter((mark) => mark.at_ms > atMs);
  return downNodes(later).includes(node) && !downNodes(faultsAt(marks, atMs)).includes(node);
}

/**
 * Returns the row with the counts of the trace. A reading that found wrong data stays as it is, and so does that of an unreachable
 * follower, unless the follower is known to have been up at the last acknowledgement.
 */
function applyTrace(row: ParityRow, { lacked, keys }: TraceParity, audit: WriteAudit, wentDownLater: boolean): ParityRow {
  // `why` and `unverified_keys` explain an uncertain reading, so they are dropped when the trace replaces it.
  const { why, unverified_keys, ...read } = row;
  const lackedKeys = lacked.get(read.node);
  if (lackedKeys === undefined || read.status === 'mismatch') return row;
  // A follower that has acknowledged every write was up long enough, even if it is unreachable now.
  const wasUpLongEnough = lackedKeys.length === 0 || wentDownLater;
  if (read.status === 'unreachable' && !wasUpLongEnough) return row;

  // A key is missing if the follower has no write of it. If it has one of this load or of an earlier step, the key is only stale.
  const isMissing = ({ key, followerVersion }: LackedKey): boolean => followerVersion === null && !audit.has(key);
  const missing = lackedKeys.filter(isMissing).length;
  return {
    ...read,
    status: lackedKeys.length === 0 ? 'match' : 'lag',
    missing,
    stale: lackedKeys.length - missing,
    extra: 0,
    corrupt: 0,
    ...namedKeys(
      lackedKeys.map(({ key, version, followerVersion }) => ({ key, reason: 'lag', leader: version, replica: followerVersion })),
    ),
    compared_by: 'trace',
    compared_keys: keys,
  };
}
