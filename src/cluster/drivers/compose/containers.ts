/**
 * Inspects and changes the containers, volumes and network of a Compose project. They are found by labels, which both versions of
 * Compose set; the names differ between the versions.
 */
import { closeSync } from 'node:fs';
import { openForAppending } from '../../../io/private-files.ts';
import type { ClusterState, NodeState } from '../../state/cluster-state.ts';
import type { ObservedNode, ProcessState } from '../../state/observe.ts';
import { NETWORK_MOUNT } from './compose-file.ts';
import { docker } from './docker.ts';
import { listContainers, PROJECT_LABEL, QUERY_TIMEOUT_MS } from './list-containers.ts';

/** Time limit of a call that changes a group of containers, in ms. */
export const CHANGE_TIMEOUT_MS = 60_000;
const LOGS_MS = 60_000;

export const VOLUME_LABEL = 'com.docker.compose.volume';

/** Maps Docker's states to ours. All others mean that the container has ended or not begun. */
export const PROCESS_STATES: Readonly<Record<string, ProcessState>> = { running: 'running', restarting: 'running', paused: 'paused' };

export async function observeContainers(state: ClusterState): Promise<ObservedNode[]> {
  const containers = await listContainers({ project: projectOf(state) });
  return state.nodes.map((node) => {
    const found = containers.find(({ service }) => service === node.id);
    if (found === undefined) return { node, state: 'stopped', identity: null, container: null };
    const { id, isConnected, hasFailed, startError, exceededMemoryBytes } = found;
    return {
      node,
      state: PROCESS_STATES[found.state] ?? 'stopped',
      identity: null,
      container: { id, isConnected, hasFailed, startError, exceededMemoryBytes },
    };
  });
}

export async function hasVolumes(state: ClusterState): Promise<boolean> {
  return (await listClusterVolumes(state)).length > 0;
}

/** Returns the volumes that have data. */
export async function listClusterVolumes(state: ClusterState): Promise<string[]> {
  const project = projectOf(state);
  return (await listVolumes(project)).filter((volume) => volume !== `${project}_${NETWORK_MOUNT.volume}`);
}

export async function isProjectKnown(project: string): Promise<boolean> {
  const found = await Promise.all([listContainers({ project }), listVolumes(project)]);
  return found.flat().length > 0;
}

async function listVolumes(project: string): Promise<string[]> {
  const names = await docker(['volume', 'ls', '--quiet', '--filter', `label=${PROJECT_LABEL}=${project}`], { timeoutMs: QUERY_TIMEOUT_MS });
  return names.split('\n').filter(Boolean);
}

/** Returns how a container ended, or null while it runs. */
export async function fetchExit(id: string): Promise<{ exitCode: number } | null> {
  const text = await docker(['inspect', '--format', '{{.State.Status}} {{.State.ExitCode}}', id], { timeoutMs: QUERY_TIMEOUT_MS });
  const [status, exitCode] = text.split(' ');
  return status === 'exited' || status === 'dead' ? { exitCode: Number(exitCode) } : null;
}

/** Takes containers off their network, or puts them back under the names by which the other nodes know them. */
export async function setConnected(state: ClusterState, observed: readonly ObservedNode[], isConnected: boolean): Promise<void> {
  const network = `${projectOf(state)}_default`;
  for (const { node, container } of observed) {
    if (container === null || container.isConnected === isConnected) continue;
    const args = isConnected ? ['connect', '--alias', node.id] : ['disconnect'];
    await docker(['network', ...args, network, container.id], { timeoutMs: CHANGE_TIMEOUT_MS });
  }
}

/** Appends a container's log to the node's log file, because Docker deletes it with the container. */
export async function saveLog(node: NodeState, id: string): Promise<void> {
  const file = openForAppending(node.log);
  try {
    await docker(['logs', id], { timeoutMs: LOGS_MS, into: file });
  } finally {
    closeSync(file);
  }
}

/** Returns the name of the Compose project. The state must have target compose. */
export function projectOf({ project, name }: ClusterState): string {
  if (project === undefined) throw new Error(`the state of cluster "${name}" has target compose and no project`);
  return project;
}
