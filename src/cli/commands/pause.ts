/** `kvctl pause NODES`: stops processes with SIGSTOP. Unlike after a crash, their connections stay open. */
import type { Command } from 'commander';
import { pause } from '../../cluster/faults/process-faults.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import { namesGroup } from '../../cluster/spec/selector.ts';
import type { Context } from '../context.ts';
import { noteFailingWrites, reportFault } from '../failing-writes.ts';
import { examples } from '../options/parsers.ts';
import { selectLocalCluster } from '../select-cluster.ts';
import { faultResult, hasChangedAny } from '../views/faults.ts';

export function describe(command: Command): void {
  command
    .argument('<nodes...>', 'names, comma lists, leader, followers or all')
    .addHelpText('after', examples('kvctl pause n3', 'kvctl pause followers'));
}

export async function run(context: Context, _options: object, selectors: readonly string[]): Promise<void> {
  const name = context.clusterName;
  const { state } = await selectLocalCluster(context);
  const ids = await resolveNodes(state, selectors.join(','));
  const skipsStopped = namesGroup(selectors.join(','));
  const outcomes = await context.out.change(`pausing ${ids.join(', ')}`, () => pause(name, ids, { skipsStopped }), hasChangedAny);
  const paused = outcomes.filter(({ after }) => after === 'paused').map(({ node }) => node);
  const result = faultResult(name, outcomes);
  if (paused.length > 0) return reportFault(context, state, result, { kind: 'resume', nodes: paused });
  context.out.result(result);
  await noteFailingWrites(context, state);
}
