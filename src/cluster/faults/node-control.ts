/** Kills, pauses, resumes and restarts nodes for the user's commands and the dashboard, whether kvctl or Compose has created them. */
import type { ProjectCluster } from '../inspect/cluster-ref.ts';
import type { LifecycleOptions } from '../lifecycle/options.ts';
import type { RestartOptions } from '../lifecycle/restart.ts';
import type { ClusterState, NodeState } from '../state/cluster-state.ts';
import { type FaultOutcome, type KillSignal, kill, type PauseOptions, pause, resume } from './process-faults.ts';

/** A cluster whose processes or containers kvctl can start and stop. */
export type OperatedCluster = ClusterState | ProjectCluster;

export type RestartedNode = Pick<NodeState, 'id' | 'url' | 'pid' | 'data_dir'>;

/** Loaded on demand, so that a command on a cluster of processes starts quickly. */
const loadContainers = () => import('../lifecycle/user-containers.ts');

export async function killNodes(
  cluster: OperatedCluster,
  ids: readonly string[],
  signal: KillSignal,
  options: LifecycleOptions,
): Promise<FaultOutcome[]> {
  if (cluster.target !== 'remote') return kill(cluster.name, ids, signal, options);
  return (await loadContainers()).killInProject(cluster, ids, signal);
}

export async function pauseNodes(cluster: OperatedCluster, ids: readonly string[], options: PauseOptions): Promise<FaultOutcome[]> {
  if (cluster.target !== 'remote') return pause(cluster.name, ids, options);
  return (await loadContainers()).setPausedInProject(cluster, ids, true, options);
}

export async function resumeNodes(cluster: OperatedCluster, ids: readonly string[], options: PauseOptions): Promise<FaultOutcome[]> {
  if (cluster.target !== 'remote') return resume(cluster.name, ids, options);
  return (await loadContainers()).setPausedInProject(cluster, ids, false, options);
}

/** @param ids null for the nodes that are down or have failed */
export async function restartNodes(
  cluster: OperatedCluster,
  ids: readonly string[] | null,
  options: RestartOptions,
): Promise<readonly RestartedNode[]> {
  if (cluster.target !== 'remote') return (await import('../lifecycle/restart.ts')).restart(cluster.name, ids, options);
  const restarted = await (await loadContainers()).restartInProject(cluster, ids, options);
  return cluster.nodes.filter(({ id }) => restarted.includes(id)).map(({ id, url }) => ({ id, url, pid: null, data_dir: null }));
}
