/**
 * Names the running clusters that a command does not use, in one note. The command does not need them, so nothing here throws.
 *
 * `put` and `get` omit this note on a running cluster, because looking for containers would slow them down. If Docker does not respond in
 * time, the note says so instead of naming the containers.
 */

import type { UserProject } from '../cluster/drivers/compose/user-project.ts';
import { isRunning } from '../cluster/inspect/liveness.ts';
import { runningIn } from '../cluster/inspect/project-cluster.ts';
import { DEFAULT_NAME } from '../cluster/spec/names.ts';
import type { ClusterState } from '../cluster/state/cluster-state.ts';
import { isOwnerAlive } from '../cluster/state/observe.ts';
import { readableStates } from '../cluster/state/state-file.ts';
import { lookForRunningProjects } from './compose-target.ts';
import type { Context } from './context.ts';

/** `status --watch` selects its cluster every second, and should not call Docker each time for a note that is printed once. */
const haveLooked = new WeakSet<Context>();

/** Names the containers, unless the user has chosen another cluster than `default`, or has typed its name. */
export async function noteContainersBesideDefault(context: Context, lead?: string): Promise<void> {
  if (context.isNameTyped || context.clusterName !== DEFAULT_NAME || haveLooked.has(context)) return;
  haveLooked.add(context);
  const lines = (await lookForRunningProjects(context)).map((project) => describeProject(context, project, lead));
  printNote(context, lines);
}

/** Names these projects and the running clusters of `kvctl up`, for a command whose own cluster is stopped or unknown. */
export async function noteRunningClusters(context: Context, projects: readonly UserProject[]): Promise<void> {
  const others = (await findRunningClusters()).filter(({ name }) => name !== context.clusterName);
  const lines = others.map(({ name }) => `not using the running cluster "${name}": \`-n ${name}\` selects it`);
  printNote(context, [...lines, ...projects.map((project) => describeProject(context, project))]);
}

/** Leaves out the temporary clusters of commands that still run. */
export async function findRunningClusters(): Promise<ClusterState[]> {
  const states = readableStates().filter((state) => !isOwnerAlive(state));
  // A failure of Docker for another cluster is no failure of this command.
  const areRunning = await Promise.all(states.map((state) => isRunning(state).catch(() => false)));
  return states.filter((_, index) => areRunning[index]);
}

function describeProject({ isLocal }: Context, project: UserProject, lead = 'not using'): string {
  // A command that needs the processes of the nodes refuses --leader.
  const ways = isLocal
    ? 'commands use them if no cluster is named, and "default" is stopped'
    : `\`--leader ${runningIn(project)[0]?.url}\` selects them`;
  return `${lead} the running containers of Compose project "${project.name}": ${ways}`;
}

function printNote({ out, clusterName, isClusterNamed, isNameTyped }: Context, lines: readonly string[]): void {
  if (lines.length === 0) return;
  const isChosenByVariable = isClusterNamed && !isNameTyped;
  const choice = isChosenByVariable ? [`the variable KVCTL_NAME selects cluster "${clusterName}"`] : [];
  out.once('note', [...choice, ...lines].join('\n'));
}
