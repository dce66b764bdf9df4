/**
 * Asks the nodes which faults they have, such as partitions and slow disks, for the conditions of a row. Any user of the cluster may have
 * caused them, so the plan of the run does not show them all.
 */
import { REMOTE_RESPONSE_TIMEOUT_MS } from '../../../cluster/inspect/cluster-ref.ts';
import { askNodes } from '../../../cluster/inspect/leader-rules.ts';
import { cutsOf, slowDisksOf } from '../../../cluster/inspect/read-settings.ts';
import { describeFaults } from '../../../cluster/model/settings-in-force.ts';
import type { NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { KvClient } from '../../../store/client/kv-client.ts';
import type { ExperimentCluster } from './open-cluster.ts';
import { cutPeers, type RowSettings } from './row-settings.ts';
import type { StepContext } from './step-context.ts';

/**
 * Adds the faults that the nodes report to the conditions. If the leader of a temporary cluster has exactly the planned partitions, the
 * settings are returned unchanged, so that the report describes the faults as the scenario does.
 */
export async function withObservedFaults({ cluster, control, plan }: StepContext, settings: RowSettings): Promise<RowSettings> {
  const { leader, followers, nodes } = cluster;
  // `cut` has the followers that a partition separates from the leader, and `silent` those that are down or paused.
  const { facts, cut, silent } = settings;
  const isAsPlanned = followers.every(({ id }) => cut.includes(id) === control.settings.isCut(leader.id, id));
  if (plan.testbed.kind === 'temporary' && isAsPlanned) return settings;
  const faults = await observeFaults(
    cluster,
    nodes.filter(({ id }) => !silent.includes(id)),
  );
  return { ...settings, facts: { ...facts, conditions: { ...facts.conditions, faults } } };
}

/** Returns the value of the condition `faults`. A node that does not respond is left out. */
async function observeFaults({ access }: ExperimentCluster, nodes: readonly NodeAddress[]): Promise<string | null> {
  const client = new KvClient({ ...access, timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS });
  const readCuts = async ({ id, url }: NodeAddress) => {
    const network = await client.network(url).catch(() => null);
    return { node: id, cut_from: network === null ? null : cutPeers(network) };
  };
  const [statuses, links] = await Promise.all([
    askNodes(nodes, { timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS }),
    Promise.all(nodes.map(readCuts)),
  ]);
  await client.close();
  const inOrder = nodes.flatMap(({ id }) => statuses.filter(({ node }) => node === id));
  const isHeld = statuses.some((status) => status.is_held);
  return describeFaults({ cuts: cutsOf(links), slow_disks: slowDisksOf(inOrder), is_held: isHeld }).join(', ') || null;
}
