/** The version at which replicas are compared, and the followers that have everything up to it. */
import type { FollowerLog, NodeStatus } from '../../store/api/api.ts';
import { isAtMost, type KeyDifference, type Verdict, versionOf } from '../model/replica-diff.ts';
import type { InitialRows } from './initial-rows.ts';

export class Checkpoint {
  /** The leader's head when the comparison began. */
  readonly version: string;
  /** The leader's last status. Watermarks come from it, because the dump of a database has none while clients write. */
  status: NodeStatus;
  /** Whether the followers of a database have applied the log up to this point; null if that was not asked. */
  logs: readonly FollowerLog[] | null = null;
  initialRows: InitialRows | null = null;

  constructor(status: NodeStatus) {
    this.version = status.head;
    this.status = status;
  }

  isReachedBy(node: string): boolean {
    if (this.logs?.some((log) => log.node === node && log.state === 'applied')) return true;
    const isCaughtUp = this.status.replicas.some((replica) => replica.node === node && replica.lag_records === 0);
    return isCaughtUp || isAtMost(versionOf(this.version), this.watermarkOf(node));
  }

  watermarkOf(node: string): ReturnType<typeof versionOf> {
    return versionOf(this.status.replicas.find((replica) => replica.node === node)?.watermark ?? '0.0');
  }

  /** Returns true if the leader's row is known to have changed after the checkpoint, whatever its version. */
  isRewritten({ key, leaderRow }: KeyDifference): boolean {
    return this.initialRows !== null && (this.initialRows.get(key) ?? null) !== (leaderRow?.content ?? null);
  }

  /** A follower that has reached the checkpoint does not lag by the writes after it. */
  judge({ node, verdict, leaderRow }: KeyDifference): Verdict {
    const isNewer = leaderRow !== undefined && !isAtMost(leaderRow.version, versionOf(this.version));
    return verdict === 'lag' && isNewer && this.isReachedBy(node) ? 'rewritten' : verdict;
  }
}
