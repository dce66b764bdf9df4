/**
 * Inspects the data files of a cluster on this machine. It warns if the files of a running node were deleted, and finds the symbolic links
 * whose targets a purge would leave behind.
 */

import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { suggest } from '../../lib/suggested-command.ts';
import { nameOption } from '../spec/names.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { realPath } from '../state/paths.ts';
import type { Cluster } from './cluster-ref.ts';
import { mostAdvancedOf } from './leader-rules.ts';
import type { ClusterStatus } from './status.ts';

/** Repeated from store/node/store/sqlite-format.ts, so that `kvctl status` need not load SQLite. */
const DATA_FILE = 'data.sqlite';

/** Returns the ids of the nodes whose data are not on the disk. The volumes of containers are not seen from here. */
export function nodesWithoutFiles({ target, spec, nodes, born_at: bornAt }: ClusterState): string[] {
  // `born_at` is null until the cluster has been ready once, and until then no files are expected.
  if (target !== 'local' || bornAt === null) return [];
  const lacksData = (directory: string): boolean => {
    const names = namesIn(directory);
    if (names === null) return false;
    return spec.store === 'sqlite' ? !names.includes(DATA_FILE) : names.length === 0;
  };
  return nodes.filter(({ data_dir: directory }) => directory !== null && lacksData(directory)).map(({ id }) => id);
}

/** A process keeps working with files that were deleted, until it ends. Returns a warning with the remedy, or null. */
export function lostFilesWarning(cluster: Cluster, { nodes, leader }: ClusterStatus): string | null {
  if (cluster.target === 'remote') return null;
  const isAlive = (id: string): boolean => nodes.some(({ node, state }) => node === id && (state === 'running' || state === 'paused'));
  const withoutFiles = nodesWithoutFiles(cluster);
  const lost = withoutFiles.filter(isAlive);
  if (lost.length === 0) return null;
  const option = nameOption(cluster.name);
  const finding = `the data files of ${lost.join(', ')} are missing in ${cluster.data_root}, so a stop loses these data`;
  const paused = nodes.filter(({ state }) => state === 'paused').map(({ node }) => node);
  // A paused node may be the only one with the newest writes.
  if (leader === null && paused.length > 0)
    return `${finding}\nfirst run ${suggest(`resume ${paused.join(',')}`, option)}, and ${suggest('status', option)} again`;
  const running = nodes.filter(({ state }) => state === 'running');
  const source = leader === null ? ` --node ${mostAdvancedOf(running)?.node}` : '';
  const save = suggest(`list${source} -o ndjson > keys.ndjson`, option);
  const saveOthers = cluster.gateway === undefined ? '' : ", and your application's data with the database's own tools";
  const intact = nodes.filter(({ node }) => !withoutFiles.includes(node));
  return [finding, `first save the keys with ${save}${saveOthers}`, `then ${remedyFor(lost, intact, leader, option)}`].join('\n');
}

/**
 * Returns the next step after the keys were saved. `lost` are the live nodes without files, and `intact` the nodes that have their files.
 * - If no node has files, the cluster is made anew. A purge is advised only then, because it would delete the remaining files.
 * - If the leader has its files, a restart copies its data to the other nodes.
 * - Otherwise a node with files must lead first: those that are down are restarted, and if all run, one of them is promoted.
 */
function remedyFor(lost: readonly string[], intact: ClusterStatus['nodes'], leader: string | null, option: string): string {
  if (intact.length === 0)
    return `run ${suggest('down --purge', option)}, ${suggest('up', option)} and ${suggest('put --from keys.ndjson', option)}`;
  const refill = `copy the data of the leader with ${suggest(`restart ${lost.join(',')}`, option)}`;
  if (intact.some(({ node }) => node === leader)) return refill;
  const down = intact.filter(({ state }) => state !== 'running').map(({ node }) => node);
  const command = down.length > 0 ? `restart ${down.join(',')}` : `promote ${intact[0]?.node}`;
  return `get a leader that has its files: run ${suggest(command, option)}, and ${suggest('status', option)} again`;
}

/** Returns what removing this path would leave behind: the targets of its symbolic links, if they are outside of it. */
export function linkedPaths(path: string): string[] {
  if (isLink(path)) return existsSync(path) ? [realPath(path)] : [];
  const inside = `${realPath(path)}${sep}`;
  const targets = linksBelow(path).filter(existsSync).map(realPath);
  return targets.filter((target) => !`${target}${sep}`.startsWith(inside));
}

export function isLink(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
}

function linksBelow(directory: string): string[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
      const path = join(directory, entry.name);
      if (entry.isSymbolicLink()) return [path];
      return entry.isDirectory() ? linksBelow(path) : [];
    });
  } catch {
    // The removal reports a directory that cannot be read.
    return [];
  }
}

/** Returns no names for a directory that does not exist, and null for one that cannot be read. */
function namesIn(directory: string): string[] | null {
  try {
    return readdirSync(directory);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? [] : null;
  }
}
