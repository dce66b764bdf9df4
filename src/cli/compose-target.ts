/** Finds the containers of the Compose file for a command, and says on stderr whether it uses them, or why Docker does not list them. */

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

/** Returns the running containers; null if there are none that fit, or if the user has named another cluster. */
export async function composeClusterOf(
  context: Context,
  query: Pick<ComposeQuery, 'fits' | 'timeoutMs' | 'needs'> = {},
): Promise<RemoteCluster | null> {
  const { isClusterNamed, out, signal } = context;
  if (isClusterNamed) return null;
  const cluster = await findComposeCluster(workingDirectory(), {
    ...query,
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

/** Returns the projects of the Compose file; none if the user has named another cluster. */
export async function composeProjectsOf(context: Context): ReturnType<typeof findComposeProjects> {
  return context.isClusterNamed ? [] : findComposeProjects(workingDirectory(), (error) => warnOfRefusal(context, error));
}

/** Names the running containers, for a command that works on another cluster. Never throws, because that command does not need them. */
export async function noteUnusedContainers(context: Context, lead = 'not using'): Promise<void> {
  const projects = await composeProjectsOf(context).catch(() => []);
  for (const project of projects) {
    const [first] = runningIn(project);
    if (first === undefined) continue;
    const ways = `\`${project.command}\` controls them, and \`--leader ${first.url}\` selects them`;
    context.out.once('note', `${lead} the running containers of Compose project "${project.name}": ${ways}`);
  }
}

/** Warns if the user has probably meant containers that have failed, or that the engine does not list. */
export async function warnOfMissedContainers(context: Context): Promise<void> {
  const file = context.isClusterNamed ? null : composeFileOfKvctl(workingDirectory());
  if (file === null) return;
  const [project] = await composeProjectsOf(context);
  if (project !== undefined && runningIn(project).length > 0) return;
  const { explainFailure, findUnlistedNode } = await import('../cluster/inspect/compose-trouble.ts');
  const url = await findUnlistedNode(file, context.signal);
  if (url !== null) {
    const finding = `a node responds at ${url}, but kvctl finds no running container of this Compose file`;
    context.out.once('warn', `${finding}. Another engine or user may have started it.\nTo measure it, add \`--leader ${url}\`.`);
    return;
  }
  const failure = project === undefined ? null : await explainFailure(project);
  if (failure !== null) context.out.once('warn', failure);
}

function warnOfRefusal({ out }: Context, { finding }: KvctlError): void {
  out.once(
    'warn',
    `cannot look for the containers of the Compose file: ${finding}\nIf they run, add \`--leader http://127.0.0.1:8000\`, with the port of n1.`,
  );
}
