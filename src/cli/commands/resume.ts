/** `kvctl resume NODES`: continues paused processes with SIGCONT. */
import type { Command } from 'commander';
import { resumeNodes } from '../../cluster/faults/node-control.ts';
import { refreshCluster } from '../../cluster/inspect/project-cluster.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import { rollbackWarnings } from '../../cluster/inspect/rollbacks.ts';
import { namesGroup } from '../../cluster/spec/selector.ts';
import type { Context } from '../context.ts';
import { noteFailingWrites, reportFault } from '../failing-writes.ts';
import { examples } from '../options/parsers.ts';
import { operatedClusterOf } from '../target.ts';
import { faultResult, hasChangedAny } from '../views/faults.ts';

export function describe(command: Command): void {
  command
    .argument('<nodes...>', 'names, comma lists, leader, followers or all')
    .addHelpText('after', examples('kvctl resume n3', 'kvctl resume all'));
}

export async function run(context: Context, _options: object, selectors: readonly string[]): Promise<void> {
  const selector = selectors.join(',');
  const cluster = await operatedClusterOf(context, selector);
  const ids = await resolveNodes(cluster, selector);
  const skipsStopped = namesGroup(selector);
  const outcomes = await context.out.change(
    `resuming ${ids.join(', ')}`,
    () => resumeNodes(cluster, ids, { engines: context.engines, skipsStopped }),
    hasChangedAny,
  );
  const stopped = outcomes.flatMap(({ node, after }) => (after === 'stopped' ? [node] : []));
  const result = faultResult(cluster.name, outcomes);
  if (stopped.length > 0) await reportFault(context, cluster, result, { kind: 'restart', nodes: stopped });
  else context.out.result(result);
  for (const warning of await rollbackWarnings(await refreshCluster(cluster), context)) context.out.warn(warning);
  if (stopped.length === 0) await noteFailingWrites(context, cluster);
}
