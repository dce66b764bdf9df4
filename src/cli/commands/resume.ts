/** `kvctl resume NODES`: continues paused processes with SIGCONT. */
import type { Command } from 'commander';
import { resume } from '../../cluster/faults/process-faults.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import { rollbackWarnings } from '../../cluster/inspect/rollbacks.ts';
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
    .addHelpText('after', examples('kvctl resume n3', 'kvctl resume all'));
}

export async function run(context: Context, _options: object, selectors: readonly string[]): Promise<void> {
  const name = context.clusterName;
  const { state } = await selectLocalCluster(context);
  const ids = await resolveNodes(state, selectors.join(','));
  const leavesStopped = namesGroup(selectors.join(','));
  const outcomes = await context.out.change(`resuming ${ids.join(', ')}`, () => resume(name, ids, { leavesStopped }), hasChangedAny);
  const stopped = outcomes.flatMap(({ node, after }) => (after === 'stopped' ? [node] : []));
  const advice = stopped.length === 0 ? null : `start again: ${suggest(`restart ${stopped.join(',')}`, nameOption(name))}`;
  context.out.result(faultResult(name, outcomes, advice));
  for (const warning of await rollbackWarnings(state, context.signal)) context.out.warn(warning);
  await noteFailingWrites(context, state);
}
