/** Finds the tablespaces of PostgreSQL that are outside of a data directory. A standby replays their path, so all servers share the files. */
import { readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterState } from '../../../cluster/state/cluster-state.ts';

/** Returns a warning for each such directory. Containers share no files. */
export function tablespaceWarnings(cluster: ClusterState): string[] {
  if (cluster.target !== 'local' || cluster.spec.store !== 'postgres' || cluster.nodes.length === 1) return [];
  const locations = cluster.nodes.flatMap(({ data_dir: dataDir }) => (dataDir === null ? [] : locationsOf(dataDir)));
  return [...new Set(locations)].map(
    (location) =>
      `all nodes write to the files of the tablespace in ${JSON.stringify(location)}, which damages its tables. ` +
      'Use the default tablespace, or see "Tablespaces" in docs/engines.md',
  );
}

function locationsOf(dataDir: string): string[] {
  const directory = join(dataDir, 'pg_tblspc');
  try {
    const links = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isSymbolicLink());
    return links.map(({ name }) => readlinkSync(join(directory, name)));
  } catch (error) {
    // The node has no data, the tablespace was just dropped, or the files are those of another user.
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) return [];
    throw error;
  }
}
