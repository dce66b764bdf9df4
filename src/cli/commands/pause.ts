/** `kvctl pause NODES`: stops processes with SIGSTOP. Unlike after a crash, their connections stay open. */
import type { Command } from 'commander';
import { pause } from '../../cluster/faults/process-faults.ts';
import { successionWithout } from '../../cluster/inspect/failover-warnings.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import { nameOption } from '../../cluster/spec/names.ts';
import { namesGroup } from '../../cluster/spec/selector.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Context } from '../context.ts';
import { noteFailingWrites } from '../failing-writes.ts';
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
  const next = await successionWithout(state, ids);
  const leavesStopped = namesGroup(selectors.join(','));
  const outcomes = await context.out.change(`pausing ${ids.join(', ')}`, () => pause(name, ids, { leavesStopped }), hasChangedAny);
  const paused = outcomes.filter(({ after }) => after === 'paused').map(({ node }) => node);
  const undo = paused.length === 0 ? null : `resume: ${suggest(`resume ${paused.join(',')}`, nameOption(name))}`;
  context.out.result(faultResult(name, outcomes, next, undo));
  await noteFailingWrites(context, state);
}
