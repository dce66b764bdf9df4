/** Finds the logs of the cluster that `put` would use. They can also be read while no node runs or responds, so nothing waits for one. */

import type { UserProject } from '../cluster/drivers/compose/user-project.ts';
import type { LogView } from '../cluster/drivers/driver.ts';
import { driverOf } from '../cluster/drivers/select-driver.ts';
import { runningIn } from '../cluster/inspect/compose-cluster.ts';
import { resolveWithLastLeader } from '../cluster/inspect/resolve-nodes.ts';
import { namesGroup, namesRole, selectNodes } from '../cluster/spec/selector.ts';
import type { ClusterState } from '../cluster/state/cluster-state.ts';
import { clusterPaths } from '../cluster/state/paths.ts';
import { loadState, readableStates, readState } from '../cluster/state/state-file.ts';
import { sleep } from '../io/wait.ts';
import { KvctlError } from '../lib/errors.ts';
import { composeProjectsOf, noteUsedContainers } from './compose-target.ts';
import type { Context } from './context.ts';
import { usage } from './options/parsers.ts';
import { clusterOf, isStopped } from './target.ts';

const STATE_POLL_MS = 200;

/** @param count the number of lines per node */
export async function logsOf(context: Context, selector: string, count: number): Promise<LogView> {
  const project = await projectOf(context);
  if (project === undefined) {
    const state = stateOf(context.clusterName);
    const ids = await resolveWithLastLeader(state, selector);
    const view = await (await driverOf(state)).logs(state, ids, count);
    return namesGroup(selector) ? withAddedNodes(view, state) : view;
  }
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

/** A cluster of `kvctl up` comes first, unless it is stopped and the containers of one project run. */
async function projectOf(context: Context): Promise<UserProject | undefined> {
  if (context.isClusterNamed) return undefined;
  const state = readState(clusterPaths(context.clusterName));
  if (state !== null && !(await isStopped(state))) return undefined;
  const projects = await composeProjectsOf(context);
  const [first, ...others] = projects;
  if (first === undefined) return undefined;
  if (others.length === 0 && (state === null || runningIn(first).length > 0)) return first;
  const commands = projects.map(({ command }) => `\`${command} logs\``).join(', or ');
  if (state === null) throw usage(`${projects.length} projects of the Compose file run: use ${commands}`);
  context.out.note(`these are the logs of the stopped cluster "${state.name}"; for the containers, use ${commands}`);
  return undefined;
}

async function selectContainers(context: Context, { containers }: UserProject, selector: string): Promise<string[]> {
  if (namesRole(selector)) return resolveWithLastLeader(await clusterOf(context), selector);
  const ids = containers.map(({ id }) => id);
  const selected = selectNodes(selector, ids, null);
  if (!selected.ok) throw usage(selected.message);
  return selected.value;
}

/** In docker and tail -n is the number of lines. */
function stateOf(name: string): ClusterState {
  try {
    return loadState(name);
  } catch (error) {
    if (!(error instanceof KvctlError) || error.code !== 'no_cluster' || !/^\d+$/.test(name)) throw error;
    throw new KvctlError(error.code, `${error.message}; for the number of lines type --lines ${name}`, error.detail, error);
  }
}
