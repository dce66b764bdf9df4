/** `kvctl resume NODES`: continues paused processes with SIGCONT. */
import type { Command } from 'commander';
import { resume } from '../../cluster/faults/process-faults.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import { rollbackWarnings } from '../../cluster/inspect/rollbacks.ts';
import { namesGroup } from '../../cluster/spec/selector.ts';
import type { Context } from '../context.ts';
import { noteFailingWrites, reportFault } from '../failing-writes.ts';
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
  const skipsStopped = namesGroup(selectors.join(','));
  const outcomes = await context.out.change(`resuming ${ids.join(', ')}`, () => resume(name, ids, { skipsStopped }), hasChangedAny);
  const stopped = outcomes.flatMap(({ node, after }) => (after === 'stopped' ? [node] : []));
  const result = faultResult(name, outcomes);
  if (stopped.length > 0) await reportFault(context, state, result, { kind: 'restart', nodes: stopped });
  else context.out.result(result);
  for (const warning of await rollbackWarnings(state, context.signal)) context.out.warn(warning);
  if (stopped.length === 0) await noteFailingWrites(context, state);
}
