/** Tells the user about the keys that a benchmark has left in a running cluster. */
import type { ExperimentPlan } from '../../bench/plan/plan.ts';
import { ownPrefix } from '../../bench/testbeds/cluster/benchmark-keys.ts';
import { accessTo, optionOf, responseTimeoutOf } from '../../cluster/inspect/cluster-ref.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import type { Context } from '../context.ts';

/** Names a key that the leader has. Prints nothing if it has none, or does not respond. */
export async function noteKeptKeys({ out, usedCluster: cluster }: Context, { testbed }: ExperimentPlan): Promise<void> {
  if (testbed.kind !== 'running' || cluster === null) return;
  const leader = cluster.nodes.find(({ id }) => id === testbed.view.leader);
  if (leader === undefined) return;
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: responseTimeoutOf(cluster) });
  const page = await client.list(leader.url, { prefix: ownPrefix(), limit: 1 }).catch(() => null);
  await client.close();
  const [first] = page?.items ?? [];
  if (first !== undefined) out.note(`keys like ${first.key} stay until ${suggest('bench --restore', optionOf(cluster))}`);
}
