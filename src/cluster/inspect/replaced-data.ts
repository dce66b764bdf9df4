/** Reports the data of a database's nodes that were set aside (databases/replaced-data.ts). */

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bytesIn, listCopies } from '../../databases/replaced-data.ts';
import { traitsOf } from '../../databases/traits.ts';
import { clusterPaths } from '../state/paths.ts';
import type { Cluster } from './cluster-ref.ts';

/** An empty file in a copy of which a command has warned. */
const REPORTED = '.reported';

export interface Copy {
  readonly node: string;
  readonly directory: string;
  /** Null if the files cannot be read. */
  readonly bytes: number | null;
}

/** Returns the oldest first. */
export function copyDirectories(cluster: Cluster, node: string): string[] {
  if (cluster.target === 'remote' || !traitsOf(cluster.spec.store).hasGateway) return [];
  return listCopies(join(clusterPaths(cluster.name).dataRoot, node));
}

export function findCopies(cluster: Cluster): Promise<Copy[]> {
  const copies = cluster.nodes.flatMap(({ id: node }) => copyDirectories(cluster, node).map((directory) => ({ node, directory })));
  return Promise.all(copies.map(async (copy) => ({ ...copy, bytes: await bytesIn(copy.directory).catch(() => null) })));
}

export function formatCopies(copies: readonly Copy[]): string[] {
  if (copies.length === 0) return [];
  const size = (bytes: number): string => (bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`);
  return [
    'these copies may have writes that the leader lacks, and stay until you delete them:',
    ...copies.map(({ directory, bytes }) => `  ${directory} (${bytes === null ? 'unreadable' : size(bytes)})`),
  ];
}

/** Returns a warning for each copy, once. */
export function replacedDataWarnings(cluster: Cluster): string[] {
  return cluster.nodes.flatMap(({ id }) =>
    copyDirectories(cluster, id).flatMap((directory) => {
      if (existsSync(join(directory, REPORTED))) return [];
      try {
        writeFileSync(join(directory, REPORTED), '', { flag: 'wx' });
      } catch {
        // The next command warns again.
      }
      return `${id} may have had writes that the leader lacks; its earlier data are kept in ${directory} until you delete them`;
    }),
  );
}

/** Returns the warning that precedes a command after which a node may rejoin; null if such a node would keep a copy. */
export function noCopyWarning(cluster: Cluster): string | null {
  if (cluster.target !== 'compose') return null;
  const { title, hasGateway, successor, copiesOldLeader } = traitsOf(cluster.spec.store);
  if (!hasGateway || successor === 'elected' || copiesOldLeader) return null;
  return `kvctl makes no copy when a container of ${title} rejoins, so that node loses any writes that the leader lacks`;
}
