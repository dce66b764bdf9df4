/**
 * Reads which versions of the written keys the leader has. The ledger (analysis/writes/ledger.ts) compares them with the acknowledged
 * writes, to find lost ones. write-audit.ts decides when to read.
 */
import type { ClusterControl } from '../../../cluster/faults/control.ts';
import { askNodes, leaderOf } from '../../../cluster/inspect/leader-rules.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { Version } from '../../analysis/writes/entry.ts';
import type { LeaderSnapshot, WriteLedger } from '../../analysis/writes/ledger.ts';
import type { PlanRun } from '../../execute/execute-plan.ts';
import type { ExperimentCluster } from './open-cluster.ts';

const STATUS_TIMEOUT_MS: Ms = 2_000;
/** How long a leader may take to accept writes at the end, besides the time of a failover. */
const OPENING_MS: Ms = 3_000;
/** An election begins after up to twice its timeout, and may have to be repeated. */
const TIMEOUTS_PER_FAILOVER = 3;
const MAX_FAILOVER_MS: Ms = 10_000;

/** The part of a step's context that the audit needs. */
export interface AuditedRun extends PlanRun {
  readonly cluster: ExperimentCluster;
  readonly control: ClusterControl;
}

/** Returns null if the leader did not send all its rows. */
export async function readLeader({ cluster, nowMs }: AuditedRun, ledger: WriteLedger, isFinal: boolean): Promise<LeaderSnapshot | null> {
  const rows = new Map<string, { version: Version; isDeleted: boolean }>();
  try {
    const { batches, epoch } = await cluster.client.openDump(cluster.leader.url);
    for await (const batch of batches) {
      for (const { key, version, value } of batch) if (ledger.newest.has(key)) rows.set(key, { version, isDeleted: value === null });
    }
    return { atMs: nowMs(), epoch, rows, isFinal };
  } catch {
    return null;
  }
}

/** Returns true if the leader has what the cluster has. A leader that is not open yet may still collect writes from its followers. */
export async function hasFinalLeader(context: AuditedRun, ledger: WriteLedger): Promise<boolean> {
  const { cluster, control, signal } = context;
  const statuses = await askNodes(control.faults.responsive(cluster.nodes), { timeoutMs: STATUS_TIMEOUT_MS, signal });
  const leader = leaderOf(statuses);
  // A leader with an outdated epoch has been replaced, but still acts as the leader. Its data do not show what the cluster has.
  if (leader?.phase !== 'open' || ledger.isOutdated(leader.epoch)) return false;
  // `readLeader` reads `cluster.leader`, so that field must name the leader that the nodes report.
  if (leader.node !== cluster.leader.id) await findLeader(context);
  return leader.node === cluster.leader.id && (await hasAppliedLog(cluster));
}

/**
 * Updates `cluster.leader`. If a new leader fails while it gets its settings, the error is ignored, because it must not fail the run. The
 * next reading then finds no leader.
 */
export async function findLeader({ control }: AuditedRun): Promise<void> {
  try {
    await control.leadership.refresh();
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
  }
}

/** Returns how long it may take until a leader accepts writes, if no step follows. */
export function leaderTimeoutMs({ cluster, control }: AuditedRun): Ms {
  // `cluster.failoverMs` is the timeout of kvctl's automatic failover, and 0 if that is off. A database that elects its leader itself
  // fails over without that setting, so it gets the longest time.
  const automaticFailoverMs = Math.min(TIMEOUTS_PER_FAILOVER * cluster.failoverMs, MAX_FAILOVER_MS);
  const failoverMs = electsLeader(cluster) ? MAX_FAILOVER_MS : automaticFailoverMs;
  // Without a failover, nothing replaces a leader that a fault has made unavailable, so waiting would not help.
  const staysDown = failoverMs === 0 && control.faults.unavailable.has(cluster.leader.id);
  return staysDown ? 0 : OPENING_MS + failoverMs;
}

export function electsLeader({ store }: ExperimentCluster): boolean {
  return traitsOf(store).successor === 'elected';
}

/** A database that elects its leader may report it before it has applied its log. A committed read waits for that, and a dump does not. */
async function hasAppliedLog(cluster: ExperimentCluster): Promise<boolean> {
  if (!electsLeader(cluster)) return true;
  try {
    // The key does not matter. A response that the key does not exist also shows that the read has completed.
    await cluster.client.get(cluster.leader.url, 'any', { read: 'committed', timeoutMs: STATUS_TIMEOUT_MS });
    return true;
  } catch (error) {
    return error instanceof KvctlError && error.code === 'key_not_found';
  }
}
