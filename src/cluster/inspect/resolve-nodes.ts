/** Finds out which nodes of a cluster a selector means. */
import { KvctlError } from '../../lib/errors.ts';
import { namesRole, selectNodes } from '../spec/selector.ts';
import type { Cluster } from './cluster-ref.ts';
import { findLeader, requireLeader } from './leader.ts';

/**
 * Returns the ids of the nodes that the selector means, in the order of the cluster (see selector.ts). Asks the
 * nodes who leads only if the selector needs it. Throws `usage` for an unknown node, and what `requireLeader` throws.
 */
export async function resolveNodes(cluster: Cluster, selector: string): Promise<string[]> {
  const ids = cluster.nodes.map(({ id }) => id);
  const leader = namesRole(selector) ? await requireLeader(cluster, await findLeader(cluster)) : null;
  const selected = selectNodes(selector, ids, leader);
  if (selected.ok) return selected.value;
  throw new KvctlError('usage', selected.message);
}
