/** Finds the containers of the Compose file for a command, and says on stderr that it uses them, or why Docker does not list them. */

import type { UserProject } from '../cluster/drivers/compose/user-project.ts';
import { commandsFor, type ProjectCluster } from '../cluster/inspect/cluster-ref.ts';
import {
  type ComposeQuery,
  composeFileOfKvctl,
  findComposeCluster,
  findComposeProjects,
  onlyProject,
} from '../cluster/inspect/compose-cluster.ts';
import { aliveIn, recordedCluster, runningIn } from '../cluster/inspect/project-cluster.ts';
import { workingDirectory } from '../io/working-directory.ts';
import { KvctlError } from '../lib/errors.ts';
import { setCurrentCluster, suggest } from '../lib/suggested-command.ts';
import { list } from '../lib/text.ts';
import type { Context } from './context.ts';

/** A command that only names the containers does not wait longer for each call of Docker. */
const LOOK_TIMEOUT_MS = 3_000;

/** Says that the command uses the selected containers, and returns them without waiting for a node. Throws `usage` for several projects. */
export function useContainers(context: Context, projects: readonly UserProject[]): ProjectCluster {
  const project = onlyProject(projects) as UserProject;
  const { name, otherDirectories } = project;
  const origin = otherDirectories.length === 0 ? '' : `, which was started in ${list(otherDirectories)}`;
  context.out.once('note', `using the containers of Compose project "${name}"${origin}`);
  const cluster = recordedCluster(project);
  setCurrentCluster(commandsFor(cluster));
  return cluster;
}

/** Like `useContainers`, and waits until they respond. Returns null if none runs, or if they have ended meanwhile. */
export async function connectToContainers(
  context: Context,
  projects: readonly UserProject[],
  query: Pick<ComposeQuery, 'timeoutMs' | 'needs'> = {},
): Promise<ProjectCluster | null> {
  const { out, signal } = context;
  useContainers(context, projects);
  return findComposeCluster(workingDirectory(), {
    ...query,
    projects,
    signal,
    onRefusal: (error) => warnOfRefusal(context, error),
    onWait: (awaited) => out.once('note', `waiting for the ${awaited}`),
  });
}

/** Returns the error of a command that needs a node, although no container runs. */
export async function noContainerRunsError(project: UserProject): Promise<KvctlError> {
  const { explainFailure } = await import('../cluster/inspect/compose-trouble.ts');
  const isPaused = aliveIn(project).length > 0;
  const state = isPaused ? `paused: ${suggest('resume all')} resumes them` : `stopped: ${suggest('restart')} starts them again`;
  const failure = isPaused ? null : await explainFailure(project);
  return new KvctlError('no_cluster', {
    message: failure ?? `the containers of Compose project "${project.name}" are ${state}`,
    isDiagnosed: true,
  });
}

export function mayHaveContainers({ isClusterNamed }: Context): boolean {
  return !isClusterNamed && composeFileOfKvctl(workingDirectory()) !== null;
}

/** Returns the running projects of the Compose file, or else one that is stopped; none if the user has named another cluster. */
export async function composeProjectsOf(
  context: Context,
  onRefusal = (error: KvctlError): void => warnOfRefusal(context, error),
): Promise<UserProject[]> {
  return context.isClusterNamed ? [] : findComposeProjects(workingDirectory(), { onRefusal });
}

/** Returns the running projects, for a command that does not need them. Does not throw, and prints a note if Docker is too slow. */
export async function lookForRunningProjects({ out }: Context): Promise<UserProject[]> {
  const onRefusal = ({ finding, detail }: KvctlError): void => {
    if (detail.is_timed_out) out.once('note', `cannot look for the containers of the Compose file: ${finding}`);
  };
  const projects = await findComposeProjects(workingDirectory(), { timeoutMs: LOOK_TIMEOUT_MS, onRefusal }).catch(() => []);
  return projects.filter(isRunning);
}

function isRunning(project: UserProject): boolean {
  return runningIn(project).length > 0;
}

/** Warns if the user has probably meant containers that the engine does not list. */
export async function warnOfMissedContainers(context: Context): Promise<void> {
  const file = context.isClusterNamed ? null : composeFileOfKvctl(workingDirectory());
  if (file === null) return;
  const [project] = await composeProjectsOf(context);
  if (project !== undefined && isRunning(project)) return;
  const { findUnlistedNode } = await import('../cluster/inspect/compose-trouble.ts');
  const url = await findUnlistedNode(file, context.signal);
  if (url === null) return;
  const finding = `a node responds at ${url}, but kvctl finds no running container of this Compose file`;
  context.out.once('warn', `${finding}. Another engine or user may have started it.\nTo use it, add \`--leader ${url}\`.`);
}

/** For a command that goes on with a temporary cluster, so that no error names the containers. */
export async function warnOfFailedContainers(context: Context): Promise<void> {
  const [project] = await composeProjectsOf(context);
  if (project === undefined || isRunning(project)) return;
  const { explainFailure } = await import('../cluster/inspect/compose-trouble.ts');
  const failure = await explainFailure(project);
  if (failure !== null) context.out.once('warn', failure);
}

function warnOfRefusal({ out }: Context, { finding }: KvctlError): void {
  out.once(
    'warn',
    `cannot look for the containers of the Compose file: ${finding}\nIf they run, add \`--leader http://127.0.0.1:8000\`, with the port of n1.`,
  );
}
