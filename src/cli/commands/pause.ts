/** `kvctl pause NODES`: stops processes with SIGSTOP. Unlike after a crash, their connections stay open. */
import type { Command } from 'commander';
import { pauseNodes } from '../../cluster/faults/node-control.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import { namesGroup } from '../../cluster/spec/selector.ts';
import type { Context } from '../context.ts';
import { noteFailingWrites, reportFault } from '../failing-writes.ts';
import { examples } from '../options/parsers.ts';
import { operatedClusterOf } from '../target.ts';
import { faultResult, hasChangedAny } from '../views/faults.ts';

export function describe(command: Command): void {
  command
    .argument('<nodes...>', 'names, comma lists, leader, followers or all')
    .addHelpText('after', examples('kvctl pause n3', 'kvctl pause followers'));
}

export async function run(context: Context, _options: object, selectors: readonly string[]): Promise<void> {
  const selector = selectors.join(',');
  const cluster = await operatedClusterOf(context, selector);
  const ids = await resolveNodes(cluster, selector);
  const skipsStopped = namesGroup(selector);
  const outcomes = await context.out.change(
    `pausing ${ids.join(', ')}`,
    () => pauseNodes(cluster, ids, { engines: context.engines, skipsStopped }),
    hasChangedAny,
  );
  const paused = outcomes.filter(({ after }) => after === 'paused').map(({ node }) => node);
  const result = faultResult(cluster.name, outcomes);
  if (paused.length > 0) return reportFault(context, cluster, result, { kind: 'resume', nodes: paused });
  context.out.result(result);
  await noteFailingWrites(context, cluster);
}
