/**
 * `kvctl restart [NODES]`: starts the given nodes, by default all that are stopped or have failed, with the same data, port and
 * environment.
 */

import type { Command } from 'commander';
import { type OperatedCluster, type RestartedNode, restartNodes } from '../../cluster/faults/node-control.ts';
import { failoverMsOf, storeOf } from '../../cluster/inspect/cluster-ref.ts';
import { readGatewayStatus } from '../../cluster/inspect/gateway-status.ts';
import { refreshCluster } from '../../cluster/inspect/project-cluster.ts';
import { resolveWithLastLeader } from '../../cluster/inspect/resolve-nodes.ts';
import { rollbackWarnings } from '../../cluster/inspect/rollbacks.ts';
import { DEFAULT_WAIT_MS } from '../../cluster/lifecycle/options.ts';
import { ownWritesWarnings } from '../../cluster/model/drift-text.ts';
import { nameOption } from '../../cluster/spec/names.ts';
import type { ProgressText } from '../../io/progress.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { list } from '../../lib/text.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { Context } from '../context.ts';
import { noteFailingWrites } from '../failing-writes.ts';
import { duration, examples } from '../options/parsers.ts';
import { operatedClusterOf } from '../target.ts';

interface RestartFlags {
  readonly waitTimeout?: number;
  readonly purge?: boolean;
  readonly force?: boolean;
}

export function describe(command: Command): void {
  command
    .argument('[nodes...]', 'names, comma lists, leader, followers or all (default: those that are down or have failed)')
    .option(
      '--wait-timeout <duration>',
      `timeout for them to become ready (default: ${DEFAULT_WAIT_MS / 1000}s without progress)`,
      duration,
    )
    .option('--purge', 'delete their data first; the other nodes send them again')
    .option('--force', 'accept lost data, or damaged data that no other node has')
    .addHelpText('after', examples('kvctl restart n3', 'kvctl restart followers', 'kvctl restart', 'kvctl restart n3 --purge'));
}

export async function run(context: Context, options: RestartFlags, selectors: readonly string[]): Promise<void> {
  const name = context.clusterName;
  context.setCleanUpMessage(`some nodes may have been restarted; see ${suggest('status', nameOption(name))}`);
  const cluster = await operatedClusterOf(context, selectors.join(','));
  const ids = selectors.length === 0 ? null : await resolveWithLastLeader(cluster, selectors.join(','));
  const { waitTimeout: waitTimeoutMs, purge = false, force = false } = options;
  const leaderLines: string[] = [];
  const drifts = cluster.target === 'remote' ? [] : ((await readGatewayStatus(cluster))?.drifts ?? []);
  const restart = (progress: ProgressText): Promise<readonly RestartedNode[]> =>
    restartNodes(cluster, ids, {
      waitTimeoutMs,
      purge,
      force,
      engines: context.engines,
      signal: context.signal,
      onLeader: (id) => void (mayBeNewLeader(cluster, id) && leaderLines.push(`${id} is the leader`)),
      onCutOff: (cutOff) => context.out.warn(cutOffWarning(name, cutOff)),
      onStep: progress.detail,
      onLoss: (warning) => context.out.warn(warning),
    });
  const title = `restarting ${ids?.join(', ') ?? 'the nodes that are down or have failed'}`;
  const nodes = await context.out.change(title, restart, (restarted) => restarted.length > 0);
  const rows = nodes.map(({ id, url, pid, data_dir }) => ({ node: id, url, pid, removed: purge ? data_dir : null }));
  const lines = rows.map(({ node, url, pid, removed }) => {
    const line = `${node} runs again at ${url}${pid === null ? '' : ` (pid ${pid})`}`;
    return removed === null ? line : `${line}; its data was removed, ${removed}, and a leader will fill it again`;
  });
  const nothing = `no node is down or has failed; to restart one that runs, name it: ${suggest('restart NODE', nameOption(name))}`;
  context.out.result({
    table: () => [...lines, ...leaderLines].join('\n') || nothing,
    json: { name: cluster.name, nodes: rows },
    rows,
    columns: ['node', 'url', 'pid', 'removed'],
  });
  const restarted = nodes.map(({ id }) => id);
  for (const warning of ownWritesWarnings(drifts, restarted)) context.out.warn(warning);
  for (const warning of await rollbackWarnings(await refreshCluster(cluster), context)) context.out.warn(warning);
  await noteFailingWrites(context, cluster);
}

function cutOffWarning(name: string, ids: readonly string[]): string {
  const finding = ids.length === 1 ? 'is cut off from the leader, so it has' : 'are cut off from the leader, so they have';
  return `${list(ids)} ${finding} not caught up: ${suggest('heal', nameOption(name))} ends the partition`;
}

/** The state file has the leader of the last promotion, but not that of a failover. */
function mayBeNewLeader(cluster: OperatedCluster, leader: string): boolean {
  const hasFailover = failoverMsOf(cluster) > 0 || traitsOf(storeOf(cluster)).successor === 'elected';
  return hasFailover || (cluster.target !== 'remote' && cluster.nodes.some(({ id, role }) => id === leader && role !== 'leader'));
}
