/**
 * Decides whether a write can succeed at a quorum, from the state of a cluster alone. The headline, the list of quorums and the comparison
 * of two runs all ask here, so none of them promises a write that another one calls impossible.
 */

import { cdfKth } from '../../../bench/stats/order-statistic.ts';
import { reachableFollowers } from '../../../cluster/model/diagnosis.ts';
import type { Ms } from '../../../lib/units.ts';
import type { ShownCluster } from '../model/dashboard-protocol.ts';

export type WriteOutlook =
  /** `timeoutShare` is the fraction of the writes that time out because of the delays, below 1. It is 0 if a delay is unknown. */
  | { readonly kind: 'succeeds'; readonly timeoutShare: number }
  | { readonly kind: 'no leader' }
  /** Fewer followers than the quorum are up and reachable. */
  | { readonly kind: 'too few'; readonly available: number }
  /** Enough followers are, but their delays always exceed the quorum timeout. */
  | { readonly kind: 'too slow' };

/** A smaller fraction of timeouts is not mentioned. */
export const NOTABLE_SHARE = 0.01;
/** A follower must still store the write and respond, so a delay that equals the timeout is too long. */
const STORING_MS: Ms = 1;

export function outlookAt(cluster: ShownCluster, quorum: number = cluster.quorum): WriteOutlook {
  if (cluster.leader === null) return { kind: 'no leader' };
  const followers = reachableFollowers(cluster);
  if (quorum > followers.length) return { kind: 'too few', available: followers.length };
  const delays = followers.flatMap(({ delay }) => delay ?? []);
  if (quorum === 0 || delays.length < followers.length) return { kind: 'succeeds', timeoutShare: 0 };
  const inTime = cdfKth(delays, quorum, cluster.quorumTimeoutMs - STORING_MS);
  return inTime === 0 ? { kind: 'too slow' } : { kind: 'succeeds', timeoutShare: 1 - inTime };
}

export function canWrite(cluster: ShownCluster, quorum: number = cluster.quorum): boolean {
  return outlookAt(cluster, quorum).kind === 'succeeds';
}
