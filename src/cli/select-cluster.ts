/**
 * The one rule by which every command selects its cluster. A command only declares what it can work on.
 *
 * The first of these is selected:
 *
 * 1. the cluster of --leader;
 * 2. the named cluster, or else `default`, if it runs;
 * 3. that cluster although it is stopped, if the command can work on a stopped cluster;
 * 4. the running containers of the Compose file, unless a cluster is named;
 * 5. the stopped cluster.
 *
 * A stopped `default` does not count while the containers have its ports, because its nodes would be looked for at their addresses.
 */

import type { UserProject } from '../cluster/drivers/compose/user-project.ts';
import { observeNodes } from '../cluster/drivers/select-driver.ts';
import type { RemoteAddress } from '../cluster/inspect/cluster-ref.ts';
import type { ComposeShape } from '../cluster/inspect/compose-cluster.ts';
import { requireProtocol } from '../cluster/inspect/other-protocol.ts';
import type { ClusterState } from '../cluster/state/cluster-state.ts';
import { clusterPaths } from '../cluster/state/paths.ts';
import { noClusterError, readState } from '../cluster/state/state-file.ts';
import { KvctlError } from '../lib/errors.ts';
import type { Context } from './context.ts';

/** What a command can work on, besides a running cluster of `kvctl up`. */
export interface WorksOn {
  /** True for any containers of the Compose file, or a test of those that fit the options of the command. */
  readonly containers: boolean | ((shape: ComposeShape) => boolean);
  /** True if the command has a result for a stopped cluster. */
  readonly stopped?: boolean;
  /** True if the command starts a temporary cluster unless a running one is selected. */
  readonly temporary?: boolean;
}

export type Selection =
  | { readonly kind: 'remote'; readonly address: RemoteAddress }
  | { readonly kind: 'running' | 'stopped'; readonly state: ClusterState }
  /** `stopped` is the cluster that is selected instead if the containers end while they start. */
  | { readonly kind: 'containers'; readonly projects: readonly UserProject[]; readonly stopped: ClusterState | null }
  | { readonly kind: 'none' };

/** Also names the running clusters that the user may have meant instead. Throws the errors of `readState`. */
export async function selectCluster(context: Context, worksOn: WorksOn): Promise<Selection> {
  if (context.remote !== null) return { kind: 'remote', address: context.remote };
  const state = readState(clusterPaths(context.clusterName));
  if (state !== null && (await countsAsRunning(state, worksOn))) {
    if (!context.acceptsAnyProtocol) requireProtocol(state);
    if (!context.mustBeQuick) await (await import('./other-clusters.ts')).noteContainersBesideDefault(context);
    context.usedCluster = state;
    return { kind: 'running', state };
  }
  // A name that no running cluster has is the documented way to get a temporary cluster, so no other cluster was meant.
  if (worksOn.temporary && context.isNameTyped) return withoutRunning(state);
  const { findRunningProjects } = await import('./compose-target.ts');
  const { filterProjects, usesPortOf } = await import('../cluster/inspect/compose-cluster.ts');
  const { noteRunningClusters } = await import('./other-clusters.ts');
  const projects = await findRunningProjects(context);
  const candidates = context.isClusterNamed ? [] : projects;
  const stopped = state === null || candidates.some((project) => usesPortOf(project, state)) ? null : state;
  const usable = filterProjects(candidates, worksOn.containers);
  const keepsStopped = stopped !== null && worksOn.stopped === true;
  if (usable.length > 0 && !keepsStopped) return { kind: 'containers', projects: usable, stopped };

  // Without a cluster, the command fails with an error that names the containers (no-cluster.ts).
  const areNamedByError = stopped === null && !worksOn.temporary && !context.isClusterNamed;
  await noteRunningClusters(context, areNamedByError ? [] : projects);
  return withoutRunning(stopped);
}

function withoutRunning(stopped: ClusterState | null): Selection {
  return stopped === null ? { kind: 'none' } : { kind: 'stopped', state: stopped };
}

/** Returns the stopped cluster that counts; null if there is none. */
export function stoppedIn(selection: Selection): ClusterState | null {
  if (selection.kind === 'containers') return selection.stopped;
  return selection.kind === 'stopped' ? selection.state : null;
}

/** Returns the cluster of a command that needs the processes or the files of the nodes. Throws `no_cluster`. */
export async function selectLocalCluster(context: Context): Promise<LocalCluster> {
  const selection = await selectCluster(context, { containers: false, stopped: true });
  if (selection.kind !== 'running' && selection.kind !== 'stopped') throw noClusterError(context.clusterName);
  context.usedCluster = selection.state;
  return { state: selection.state, isStopped: selection.kind === 'stopped' };
}

export interface LocalCluster {
  readonly state: ClusterState;
  readonly isStopped: boolean;
}

/** Nodes that were started on another machine may be running. A command that can start a temporary cluster does not rely on them. */
async function countsAsRunning(state: ClusterState, { temporary }: WorksOn): Promise<boolean> {
  const observed = await observeNodes(state).catch((error: unknown) => {
    if (error instanceof KvctlError) return null;
    throw error;
  });
  // Without Docker, the state of containers is unknown. A command that needs it reports that error itself.
  if (observed === null) return true;
  const notRunning = temporary ? ['stopped', 'elsewhere'] : ['stopped'];
  return observed.some((node) => !notRunning.includes(node.state));
}
