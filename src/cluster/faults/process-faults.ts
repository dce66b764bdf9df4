/** Kills and pauses nodes on purpose. partitions.ts cuts the network between them. Repeating a fault is not an error. */

import { requireFeature } from '../../io/host/features.ts';
import { sendMissedTable } from '../admin/update-network.ts';
import type { Driver } from '../drivers/driver.ts';
import { driverOf } from '../drivers/select-driver.ts';
import { requireRunning } from '../inspect/liveness.ts';
import { observeForChange } from '../inspect/preconditions.ts';
import type { LifecycleOptions } from '../lifecycle/options.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { withLock } from '../state/lock.ts';
import type { ObservedNode, ProcessState } from '../state/observe.ts';
import { clusterPaths } from '../state/paths.ts';
import { loadState } from '../state/state-file.ts';

/** The state of one node before and after a fault. Both are equal if there was nothing to do. */
export interface FaultOutcome<State extends string = ProcessState> {
  readonly node: string;
  readonly before: State;
  readonly after: State;
}

export interface PauseOptions extends LifecycleOptions {
  /** True to skip the selected nodes that are stopped, instead of throwing. It is still an error if all of them are stopped. */
  readonly skipsStopped?: boolean;
}

/** The signals that `kill -s` accepts. Each is meant to end a process. */
export const KILL_SIGNALS = ['SIGKILL', 'SIGTERM', 'SIGINT', 'SIGQUIT', 'SIGABRT', 'SIGHUP'] as const;
export type KillSignal = (typeof KILL_SIGNALS)[number];

/** Kills the nodes and returns when they are gone. Throws `node_failed` for a node that survives the signal. */
export function kill(name: string, ids: readonly string[], signal: KillSignal, options: LifecycleOptions): Promise<FaultOutcome[]> {
  return withNodesLocked(name, ids, { ...options, doing: 'kvctl kill' }, async ({ driver, observed }) => {
    const living = observed.filter(({ state }) => state !== 'stopped');
    await driver.kill(living, signal);
    return observed.map(({ node, state }) => ({ node: node.id, before: state, after: 'stopped' }));
  });
}

/**
 * Pauses the nodes (SIGSTOP, or Docker's pause): they keep their connections and do nothing.
 * Returns when they have stopped. Throws `node_failed` for a node that does not run.
 */
export function pause(name: string, ids: readonly string[], options: PauseOptions): Promise<FaultOutcome[]> {
  return setPaused(name, ids, true, options);
}

/** Continues the nodes, and sends them the table of the network if they have missed a change. */
export async function resume(name: string, ids: readonly string[], options: PauseOptions): Promise<FaultOutcome[]> {
  const outcomes = await continueProcesses(name, ids, options);
  await sendMissedTable(loadState(name, options.home), options);
  return outcomes;
}

/** Like `resume`, for a caller that sends its own table. */
export function continueProcesses(name: string, ids: readonly string[], options: PauseOptions): Promise<FaultOutcome[]> {
  return setPaused(name, ids, false, options);
}

function setPaused(name: string, ids: readonly string[], isPaused: boolean, options: PauseOptions): Promise<FaultOutcome[]> {
  const command = isPaused ? 'pause' : 'resume';
  requireFeature('pause', command);
  return withNodesLocked(name, ids, { ...options, doing: `kvctl ${command}` }, async ({ driver, observed, all }) => {
    const living = observed.filter(({ state }) => state !== 'stopped');
    if (!options.skipsStopped || living.length === 0) requireRunning(name, stoppedOf(observed), all);
    await driver.setPaused(living, isPaused);
    const after = isPaused ? 'paused' : 'running';
    return observed.map(({ node, state }) => ({ node: node.id, before: state, after: state === 'stopped' ? state : after }));
  });
}

interface AffectedNodes {
  readonly driver: Driver;
  readonly state: ClusterState;
  /** Only the nodes that were asked for. */
  readonly observed: readonly ObservedNode[];
  readonly all: readonly ObservedNode[];
}

/**
 * Runs the work on the selected nodes while holding the cluster's lock, because a `restart` at the same time would undo half of it.
 * `doing` names this command for other commands that wait for the lock.
 */
export function withNodesLocked<T>(
  name: string,
  ids: readonly string[],
  options: LifecycleOptions & { readonly doing: string },
  work: (nodes: AffectedNodes) => Promise<T>,
): Promise<T> {
  // Throws for an unknown cluster, before a lock file is created for it.
  loadState(name, options.home);
  const { lock } = clusterPaths(name, options.home);
  return withLock(lock, options, async () => {
    const state = loadState(name, options.home);
    const all = await observeForChange(state);
    return work({ driver: await driverOf(state, options.engines), state, all, observed: all.filter(({ node }) => ids.includes(node.id)) });
  });
}

export function stoppedOf(observed: readonly ObservedNode[]): ObservedNode[] {
  return observed.filter(({ state }) => state === 'stopped');
}
