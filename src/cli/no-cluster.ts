/** Says what to type if the cluster is unknown or stopped: the command of Compose for its containers, or else --leader. */
import type { Command } from 'commander';
import { findComposeCluster } from '../cluster/inspect/compose-cluster.ts';
import { explainFailure } from '../cluster/inspect/compose-trouble.ts';
import { resolveNodes } from '../cluster/inspect/resolve-nodes.ts';
import { KvctlError } from '../lib/errors.ts';
import { suggest } from '../lib/suggested-command.ts';
import { composeProjectsOf } from './compose-target.ts';
import type { Context } from './context.ts';
import { adviseBesideContainers } from './stopped-containers.ts';

interface LocalOptions {
  readonly purge?: boolean;
  readonly signal?: string;
}

export async function explainNoCluster(error: KvctlError, context: Context, command: Command): Promise<KvctlError> {
  const isUnknown = error.code === 'no_cluster';
  const advice = isUnknown ? await composeAdvice(context, command.name(), command.opts<LocalOptions>(), command.args) : null;
  if (advice !== null) return new KvctlError(error.code, advice, error.detail, error);
  const besideContainers = isUnknown ? null : await adviseBesideContainers(context);
  if (besideContainers !== null) {
    const message = `${error.finding}; ${besideContainers}`;
    return new KvctlError(error.code, { message, finding: error.finding, next: error.next }, error.detail, error);
  }
  if (context.isLocal) return error;
  const message = `${error.message}${isUnknown ? ', or' : '; or'} connect to a running one with --leader URL`;
  return new KvctlError(error.code, isUnknown ? message : { message, finding: error.finding, next: error.next }, error.detail, error);
}

/** Returns null unless the Compose file of the current directory has containers. */
export async function composeAdvice(
  context: Context,
  command: string,
  { purge, signal }: LocalOptions,
  selectors: readonly string[] = [],
): Promise<string | null> {
  const projects = await composeProjectsOf(context);
  const [project] = projects;
  if (project === undefined) return null;
  const findingOf = (name: string): string => `Compose has started cluster "${name}"`;
  if (command === 'down')
    return projects.map((each) => `${findingOf(each.name)}: stop it with \`${each.command} down${purge ? ' --volumes' : ''}\``).join('\n');
  const line = (...words: readonly string[]): string => `\`${[project.command, ...words].join(' ')}\``;
  const idsIn = (state: string): string[] => project.containers.filter(({ process }) => process === state).map(({ id }) => id);
  const finding = findingOf(project.name);
  const cluster = await findComposeCluster(process.cwd(), { signal: context.signal });
  if (cluster === null) {
    const isPaused = idsIn('paused').length > 0;
    const failure = isPaused ? null : await explainFailure(project);
    if (failure !== null) return failure;
    const start = line(isPaused ? 'unpause' : 'start');
    return `${finding}, but no node runs: see ${suggest('logs')}, or continue with ${start}`;
  }
  if (command === 'token') return `${finding}: use ${line('exec', cluster.entry, 'printenv CLUSTER_TOKEN')}`;
  const equivalents: Readonly<Record<string, string>> = {
    kill: signal === undefined ? 'kill' : `kill -s ${signal}`,
    pause: 'pause',
    resume: 'unpause',
    restart: selectors.length === 0 ? 'start' : 'restart',
  };
  const words = equivalents[command];
  // A stopped `default` may have the ports of the containers, or another target, so the advice is a new name.
  if (words === undefined || purge) return `${finding}, and this command needs a cluster of ${suggest('up --name NAME')}`;
  const byDefault = command === 'resume' ? idsIn('paused') : [];
  return `${finding}: use ${line(words, ...(selectors.length === 0 ? byDefault : await resolveNodes(cluster, selectors.join())))}`;
}
