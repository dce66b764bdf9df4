/** Tells whether the nodes of a cluster run, and what to type if they do not. */
import { type ErrorCode, type ErrorDetail, KvctlError } from '../../lib/errors.ts';
import type { Recovery } from '../../lib/next-step.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import type { Availability } from '../model/diagnosis.ts';
import { bringBack, stateName } from '../model/diagnosis.ts';
import { nameOption } from '../spec/names.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import type { ObservedNode } from '../state/observe.ts';
import { type Cluster, optionOf } from './cluster-ref.ts';

export async function isRunning(state: ClusterState): Promise<boolean> {
  return hasRunningNodes(await observeNodes(state));
}

export function hasRunningNodes(observed: readonly ObservedNode[]): boolean {
  return observed.some(({ state }) => state === 'running' || state === 'paused');
}

export async function isClusterStopped(cluster: Cluster): Promise<boolean> {
  return cluster.target !== 'remote' && areAllStopped(await observeNodes(cluster));
}

function areAllStopped(all: readonly ObservedNode[]): boolean {
  return all.every(({ state }) => state === 'stopped');
}

/** A single node of a stopped cluster cannot become ready, so the advice for such a cluster is always `up`. */
export function describeStopped(name: string): string {
  return `cluster "${name}" is stopped: ${suggest('up', nameOption(name))} starts it again`;
}

/** Returns the error of a command that needs a node of a stopped cluster. As data, its next step restarts all nodes. */
export function stoppedError({ name, nodes }: Pick<Cluster, 'name' | 'nodes'>, code: ErrorCode, detail: ErrorDetail = {}): KvctlError {
  const restart: Recovery = { kind: 'restart', nodes: nodes.map(({ id }) => id) };
  const text = { message: describeStopped(name), finding: `cluster "${name}" is stopped`, next: [[restart]] };
  return new KvctlError(code, text, { ...detail, is_stopped: true });
}

/**
 * Throws `node_failed`, with the command to type, unless all of the nodes run.
 * @param all the nodes of the whole cluster
 */
export function requireRunning(name: string, nodes: readonly ObservedNode[], all: readonly ObservedNode[]): void {
  const error = notRunningError(name, nodes, all);
  if (error !== null) throw error;
}

/** Returns the error that `requireRunning` throws; null if all of the nodes run. */
export function notRunningError(name: string, nodes: readonly ObservedNode[], all: readonly ObservedNode[]): KvctlError | null {
  const away = nodes.filter(({ state }) => state !== 'running');
  if (away.length === 0) return null;
  const ids = away.map(({ node }) => node.id);
  if (areAllStopped(all)) return stoppedError({ name, nodes: all.map(({ node }) => node) }, 'node_failed', { nodes: ids });
  const states = [...new Set(away.map(({ state }) => stateName(state)))].join(' or ');
  const error = new KvctlError('node_failed', `expected ${ids.join(', ')} to run, but it is ${states}`, { nodes: ids });
  return error.shownAt({ option: nameOption(name), hasProcesses: true }, [recoverySteps(away)]);
}

function recoverySteps(observed: readonly ObservedNode[]): Recovery[] {
  const unavailable: Availability[] = [];
  for (const { node, state } of observed) {
    if (state === 'paused' || state === 'stopped') unavailable.push({ id: node.id, condition: state });
  }
  return bringBack(unavailable);
}

/**
 * Rethrows an error of a new write quorum, with what to type. If no majority has recorded it in time, the error names the missing
 * nodes and the two ways to continue. If the leader was replaced meanwhile, it is unknown whether the next one has it.
 */
export async function rethrowWithHint(error: unknown, cluster: Cluster, quorum: number): Promise<never> {
  // `deposed` means that the leader was replaced while it made the change.
  if (error instanceof KvctlError && error.code === 'deposed') {
    const again = `ask the next leader with ${suggest(`quorum ${quorum}`, optionOf(cluster))}`;
    throw new KvctlError(error.code, `${error.message}: ${again}`, error.detail, error);
  }
  if (!(error instanceof KvctlError) || error.code !== 'quorum_not_met') throw error;
  const { refineNextSteps } = await import('./advice.ts');
  throw await refineNextSteps(error, cluster, [[{ kind: 'quorum', quorum, isForced: true }]]);
}
