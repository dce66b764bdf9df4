/**
 * Gets the snapshots of promotions from the gateway of a database, for the ledger. Without a snapshot, the count of lost writes is only a
 * lower bound, so a failure here does not fail the run.
 */

import { KvctlError } from '../../../lib/errors.ts';
import type { PromotionSnapshot } from '../../../store/api/api.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { type AuditedRun, electsLeader } from './read-leader.ts';

/** Returns false if the cluster takes no snapshots: kvctl's own nodes, etcd, and a gateway that does not respond. */
export async function turnSnapshotsOn({ cluster }: AuditedRun): Promise<boolean> {
  if (!traitsOf(cluster.store).hasGateway || electsLeader(cluster)) return false;
  try {
    await cluster.client.turnSnapshotsOn(cluster.leader.url);
    return true;
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    return false;
  }
}

/** Returns the snapshots since the last call, the oldest first. The gateway responds even if the database of the leader is down. */
export async function collectSnapshots({ cluster, signal }: AuditedRun): Promise<PromotionSnapshot[]> {
  const snapshots: PromotionSnapshot[] = [];
  for (;;) {
    const snapshot = await cluster.client.collectSnapshot(cluster.leader.url, signal).catch(() => null);
    if (snapshot === null) return snapshots;
    snapshots.push(snapshot);
  }
}
