/** Describes the containers of the user's Compose project as a cluster, by Docker's records alone. They also exist while no node runs. */
import { PROTOCOL } from '../../store/api/protocol.ts';
import type { NodeContainer, UserProject } from '../drivers/compose/user-project.ts';
import { type Cluster, isOfProject, type ProjectCluster, reloadCluster } from './cluster-ref.ts';

/** What Docker's records say about a cluster, without a request to a node. */
export interface ComposeShape {
  readonly followers: number;
  readonly store: 'sqlite' | 'memory';
  readonly failoverMs: number;
}

export function shapeOf(project: UserProject): ComposeShape {
  return {
    followers: variableOf(project, 'NODES').split(',').length - 1,
    store: variableOf(project, 'STORE') === 'memory' ? 'memory' : 'sqlite',
    failoverMs: Number(variableOf(project, 'FAILOVER_MS')),
  };
}

export type RunningContainer = NodeContainer & { readonly url: string };

export function runningIn({ containers }: UserProject): RunningContainer[] {
  return containers.filter((container): container is RunningContainer => container.process === 'running' && container.url !== null);
}

/** Returns the containers that are running or paused. */
export function aliveIn({ containers }: UserProject): NodeContainer[] {
  return containers.filter(({ process }) => process !== 'stopped');
}

/** Only a node can report the lineage and the protocol. A command that depends on them uses `findComposeCluster`. */
export function recordedCluster(project: UserProject): ProjectCluster {
  const { name, containers } = project;
  const { store, failoverMs } = shapeOf(project);
  const assignments = variableOf(project, 'PUBLIC_URLS').split(',').filter(Boolean);
  const urls = new Map(assignments.map((text) => text.trim().split('=')).map(([id = '', url = '']) => [id, url]));
  for (const { id, url } of containers) urls.set(id, url ?? urls.get(id) ?? '');
  return {
    name,
    target: 'remote',
    // Suggested commands find this cluster by its Compose file, so they need no option.
    option: '',
    token: variableOf(project, 'CLUSTER_TOKEN') || null,
    store,
    protocol: PROTOCOL,
    nodes: [...urls].map(([id, url]) => ({ id, url, log: null })),
    entry: containers[0]?.id ?? '',
    lineage: null,
    failoverMs,
    compose: project,
  };
}

/** Like `reloadCluster`, and asks Docker again for the containers of a project. Throws what `docker` throws. */
export async function refreshCluster(cluster: Cluster): Promise<Cluster> {
  return isOfProject(cluster) ? refreshProject(cluster) : reloadCluster(cluster);
}

export async function refreshProject(cluster: ProjectCluster): Promise<ProjectCluster> {
  const { reloadProject } = await import('../drivers/compose/user-project.ts');
  return { ...cluster, compose: await reloadProject(cluster.compose) };
}

/** Returns a variable of the first running container, because a stopped one may have older values; or else of the first one. */
function variableOf(project: UserProject, name: string): string {
  const [container] = [...runningIn(project), ...project.containers];
  return container?.environment.get(name)?.trim() ?? '';
}
