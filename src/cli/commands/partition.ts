/** `kvctl partition A B …`: cuts the network between groups of nodes. Clients still reach all of them. */
import type { Command } from 'commander';
import { disconnect, partition } from '../../cluster/faults/partitions.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import type { Recovery } from '../../lib/next-step.ts';
import type { Context } from '../context.ts';
import { reportFault } from '../failing-writes.ts';
import { examples, usage } from '../options/parsers.ts';
import { selectLocalCluster } from '../select-cluster.ts';
import { clusterOf, resolveGroups } from '../target.ts';
import { faultResult, hasChangedAny, partitionResult } from '../views/faults.ts';

interface PartitionOptions {
  readonly disconnect?: boolean;
  readonly oneWay?: boolean;
}

const HEAL: Recovery = { kind: 'heal', nodes: [] };

export function describe(command: Command): void {
  command
    .argument('<nodes...>', 'groups: a name, a comma list, leader or followers; a single group is separated from all other nodes')
    .option('--disconnect', 'disconnect their containers from clients, too')
    .option('--one-way', 'drop only messages from the first group to the second')
    .addHelpText(
      'after',
      examples(
        'kvctl partition n3',
        'kvctl partition leader n3',
        'kvctl partition n1,n2 n3,n4,n5,n6',
        'kvctl partition n3 leader --one-way',
        'kvctl partition n3 --disconnect',
      ),
    );
}

export async function run(context: Context, options: PartitionOptions, selectors: readonly string[]): Promise<void> {
  const name = context.clusterName;
  if (options.oneWay) mustBeOneWay(options, selectors);
  if (options.disconnect) {
    if (context.remote !== null)
      throw usage('--disconnect cannot be used with --leader, because it needs the containers of a cluster that kvctl started');
    const state = await selectLocalCluster(context);
    const ids = await resolveNodes(state, selectors.join(','));
    const outcomes = await context.out.change(
      `taking ${ids.join(', ')} off the network`,
      () => disconnect(name, ids, { engines: context.engines }),
      hasChangedAny,
    );
    return reportFault(context, state, faultResult(name, outcomes), HEAL);
  }
  const cluster = await clusterOf(context, { needs: 'all' });
  const groups = await resolveGroups(cluster, selectors);
  const change = options.oneWay ? 'one-way' : 'cut';
  const outcome = await context.out.step(`cutting ${selectors.join(' from ')}`, () =>
    partition(cluster, groups, { change, engines: context.engines }),
  );
  if (cluster.target === 'remote' && outcome.unreached.length > 0)
    context.out.note(`${outcome.unreached.join(', ')}: out of reach, so only the other side is cut`);
  await reportFault(context, cluster, partitionResult(cluster.name, outcome, change), HEAL);
}

/** Throws `usage` if --one-way does not fit the other options and arguments. */
function mustBeOneWay({ disconnect: isDisconnecting }: PartitionOptions, selectors: readonly string[]): void {
  if (isDisconnecting) throw usage('--one-way cannot be used with --disconnect, which cuts both directions');
  if (selectors.length <= 2) return;
  const message = `--one-way: expected one group (to the rest) or two (from the first to the second), got ${selectors.length}`;
  throw usage(message);
}
