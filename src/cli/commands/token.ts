/** `kvctl token`: prints the token of a cluster of this machine, for requests to /admin that other programs send. */
import type { Command } from 'commander';
import type { Context } from '../context.ts';
import { examples } from '../options/parsers.ts';
import { selectLocalCluster } from '../select-cluster.ts';

export function describe(command: Command): void {
  command.addHelpText(
    'after',
    `${examples('kvctl token', 'kvctl token -n two')}

Keep it secret: it allows changes of the leader, the quorum and the network. \`kvctl quorum --help\` shows a request with curl.`,
  );
}

export async function run(context: Context): Promise<void> {
  const { name, token } = await selectLocalCluster(context, 'its token is the CLUSTER_TOKEN with which you started the containers');
  context.out.result({ table: () => token, json: { name, token }, content: 'data' });
}
