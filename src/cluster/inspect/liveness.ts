/** Tells whether the nodes of a cluster run, and what to type if they do not. */
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import { bringBack, formatRemedy } from '../model/diagnosis.ts';
import { nameOption } from '../spec/names.ts';
import type { ClusterState, ObservedNode } from '../state/state-file.ts';
import { type Cluster, optionOf } from './cluster-ref.ts';

export async function isRunning(state: ClusterState): Promise<boolean> {
  return hasRunningNodes(await observeNodes(state));
}

export function hasRunningNodes(observed: readonly ObservedNode[]): boolean {
  return observed.some(({ state }) => state === 'running' || state === 'paused');
}

/** Throws `node_failed`, with the command to type, unless all of the nodes run. */
export function requireRunning(name: string, nodes: readonly ObservedNode[]): void {
  const away = nodes.filter(({ state }) => state !== 'running');
  if (away.length === 0) return;
  const ids = away.map(({ node }) => node.id);
  const states = [...new Set(away.map(({ state }) => state))].join(' or ');
  const message = `expected ${ids.join(', ')} to run, but it is ${states}: ${recoveryHints(name, away).join(', ')}`;
  throw new KvctlError('node_failed', message, { nodes: ids });
}

/** Returns the advice, with the commands to type, that gets paused and stopped nodes running again. */
export function recoveryHints(name: string, observed: readonly ObservedNode[]): string[] {
  const away = observed.flatMap(({ node, state }) =>
    state === 'paused' || state === 'stopped' ? [{ id: node.id, condition: state }] : [],
  );
  return bringBack(away).map((step) => formatRemedy(step, { option: nameOption(name), hasProcesses: true }));
}

/**
 * Rethrows an error of a new write quorum, with what to type. If no majority has recorded it in time, the error names the missing
 * nodes and the two ways to continue. If the leader was replaced meanwhile, it is unknown whether the next one has it.
 */
export async function rethrowWithHint(error: unknown, cluster: Cluster, quorum: number): Promise<never> {
  if (error instanceof KvctlError && error.code === 'deposed') {
    const again = `ask the next leader with ${suggest(`quorum ${quorum}`, optionOf(cluster))}`;
    throw new KvctlError(error.code, `${error.message}: ${again}`, error.detail, error);
  }
  if (!(error instanceof KvctlError) || error.code !== 'quorum_not_met') throw error;
  const back = cluster.target === 'remote' ? [] : recoveryHints(cluster.name, await observeNodes(cluster));
  const ways = [...back, `change it anyway with ${suggest(`quorum ${quorum} --force`, optionOf(cluster))}`];
  throw new KvctlError(error.code, `${error.message}\n${ways.join(', or ')}`, error.detail, error);
}
