/** Finds the logs of the cluster that `put` would use. They can also be read while no node runs or responds, so nothing waits for one. */

import type { UserProject } from '../cluster/drivers/compose/user-project.ts';
import type { LogView } from '../cluster/drivers/driver.ts';
import { driverOf } from '../cluster/drivers/select-driver.ts';
import { resolveWithLastLeader } from '../cluster/inspect/resolve-nodes.ts';
import { namesGroup, namesRole, selectNodes } from '../cluster/spec/selector.ts';
import type { ClusterState } from '../cluster/state/cluster-state.ts';
import { noClusterError, readableStates } from '../cluster/state/state-file.ts';
import { sleep } from '../io/wait.ts';
import { KvctlError } from '../lib/errors.ts';
import { composeProjectsOf, noteUsedContainers } from './compose-target.ts';
import type { Context } from './context.ts';
import { usage } from './options/parsers.ts';
import { selectCluster, stoppedIn } from './select-cluster.ts';
import { clusterOf } from './target.ts';

const STATE_POLL_MS = 200;

/** @param count the number of lines per node */
export async function logsOf(context: Context, selector: string, count: number): Promise<LogView> {
  const source = await sourceOf(context);
  if ('state' in source) {
    const { state } = source;
    const ids = await resolveWithLastLeader(state, selector);
    const view = await (await driverOf(state)).logs(state, ids, count);
    return namesGroup(selector) ? withAddedNodes(view, state) : view;
  }
  const { project } = source;
  noteUsedContainers(context, project.name);
  const { viewProjectLogs } = await import('../cluster/drivers/compose/logs.ts');
  return viewProjectLogs(project, await selectContainers(context, project, selector), count);
}

/** Also follows the further nodes of a cluster that is created again with the same name. */
function withAddedNodes(view: LogView, { name, nodes }: ClusterState): LogView {
  const followAdded: LogView['follow'] = async (onLines, signal) => {
    while (!signal.aborted) {
      const state = readableStates().find((each) => each.name === name);
      if (state !== undefined && state.nodes.length > nodes.length) {
        const ids = state.nodes.slice(nodes.length).map(({ id }) => id);
        const added = await (await driverOf(state)).logs(state, ids, Number.POSITIVE_INFINITY);
        onLines(added.tails.flat());
        return withAddedNodes(added, state).follow(onLines, signal);
      }
      await sleep(STATE_POLL_MS, signal);
    }
  };
  return {
    tails: view.tails,
    follow: async (onLines, signal) => {
      const failed = new AbortController();
      const ended = AbortSignal.any([signal, failed.signal]);
      await Promise.all([view.follow(onLines, ended), followAdded(onLines, ended)]).finally(() => failed.abort());
    },
  };
}

type LogSource = { readonly state: ClusterState } | { readonly project: UserProject };

/** If no cluster is selected, containers that have ended still have their logs. */
async function sourceOf(context: Context): Promise<LogSource> {
  const selection = await selectCluster(context, { containers: true });
  if (selection.kind === 'running') return selection;
  const projects = selection.kind === 'containers' ? selection.projects : await composeProjectsOf(context);
  const [project, ...others] = projects;
  const stopped = stoppedIn(selection);
  const isUsable = selection.kind === 'containers' || stopped === null;
  if (project !== undefined && others.length === 0 && isUsable) return { project };
  const commands = projects.map(({ command }) => `\`${command} logs\``).join(', or ');
  if (stopped === null)
    throw project === undefined
      ? noLogsError(context.clusterName)
      : usage(`${projects.length} projects of the Compose file run: use ${commands}`);
  if (project !== undefined)
    context.out.note(`these are the logs of the stopped cluster "${stopped.name}"; for the containers, use ${commands}`);
  return { state: stopped };
}

async function selectContainers(context: Context, { containers }: UserProject, selector: string): Promise<string[]> {
  if (namesRole(selector)) return resolveWithLastLeader(await clusterOf(context), selector);
  const ids = containers.map(({ id }) => id);
  const selected = selectNodes(selector, ids, null);
  if (!selected.ok) throw usage(selected.message);
  return selected.value;
}

/** In docker and tail -n is the number of lines. */
function noLogsError(name: string): KvctlError {
  const error = noClusterError(name);
  if (!/^\d+$/.test(name)) return error;
  return new KvctlError(error.code, `${error.message}; for the number of lines type --lines ${name}`, error.detail, error);
}
