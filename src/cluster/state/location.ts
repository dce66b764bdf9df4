/**
 * Handles a cluster whose directory was moved or copied.
 *
 * Invariant: the cluster's name and all paths are derived from the location of the state file. Those in the file only show whether the
 * directory was copied.
 */
import { readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isThisMachine } from '../../io/process.ts';
import type { ClusterState } from './cluster-state.ts';
import type { ClusterPaths } from './paths.ts';

/** Returns the state with the name and the paths that follow from the location of its file. */
export function withActualPaths(state: ClusterState, { directory, dataRoot, logRoot }: ClusterPaths): ClusterState {
  const { project, spec, nodes } = state;
  const name = basename(directory);
  const dataDirOf = (id: string) => (project === undefined ? join(dataRoot, id) : `${project}_${id}`);
  return {
    ...state,
    name,
    spec: { ...spec, name },
    data_root: project ?? dataRoot,
    nodes: nodes.map((node) => ({
      ...node,
      data_dir: node.data_dir === null ? null : dataDirOf(node.id),
      log: join(logRoot, `${node.id}.log`),
    })),
  };
}

/**
 * Returns the directory of the cluster from which this one was copied, or null if this is the original. If the paths in the file
 * point to another directory, this one was either moved or copied. It is a copy if
 * - it refers to processes or Docker volumes and its inode has changed, which also holds after the original was moved away, or
 * - the same cluster still exists in the other directory.
 */
export function findOriginal({ nodes, token, project, inode, machine }: ClusterState, { directory }: ClusterPaths): string | null {
  // A node's log is DIRECTORY/logs/ID.log.
  const recorded = dirname(dirname(nodes[0]?.log ?? join(directory, 'logs', 'n1.log')));
  if (recorded === directory) return null;
  try {
    if (isSameFile(recorded, directory)) return null;
    const hasExternalResources = project !== undefined || nodes.some(({ pid }) => pid !== null);
    // A move within a file system keeps the inode, and a copy gets another one. The recorded pids are valid only on their own machine.
    const isCopyByInode = hasExternalResources && inode !== undefined && inode !== inodeOf(directory) && isThisMachine(machine);
    if (isCopyByInode) return recorded;
    const otherState = JSON.parse(readFileSync(join(recorded, 'state.json'), 'utf8')) as Partial<ClusterState>;
    const isSameCluster = otherState.token === token || (project !== undefined && otherState.project === project);
    return isSameCluster ? recorded : null;
  } catch {
    // The recorded directory is gone or its state cannot be read, so this one counts as moved.
    return null;
  }
}

export function inodeOf(directory: string): number {
  return statSync(directory).ino;
}

/** Symbolic links and mounts give a directory several paths. */
function isSameFile(one: string, other: string): boolean {
  const [a, b] = [one, other].map((path) => statSync(path, { bigint: true, throwIfNoEntry: false }));
  return a !== undefined && a.ino === b?.ino && a.dev === b.dev;
}
