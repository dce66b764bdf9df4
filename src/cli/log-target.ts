/** Finds the logs of the cluster that `put` would use. They can also be read while no node runs or responds, so nothing waits for one. */

import type { UserProject } from '../cluster/drivers/compose/user-project.ts';
import type { LogView } from '../cluster/drivers/driver.ts';
import { viewOf } from '../cluster/drivers/select-driver.ts';
import { resolveWithLastLeader } from '../cluster/inspect/resolve-nodes.ts';
import { namesGroup, namesRole, selectNodes } from '../cluster/spec/selector.ts';
import type { ClusterState } from '../cluster/state/cluster-state.ts';
import { noClusterError, readableStates } from '../cluster/state/state-file.ts';
import { sleep } from '../io/wait.ts';
import { KvctlError } from '../lib/errors.ts';
import { useContainers } from './compose-target.ts';
import type { Context } from './context.ts';
import { usage } from './options/parsers.ts';
import { selectCluster } from './select-cluster.ts';
import { clusterOf } from './target.ts';

const STATE_POLL_MS = 200;

/** @param count the number of lines per node */
export async function logsOf(context: Context, selector: string, count: number): Promise<LogView> {
  const selection = await selectCluster(context);
  if (selection.kind === 'running' || selection.kind === 'stopped') {
    const { state } = selection;
    const ids = await resolveWithLastLeader(state, selector);
    const view = await (await viewOf(state)).logs(state, ids, count);
    return namesGroup(selector) ? withAddedNodes(view, state) : view;
  }
  if (selection.kind !== 'containers') throw noLogsError(context.clusterName);
  const { compose: project } = useContainers(context, selection.projects);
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
        const added = await (await viewOf(state)).logs(state, ids, Number.POSITIVE_INFINITY);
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
