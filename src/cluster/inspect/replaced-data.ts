/** Reports the data of a database's nodes that were set aside (databases/replaced-data.ts). */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { replacedDirOf } from '../../databases/replaced-data.ts';
import type { Cluster } from './cluster-ref.ts';

/** An empty file in a copy of which a command has warned. */
const REPORTED = '.reported';

/** Returns the directory of the node's copy; null if it has none. */
export function replacedDataOf(cluster: Cluster, node: string): string | null {
  const dataDir = cluster.target === 'local' ? cluster.nodes.find(({ id }) => id === node)?.data_dir : null;
  return dataDir && existsSync(replacedDirOf(dataDir)) ? replacedDirOf(dataDir) : null;
}

export function formatReplacedData(node: string, directory: string): string {
  return `${node} may have had writes that the leader lacks; its earlier data are kept in ${directory} until its next copy replaces them: move them elsewhere to keep them`;
}

/** Returns a warning for each copy, once. */
export function replacedDataWarnings(cluster: Cluster): string[] {
  return cluster.nodes.flatMap(({ id }) => {
    const directory = replacedDataOf(cluster, id);
    if (directory === null || existsSync(join(directory, REPORTED))) return [];
    try {
      writeFileSync(join(directory, REPORTED), '', { flag: 'wx' });
    } catch {
      // The next command warns again.
    }
    return formatReplacedData(id, directory);
  });
}
