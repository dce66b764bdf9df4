/** Finds the containers of the Compose file for a command, and says on stderr that it uses them, or why Docker does not list them. */

import type { UserProject } from '../cluster/drivers/compose/user-project.ts';
import type { RemoteCluster } from '../cluster/inspect/cluster-ref.ts';
import {
  type ComposeQuery,
  composeFileOfKvctl,
  findComposeCluster,
  findComposeProjects,
  runningIn,
} from '../cluster/inspect/compose-cluster.ts';
import { workingDirectory } from '../io/working-directory.ts';
import type { KvctlError } from '../lib/errors.ts';
import type { Context } from './context.ts';

/** A command that only names the containers does not wait longer for each call of Docker. */
const LOOK_TIMEOUT_MS = 3_000;

/** Waits until the selected containers respond. Returns null if they have ended meanwhile. */
export async function connectToContainers(
  context: Context,
  projects: readonly UserProject[],
  query: Pick<ComposeQuery, 'timeoutMs' | 'needs'> = {},
): Promise<RemoteCluster | null> {
  const { out, signal } = context;
  const cluster = await findComposeCluster(workingDirectory(), {
    ...query,
    projects,
    signal,
    onRefusal: (error) => warnOfRefusal(context, error),
    onWait: (progress) => out.once('note', `waiting for the containers to start: ${progress}`),
  });
  if (cluster !== null) noteUsedContainers(context, cluster.name);
  return cluster;
}

export function noteUsedContainers({ out }: Context, project: string): void {
  out.once('note', `using the containers of Compose project "${project}"`);
}

/** Returns the running projects of the Compose file, or else one that is stopped; none if the user has named another cluster. */
export async function composeProjectsOf(context: Context): Promise<UserProject[]> {
  if (context.isClusterNamed) return [];
  return findComposeProjects(workingDirectory(), { onRefusal: (error) => warnOfRefusal(context, error) });
}

/** Returns the running projects. Warns if Docker does not list them although they could be selected. */
export async function findRunningProjects(context: Context): Promise<UserProject[]> {
  if (context.isClusterNamed) return lookForRunningProjects(context);
  return (await composeProjectsOf(context)).filter(isRunning);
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
