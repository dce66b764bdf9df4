/** What a node knows, in the form of the HTTP API. Nodes answer with it, and a cluster in a page shows the same. */

import { formatDistribution } from '../../lib/distribution.ts';
import type { Network } from '../core/network.ts';
import type { Status } from '../core/status.ts';
import type { TraceRow } from '../core/trace.ts';
import { formatVersion } from '../core/version.ts';
import type { NetworkResponse, ReplicaStatus, TraceItem } from './api.ts';
import { lagMembers } from './lag.ts';

/** Returns one entry for each follower, or none if this node is not the leader. */
export function replicasOf({ leading, members }: Status): ReplicaStatus[] {
  return (leading?.followers ?? []).map((follower) => ({
    node: follower.node,
    url: members.find(({ id }) => id === follower.node)?.url ?? '',
    link: follower.state,
    is_blank: follower.isBlank,
    watermark: formatVersion(follower.watermark),
    ...lagMembers(follower),
    in_flight: follower.inFlight,
    queued: follower.queued,
  }));
}

/** @param followers their ids, in the order of the row */
export function toTraceItem(row: TraceRow, followers: readonly string[]): TraceItem {
  const entries = row.followers.map(({ delayMs, sentMs, ackedMs }, index) => [
    followers[index],
    { delay_ms: delayMs, sent_ms: sentMs, acked_ms: ackedMs },
  ]);
  return {
    version: formatVersion(row.version),
    at_ms: row.admittedAt,
    need: row.quorum,
    stored_ms: row.storedMs,
    ended: row.ended,
    ended_ms: row.endedMs,
    followers: Object.fromEntries(entries),
  };
}

export function toNetworkResponse(network: Network): NetworkResponse {
  const nodes = [...network.settings].map(([node, { delay, loss, cut }]) => [
    node,
    {
      delay: formatDistribution(delay),
      loss,
      is_partitioned: cut === 'both',
      one_way: cut === 'both' ? null : cut,
      blocked: network.dropped(node),
    },
  ]);
  return { seed: network.seed, writes_since_seed: network.writesSinceSeed, nodes: Object.fromEntries(nodes) };
}
