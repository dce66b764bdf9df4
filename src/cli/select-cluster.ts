/**
 * The one rule by which every command selects its cluster. The first of these is selected:
 *
 * 1. the cluster of --leader;
 * 2. the named cluster, running or not;
 * 3. the cluster `default`, if it runs;
 * 4. the containers of the Compose file, if they run;
 * 5. of the stopped `default` and the stopped containers, the one that was used last. So `restart` starts what `down` has just stopped.
 */

import { statSync } from 'node:fs';
import type { UserProject } from '../cluster/drivers/compose/user-project.ts';
import { observeNodes } from '../cluster/drivers/select-driver.ts';
import type { RemoteAddress } from '../cluster/inspect/cluster-ref.ts';
import { requireProtocol } from '../cluster/inspect/other-protocol.ts';
import { aliveIn, type ComposeShape, runningIn, shapeOf } from '../cluster/inspect/project-cluster.ts';
import type { ClusterState } from '../cluster/state/cluster-state.ts';
import { clusterPaths } from '../cluster/state/paths.ts';
import { noClusterError, readState } from '../cluster/state/state-file.ts';
import { KvctlError } from '../lib/errors.ts';
import { suggest } from '../lib/suggested-command.ts';
import type { Context } from './context.ts';

/** For a command that starts a temporary cluster unless a running one is selected. */
export interface OrTemporary {
  /** Returns true for containers that fit the options of the command. */
  readonly fits: (shape: ComposeShape) => boolean;
}

export type Selection =
  | { readonly kind: 'remote'; readonly address: RemoteAddress }
  | { readonly kind: 'running' | 'stopped'; readonly state: ClusterState }
  /** The containers may be stopped. Several projects are an error, but only for a command that needs one of them. */
  | { readonly kind: 'containers'; readonly projects: readonly UserProject[] }
  | { readonly kind: 'none' };

/** Also names the running clusters that the user may have meant instead. Throws the errors of `readState`. */
export async function selectCluster(context: Context, temporary?: OrTemporary): Promise<Selection> {
  if (context.remote !== null) return { kind: 'remote', address: context.remote };
  const state = readState(clusterPaths(context.clusterName));
  if (state !== null && (await countsAsRunning(state, temporary))) {
    if (!context.acceptsAnyProtocol) requireProtocol(state);
    if (!context.mustBeQuick) await (await import('./other-clusters.ts')).noteContainersBesideDefault(context);
    context.usedCluster = state;
    if (state.behind !== undefined && !context.mustBeQuick) await completeNetworkChange(context, state);
    return { kind: 'running', state };
  }
  const withoutContainers: Selection = state === null ? { kind: 'none' } : { kind: 'stopped', state };
  // A name that no running cluster has is the documented way to get a temporary cluster, so no other cluster was meant.
  if (temporary !== undefined && context.isNameTyped) return withoutContainers;
  const { composeProjectsOf, lookForRunningProjects } = await import('./compose-target.ts');
  const { noteRunningClusters } = await import('./other-clusters.ts');
  const found = await composeProjectsOf(context);
  const projects = found.filter((project) =>
    temporary === undefined ? outranks(project, state) : isRunning(project) && temporary.fits(shapeOf(project)),
  );
  if (!projects.some(isRunning))
    await noteRunningClusters(context, context.isClusterNamed ? await lookForRunningProjects(context) : found.filter(isRunning));
  return projects.length > 0 ? { kind: 'containers', projects } : withoutContainers;
}

/**
 * Returns the containers that `selectCluster` selects, without its notes. It does not throw for a state file that cannot be read.
 * @param onRefusal called if Docker does not list containers that might be selected
 */
export async function selectContainers(context: Context, onRefusal?: (error: KvctlError) => void): Promise<UserProject[]> {
  const { composeProjectsOf, mayHaveContainers } = await import('./compose-target.ts');
  if (!mayHaveContainers(context)) return [];
  let state: ClusterState | null;
  try {
    state = readState(clusterPaths(context.clusterName));
  } catch {
    return [];
  }
  if (state !== null && (await countsAsRunning(state))) return [];
  return (await composeProjectsOf(context, onRefusal)).filter((project) => outranks(project, state));
}

/** Every command that starts, stops or changes a cluster writes its state file. */
function outranks(project: UserProject, stopped: ClusterState | null): boolean {
  if (stopped === null || aliveIn(project).length > 0) return true;
  return project.changedAt > (statSync(clusterPaths(stopped.name).stateFile, { throwIfNoEntry: false })?.mtimeMs ?? 0);
}

function isRunning(project: UserProject): boolean {
  return runningIn(project).length > 0;
}

/**
 * Returns the cluster of a command that needs a state file. Throws `no_cluster`.
 * @param advice says what to do for the containers of the Compose file
 */
export async function selectLocalCluster(context: Context, advice?: string): Promise<ClusterState> {
  const selection = await selectCluster(context);
  if (selection.kind === 'running' || selection.kind === 'stopped') {
    context.usedCluster = selection.state;
    return selection.state;
  }
  const [project] = selection.kind === 'containers' ? selection.projects : [];
  if (project === undefined) throw noClusterError(context.clusterName);
  // A stopped `default` may have the ports of the containers, or another target, so the advice is a new name.
  const needsOwnCluster = `this command needs a cluster of ${suggest('up --name NAME')}`;
  throw new KvctlError('no_cluster', {
    message: `Compose has started cluster "${project.name}": ${advice ?? needsOwnCluster}`,
    isDiagnosed: true,
  });
}

/** Nodes that were started on another machine may be running. A command that can start a temporary cluster does not rely on them. */
async function countsAsRunning(state: ClusterState, temporary?: OrTemporary): Promise<boolean> {
  const observed = await observeNodes(state).catch((error: unknown) => {
    if (error instanceof KvctlError) return null;
    throw error;
  });
  // Without Docker, the state of containers is unknown. A command that needs it reports that error itself.
  if (observed === null) return true;
  const notRunning = temporary ? ['stopped', 'elsewhere'] : ['stopped'];
  return observed.some((node) => !notRunning.includes(node.state));
}

/** Completes a command that was killed, or that could not reach every node. A command that only reads must not wait for the lock. */
async function completeNetworkChange({ signal }: Context, state: ClusterState): Promise<void> {
  const { sendMissedTable } = await import('../cluster/admin/update-network.ts');
  await sendMissedTable(state, { signal, timeoutMs: 0 });
}
