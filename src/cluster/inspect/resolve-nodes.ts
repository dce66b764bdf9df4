/** Finds out which nodes of a cluster a selector means. */
import { KvctlError } from '../../lib/errors.ts';
import { namesRole, selectNodes } from '../spec/selector.ts';
import type { Cluster } from './cluster-ref.ts';
import { findLeader, type LeaderQuery, requireLeader } from './leader.ts';
import { newestOf } from './leader-rules.ts';

/**
 * Returns the ids of the nodes that the selector means, in the order of the cluster (see selector.ts). Asks the
 * nodes who leads only if the selector needs it. Throws `usage` for an unknown node, and what `requireLeader` throws.
 */
export async function resolveNodes(cluster: Cluster, selector: string): Promise<string[]> {
  const leader = namesRole(selector) ? await requireLeader(cluster, await findLeader(cluster)) : null;
  return select(cluster, selector, leader);
}

/** Like `resolveNodes`, but while no node leads, `leader` means the node that the running ones followed last. */
export async function resolveWithLastLeader(cluster: Cluster, selector: string, query?: LeaderQuery): Promise<string[]> {
  if (!namesRole(selector)) return select(cluster, selector, null);
  const found = await findLeader(cluster, query);
  const onlyNode = cluster.nodes.length === 1 ? cluster.nodes[0]?.id : undefined;
  const last = found.leader?.node ?? newestOf(found.answers)?.leader ?? onlyNode;
  const leader = last ?? (await requireLeader(cluster, found));
  return select(cluster, selector, leader);
}

function select({ nodes }: Cluster, selector: string, leader: string | null): string[] {
  const ids = nodes.map(({ id }) => id);
  const selected = selectNodes(selector, ids, leader);
  if (selected.ok) return selected.value;
  throw new KvctlError('usage', selected.message);
}
