/**
 * Reports the old data that the nodes of a database have set aside. A node that rejoins with the leader's data, such as an old primary, may
 * have had writes that the leader lacks. So its data directory is kept as a copy (replaced-data.ts) until the user deletes it.
 */

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DataCopy } from '../../../cluster/drivers/engines.ts';
import type { ClusterState } from '../../../cluster/state/cluster-state.ts';
import { clusterPaths } from '../../../cluster/state/paths.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { bytesIn, listCopies } from './replaced-data.ts';

/** The name of an empty file that is created in a copy once a command has warned of that copy. */
const REPORTED = '.reported';

/** Returns the directories of a node's copies, the oldest first. */
function copyDirectories(cluster: ClusterState, node: string): string[] {
  return listCopies(join(clusterPaths(cluster.name).dataRoot, node));
}

export function findCopies(cluster: ClusterState): Promise<DataCopy[]> {
  const copies = cluster.nodes.flatMap(({ id: node }) => copyDirectories(cluster, node).map((directory) => ({ node, directory })));
  return Promise.all(copies.map(async (copy) => ({ ...copy, bytes: await bytesIn(copy.directory).catch(() => null) })));
}

export function formatCopies(copies: readonly DataCopy[]): string[] {
  if (copies.length === 0) return [];
  const size = (bytes: number): string => (bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`);
  return [
    'these copies may have writes that the leader lacks, and stay until you delete them:',
    ...copies.map(({ directory, bytes }) => `  ${directory} (${bytes === null ? 'unreadable' : size(bytes)})`),
  ];
}

/** Returns a warning for each copy, once. */
export function replacedDataWarnings(cluster: ClusterState): string[] {
  const warnings: string[] = [];
  for (const { id } of cluster.nodes) {
    for (const directory of copyDirectories(cluster, id)) {
      if (existsSync(join(directory, REPORTED))) continue;
      try {
        writeFileSync(join(directory, REPORTED), '', { flag: 'wx' });
      } catch {
        // The next command warns again.
      }
      warnings.push(`${id} may have had writes that the leader lacks; its earlier data are kept in ${directory} until you delete them`);
    }
  }
  return warnings;
}

/** Returns the warning that precedes a command after which a node may rejoin; null if such a node would keep a copy. */
export function noCopyWarning(cluster: ClusterState): string | null {
  if (cluster.target !== 'compose') return null;
  const { title, successor, copiesOldLeader } = traitsOf(cluster.spec.store);
  // Only containers can lose data in this way. etcd (`elected`) protects its logs itself, and PostgreSQL
  // (`copiesOldLeader`) keeps a copy in its volume.
  if (successor === 'elected' || copiesOldLeader) return null;
  return `kvctl makes no copy when a container of ${title} rejoins, so that node loses any writes that the leader lacks`;
}
